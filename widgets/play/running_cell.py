"""Keeps a click from switching the user's cluster to another run while a cell may be writing to it.

The cell would not notice the switch, and its acknowledged writes would stay behind in the old run.
So a click is carried out inside `acting_for`, and the playhead calls `require_no_cell_since_click`
at the switch itself. A cell's own calls, such as `lab.undo()`, are not clicks, and may switch.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from raftcore.errors import ControlError
from widgets.jupyter import cell_outputs
from widgets.play.commands import WAITED_FOR_CELL, UiCommand

NO_SWITCH_DURING_CELL = (
    "the lab can't undo, fork or switch runs while a cell is running; "
    "wait for the cell to finish or stop it (■ in the toolbar), then click again"
)
NO_UNDO_DURING_CELL = (
    "the lab can't undo while a cell is running; afterwards, Undo takes back the latest action, "
    "which may be the cell's. To repair a fault now, use Heal, or Restart in the Crash menu"
)


class SwitchRefusedError(ControlError):
    """A click would have switched the run during a cell."""


class Click:
    """A command from the browser, with what the kernel was doing when it arrived."""

    def __init__(self, command: UiCommand) -> None:
        is_undo = command.get("type") == "Undo"
        self.refusal = NO_UNDO_DURING_CELL if is_undo else NO_SWITCH_DURING_CELL
        self._execution_count = cell_outputs.execution_count()
        self._came_during_cell = WAITED_FOR_CELL in command or cell_outputs.is_cell_running()

    def overlaps_cell(self) -> bool:
        """Whether a cell has run at any time between the click and now."""
        return (
            self._came_during_cell
            or cell_outputs.is_cell_running()
            or cell_outputs.execution_count() != self._execution_count
        )


_current_click: ContextVar[Click | None] = ContextVar("current_click", default=None)


def current_click() -> Click | None:
    """The click that this thread is carrying out, if any."""
    return _current_click.get()


@contextmanager
def acting_for(click: Click | None) -> Iterator[None]:
    """Within this block, this thread carries out this click. None stands for a user's code."""
    token = _current_click.set(click)
    try:
        yield
    finally:
        _current_click.reset(token)


def require_no_cell_since_click() -> None:
    """Raise SwitchRefusedError if this thread carries out a click that overlaps a cell."""
    click = current_click()
    if click and click.overlaps_cell():
        raise SwitchRefusedError(click.refusal)
