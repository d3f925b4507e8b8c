"""How a value becomes the text that the engine stores, and back."""

from collections.abc import Mapping
from math import isfinite
from typing import Any

import msgspec

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.commands import MAX_VALUE_BYTES, size_bytes
from raftcore.vocabulary.errors import UNREADABLE, CommandError
from raftcore.vocabulary.scalars import as_bool, as_float, as_int

MAX_DEPTH = 50
"""How deeply lists and dicts may be nested. Python's own limit depends on the caller's stack."""


def decode_value(text: str) -> Any:
    """The value of JSON text. Any other text is its own value."""
    try:
        return msgspec.json.decode(text)
    except UNREADABLE:
        return text


def encode_value(value: object) -> str:
    """The text from which `decode_value` reads this value. Raises CommandError.

    >>> encode_value("Oslo"), encode_value(1), encode_value("1"), encode_value([1, "a"])
    ('Oslo', '1', '"1"', '[1,"a"]')
    """
    if type(value) is int:  # a shortcut for the most frequent value
        return str(value)
    if isinstance(value, str) and decode_value(value) != value:
        return as_text(msgspec.json.encode(str.__str__(value)).decode())
    return as_text(value)


def as_text(value: object) -> str:
    """Text as it is, and any other value as JSON. Raises CommandError."""
    plain = as_json_value(value)
    text = plain if isinstance(plain, str) else msgspec.json.encode(plain).decode()
    if size_bytes(text) > MAX_VALUE_BYTES:
        raise CommandError(
            f"a value is {size_bytes(text):,} bytes long; the limit is {MAX_VALUE_BYTES:,}"
        )
    return text


def as_json_value(value: object, depth: int = 0) -> object:
    """The value with Python's own types. Raises CommandError if JSON can't represent it."""
    if value is None or type(value) in (int, str, bool):
        return value
    if depth > MAX_DEPTH:
        raise CommandError(f"a value contains itself, or is nested more than {MAX_DEPTH} deep")
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, list | tuple):
        return [as_json_value(item, depth + 1) for item in value]
    if isinstance(value, Mapping):
        return {text_key(key): as_json_value(item, depth + 1) for key, item in value.items()}
    if isinstance(value, float):
        if not isfinite(value):
            raise CommandError(f"the number {value} can't be stored; use a finite number or None")
        return float(value)
    if type(value).__module__ == "numpy":
        for convert in (as_bool, as_int, as_float):
            if (scalar := convert(value)) is not None:
                return as_json_value(scalar)
    raise CommandError(
        f"a value of type {type(value).__name__} can't be stored or sent; use text, numbers, "
        "booleans, None, lists and dicts"
    )


def text_key(key: object) -> str:
    if not isinstance(key, str):
        raise CommandError(f"the key {short_repr(key)} is not text; convert it with str()")
    return str.__str__(key)
