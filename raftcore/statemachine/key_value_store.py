"""The effect and the result of each command on the key-value store.

All functions are deterministic, so every server gets the same state and the same results.
"""

from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

from raftcore.vocabulary.commands import (
    MAX_VALUE_BYTES,
    Append,
    Cas,
    Delete,
    Get,
    Result,
    Set,
    size_bytes,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.reasons import Reason

_Store: TypeAlias = dict[str, str]


def _nothing(_store: _Store, _command: Configuration | None) -> Result:
    return _NOTHING


def _set(store: _Store, command: Set) -> Result:
    key = command.key
    value = command.value
    store[key] = value
    return Result(True, None, key, value)


def _get(store: _Store, command: Get) -> Result:
    return Result(True, store.get(command.key))


def _delete(store: _Store, command: Delete) -> Result:
    if store.pop(command.key, None) is None:
        return _NOTHING
    return Result(True, None, command.key, None)


def _append(store: _Store, command: Append) -> Result:
    """Append to a value.

    Its new length can only be checked here, with the same result on every server.
    """
    key = command.key
    value = store.get(key, "") + command.value
    if size_bytes(value) > MAX_VALUE_BYTES:
        return Result(False, reason=FAILURES[Append])
    store[key] = value
    return Result(True, value, key, value)


def _cas(store: _Store, command: Cas) -> Result:
    key = command.key
    value = command.value
    held = store.get(key)
    if held != command.expected:
        return Result(False, held, reason=FAILURES[Cas])
    store[key] = value
    return Result(True, value, key, value)


_NOTHING = Result(True)

FAILURES: Mapping[type, Reason] = {Append: Reason.TOO_LARGE, Cas: Reason.MISMATCH}
"""The commands that can fail, and the reason they give."""

EFFECTS: Mapping[type, Callable[[_Store, Any], Result]] = {
    Set: _set,
    Get: _get,
    Delete: _delete,
    Append: _append,
    Cas: _cas,
    Configuration: _nothing,
    type(None): _nothing,
}
"""By the type of a command, the function that applies it to the store.

A no-op (None) and a Configuration change nothing.
"""
