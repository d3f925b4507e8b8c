"""What the lab knows about the cell that is running."""

import sys
from types import SimpleNamespace

from IPython.core.display_trap import DisplayTrap
from IPython.core.displaypub import CapturingDisplayPublisher, DisplayPublisher

from widgets.jupyter import cell_outputs


def test_a_cell_is_running_from_its_start_to_its_end_even_after_a_nested_cell(monkeypatch):
    cell = DisplayTrap(hook=sys.displayhook)  # IPython runs each cell in this context
    monkeypatch.setattr(cell_outputs, "get_ipython", lambda: SimpleNamespace(display_trap=cell))
    assert not cell_outputs.is_cell_running()
    with cell:
        assert cell_outputs.is_cell_running()
        with cell:
            assert cell_outputs.is_cell_running()
        assert cell_outputs.is_cell_running()
    assert not cell_outputs.is_cell_running()


def test_output_counts_as_captured_only_while_a_cell_collects_it(monkeypatch):
    shell = SimpleNamespace(display_pub=DisplayPublisher())
    monkeypatch.setattr(cell_outputs, "get_ipython", lambda: shell)
    assert not cell_outputs.is_output_captured()
    shell.display_pub = CapturingDisplayPublisher()  # as `%%capture` does
    assert cell_outputs.is_output_captured()
