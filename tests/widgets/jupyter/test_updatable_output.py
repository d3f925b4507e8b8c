"""Updates of an output, in a real kernel."""

from pathlib import Path

from helpers.kernel_page import page_of_new_kernel

DISPLAY = """
from widgets.jupyter.updatable_output import UpdatableOutput
output = UpdatableOutput()
output.display({"text/plain": "first"})
"""
UPDATE_WHILE_CAPTURED = """%%capture captured
output.update({"text/plain": "second"})
output.update({"text/plain": "third"})
"""


def test_an_update_waits_for_the_end_of_a_cell_that_captures_output(tmp_path: Path):
    with page_of_new_kernel(tmp_path) as page:
        page.run(DISPLAY)
        cell = page.run(UPDATE_WHILE_CAPTURED)
        assert cell.updates == [{"text/plain": "third"}]
        assert page.evaluate("captured.outputs") == []
        assert page.run("pass").updates == []
