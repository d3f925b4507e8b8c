"""The pictures that a notebook keeps after nbconvert has executed it."""

import pytest
from nbconvert.preprocessors import ExecutePreprocessor
from nbformat.v4 import new_code_cell, new_notebook

CELLS = {
    "imports": (
        "from raftcore import Cluster\nfrom widgets import Lab, LogGrid, Ring\n"
        "runs = [Cluster(size=3) for _ in range(5)]"
    ),
    "a view that is closed": "ring = Ring(runs[0]); ring",
    "closing": "runs[0].run_to(2_000); ring.close()",
    "a view in its first cell": "logs = LogGrid(runs[1]); logs",
    "a view in its second cell": "logs",
    "a lab in its first cell": "lab = Lab(runs[2], playing=False); lab",
    "a lab in its second cell": "lab",
    "a docked lab": "Lab(runs[3], playing=False).dock()",
    "a lab that has played": "played = Lab(runs[4]); played",
    "last": "played.pause()\nfor run in runs: run.run_to(2_000)",
}


@pytest.fixture(scope="module")
def pictures() -> dict[str, list[str]]:
    """The text of each cell's pictures."""
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python 3"}}
    book = new_notebook(cells=[new_code_cell(cell) for cell in CELLS.values()], metadata=kernel)
    ExecutePreprocessor(timeout=120).preprocess(book)
    data = ([output.get("data", {}) for output in cell.outputs] for cell in book.cells)
    return {
        name: [one["text/plain"] for one in shown if "image/svg+xml" in one]
        for name, shown in zip(CELLS, data, strict=True)
    }


@pytest.mark.slow
@pytest.mark.parametrize("cell", [name for name in CELLS if name.startswith("a ")])
def test_the_picture_is_that_of_the_last_state(pictures: dict[str, list[str]], cell: str):
    (picture,) = pictures[cell]
    assert picture.endswith(" at 2,000 ms")
