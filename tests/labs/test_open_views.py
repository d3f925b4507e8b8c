"""Each lab opens with the views that its text points to."""

import ast
import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftcore._support.lab_files import LABS
from widgets.lab_grid import VIEW_NAMES, check_views

TOUR, *LATER_LABS = sorted(LABS.glob("[0-9]*.ipynb"))
POINTERS = {
    "ring": r"\bring\b|\barcs?\b|\*\*L\*\*|above the servers|[Cc]lick (`S\d`|a server|a link|it\b)",
    "plot": r"\bplot\b",
    "logs": r"\blogs?\b|\bband\b|\bentry\b|\bdeletes\b",
    "stores": r"kvStore|\b(the|its|their|two) stores?\b",
}


def open_views(code: str) -> tuple[str, ...] | None:
    """The views of the lab that this code opens, or None if it opens none."""
    values = {}
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Assign):
            values[ast.unparse(node.targets[0])] = node.value
        if isinstance(node, ast.Call) and ast.unparse(node.func) in ("Lab", "Replay", "Challenge"):
            views = {keyword.arg: keyword.value for keyword in node.keywords}.get("views")
            if isinstance(views, ast.Name):
                views = values[views.id]
            return check_views(views and ast.literal_eval(views))
    return None


def instructions(path: Path) -> Iterator[tuple[tuple[str, ...], str]]:
    """The views of each lab, with each text up to the next part. Folded answers don't count."""
    views = None
    for cell in json.loads(path.read_text(encoding="utf-8"))["cells"]:
        source = "".join(cell["source"])
        if cell["cell_type"] == "code":
            views = open_views(source) or views
            continue
        text, *later_parts = re.split(r"^## ", source, flags=re.MULTILINE)
        text = re.sub(r"<details>.*?</details>", "", text, flags=re.DOTALL)
        if views and re.search(r"\*\*(Do|Observe|Explain):", text):
            yield views, text
        if later_parts:
            views = None


@pytest.mark.parametrize("path", [TOUR, *LATER_LABS], ids=lambda path: path.stem)
def test_every_view_that_a_text_points_to_is_open(path):
    closed_views = [
        (name, text)
        for views, text in instructions(path)
        for name, pointer in POINTERS.items()
        if name not in views and re.search(pointer, text)
    ]
    assert closed_views == []


def test_the_tour_keeps_all_views_and_later_labs_choose():
    assert {views for views, _ in instructions(TOUR)} == {VIEW_NAMES}
    choices = {views for path in LATER_LABS for views, _ in instructions(path)}
    assert choices >= {("ring",), ("ring", "logs"), ("logs", "stores")}
