"""Traces a call of a solution: which line decided its outcome, and whether Raft's own rule ran.

An effect is the name of one result of a call, such as "returned" or "left me.role =".
"""

import sys
from collections.abc import Callable
from linecache import getline
from operator import attrgetter
from types import CodeType, FrameType
from typing import Any

from raftcore.user_code.comparison import monotonic_indexes
from raftcore.user_code.effects import DECREASED, FIELD_OF_EFFECT, NEXT_ABOVE_MATCH, field_effect

NOTHING = object()
"""Stands for the field's previous value until the field has been read once."""

_READERS: dict[str, Callable[[Any], Any]] = {
    DECREASED: monotonic_indexes,
    NEXT_ABOVE_MATCH: lambda me: [progress.next_index for progress in me.progress.values()],
    field_effect("next_index"): lambda me: [
        progress.next_index for progress in me.progress.values()
    ],
    field_effect("match_index"): lambda me: [
        progress.match_index for progress in me.progress.values()
    ],
}
"""How to read the effects that name no field of the state."""


def runs_code(call: Callable[[], object], code: CodeType | None) -> bool:
    """Whether the call executes this code, under any name."""
    has_run = False

    def trace(frame: FrameType, _event: str, _argument: object) -> None:
        nonlocal has_run
        has_run |= frame.f_code is code

    _call_with_trace(call, trace)
    return has_run


def deciding_line(call: Callable[[], object], code: CodeType | None, effect: str) -> str:
    """A sentence that quotes the line of this code that caused an effect, or "".

    That is the line that returned, or that last changed the field that the effect names.
    """
    if code is None:
        return ""
    read = _reader(effect)
    last_line = 0
    changing_line = 0
    previous_value = NOTHING

    def trace(frame: FrameType, _event: str, _argument: object) -> Any:
        nonlocal last_line, changing_line, previous_value
        if frame.f_code is not code:
            return None
        # Python calls this before each line, so any change was made by the previous line.
        current_value = read(frame)
        if previous_value is not NOTHING and current_value != previous_value:
            changing_line = last_line
        previous_value = current_value
        last_line = frame.f_lineno
        return trace

    _call_with_trace(call, trace)
    line_number = last_line if effect == "returned" else changing_line
    text = getline(code.co_filename, line_number).strip() if line_number else ""
    if not text:
        return ""
    # The line itself may be right, and the mistake in a condition that led to it.
    return f"This happened in line {line_number}: {text}"


def _call_with_trace(
    call: Callable[[], object], trace: Callable[[FrameType, str, Any], Any]
) -> None:
    previous_trace = sys.gettrace()
    sys.settrace(trace)
    try:
        call()
    finally:
        sys.settrace(previous_trace)


def _reader(effect: str) -> Callable[[FrameType], Any]:
    """A function that reads, from the rule's frame, the state field that an effect names."""
    field = FIELD_OF_EFFECT.get(effect)
    read = _READERS.get(effect) or (attrgetter(field) if field else None)
    if read is None:
        return _read_nothing

    def read_field(frame: FrameType) -> Any:
        me = next(iter(frame.f_locals.values()), None)  # the first parameter, whatever its name
        try:
            return repr(read(me))  # as text, so that a change in place shows too
        except AttributeError:
            return None

    return read_field


def _read_nothing(_frame: FrameType) -> None: ...
