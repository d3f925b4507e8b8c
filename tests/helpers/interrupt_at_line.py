"""Interrupts code at a chosen line, as a signal or an exception from outside would.

Python runs signal handlers between lines at the earliest, so a test can try every moment of an
interrupt, and repeat it exactly.
"""

import linecache
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from types import CodeType, FrameType
from typing import Any

from helpers.paths import ROOT

OURS = tuple(str(ROOT / package) for package in ("raftcore", "widgets"))


@cache
def _can_be_interrupted(file: str, line: int) -> bool:
    """Python reports the line of a `with` again just before `__exit__`. No signal is handled there,
    and an exception would leave a lock held.
    """
    return not linecache.getline(file, line).lstrip().startswith("with ")


@contextmanager
def at_line(count: int, act: Callable[[], None]) -> Iterator[None]:
    """Call a function before the `count`-th line of this project that the block executes in this
    thread. Its exceptions are raised there.

    If the block has fewer lines, the function is called at its end: the number of lines may depend
    on how long other processes take.
    """
    left = count

    def look(frame: FrameType, event: str, _: Any) -> Any:
        nonlocal left
        if event == "call" and not frame.f_code.co_filename.startswith(OURS):
            return None
        if event == "line" and _can_be_interrupted(frame.f_code.co_filename, frame.f_lineno):
            left -= 1
            if left == 0:
                sys.settrace(None)  # the rest can be fast
                act()
        return look

    before = sys.gettrace()
    sys.settrace(look)
    try:
        yield
        if left > 0:
            act()
    finally:
        sys.settrace(before)


def lines_of(work: Callable[[], object]) -> int:
    """The number of this project's lines that a function executes."""
    count = 0

    def look(frame: FrameType, event: str, _: Any) -> Any:
        nonlocal count
        if event == "call" and not frame.f_code.co_filename.startswith(OURS):
            return None
        if event == "line" and _can_be_interrupted(frame.f_code.co_filename, frame.f_lineno):
            count += 1
        return look

    before = sys.gettrace()
    sys.settrace(look)
    try:
        work()
    finally:
        sys.settrace(before)
    return count


def functions_of(work: Callable[[], object]) -> list[CodeType]:
    """The functions that a function calls, directly or not, in this project and in libraries."""
    found: dict[CodeType, None] = {}
    before = sys.gettrace()
    sys.settrace(lambda frame, *_: found.setdefault(frame.f_code))
    try:
        work()
    finally:
        sys.settrace(before)
    return list(found)


@contextmanager
def at_call(function: CodeType, act: Callable[[], None]) -> Iterator[None]:
    """Call `act` when the block first calls this function, or at its end if it does not."""
    was_called = False

    def look(frame: FrameType, *_: object) -> None:
        nonlocal was_called
        if frame.f_code is function:
            was_called = True
            sys.settrace(None)
            act()

    before = sys.gettrace()
    sys.settrace(look)
    try:
        yield
        if not was_called:
            act()
    finally:
        sys.settrace(before)


def interrupt() -> None:
    """Raise what Ctrl-C and a notebook's interrupt button raise."""
    signal.raise_signal(signal.SIGINT)


def fail() -> None:
    """Raise what exhausted memory raises."""
    raise MemoryError


@contextmanager
def handler(number: int, act: Callable[..., object]) -> Iterator[None]:
    """Install a signal handler during the block."""
    before = signal.signal(number, act)
    try:
        yield
    finally:
        signal.signal(number, before)
