"""Keeps a click from switching the user's cluster to another run while a cell may be writing to it.

The cell would not notice the switch, and its acknowledged writes would stay behind in the old run.
The cell's own calls, such as `lab.undo()`, may still switch the run.
"""

from raftcore.vocabulary.errors import ControlError
from widgets.jupyter import cell_outputs
from widgets.play.commands import WAITED_FOR_CELL, UiCommand

NO_SWITCH_DURING_CELL = (
    "the lab does not switch to another run while a cell is running, because the cell's writes "
    "could be left behind; try again when the cell has ended"
)


def require_no_running_cell(click: UiCommand | None = None) -> None:
    """Raise ControlError if a cell is running, or if this click had to wait for one."""
    has_waited = click is not None and WAITED_FOR_CELL in click
    if has_waited or cell_outputs.is_cell_running():
        raise ControlError(NO_SWITCH_DURING_CELL)
