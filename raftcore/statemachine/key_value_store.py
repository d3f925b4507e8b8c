"""The effect and the result of each command on the key-value store.

All functions are deterministic, so every server gets the same state and the same results.

The store holds each value encoded as text. A Result has, in order: whether the command succeeded,
the value for the client, the key that changed, and that key's new value.
"""

from typing import assert_never

from raftcore.vocabulary.commands import (
    MAX_VALUE_BYTES,
    Append,
    Cas,
    Delete,
    Get,
    KeyCommand,
    Result,
    Set,
    size_bytes,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.values import as_string, encode_string, is_same_value

_NO_CHANGE = Result(True)


def execute(store: dict[str, str], command: KeyCommand | Configuration | None) -> Result:
    """Apply an entry's command to the store. A no-op (None) and a configuration change nothing."""
    match command:
        case Set():
            store[command.key] = command.value
            return Result(True, None, command.key, command.value)
        case Get():
            return Result(True, store.get(command.key))
        case Delete():
            return _delete(store, command)
        case Append():
            return _append(store, command)
        case Cas():
            return _cas(store, command)
        case None | Configuration():
            return _NO_CHANGE
        case _:
            assert_never(command)


def _delete(store: dict[str, str], command: Delete) -> Result:
    if store.pop(command.key, None) is None:
        return _NO_CHANGE
    return Result(True, None, command.key, None)


def _append(store: dict[str, str], command: Append) -> Result:
    """Append to a value, which becomes a string.

    The new length depends on the stored value, so it can't be checked when the command is
    submitted. The check here gives the same result on every server.
    """
    key = command.key
    value = encode_string(as_string(store.get(key, "")) + as_string(command.value))
    if size_bytes(value) > MAX_VALUE_BYTES:
        return Result(False, reason=command.verb.failure)
    store[key] = value
    return Result(True, value, key, value)


def _cas(store: dict[str, str], command: Cas) -> Result:
    key = command.key
    new_value = command.value
    current_value = store.get(key)
    if not is_same_value(current_value, command.expected):
        return Result(False, current_value, reason=command.verb.failure)
    store[key] = new_value
    return Result(True, new_value, key, new_value)
