"""Converts values to and from the text that the engine, files and tables hold.

In this file, `value` is a Python value, and `text` is its encoded form. The encoding is compact
JSON, except that a string has no quotes unless it could be mistaken for another value:

    value       text
    12          12
    [1, "a"]    [1,"a"]
    "Oslo"      Oslo
    "12"        "12"      without quotes, it would be read as a number
    "007"       007       no number is written like that

So each value has exactly one text, and each text stands for exactly one value.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from itertools import chain
from math import isfinite
from types import NoneType
from typing import Any

import msgspec

from raftcore._support.reprs import short_repr
from raftcore.arguments.read_only import ReadOnlyDict, ReadOnlyList
from raftcore.arguments.scalars import as_bool, as_float, as_int
from raftcore.errors import UNREADABLE, CommandError
from raftcore.vocabulary.commands import MAX_VALUE_BYTES, size_bytes

MAX_DEPTH = 50
"""How deeply lists and dicts may be nested. Python's own limit depends on the caller's stack."""

MAX_DIGITS = 4_000
"""The longest whole number. Python does not convert much longer ones to text."""

BRACKETS = ("[", "{")
"""The characters with which the text of a list or dict begins."""

_TOO_LARGE = 10**MAX_DIGITS
_JSON_TYPES = frozenset({str, int, float, bool, NoneType, list, dict})
_MAY_BE_JSON = re.compile(r'["\[{]|(?:-?[0-9][0-9.e+-]*+|true|false|null)\Z')
"""Matches a text that begins with a quote or a bracket, or looks like -1.5, true, false or null."""


def encode_value(value: object) -> str:
    """The text from which `decode_value` reads this value. Raises CommandError.

    >>> encode_value("Oslo"), encode_value(1), encode_value("1"), encode_value([1, "a"])
    ('Oslo', '1', '"1"', '[1,"a"]')
    """
    json_value = as_json_value(value)
    try:
        text = encode_unchecked(json_value)
        length_bytes = size_bytes(text)
    except UnicodeEncodeError as error:
        raise CommandError(
            f"a string in the value is not text: its character {error.start + 1} is half of a "
            "surrogate pair"
        ) from None
    if length_bytes > MAX_VALUE_BYTES:
        raise CommandError(
            f"the value is {length_bytes:,} bytes long; the limit is {MAX_VALUE_BYTES:,}"
        )
    return text


def encode_unchecked(value: object) -> str:
    """The text of a value that has only the types of JSON, however long or deeply nested."""
    return encode_string(value) if isinstance(value, str) else _to_json(value)


def decode_value(text: str) -> Any:
    """The value that has this text.

    >>> [decode_value(text) for text in ("Oslo", "12", '"12"', "3.10", "[true]")]
    ['Oslo', 12, '12', '3.10', [True]]
    """
    if not _MAY_BE_JSON.match(text):  # a shortcut for most strings
        return text
    return msgspec.json.decode(text) if _is_json(text) else text


@lru_cache(maxsize=256)  # every server and every frame reads the same texts, which may be long
def _is_json(text: str) -> bool:
    """Whether the text is JSON, exactly as `encode_value` writes it."""
    try:
        value = as_json_value(msgspec.json.decode(text))
    except (*UNREADABLE, CommandError):
        return False
    return encode_unchecked(value) == text


def is_string(text: str) -> bool:
    """Whether the value with this text is a string."""
    return text.startswith('"') or not _is_json(text)


def encode_string(string: str) -> str:
    """The text of a string, without a limit on its length."""
    needs_quotes = decode_value(string) != string
    return _to_json(string) if needs_quotes else string


def as_string(text: str) -> str:
    """Decode the text if it stands for a string. For any other value, return the text unchanged.

    >>> as_string("12"), as_string('"12"')
    ('12', '12')
    """
    return decode_value(text) if text.startswith('"') else text


def is_same_value(first: str | None, second: str | None) -> bool:
    """Whether two texts differ at most in the order of keys in dicts. None means absent.

    >>> is_same_value('{"a":1,"b":2}', '{"b":2,"a":1}'), is_same_value("1", "1.0")
    (True, False)
    """
    if first == second:
        return True
    if first is None or second is None:
        return False
    if len(first) != len(second) or not first.startswith(BRACKETS):
        return False
    return with_sorted_keys(first) == with_sorted_keys(second)


def as_json_value(value: object) -> object:
    """The value, with NumPy's scalars converted to Python's.

    Raises CommandError if JSON would not give it back with the same type.
    """
    if type(value) in (list, dict) and _is_plain(value):
        return value
    return _convert_value(value)


def _is_plain(value: object) -> bool:
    """Whether `_convert_value` has nothing to convert or refuse.

    This checks all items of one depth together, which is much faster than a call for each.
    """
    items = [value]
    count = 0
    for _ in range(MAX_DEPTH + 1):
        types = set(map(type, items))
        if not types <= _JSON_TYPES or not _are_numbers_valid(items, types):
            return False
        lists = _of_type(list, items, types)
        dicts = _of_type(dict, items, types)
        count += sum(map(len, lists + dicts))
        if count > MAX_VALUE_BYTES:  # a list that contains itself could fill the memory
            return False
        if not set(map(type, chain.from_iterable(dicts))) <= {str}:
            return False
        items = [*chain.from_iterable(lists), *chain.from_iterable(map(dict.values, dicts))]
        if not items:
            return True
    return False


def _are_numbers_valid(items: list[Any], types: set[type]) -> bool:
    """Whether all floats among the items are finite, and no integer is too long."""
    largest = max(map(abs, _of_type(int, items, types)), default=0)
    return all(map(isfinite, _of_type(float, items, types))) and bool(largest < _TOO_LARGE)


def _of_type(kind: type, items: list[Any], types: set[type]) -> list[Any]:
    """The items of one type. `types` has the types of all items."""
    if kind not in types:
        return []
    return items if len(types) == 1 else [item for item in items if type(item) is kind]


def _convert_value(value: object, path: tuple[object, ...] = ()) -> object:
    """Convert a value and all its items to the types of JSON. Raises CommandError.

    `path` has the keys and indexes that lead to this part of the user's value.
    """
    if len(path) > MAX_DEPTH:
        raise CommandError(f"a value contains itself, or is nested more than {MAX_DEPTH} deep")
    if type(value) is str:
        return value
    if type(value) is int:
        if abs(value) >= _TOO_LARGE:
            raise CommandError(f"a number may have at most {MAX_DIGITS:,} digits; use hex(…)")
        return value
    if value is None or type(value) is bool:
        return value
    if type(value) is float:
        if not isfinite(value):
            raise CommandError(
                f"the number {value}{_place(path)} can't be stored; use a finite number or None"
            )
        return value
    if type(value) is list or type(value) is ReadOnlyList:
        return [_convert_value(item, (*path, index)) for index, item in enumerate(value)]
    if type(value) is dict or type(value) is ReadOnlyDict:
        return {text_key(key): _convert_value(item, (*path, key)) for key, item in value.items()}
    if type(value).__module__ == "numpy":
        if isinstance(value, str):
            return str(value)
        for convert in (as_bool, as_int, as_float):
            scalar = convert(value)
            if scalar is not None:
                return _convert_value(scalar, path)
    raise CommandError(
        f"a value of type {type(value).__name__}{_place(path)} can't be stored or sent; "
        f"{_advice(value)}"
    )


def _place(path: tuple[object, ...]) -> str:
    """Where a part is in its value, such as " at ['parcels'][0]". Empty for the whole value."""
    subscripts = "".join(f"[{step!r}]" for step in path)
    return f" at {short_repr(subscripts, show=str)}" if path else ""


def text_key(key: object) -> str:
    """The key of a dict or of the store as a plain string. Raises CommandError."""
    if type(key) is str:
        return key
    if not isinstance(key, str):
        raise CommandError(f"the key {short_repr(key)} is not text; convert it with str()")
    return str.__str__(key)


def _advice(value: object) -> str:
    """How to turn a value of an unsupported type into one that can be stored."""
    match value:
        case tuple() | list() | range():
            return "use a list"
        case set() | frozenset():
            return "make it a list with sorted(…)"
        case Mapping():
            return "convert it with dict(…)"
        case str():
            return "convert it with str(…)"
        case _:
            return "use strings, numbers, booleans, None, lists and dicts"


def _to_json(value: object) -> str:
    return msgspec.json.encode(value).decode()


def with_sorted_keys(text: str) -> str:
    """The text of the same value, with the keys of each dict in sorted order."""
    if is_string(text):
        return text
    return msgspec.json.encode(decode_value(text), order="sorted").decode()
