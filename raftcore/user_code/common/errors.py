"""Error messages for custom rules: one sentence that names the line, and a short traceback.

Even `str` and `repr` may raise an exception for a value that a rule created, so use `safe_repr`.
A node is a user's whole Raft implementation. Its errors are worded here too.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from itertools import takewhile
from traceback import clear_frames
from types import CodeType, FrameType, TracebackType
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import (
    PACKAGE_DIR,
    definition_place,
    frames_of,
    is_user_code,
    line_of,
    user_frame,
)
from raftcore.errors import LogIndexError, RuleError

safe_repr = partial(short_repr, limit=200)
"""Formats a value that a custom rule created.

The limit is higher than in other errors, so that a message or an entry can be recognised.
"""

RULE_WRAPPERS: set[CodeType] = set()
"""The code objects of the functions that wrap custom rules.

Tracebacks are shown only from the last of them on.
"""


def rule_wrapper(function: Callable[..., Any]) -> Callable[..., Any]:
    """Decorator for the functions that wrap custom rules."""
    RULE_WRAPPERS.add(function.__code__)
    return function


def rule_title(name: str, rule: Callable[..., Any]) -> str:
    """The name of a rule in error messages, plus the name of its function if that differs.

    >>> rule_title("start_election", print)
    'the rule start_election (print)'
    """
    function = safe_repr(getattr(rule, "__qualname__", rule), show=str).rpartition("<locals>.")[2]
    return f"the rule {name}" if function == name else f"the rule {name} ({function})"


def rule_error(sentence: str, rule: Callable[..., Any]) -> RuleError:
    """An error with this sentence and the place where the rule is defined."""
    place = definition_place(rule)
    return RuleError(f"{sentence} (defined in {place})" if place else sentence)


def error_at(sentence: str, place: str) -> RuleError:
    """An error with this sentence and this place, which may be ""."""
    failure = RuleError(f"{sentence} ({place})" if place else sentence)
    failure.place = place
    failure.line = place
    return failure


def running_place(frames: Iterable[FrameType], code: CodeType | None) -> str:
    """The line that a rule is executing, and the user's lines that led to it; "" if unknown.

    `frames` is the stack of the rule's thread, innermost first, and `code` is the rule's code.
    While the guard validates what the rule has done, the rule has no frame. The result is then the
    line of its definition.
    """
    # Leave out the frames of the rule's callers.
    inner_frames = list(takewhile(lambda frame: frame.f_code not in RULE_WRAPPERS, frames))
    user_frames = [frame for frame in inner_frames if is_user_code(frame.f_code.co_filename)]
    if not user_frames:  # the rule may be part of raftcore, as a planted bug is
        user_frames = [frame for frame in inner_frames if frame.f_code is code]
    if user_frames:
        # the jump at the end of a loop may have no line
        return _call_chain(
            [(frame.f_code, frame.f_lineno or frame.f_code.co_firstlineno) for frame in user_frames]
        )
    if code and is_user_code(code.co_filename):
        return line_of(code.co_filename, code.co_firstlineno)
    return ""


FROZEN_ERROR_PREFIX = "immutable type: "
"""How msgspec's error begins when a message or an entry is changed."""

RECURSIVE_CALLS = 10
"""A line of an endless recursion is on the stack at least this many times.

The line of a decorator's wrapper may be on the stack a few times without any recursion.
"""

MAX_CALLS = 8
"""The maximum number of lines that an error names."""


class ForwardedError(RuleError):
    """An error from a rule that ran in another process, which has already worded the message."""


def error_kind(error: BaseException) -> str:
    """The name of an exception's class. Users know the log's own error as an IndexError."""
    return "IndexError" if isinstance(error, LogIndexError) else type(error).__name__


