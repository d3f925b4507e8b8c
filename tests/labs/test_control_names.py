"""Each control that a lab names has this name on the screen, also in a narrow lab."""

import json
import re

import pytest
from helpers.paths import ROOT

from raftcore.course.copy_labs import LABS

NO_TEXT = {"Shift + Enter", "‹", "›", "×", "←"}
"""A key of the keyboard, and buttons with icons."""
SOURCES = [
    *(ROOT / "widgets/text").glob("*.js"),
    *(ROOT / "widgets/views").rglob("*.js"),
    *(ROOT / "widgets/course").rglob("*.js"),
    ROOT / "widgets/views/drawer/drawer.py",
]
SHOWN = {
    text
    for path in SOURCES
    for text in re.findall(r'"([^"\n]*)"', path.read_text(encoding="utf-8"))
}


@pytest.mark.parametrize("lab", sorted(LABS.glob("[0-9]*.ipynb")), ids=lambda path: path.stem)
def test_a_control_has_the_name_that_the_lab_says(lab):
    cells = json.loads(lab.read_text(encoding="utf-8"))["cells"]
    bold = re.findall(
        r"\*\*(.+?)\*\*",
        "".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown"),
    )
    controls = {text for text in bold if not text.endswith((":", "."))}
    assert controls - NO_TEXT <= SHOWN
