"""Delays an interrupt (Ctrl-C, or Kernel → Interrupt) until a step or a save is complete.

Python raises KeyboardInterrupt between any two instructions of the main thread. That would leave a
step half done, and pyarrow's writer swallows the exception. Code outside an `Uninterrupted` block
is still interrupted immediately.
"""

import _signal  # type: ignore[import-not-found]  # signal.signal takes ten times as long
from collections.abc import Callable
from threading import get_ident, main_thread
from types import FrameType


class Uninterrupted:
    """`with Uninterrupted(): …` delays SIGINT until the end of the block. Blocks may be nested.

    on_interrupt: called when the signal arrives, to let the block end early.
    """

    def __init__(self, on_interrupt: Callable[[], object] | None = None) -> None:
        self._on_interrupt = on_interrupt
        self._handler: Callable[[int, FrameType | None], object] | None = None
        self._is_pending = False

    def __enter__(self) -> None:
        handler = _signal.getsignal(_signal.SIGINT)
        can_be_interrupted = callable(handler) and get_ident() == main_thread().ident
        if can_be_interrupted:
            self._handler = handler
            _signal.signal(_signal.SIGINT, self._delay)

    def __exit__(self, *_: object) -> None:
        if self._handler:
            _signal.signal(_signal.SIGINT, self._handler)
            if self._is_pending:
                self._handler(_signal.SIGINT, None)

    def _delay(self, _number: int, _frame: FrameType | None) -> None:
        self._is_pending = True
        if self._on_interrupt:
            self._on_interrupt()
