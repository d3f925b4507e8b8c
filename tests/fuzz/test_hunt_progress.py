"""A hunt shows its progress in a line, which its summary replaces."""

import nbformat
import pytest
from nbclient import NotebookClient

from raftcore.fuzz import hunt


@pytest.mark.slow
def test_a_notebook_keeps_the_summary():
    cell = nbformat.v4.new_code_cell("from raftcore.fuzz import hunt\nhunt(seeds=2, cores=1)")
    NotebookClient(nbformat.v4.new_notebook(cells=[cell])).execute()
    text = "".join(output.text for output in cell.outputs)
    progress, _, summary = text.rpartition("\r")
    assert progress.strip()
    assert summary.startswith("2 runs: no violation\n")


def test_an_interrupted_hunt_says_what_it_has_tried():
    messages: list[str] = []

    def interrupt_third_run(message: str) -> None:
        messages.append(message)
        if len(messages) == 3:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        hunt(seeds=9, cores=1, on_progress=interrupt_third_run)
    assert messages[-1].startswith("interrupted after 3 runs: no violation\nexercised: ")
