"""Checks the types of values in messages, events and the state, and says what is wrong.

Types must match exactly: True is not an int here, and neither is a NumPy number, which would be
written differently to disk.

A check is a function that takes a value, and returns a Mismatch, or None if the value is valid.
`kind` is the type annotation for which a check is built, and its origin is its container: the
origin of `list[int]` is `list`.
"""

from collections import deque
from collections.abc import Callable, Iterable
from functools import cache
from math import isnan
from types import NoneType, UnionType
from typing import Any, Literal, TypeAlias, Union, get_args, get_origin, get_type_hints

from msgspec import Struct

from raftcore.user_code.rules.value_text import as_code
from raftcore.vocabulary.basic_types import is_client_name, is_server_name
from raftcore.vocabulary.config import MAX_COUNT


class WrongValue(Struct, frozen=True):
    """A value of the wrong type or range. `expected` describes a right one, such as "an int"."""

    expected: str

    @property
    def demand(self) -> str:
        return f"must be {self.expected}"

    def __str__(self) -> str:
        return f"it {self.demand}"


class Negative(Struct, frozen=True):
    """An integer below zero."""

    @property
    def demand(self) -> str:
        return "must not be negative"

    def __str__(self) -> str:
        return f"it {self.demand}"


class WrongField(Struct, frozen=True):
    """A struct of the right type with an invalid field."""

    name: str
    value_text: str
    mismatch: Mismatch

    def __str__(self) -> str:
        inner = self.mismatch
        clause = inner.demand if isinstance(inner, WrongValue | Negative) else inner
        return f"its {self.name} is {self.value_text}, and {clause}"


class WrongItem(Struct, frozen=True):
    """A container of the right type with an invalid item."""

    value_text: str
    mismatch: Mismatch

    def __str__(self) -> str:
        return f"the item {self.value_text} is invalid: {self.mismatch}"


Mismatch: TypeAlias = WrongValue | Negative | WrongField | WrongItem
"""What is wrong with a value. Its text is a clause, such as "it must be an int"."""

type TypeCheck = Callable[[Any], Mismatch | None]
"""Returns what is wrong with a value, or None if nothing is."""


MAX_INT = MAX_COUNT // 2
"""The largest integer that a rule may write.

Raft adds to it, and files hold numbers up to MAX_COUNT.
"""


@cache
def _build_check(kind: Any) -> TypeCheck:
    if kind is Any:
        return lambda _: None
    origin = get_origin(kind)
    if origin in (Union, UnionType):
        return _union_check(kind)
    if origin is Literal:
        return lambda value: None if value in get_args(kind) else _must_be(kind)
    if origin is not None:
        return _container_check(kind, origin)
    if kind is float:
        return _check_number
    return _struct_check(kind) if issubclass(kind, Struct) else _exact_check(kind)


type_check: Callable[[Any], TypeCheck] = _build_check  # mypy does not know that types are hashable
"""Returns the check for a type."""


def _check_number(value: Any) -> Mismatch | None:
    if type(value) is int:
        return _check_int(value)
    return None if type(value) is float and not isnan(value) else WrongValue("a number")


def _exact_check(kind: type) -> TypeCheck:
    mismatch = _must_be(kind)
    check_part = _TYPE_CHECKS.get(kind, _accept)
    return lambda value: check_part(value) if type(value) is kind else mismatch


def _accept(_value: Any) -> Mismatch | None:
    return None


def _check_int(value: int) -> Mismatch | None:
    if value < 0:
        return Negative()
    return None if value <= MAX_INT else WrongValue(f"at most {MAX_INT:,}")


def _check_signed_int(value: Any) -> Mismatch | None:
    return _check_int(abs(value)) if type(value) is int else _must_be(int)


def _check_server_name(value: Any) -> Mismatch | None:
    if value is None or is_server_name(value):
        return None
    return WrongValue("a server's name: S1, S2 …")


def _check_client_name(value: Any) -> Mismatch | None:
    return None if value == "" or is_client_name(value) else WrongValue("a client's name: C1, C2 …")


def _check_str(value: str) -> Mismatch | None:
    if not value.isascii():
        try:
            value.encode()
        except UnicodeEncodeError as error:
            return WrongValue(f"text: its character {error.start + 1} is half of a surrogate pair")
    return None


_TYPE_CHECKS: dict[type, TypeCheck] = {int: _check_int, str: _check_str}

