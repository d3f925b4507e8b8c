"""Finds out whether the running cell was interrupted, even if that has not ended it.

An interrupt raises KeyboardInterrupt only in the cell's own thread, which may then wait for another
one. And in a cell that uses `await`, it raises nothing, and cancels the cell at its next `await`.
"""

import signal
from collections.abc import Callable
from threading import current_thread, main_thread
from types import FrameType

from widgets.jupyter import cell_outputs

_interrupted_cell: int | None = None


class _Watcher:
    """A handler of SIGINT that notes the running cell, and then calls the handler before it."""

    def __init__(self, handler: Callable[[int, FrameType | None], object]) -> None:
        self._handler = handler

    def __call__(self, number: int, frame: FrameType | None) -> None:
        global _interrupted_cell  # noqa: PLW0603
        _interrupted_cell = cell_outputs.running_cell()
        self._handler(number, frame)


def watch_interrupts() -> None:
    """Note the interrupts of the running cell, and of all later ones."""
    cell_outputs.call_before_cells(_wrap_handler)
    if cell_outputs.is_cell_running():
        _wrap_handler()


def _wrap_handler(_info: object = None) -> None:
    """The kernel sets a new handler for each cell, and puts back the old one afterwards."""
    handler = signal.getsignal(signal.SIGINT)
    is_cell_thread = current_thread() is main_thread()
    if is_cell_thread and callable(handler) and not isinstance(handler, _Watcher):
        signal.signal(signal.SIGINT, _Watcher(handler))


def is_cell_interrupted() -> bool:
    """Whether a cell is running that has been interrupted."""
    return cell_outputs.is_cell_running() and _interrupted_cell == cell_outputs.running_cell()