def raised_error(name: str, error: BaseException, *, is_node: bool = False) -> RuleError:
    """The RuleError that replaces an exception raised by a rule, or by a node.

    A node has many methods, so its sentence also names the calls that led to the line.
    """
    if isinstance(error, ForwardedError):
        return error
    trace = error.__traceback__
    assert trace
    rule_trace = rule_frames(trace) or trace
    if isinstance(error, RecursionError):
        frame = _recursive_call(rule_trace)
    else:
        frame = user_frame(rule_trace)
    code = frame.tb_frame.f_code
    kind = error_kind(error)
    text = " ".join(safe_repr(error, show=str).split())  # on one line
    description = f"raised {kind}: {text}" if text else f"raised {kind}"
    if isinstance(error, AttributeError) and text.startswith(FROZEN_ERROR_PREFIX):
        class_name = text.removeprefix(FROZEN_ERROR_PREFIX).strip("'")
        description = f"changed a field of {class_name}, which is read-only"
    line = line_of(code.co_filename, frame.tb_lineno)
    place = _raising_place(rule_trace, frame) if is_node else line
    failure = error_at(f"{name} {description}", place)
    if place:
        failure.line = line
    failure.finding = f"{kind} in {code.co_name}"
    failure.raised = kind
    was_stopped = not isinstance(error, Exception)  # by a timeout, for example
    if isinstance(error, MemoryError | RecursionError) or was_stopped:
        clear_frames(trace)  # their variables may hold what filled the memory
    return failure.with_traceback(shortened_traceback(rule_trace))


def _raising_place(trace: TracebackType, last_frame: TracebackType) -> str:
    """The line of `last_frame` and the user's lines that led to it, innermost first.

    Returns "" if that line is in raftcore itself, as when a method has the wrong parameters.
    """
    if last_frame.tb_frame.f_code.co_filename.startswith(PACKAGE_DIR):
        return ""
    callers = [
        frame
        for frame in takewhile(lambda frame: frame is not last_frame, frames_of(trace))
        if is_user_code(frame.tb_frame.f_code.co_filename)
    ]
    frames = [last_frame, *reversed(callers)]
    return _call_chain([(frame.tb_frame.f_code, frame.tb_lineno) for frame in frames])


def _call_chain(lines: list[tuple[CodeType, int]]) -> str:
    """The place of the first of these lines, and the others as its callers."""
    (code, line), *callers = lines
    file = code.co_filename
    places = [line_of(file, line)]
    for code, line in callers:
        place = f"line {line}" if code.co_filename == file else line_of(code.co_filename, line)
        places.append(f"{code.co_name} in {place}")
        file = code.co_filename
    if len(places) > MAX_CALLS:
        places = [*places[: MAX_CALLS - 2], "…", places[-1]]
    return ", called from ".join(places)


def _recursive_call(trace: TracebackType) -> TracebackType:
    """The user's frame where a recursion begins.

    The frame where it ends depends on the depth of the caller's stack, and may differ in a replay.
    """
    frames = [
        frame for frame in frames_of(trace) if is_user_code(frame.tb_frame.f_code.co_filename)
    ]
    lines = [(frame.tb_frame.f_code, frame.tb_lineno) for frame in frames]
    for line, calls in Counter(lines).items():
        if calls >= RECURSIVE_CALLS:
            return frames[lines.index(line)]
    return user_frame(trace)


def rule_frames(trace: TracebackType | None) -> TracebackType | None:
    """The part of a traceback that belongs to the rule itself; None if there is none."""
    rule_trace = None
    for frame in frames_of(trace):
        if frame.tb_frame.f_code in RULE_WRAPPERS:
            rule_trace = frame.tb_next
    return rule_trace


def shortened_traceback(trace: TracebackType | None) -> TracebackType | None:
    """Keep only the first two and last two frames, since endless recursion has thousands."""
    frames = list(frames_of(trace))
    short_trace: TracebackType | None = None
    if len(frames) > 4:
        frames = [*frames[:2], *frames[-2:]]
    for frame in reversed(frames):
        short_trace = TracebackType(short_trace, frame.tb_frame, frame.tb_lasti, frame.tb_lineno)
    return short_trace


def hide_wrapper_frames(error: RuleError) -> None:
    """Remove the frames between the caller and the rule from an error's traceback."""
    error.__traceback__ = rule_frames(error.__traceback__)
