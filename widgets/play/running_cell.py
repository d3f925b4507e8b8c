"""Keeps a click from switching the user's cluster to another run while a cell may be writing to it.

The cell would not notice the switch, and its acknowledged writes would stay behind in the old run.
The cell's own calls, such as `lab.undo()`, may still switch the run.
"""

from raftcore.vocabulary.errors import ControlError
from widgets.jupyter import cell_outputs
from widgets.play.commands import WAITED_FOR_CELL, UiCommand

NO_SWITCH_DURING_CELL = (
    "this click was refused because a cell was running: it would have switched to another run, "
    "and left that cell's writes behind"
)


def require_no_running_cell(click: UiCommand) -> None:
    """Raise ControlError if a cell is running, or if this click had to wait for one."""
    if WAITED_FOR_CELL in click or cell_outputs.is_cell_running():
        raise ControlError(NO_SWITCH_DURING_CELL)


def require_no_cell_since(execution_count: int) -> None:
    """Raise ControlError if a cell has started since `cell_outputs.execution_count` gave this."""
    if cell_outputs.is_cell_running() or cell_outputs.execution_count() != execution_count:
        raise ControlError(NO_SWITCH_DURING_CELL)
