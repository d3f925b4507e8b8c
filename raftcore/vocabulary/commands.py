"""The commands of the key-value store, and their result. Values are text: see values.py.

To add a verb, write its class here and add it to `KeyCommand`. Its first field is `key`, and the
others are text too. Then run mypy, which names each `match` that needs a case for it, and
`make tidy`. Parsing, validation, help texts, tables, exports and random runs follow from the class.
docs/develop/how_to_add.md lists the remaining steps, and what a new verb breaks.
"""

from collections.abc import Mapping
from enum import StrEnum
from typing import TypeAlias, assert_never, final, get_args

from msgspec import Struct

from raftcore.vocabulary.basic_types import ClientId, Index
from raftcore.vocabulary.reasons import Reason


class ReadMode(StrEnum):
    """How a read is answered (thesis ch. 6).

    Attributes:
        LOG: The read becomes a log entry, like a write.
        READ_INDEX: The leader first confirms with a majority that it still leads (6.4).
        LEASE: The leader relies on clocks instead (6.4.1). Without a valid lease, it asks a
            majority, as for READ_INDEX. Leases need `Config.leader_guard`.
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


class Verb(Struct, frozen=True, kw_only=True):
    """The description of a kind of command, for everything that reads or shows one.

    Attributes:
        name: The word that people type. In lower case, it is the class's tag in files and tables.
        summary: What the command does, for the help of the command line.
        needs: Its arguments in words, for error messages.
        example: A short valid command, for error messages.
        suggestions: Commands that the lab's command field offers, each with its explanation.
        failure: The reason if the store refuses the command, or None if it never does.
    """

    name: str
    summary: str
    needs: str
    example: str
    suggestions: Mapping[str, str]
    failure: Reason | None = None


class Set(Struct, frozen=True, gc=False, array_like=True, tag="set"):
    """Set the key to this value."""

    key: str
    value: str

    verb = Verb(
        name="SET",
        summary="set a key to a value",
        needs="a key and a value",
        example="SET x 1",
        suggestions={"SET mykey myvalue": "Store a value. Put quotes around text with spaces."},
    )


class Get(Struct, frozen=True, gc=False, array_like=True, tag="get"):
    """Read the key, by default in the mode `Config.reads`. A STALE read may miss recent writes."""

    key: str
    mode: ReadMode | None = None

    verb = Verb(
        name="GET",
        summary="print the value of a key",
        needs="a key",
        example="GET x",
        suggestions={},  # the command field makes one for each read mode
    )


class Delete(Struct, frozen=True, gc=False, array_like=True, tag="delete"):
    """Remove the key. Succeeds even if it is absent."""

    key: str

    verb = Verb(
        name="DELETE",
        summary="remove a key",
        needs="a key",
        example="DELETE x",
        suggestions={"DELETE mykey": "Remove the key."},
    )


class Append(Struct, frozen=True, gc=False, array_like=True, tag="append"):
    """Append to the value of the key. An absent key counts as an empty value."""

    key: str
    value: str

    verb = Verb(
        name="APPEND",
        summary="append text to the value of a key",
        needs="a key and the text to append",
        example="APPEND x abc",
        suggestions={"APPEND mykey more": "Add text to the end of the value."},
        failure=Reason.TOO_LARGE,
    )


class Cas(Struct, frozen=True, gc=False, array_like=True, tag="cas"):
    """Compare and set: set the key only if its value is `expected`, where None means absent."""

    key: str
    expected: str | None
    value: str

    verb = Verb(
        name="CAS",
        summary="set a key only if it has the expected value (compare-and-set)",
        needs="a key, the expected value or ABSENT, and a new value",
        example="CAS x 1 2",
        suggestions={
            "CAS mykey myvalue new": "Compare and set: store new if the value is myvalue.",
            "CAS mykey ABSENT new": "Store new only if the key has no value.",
        },
        failure=Reason.MISMATCH,
    )


@final
class Call(Struct, frozen=True, gc=False, array_like=True, tag="call"):
    """Run one of your own commands, from `Cluster(commands=[…])`.

    Attributes:
        name: Its verb, such as "TRANSFER".
        arguments: Its arguments as text, such as `("ada", "bo", "30")`.
    """

    name: str
    arguments: tuple[str, ...] = ()


@final
class OpenSession(Struct, frozen=True, gc=False, array_like=True, tag="open_session"):
    """Open a client session; its id is the log index of this command (thesis 6.3).

    Clients send it automatically.
    """


KeyCommand: TypeAlias = Set | Get | Delete | Append | Cas
"""A command that reads or writes one key. This is the only list of the built-in verbs."""

StoreCommand: TypeAlias = KeyCommand | Call
"""A built-in or custom command that uses the store."""

Command: TypeAlias = StoreCommand | OpenSession
"""Anything that a client sends to be applied."""

VERBS: Mapping[str, type[KeyCommand]] = {kind.verb.name: kind for kind in get_args(KeyCommand)}
"""The class of each verb by its name, such as "SET"."""

EXAMPLES = ", ".join(kind.verb.example for kind in VERBS.values())
"""An example of each verb, for error messages."""

LARGE_BYTES = 16 << 10
"""A command is large if its values have more bytes than this. Its size then determines its cost."""


def class_names(conjunction: str) -> str:
    """The classes of all verbs for an error message, with "and" or "or" before the last one."""
    *others, last = (kind.__name__ for kind in VERBS.values())
    return f"{', '.join(others)} {conjunction} {last}"


def written_key(command: Command) -> str | None:
    """The key that a built-in command may change; None for a read or a custom command."""
    if isinstance(command, KeyCommand) and not isinstance(command, Get):
        return command.key
    return None


def value_argument(command: KeyCommand) -> str | None:
    """The value that a command carries to the store, or None if it has none."""
    match command:
        case Set() | Append() | Cas():
            return command.value
        case Get() | Delete():
            return None
        case _:
            assert_never(command)


def failure_reason(command: object) -> Reason | None:
    """The reason that the store gives when it refuses this command; None if it never does."""
    if isinstance(command, Call):
        return Reason.REFUSED
    return command.verb.failure if isinstance(command, KeyCommand) else None


def size_bytes(text: str) -> int:
    """The length in bytes of UTF-8."""
    return len(text) if text.isascii() else len(text.encode())


def value_bytes(command: object) -> int:
    """The total size of a command's values, in bytes; 0 for anything that is not a command.

    >>> value_bytes(Set("x", "ä")), value_bytes(Cas("x", "1", "23")), value_bytes(Get("x"))
    (2, 3, 0)
    """
    if type(command) is Set:  # a shortcut for the most frequent command
        return size_bytes(command.value)
    if type(command) is Call:
        return sum(map(size_bytes, command.arguments))
    if not isinstance(command, KeyCommand):
        return 0
    size = size_bytes(value_argument(command) or "")
    if type(command) is Cas:
        size += size_bytes(command.expected or "")
    return size


Changes: TypeAlias = tuple[tuple[str, str | None], ...]
"""The changed keys in sorted order, each with its new value, or with None if it was removed."""


class CallOutcome(Struct, frozen=True, gc=False):
    """What the function of a custom command did. The event `Called` describes the fields."""

    ok: bool
    value: str | None
    changes: Changes = ()
    raised: bool = False


def may_be_setting_up(answer_count: int, key_count: int) -> bool:
    """Whether busy clients may still create the keys that an invariant waits for.

    That has ended once they have had 100 more answers than the store has keys.
    """
    return answer_count < key_count + 100


class InvariantVerdict(Struct, frozen=True, gc=False):
    """Whether a user's invariant holds. The event `InvariantChecked` describes the fields."""

    name: str
    holds: bool
    sentence: str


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
