"""The store as custom commands and invariants see it: Python values instead of text.

The key-value store holds each value encoded as text, and a Store decodes it on first use. Nothing
here changes the key-value store. Writes are collected, so that a command is atomic.
"""

from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore.errors import CommandError
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import MAX_KEY_BYTES, Changes, size_bytes
from raftcore.vocabulary.values import as_json_value, decode_value, encode_value, text_key


class Store(MutableMapping[str, Any]):
    """The key-value store, as the first argument of your commands and invariants.

    It works like a dict with text keys, in sorted order. Values are text, numbers, booleans, None,
    and lists and dicts of these, which you can change in place. After `SET ada 100`,
    `store["ada"]` is the number 100. Any other type, such as a tuple, is refused.

    Attributes:
        index: The index of the log entry that is being applied.
        now_ms: The time that the leader wrote into that entry. It is the same on every server.
    """

    __all__ = (
        "clear",
        "copy",
        "get",
        "index",
        "items",
        "keys",
        "now_ms",
        "pop",
        "popitem",
        "setdefault",
        "update",
        "values",
    )
    __slots__ = ("_is_listed", "_missing", "_removed", "_stored", "_values", "index", "now_ms")

    def __init__(self, stored: Mapping[str, str], *, index: Index = 0, now_ms: float = 0.0) -> None:
        self.index = index
        self.now_ms = now_ms
        self._stored = stored
        self._values: dict[str, Any] = {}
        """The values that were read or written. One that was read may be changed in place."""
        self._removed: set[str] = set()
        self._missing: set[str] = set()
        self._is_listed = False

    def __repr__(self) -> str:
        return repr(dict(self))

    def __getitem__(self, key: str) -> Any:
        if key not in self._values:
            if key not in self._stored or key in self._removed:
                self._missing.add(key)
                raise MissingKeyError(key)
            self._values[key] = decode_value(self._stored[key])
        return self._values[key]

    def __setitem__(self, key: str, value: Any) -> None:
        if key not in self._stored:
            _check_key(key)
        as_json_value(value)  # raises now, so that the error names the line of the assignment
        self._values[key] = value
        self._removed.discard(key)

    def __delitem__(self, key: str) -> None:
        if key not in self:
            raise MissingKeyError(key)
        self._values.pop(key, None)
        if key in self._stored:
            self._removed.add(key)

    def __iter__(self) -> Iterator[str]:
        self._is_listed = True
        # A server that has restored a snapshot has the same keys in another order.
        return iter(sorted({*self._stored, *self._values} - self._removed))

    def __len__(self) -> int:
        self._is_listed = True
        added_count = sum(key not in self._stored for key in self._values)
        return len(self._stored) + added_count - len(self._removed)

    def copy(self) -> dict[str, Any]:
        """Return the keys and values as a dict. Like `dict.copy`, it shares lists and dicts."""
        return dict(self)

    # The default copy would share the collected writes with this store.
    __copy__ = copy

    def clear(self) -> None:
        """Remove all keys."""
        # The inherited method sorts the keys again for each one that it removes.
        self._values.clear()
        self._removed.update(self._stored)

    def used_keys(self) -> list[str]:
        """The keys whose values were read or written, in sorted order."""
        return sorted(self._values)

    def keys_read_in_vain(self) -> set[str] | None:
        """The missing keys that were asked for; None if anything else was read."""
        return None if self._values or self._is_listed else self._missing

    def changes(self) -> Changes:
        """Each changed key with its new value encoded as text, or with None if it was removed.

        Raises:
            CommandError: A value can't be stored.
        """
        changes: list[tuple[str, str | None]] = [(key, None) for key in self._removed]
        for key, value in self._values.items():
            try:
                text = encode_value(value)
            except CommandError as error:
                raise CommandError(f"in store[{short_repr(key)}], {error}") from None
            if text != self._stored.get(key):
                changes.append((text_key(key), text))
        return tuple(sorted(changes))


class MissingKeyError(KeyError):
    """The store itself lacks a key, as opposed to a dict in it."""


def _check_key(key: object) -> None:
    key_bytes = size_bytes(text_key(key))
    if key_bytes == 0 or key_bytes > MAX_KEY_BYTES:
        raise CommandError(f"the key {short_repr(key)} must be 1 to {MAX_KEY_BYTES} bytes long")
