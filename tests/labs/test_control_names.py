"""Each control that a lab or a document names has this name on the screen."""

import json
import re
from pathlib import Path

from helpers.paths import ROOT

from raftcore._support.lab_files import LABS

NO_TEXT = {"Shift + Enter", "Ctrl + Enter", "‹", "›", "×", "←"}
"""Keys of the keyboard, and buttons with icons."""
SOURCES = [
    *(ROOT / "widgets/text").glob("*.js"),
    *(ROOT / "widgets").glob("*/texts.js"),
    *(ROOT / "widgets/views").rglob("*.js"),
    *(ROOT / "widgets/course").rglob("*.js"),
    ROOT / "widgets/views/drawer/drawer.py",
]
SHOWN = {
    text
    for path in SOURCES
    for text in re.findall(r'"([^"\n]*)"', path.read_text(encoding="utf-8"))
}
PAGES = (
    "README.md",
    "docs/use/python.md",
    "docs/use/reference/cluster.md",
    "docs/use/reference/widgets.md",
)
DOCUMENTS = [*(ROOT / page for page in PAGES), *sorted(LABS.rglob("*.ipynb"))]


def controls_in(document: Path) -> set[str]:
    """The names in bold. Outside the numbered labs, only capitalized phrases count."""
    text = document.read_text(encoding="utf-8")
    if document.suffix == ".ipynb":
        cells = json.loads(text)["cells"]
        text = "".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown")
    is_numbered_lab = document.parent == LABS and document.name[0].isdecimal()
    name = ".+?" if is_numbered_lab else r"[A-Z][a-z]+(?: [a-z]+)*\??"
    return {
        bold for bold in re.findall(rf"\*\*({name})\*\*", text) if not bold.endswith((":", "."))
    }


def test_controls_have_the_names_that_the_documents_use():
    named = {(path.name, name) for path in DOCUMENTS for name in controls_in(path) - NO_TEXT}
    assert {name for _, name in named} >= {"Crash", "Cut both directions", "Why?"}
    assert {(file, name) for file, name in named if name not in SHOWN} == set()