_SERVER_FIELDS = ("server", "leader", "candidate", "voter", "follower", "voted_for")
_FIELD_CHECKS: dict[str, TypeCheck] = {
    **dict.fromkeys(_SERVER_FIELDS, _check_server_name),
    **{f"{name}_id": _check_server_name for name in _SERVER_FIELDS},
    "client_id": _check_client_name,
    "sequence_num": _check_signed_int,  # negative in requests for a session
}
"""Checks of fields by name, where the type alone does not say enough."""


def _union_check(kind: Any) -> TypeCheck:
    options = get_args(kind)
    mismatch = _must_be(kind)
    checks_by_type = {option: type_check(option) for option in options if isinstance(option, type)}
    if float in checks_by_type:
        checks_by_type[int] = checks_by_type[float]
    generic_checks = [type_check(option) for option in options if not isinstance(option, type)]

    def check(value: Any) -> Mismatch | None:
        check_part = checks_by_type.get(type(value))
        if check_part:
            return check_part(value)
        is_valid = any(not generic_check(value) for generic_check in generic_checks)
        return None if is_valid else mismatch

    return check


def _container_check(kind: Any, origin: type) -> TypeCheck:
    """Check a container's type and items. In a list or deque, check only the first and last."""
    parts = get_args(kind)
    mismatch = _must_be(kind)
    if origin is tuple and parts[-1] is not ...:  # a fixed length, as in tuple[str, int]
        return _tuple_check(kind)
    check_part = type_check(parts[0] if origin is tuple else parts[-1])  # for a dict, the values
    checked_items = _CHECKED_ITEMS.get(origin, iter)

    def check(value: Any) -> Mismatch | None:
        if type(value) is not origin:
            return mismatch
        for item in checked_items(value):
            if flaw := check_part(item):
                return WrongItem(as_code(item), flaw)
        return None

    return check


def _tuple_check(kind: Any) -> TypeCheck:
    part_checks = [type_check(part) for part in get_args(kind)]
    mismatch = _must_be(kind)

    def check(value: Any) -> Mismatch | None:
        if type(value) is not tuple or len(value) != len(part_checks):
            return mismatch
        for check_part, part in zip(part_checks, value, strict=True):
            if check_part(part):
                return mismatch
        return None

    return check


def _first_and_last(sequence: Any) -> Iterable[Any]:
    return (sequence[0], sequence[-1]) if sequence else ()


_CHECKED_ITEMS: dict[type, Callable[[Any], Iterable[Any]]] = {
    list: _first_and_last,
    deque: _first_and_last,
    dict: dict.values,
}


def _struct_check(kind: type[Struct]) -> TypeCheck:
    part_checks: list[tuple[str, TypeCheck]] = []
    mismatch = _must_be(kind)

    def check(value: Any) -> Mismatch | None:
        if type(value) is not kind:
            return mismatch
        # The checks are built on first use, since a struct may contain its own type.
        if not part_checks:
            part_checks.extend(
                (name, type_check(hint))
                for name, hint in get_type_hints(kind).items()
                if name != "sequence_num"  # it may be negative, unlike other integers
            )
            part_checks.extend(
                (name, _FIELD_CHECKS[name])
                for name in kind.__struct_fields__
                if name in _FIELD_CHECKS
            )
        for name, check_part in part_checks:
            if flaw := check_part(getattr(value, name)):
                value_text = as_code(getattr(value, name))
                return WrongField(name, value_text, flaw)
        return None

    return check


def _must_be(kind: Any) -> WrongValue:
    return WrongValue(describe_type(kind))


def describe_type(kind: Any) -> str:
    """A type in plain words.

    >>> describe_type(int | None), describe_type(set[str])
    ('an int or None', 'a set of str')
    """
    if get_origin(kind) in (Union, UnionType):
        return " or ".join(map(describe_type, get_args(kind)))
    if kind is NoneType:
        return "None"
    if get_origin(kind) is not None:
        parts = [part for part in get_args(kind) if part is not ...]
        return (
            f"a {get_origin(kind).__name__} of "
            f"{' and '.join(getattr(part, '__name__', str(part)) for part in parts)}"
        )
    name = "number" if kind is float else kind.__name__
    return f"{'an' if name[0] in 'AEIOUaeiou' else 'a'} {name}"
