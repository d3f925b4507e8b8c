"""Shows the progress of a long run in a notebook or an interactive prompt."""

import sys
from threading import current_thread, main_thread

from raftcore._support.progress_line import ProgressLine
from raftcore._support.stopwatch import Stopwatch

QUIET_S = 2.0
"""A run that ends within this real time shows nothing."""


class RunProgress:
    """The progress of one call that simulates or reads a run up to `until_ms`."""

    def __init__(self, until_ms: float, verb: str = "simulated") -> None:
        self._verb = verb
        self._until_ms = until_ms
        self._watch = Stopwatch()
        self._line: ProgressLine | None = None

    def show(self, now_ms: float) -> None:
        """Show the time reached. Scripts, workers and a lab's thread show nothing."""
        is_watched = hasattr(sys, "ps1") and current_thread() is main_thread()
        if is_watched and self._watch.seconds >= QUIET_S:
            self._line = self._line or ProgressLine(sys.stdout)
            self._line(f"{self._verb} {now_ms / 1_000:,.1f} of {self._until_ms / 1_000:,.1f} s")

    def close(self) -> None:
        """Erase what was shown."""
        if self._line:
            self._line.clear()
