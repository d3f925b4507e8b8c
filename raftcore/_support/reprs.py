"""Short texts for values, in error messages and in `__repr__`."""

import re
import sys
from collections.abc import Callable, Mapping, Sequence
from enum import Enum
from typing import Any

from msgspec import Struct
from msgspec.structs import asdict

LONGEST_VALUE = 160
"""How many characters of an attribute a `__repr__` shows."""

MAX_REPR_LENGTH = 80
"""How many characters of an invalid value an error shows."""

LONGEST_REMARK = 300
"""How many characters of another library's message an error repeats."""

MAX_ITEMS = 20
"""The maximum length of a collection that is shown in full."""

EDGE_ITEMS = 5
"""How many items are shown at each end of a long sequence."""


_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]{5,}+(?=.{0,300}(?<![ -])>)|(?<=\)) at 0x[0-9A-F]{5,}")
"""Matches the address in `<object object at 0x7f3a10>` and in `Generator(PCG64) at 0x7F3A10`.

In the first form, a closing ">" must follow within 300 characters; " >" and "->" don't count. In
the second, the address must follow a ")".
"""


def short_repr(
    value: object, limit: int = MAX_REPR_LENGTH, show: Callable[[Any], str] = repr
) -> str:
    """The value as text for an error message, at most `limit` characters.

    Memory addresses are left out, since they differ in each run.

    >>> short_repr("S1"), len(short_repr("x" * 10_000_000))
    ("'S1'", 80)
    """
    text = _ADDRESS.sub("", show(value))
    # half of a surrogate pair can't be sent to a browser
    text = text.encode(errors="backslashreplace").decode()
    return text if len(text) <= limit else f"{text[: limit - 1]}…"


def shortened(message: object) -> str:
    """The beginning and the end of an error's message, which may repeat a whole invalid input.

    >>> shortened("no such field"), len(shortened("x" * 10_000_000))
    ('no such field', 300)
    """
    text = short_repr(message, sys.maxsize, str)
    if len(text) <= LONGEST_REMARK:
        return text
    beginning = text[: LONGEST_REMARK - MAX_REPR_LENGTH - 1]
    return f"{beginning}…{text[-MAX_REPR_LENGTH:]}"


def summary(owner: object, *attributes: str, **facts: object) -> str:
    """The object's class with these attributes and other facts. Long values are cut off.

    >>> summary(range(2, 5), "start", length=3)
    '<range start=2, length=3>'
    """
    values = {name: getattr(owner, name) for name in attributes} | facts
    return f"<{type(owner).__name__} {_format_fields(_with_rounded_times(values))}".rstrip() + ">"


def changed_fields(owner: Struct) -> str:
    """The call that makes this struct, without default values. Long values are cut off."""
    defaults = asdict(type(owner)())
    changed_values = {
        name: value for name, value in asdict(owner).items() if value != defaults[name]
    }
    return format_call(type(owner).__name__, changed_values)


def format_call(name: str, keywords: Mapping[str, object]) -> str:
    """A call with these keyword arguments. Long values are cut off."""
    return f"{name}({_format_fields(keywords)})"


def rounded_repr(value: object) -> str:
    """Like `repr`, but a struct's times are rounded, and its long fields are cut off."""
    if not isinstance(value, Struct) or type(value).__repr__ is not Struct.__repr__:
        return repr(value)
    return f"{type(value).__name__}({_format_fields(_with_rounded_times(asdict(value)))})"


def _with_rounded_times(values: Mapping[str, object]) -> dict[str, object]:
    """A copy in which each `…_ms` value has one decimal, or three if it is below 1."""
    rounded_values = dict(values)
    for name, value in values.items():
        if name.endswith("_ms") and isinstance(value, float):
            rounded_values[name] = round(value, 3 if value < 1 else 1)
    return rounded_values


def numbered_lines(items: Sequence[object]) -> str:
    """One line for each item, with its position. A long sequence shows only its two ends."""

    def line(position: int) -> str:
        return f"{position}: {shortened(rounded_repr(items[position]))}"

    positions = range(len(items))
    if len(positions) <= MAX_ITEMS:
        return "\n".join(map(line, positions))
    first_lines = map(line, positions[:EDGE_ITEMS])
    last_lines = map(line, positions[-EDGE_ITEMS:])
    return "\n".join([*first_lines, f"... {len(positions) - 2 * EDGE_ITEMS:,} more", *last_lines])


class BriefTuple[T](tuple[T, ...]):
    """A tuple that shows only its first and last items if it is long. `list(…)` shows all."""

    __slots__ = ()

    def __repr__(self) -> str:
        return numbered_lines(self) or "()"


def member_name(member: Enum) -> str:
    """The member as one writes it in Python, such as ReadMode.LEASE."""
    return f"{type(member).__name__}.{member.name}"


def _format_fields(values: Mapping[str, object]) -> str:
    return ", ".join(f"{name}={_format_value(value)}" for name, value in values.items())


def _format_value(value: object) -> str:
    if isinstance(value, Enum):
        return member_name(value)
    # A function or a class is shown by its name.
    text = getattr(value, "__name__", "") or rounded_repr(value)
    return text if len(text) <= LONGEST_VALUE else f"{text[:LONGEST_VALUE]}…"
