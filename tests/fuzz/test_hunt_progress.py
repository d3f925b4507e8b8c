"""In a notebook, a hunt shows a curve of the abstract states that it has reached."""

import re

import nbformat
import pytest
from nbclient import NotebookClient

from raftcore.fuzz import hunt


@pytest.mark.slow
def test_a_notebook_keeps_one_output_with_a_rising_curve_and_the_summary():
    cell = nbformat.v4.new_code_cell("from raftcore.fuzz import hunt\nhunt(seeds=6, cores=1)")
    NotebookClient(nbformat.v4.new_notebook(cells=[cell])).execute()
    [output] = cell.outputs
    assert output.data["text/plain"].startswith("6 runs: no violation\n")
    [points] = re.findall(r'<polyline points="([^"]*)"', output.data["text/html"])
    heights = [-float(point.split(",")[1]) for point in points.split()]
    assert heights == sorted(heights)
    assert len(set(heights)) > 3
    [states] = re.findall(r"(\d+) abstract states", output.data["text/plain"])
    assert f"abstract states reached: {states} in 6 runs" in output.data["text/html"]


def test_an_interrupted_hunt_says_what_it_has_tried():
    said: list[str] = []

    def interrupt_third_run(message: str) -> None:
        said.append(message)
        if len(said) == 3:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        hunt(seeds=9, cores=1, on_progress=interrupt_third_run)
    assert said[-1].startswith("interrupted after 3 runs: no violation\nexercised: ")
