"""Checks the types of values in messages, events and the state, and says what is wrong.

Types must match exactly: True is not an int here, and neither is a NumPy number, which would be
written differently to disk.
"""

from collections import deque
from collections.abc import Callable, Iterable
from functools import cache
from math import isnan
from types import NoneType, UnionType
from typing import Any, Literal, TypeAlias, Union, get_args, get_origin, get_type_hints

from msgspec import Struct

from raftcore.user_code.errors import safe_repr
from raftcore.vocabulary.basic_types import is_client_name, is_server_name
from raftcore.vocabulary.config import MAX_COUNT

TypeCheck: TypeAlias = Callable[[Any], str]
"""Returns what is wrong with a value, such as "it must be an int" or "its term is None, and must be
an int"; "" if nothing is.
"""


MAX_INT = MAX_COUNT // 2
"""The largest integer that a rule may write.

Raft adds to it, and files hold numbers up to MAX_COUNT.
"""


@cache
def _build_check(kind: Any) -> TypeCheck:
    if kind is Any:
        return lambda _: ""
    origin = get_origin(kind)
    if origin in (Union, UnionType):
        return _union_check(kind)
    if origin is Literal:
        return lambda value: "" if value in get_args(kind) else _must_be(kind)
    if origin is not None:
        return _container_check(kind, origin)
    if kind is float:
        return _check_number
    return _struct_check(kind) if issubclass(kind, Struct) else _exact_check(kind)


type_check: Callable[[Any], TypeCheck] = _build_check  # mypy does not know that types are hashable
"""Returns the check for a type."""


def _check_number(value: Any) -> str:
    if type(value) is int:
        return _check_int(value)
    return "" if type(value) is float and not isnan(value) else "it must be a number"


def _exact_check(kind: type) -> TypeCheck:
    mismatch = _must_be(kind)
    check_part = _TYPE_CHECKS.get(kind, _accept)
    return lambda value: check_part(value) if type(value) is kind else mismatch


def _accept(_value: Any) -> str:
    return ""


def _check_int(value: int) -> str:
    if value < 0:
        return "it must not be negative"
    return "" if value <= MAX_INT else f"it must be at most {MAX_INT:,}"


def _check_signed_int(value: Any) -> str:
    return _check_int(abs(value)) if type(value) is int else _must_be(int)


def _check_server_name(value: Any) -> str:
    return "" if value is None or is_server_name(value) else "it must be a server's name: S1, S2 …"


def _check_client_name(value: Any) -> str:
    return "" if value == "" or is_client_name(value) else "it must be a client's name: C1, C2 …"


def _check_str(value: str) -> str:
    if not value.isascii():
        try:
            value.encode()
        except UnicodeEncodeError as error:
            return f"it must be text: its character {error.start + 1} is half of a surrogate pair"
    return ""


_TYPE_CHECKS: dict[type, TypeCheck] = {int: _check_int, str: _check_str}

_SERVERS = ("server", "leader", "candidate", "voter", "follower", "voted_for")
_FIELD_CHECKS: dict[str, TypeCheck] = {
    **{name: _check_server_name for server in _SERVERS for name in (server, f"{server}_id")},
    "client_id": _check_client_name,
    "sequence_num": _check_signed_int,  # negative in requests for a session
}
"""Checks of fields by name, where the type alone does not say enough."""


def _union_check(kind: Any) -> TypeCheck:
    options = get_args(kind)
    mismatch = _must_be(kind)
    known = {option: type_check(option) for option in options if isinstance(option, type)}
    if float in known:
        known[int] = known[float]
    others = [type_check(option) for option in options if not isinstance(option, type)]

    def check(value: Any) -> str:
        check_part = known.get(type(value))
        if check_part:
            return check_part(value)
        return "" if any(not other(value) for other in others) else mismatch

    return check


def _container_check(kind: Any, origin: type) -> TypeCheck:
    """Check a container's type and items; of a list or deque, only the first and last."""
    parts = get_args(kind)
    mismatch = _must_be(kind)
    if origin is tuple and parts[-1] is not ...:
        return _tuple_check(kind)
    check_part = type_check(parts[0] if origin is tuple else parts[-1])  # of a dict, its values
    checked_items = _CHECKED_ITEMS.get(origin, iter)

    def check(value: Any) -> str:
        if type(value) is not origin:
            return mismatch
        for item in checked_items(value):
            if flaw := check_part(item):
                return f"the item {safe_repr(item)} is invalid: {flaw}"
        return ""

    return check


def _tuple_check(kind: Any) -> TypeCheck:
    part_checks = [type_check(part) for part in get_args(kind)]
    mismatch = _must_be(kind)

    def check(value: Any) -> str:
        if type(value) is not tuple or len(value) != len(part_checks):
            return mismatch
        for check_part, part in zip(part_checks, value, strict=True):
            if check_part(part):
                return mismatch
        return ""

    return check


def _first_and_last(row: Any) -> Iterable[Any]:
    return (row[0], row[-1]) if row else ()


_CHECKED_ITEMS: dict[type, Callable[[Any], Iterable[Any]]] = {
    list: _first_and_last,
    deque: _first_and_last,
    dict: dict.values,
}


def _struct_check(kind: type[Struct]) -> TypeCheck:
    part_checks: list[tuple[str, TypeCheck]] = []
    mismatch = _must_be(kind)

    def check(value: Any) -> str:
        if type(value) is not kind:
            return mismatch
        if not part_checks:  # not earlier: a struct may contain its own type
            part_checks.extend(
                (name, type_check(hint))
                for name, hint in get_type_hints(kind).items()
                if name != "sequence_num"
            )
            part_checks.extend(
                (name, _FIELD_CHECKS[name])
                for name in kind.__struct_fields__
                if name in _FIELD_CHECKS
            )
        for name, check_part in part_checks:
            if flaw := check_part(getattr(value, name)):
                shown = safe_repr(getattr(value, name))
                return f"its {name} is {shown}, and {flaw.removeprefix('it ')}"
        return ""

    return check


def _must_be(kind: Any) -> str:
    return f"it must be {describe_type(kind)}"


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
