"""The pictures that a notebook keeps after nbconvert has executed it."""

from xml.etree import ElementTree as ET

import pytest
from nbclient import NotebookClient
from nbformat.v4 import new_code_cell, new_notebook

Pictures = dict[str, list[dict[str, str]]]

VIEWS = ("CommitPlot", "KvTable")
CELLS = {
    "imports": (
        "from raftcore import Cluster\nfrom widgets import *\n"
        "from widgets.course import Challenge\n"
        "runs = [Cluster(size=3) for _ in range(6)]"
    ),
    "a view that is closed": "ring = Ring(runs[0]); ring",
    "closing": "runs[0].run_to(2_000); ring.close()",
    "a view in its first cell": "logs = LogGrid(runs[1]); logs",
    "a view in its second cell": "logs",
    "a lab in its first cell": "lab = Lab(runs[2], playing=False); lab",
    "a lab in its second cell": "lab",
    "a docked lab": "Lab(runs[3], playing=False).dock()",
    "a lab that has played": "played = Lab(runs[4]); played",
    "a live plot": "LivePlot(runs[5])",
    "a live plot of a function": "LivePlot(runs[5], lambda it: {'seconds': it.now_ms / 1_000})",
    "a live plot that fails": "LivePlot(runs[5], lambda _: 1 / 0)",
    **{f"a {name}": f"{name}(runs[5])" for name in VIEWS},
    "story": (
        "told = Cluster(seed=3); told.client().set('tea', 'green')\n"
        "last = Step(told.now_ms, 'The tea is stored.', show=['stores', 'plot'])\n"
        "Story('A write', told, [Step(0, 'Nobody leads yet.'), last])"
    ),
    "challenge": "Challenge('Two leaders')",
    "last": (
        "played.pause()\nruns[5].client().set('milk', 'oat')\nfor run in runs: run.run_to(2_000)"
    ),
}


@pytest.fixture(scope="module")
def pictures() -> Pictures:
    """Each cell's pictures, by MIME type."""
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python 3"}}
    book = new_notebook(cells=[new_code_cell(cell) for cell in CELLS.values()], metadata=kernel)
    NotebookClient(book, timeout=120).execute()
    data = ([output.get("data", {}) for output in cell.outputs] for cell in book.cells)
    return {
        name: [one for one in shown if "image/svg+xml" in one]
        for name, shown in zip(CELLS, data, strict=True)
    }


@pytest.mark.slow
@pytest.mark.parametrize("cell", [name for name in CELLS if name.startswith("a ")])
def test_the_picture_is_that_of_the_last_state(pictures: Pictures, cell: str):
    (picture,) = pictures[cell]
    assert picture["text/plain"].endswith(" at 2,000 ms")


@pytest.mark.slow
@pytest.mark.parametrize(
    "cell, expected",
    [
        ("a live plot", ["Logs", "kvStore", "milk", "oat", "Commit index", "2.0 s"]),
        ("a live plot of a function", ["| seconds |", "| 2 |", "2,000 ms"]),
        ("a live plot that fails", ["ZeroDivisionError"]),
        ("story", ["A write", "Nobody leads yet.", "The tea is stored.", "green"]),
        ("challenge", ["Two leaders", "Actions used: 0", "Logs"]),
    ],
)
def test_the_picture_has_what_the_widget_showed(pictures: Pictures, cell: str, expected: list[str]):
    (picture,) = pictures[cell]
    texts = ET.fromstring(picture["image/svg+xml"]).iterfind(".//{*}text")
    shown = "".join(f"| {''.join(text.itertext())} |" for text in texts)
    assert [words for words in expected if words not in shown] == []
