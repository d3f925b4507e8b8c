"""The commands of the key-value store, and their result. Keys and values are text."""

from enum import StrEnum
from typing import TypeAlias

from msgspec import Struct

from raftcore.vocabulary.basic_types import ClientId, Index
from raftcore.vocabulary.reasons import Reason


class ReadMode(StrEnum):
    """How a read is answered (thesis ch. 6).

    Attributes:
        LOG: The read becomes a log entry, like a write.
        READ_INDEX: The leader first confirms with a majority that it still leads (6.4).
        LEASE: The leader relies on clocks instead (6.4.1). This needs `Config.leader_guard`, as in
            `PRODUCTION`; without it, the read works like READ_INDEX.
        STALE: Any server answers from its own store, which may be out of date.
    """

    LOG = "log"
    READ_INDEX = "read index"
    LEASE = "lease"
    STALE = "stale"


MAX_KEY_BYTES = 256
"""The longest key, in bytes of UTF-8."""

MAX_VALUE_BYTES = 1 << 20
"""The longest value, in bytes of UTF-8."""


class Set(Struct, frozen=True, gc=False, array_like=True, tag="set"):
    """Set the key to this value."""

    key: str
    value: str


class Get(Struct, frozen=True, gc=False, array_like=True, tag="get"):
    """Read the key, by default in the mode `Config.reads`. A STALE read may miss recent writes."""

    key: str
    mode: ReadMode | None = None


class Delete(Struct, frozen=True, gc=False, array_like=True, tag="delete"):
    """Remove the key. Succeeds even if it is absent."""

    key: str


class Append(Struct, frozen=True, gc=False, array_like=True, tag="append"):
    """Append to the value of the key. An absent key counts as an empty value."""

    key: str
    value: str


class Cas(Struct, frozen=True, gc=False, array_like=True, tag="cas"):
    """Compare and set: set the key only if its value is `expected`, where None means absent."""

    key: str
    expected: str | None
    value: str


class OpenSession(Struct, frozen=True, gc=False, array_like=True, tag="open_session"):
    """Open a client session; its id is the log index of this command (thesis 6.3).

    Clients send it automatically.
    """


def size_bytes(text: str) -> int:
    """The length in bytes of UTF-8."""
    return len(text) if text.isascii() else len(text.encode())


Command: TypeAlias = Set | Get | Delete | Append | Cas | OpenSession

LARGE_BYTES = 16 << 10
"""A command counts as large if its values have more bytes than this: its size then determines its
cost.
"""


def value_bytes(command: object) -> int:
    """The bytes of the values in a command, or in whatever else an entry holds.

    >>> value_bytes(Set("x", "ä")), value_bytes(Cas("x", "1", "23")), value_bytes(Get("x"))
    (2, 3, 0)
    """
    if type(command) is Set or type(command) is Append:
        return size_bytes(command.value)
    if type(command) is Cas:
        return size_bytes(command.expected or "") + size_bytes(command.value)
    return 0


class Result(Struct, frozen=True, gc=False):
    """The result of applying an entry.

    Attributes:
        ok: Whether the command succeeded.
        value: The value to return to the client.
        changed_key: The key that changed, or None.
        new_value: That key's new value, or None if it was removed.
        reason: Why the command failed.
        repeated: Whether the session had seen the command before, so it was not executed again.
        expired: The client and id of each session that expired at the entry's time.
    """

    ok: bool
    value: str | None = None
    changed_key: str | None = None
    new_value: str | None = None
    repeated: bool = False
    reason: Reason | None = None
    expired: tuple[tuple[ClientId, Index], ...] = ()
