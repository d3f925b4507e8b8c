"""Delays interrupts during work that must not be left half done.

Python runs signal handlers between any two instructions of the main thread. An exception that a handler raises there, such as the
KeyboardInterrupt of Ctrl-C or of a notebook's "interrupt" button, can leave a change half done. Exceptions that reach a thread in other
ways (MemoryError, PyThreadState_SetAsyncExc) can't be delayed, so callers must also detect an incomplete change.
"""

import _signal  # type: ignore[import-not-found]  # signal.signal makes an enum of each handler, which takes ten times as long
import sys
from collections.abc import Callable
from itertools import compress
from math import inf
from opcode import opmap
from threading import current_thread, main_thread
from time import monotonic
from types import FrameType
from typing import Self, TypeAlias, TypeVar

Given = TypeVar("Given")
Result = TypeVar("Result")
Handler: TypeAlias = Callable[[int, FrameType | None], object]

_NAMES = ("SIGALRM", "SIGBREAK", "SIGHUP", "SIGPROF", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2", "SIGVTALRM", "SIGINT")
SIGNALS: tuple[int, ...] = tuple(getattr(_signal, name) for name in _NAMES if hasattr(_signal, name))
"""The signals whose handlers usually raise an exception."""

PATIENCE_S = 1.0
"""After this time a repeated interrupt takes effect at once, because the work may never end."""

IMPORTS_S = inf
"""The patience for imports. They always end, and Python can't import a C extension again after an interrupted import."""

_holding: "Uninterrupted | None" = None


def is_interrupt(error: KeyboardInterrupt) -> bool:
    """Whether a signal caused this, and no `raise` in the code."""
    trace = error.__traceback__
    if trace is None or current_thread() is not main_thread():
        return False
    while trace.tb_next:
        trace = trace.tb_next
    return trace.tb_frame.f_code.co_code[trace.tb_lasti] != opmap["RAISE_VARARGS"]


class Uninterrupted:
    """`with Uninterrupted(on_interrupt): …` delays interrupts until the end of the block.

    on_interrupt: called when one arrives, to let the block end early. patience_s: after this time a repeated interrupt takes effect at
    once. Signals interrupt only the main thread, so this does nothing in other threads. It also does nothing inside another such block.
    """

    __slots__ = ("_block", "_first_s", "_handlers", "_interruptible", "_on_interrupt", "_outer", "_patience_s", "_pending")

    def __init__(self, on_interrupt: Callable[[], object] | None = None, patience_s: float | None = None) -> None:
        self._on_interrupt = on_interrupt
        self._patience_s = PATIENCE_S if patience_s is None else patience_s
        self._handlers: dict[int, Handler] = {}
        self._pending: dict[int, FrameType | None] = {}
        self._first_s = 0.0
        self._block: FrameType | None = None
        self._interruptible = False
        self._outer: Uninterrupted | None = None

    def __enter__(self) -> Self:
        global _holding
        if current_thread() is not main_thread():
            return self
        block = sys._getframe(1)  # noqa: SLF001  documented, if not for every Python
        if _holding is not None and _holding._encloses(block):  # noqa: SLF001
            if not _holding._interruptible:  # noqa: SLF001
                return self
            self._outer = _holding
        try:
            # The signals with a handler in Python. With an `if` in the loop, IPython can't show an interrupt that comes at its end.
            for number in compress(SIGNALS, map(callable, map(_signal.getsignal, SIGNALS))):
                self._handlers[number] = _signal.getsignal(number)
                _signal.signal(number, self._handle_signal)
            self._block, _holding = block, self
        except BaseException:
            self._restore()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        global _holding
        if self._block is None:
            return
        try:
            self._block, _holding = None, self._outer
            self._restore()
        except BaseException:  # interrupted in between
            self._restore()
            raise
        finally:
            if self._pending:
                self._call_handlers()

    def run_interruptible(self, act: Callable[[Given], Result], given: Given) -> Result:
        """Within the block, return `act(given)`, which can be interrupted as usual. Delayed interrupts take effect first.

        This is much cheaper than a new block for each of many short operations, since entering a block needs system calls.
        """
        self._call_handlers()
        self._interruptible = True
        try:
            return act(given)
        finally:
            self._interruptible = False

    def _encloses(self, frame: FrameType | None) -> bool:
        """Whether the frame runs within the block. False if the block's `__exit__` was interrupted."""
        while frame is not None and frame is not self._block:
            frame = frame.f_back
        return frame is not None

    def _restore(self) -> None:
        for number, handler in self._handlers.items():
            _signal.signal(number, handler)

    def _handle_signal(self, number: int, frame: FrameType | None) -> None:
        """The handler during the block."""
        now_s = monotonic()
        if self._interruptible or not self._encloses(frame) or (self._pending and now_s - self._first_s >= self._patience_s):
            self._pending.pop(number, None)
            self._handlers[number](number, frame)
            return
        if not self._pending:
            self._first_s = now_s
        self._pending[number] = frame
        if self._on_interrupt is not None:
            self._on_interrupt()

    def _call_handlers(self) -> None:
        """Call the original handler of each delayed signal, even if an earlier one raises."""
        if self._pending:
            number, frame = self._pending.popitem()
            try:
                self._handlers[number](number, frame)
            finally:
                self._call_handlers()
