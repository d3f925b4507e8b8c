"""Finds out whether the running cell was interrupted, even if that has not ended it.

An interrupt raises KeyboardInterrupt only in the cell's own thread, which may then wait for another
one. And in a cell that uses `await`, it raises nothing, and cancels the cell at its next `await`.
"""

import signal
from collections.abc import Callable
from threading import current_thread, main_thread
from types import FrameType

from widgets.jupyter import cell_outputs


class _Watcher:
    """A handler of SIGINT that notes the running cell, and then calls the handler before it."""

    interrupted_cell: int | None = None

    def __init__(self, handler: Callable[[int, FrameType | None], object]) -> None:
        self._handler = handler

    def __call__(self, number: int, frame: FrameType | None) -> None:
        self.interrupted_cell = cell_outputs.running_cell()
        self._handler(number, frame)


_watcher: _Watcher | None = None


def watch_interrupts() -> None:
    """Note the interrupts of the running cell from now on, if this is its thread.

    Nothing needs to be undone, since the kernel puts back its own handler after each cell.
    """
    global _watcher  # noqa: PLW0603
    if current_thread() is not main_thread() or not cell_outputs.is_cell_running():
        return
    handler = signal.getsignal(signal.SIGINT)
    if callable(handler) and handler is not _watcher and not is_cell_interrupted():
        _watcher = _Watcher(handler)
        signal.signal(signal.SIGINT, _watcher)


def is_cell_interrupted() -> bool:
    """Whether a cell is running that was interrupted after `watch_interrupts`."""
    if _watcher is None or not cell_outputs.is_cell_running():
        return False
    return _watcher.interrupted_cell == cell_outputs.running_cell()
