"""Shows a long task's progress on one updating line, or as occasional lines in a log."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TextIO

from raftcore._support.stopwatch import Stopwatch

INTERACTIVE_INTERVAL_S = 0.1
LOG_INTERVAL_S = 10.0
LINE_WIDTH = 78


def silent(*progress: object) -> None:
    """Show no progress."""


class ProgressLine:
    """Shows the latest progress message.

    In a terminal or notebook, a message replaces the previous one. In a log (any other stream), it
    gets a line of its own. Messages that follow each other too quickly are not shown.

    Attributes:
        last: The latest message, whether it was shown or not.
    """

    def __init__(self, stream: TextIO) -> None:
        self.last = "nothing is finished yet"
        self._stream = stream
        self._last_logged: str | None = None
        # A notebook is not a terminal, but it can replace a line too. Its kernel sets `sys.ps1`.
        self._interactive = stream.isatty() or hasattr(sys, "ps1")
        self._interval_s = INTERACTIVE_INTERVAL_S if self._interactive else LOG_INTERVAL_S
        self._stopwatch = Stopwatch()
        self._due_s = 0.0 if self._interactive else LOG_INTERVAL_S

    def __call__(self, message: str) -> None:
        self.last = message
        if self._stopwatch.seconds >= self._due_s:
            self._due_s = self._stopwatch.seconds + self._interval_s
            if self._interactive:
                first_line = message.partition("\n")[0]
                self._write(f"\r{first_line[:LINE_WIDTH].ljust(LINE_WIDTH)}\r")
            else:
                self._last_logged = message
                self._write(f"{message}\n")

    def clear(self) -> None:
        """Erase the message, so that other output can take its place."""
        if self._interactive:
            self._write(f"\r{'':{LINE_WIDTH}}\r")

    def finish(self) -> None:
        """Leave the latest message on the screen, in full length.

        A log gets the latest message only if the log's last line is an older message, which a
        reader would mistake for the result.
        """
        is_log_outdated = self._last_logged is not None and self._last_logged != self.last
        if self._interactive or is_log_outdated:
            self.clear()
            self._write(f"{self.last}\n")

    def _write(self, text: str) -> None:
        self._stream.write(text)
        self._stream.flush()


@contextmanager
def progress_callback(
    on_progress: Callable[[str], object] | None,
) -> Iterator[Callable[[str], object]]:
    """Yield `on_progress`, or a progress line on the standard output if that is None."""
    if on_progress:
        yield on_progress
        return
    progress = ProgressLine(sys.stdout)
    try:
        yield progress
    finally:
        progress.finish()
