"""Shows a value in a report or an error about a user's code: as code, or in words.

No text has raw bytes, and none has the time of an entry.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Mapping, Sequence
from enum import Enum
from functools import partial
from types import NoneType
from typing import Any

from msgspec import Struct
from msgspec.structs import fields

from raftcore.consensus.base_state import SnapshotTransfer
from raftcore.consensus.leader_state import PendingRead
from raftcore.consensus.state import NodeState
from raftcore.statemachine.command_text import format_command
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.user_code.common.errors import safe_repr
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.commands import Command, Result
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.wording import (
    counted,
    describe_configuration,
    entries_text,
    join_with_and,
    log_text,
)

MAX_ITEMS = 8
MAX_VALUE_LENGTH = 60

MAX_DEPTH = 5

_LITERALS = (list, tuple, set, dict)
_COLLECTIONS = (*_LITERALS, frozenset)

_DECIDING_FIELDS = ("offset", "done", "installed", "ok")
"""The fields that say as much at their defaults as with any other value."""

# ---- as code


def as_code(value: Any, depth: int = 0) -> str:
    """Any value as a student would write it, with only the `shown_fields` of a struct.

    >>> as_code((RequestVoteReply(2, "S1", True), Entry(3, at_ms=12.5)))
    "(RequestVoteReply(term=2, voter_id='S1', vote_granted=True), Entry(term=3))"
    >>> as_code([frozenset({"S1"}), bytearray(b"abc"), 1 / 3])
    "[frozenset({'S1'}), bytearray(<3 bytes>), 0.3]"
    """
    if depth > MAX_DEPTH:  # a value may contain itself
        return "…"
    show = partial(as_code, depth=depth + 1)
    kind = type(value)
    if isinstance(value, Struct):
        field_texts = (f"{name}={show(part)}" for name, part in shown_fields(value).items())
        return safe_repr(f"{kind.__name__}({', '.join(field_texts)})", show=str)
    if isinstance(value, (*_COLLECTIONS, deque)):
        text = _collection_text(value, show)
        # An error may be about the type, so a frozenset must not look like a set.
        return safe_repr(text if kind in _LITERALS else f"{kind.__name__}({text})", show=str)
    return as_short_code(value) or safe_repr(value)


def shown_fields(struct: Struct) -> dict[str, Any]:
    """The fields of a struct, without its time and the optional ones that are not in use."""
    values = {}
    for field in fields(struct):
        value = getattr(struct, field.name)
        is_default = type(value) is type(field.default) and value == field.default
        # The lab gives negative numbers to the requests that are not part of a session.
        is_unnumbered = field.name == "sequence_num" and type(value) is int and value < 0
        is_unused = is_unnumbered or (is_default and field.name not in _DECIDING_FIELDS)
        if field.name != "at_ms" and not is_unused:
            values[field.name] = value
    return values


def as_short_code(value: Any, depth: int = 0) -> str:
    """A short text for plain data, or "". It runs no `__repr__` of a user, and no iterator.

    >>> as_short_code({"S2", "S1"}), as_short_code((Entry(3),)), as_short_code(iter([1]))
    ("{'S1', 'S2'}", '(<term 3>,)', '')
    """
    kind = type(value)
    if kind in (bool, int, str, NoneType):
        return shortened(repr(value), MAX_VALUE_LENGTH)
    if kind is float:
        return repr(round(value, 1))
    if kind is bytes:
        return f"<{counted(len(value), 'byte')}>"
    if kind is bytearray:
        return f"bytearray(<{counted(len(value), 'byte')}>)"
    if kind is NodeState:
        return "me"
    if kind is SnapshotTransfer and type(value.data) in (bytes, bytearray):
        return f"<{counted(len(value.data), 'byte')} so far>"
    if issubclass(kind, Enum):
        return str(value.name)
    if kind is Entry:
        return f"<term {as_short_code(value.term)}>"
    if kind is Configuration:
        return f"<{' + '.join(' '.join(voters) for voters in value.voter_groups)}>"
    if kind in _COLLECTIONS and depth < 2:
        return _collection_text(value, partial(as_short_code, depth=depth + 1))
    return ""


def _collection_text(collection: Any, show: Callable[[Any], str]) -> str:
    items = [show(item) or "…" for item in collection]
    if isinstance(collection, list | deque):
        return f"[{joined(items)}]"
    if isinstance(collection, tuple):
        return f"({items[0]},)" if len(items) == 1 else f"({joined(items)})"
    if isinstance(collection, dict):
        values = [show(value) or "…" for value in collection.values()]
        pairs = [f"{key}: {value}" for key, value in zip(items, values, strict=True)]
        return f"{{{joined(pairs)}}}"
    return f"{{{joined(sorted(items))}}}" if items else "set()"


def joined(texts: list[str], separator: str = ", ") -> str:
    """Join the texts. Of too many, keep the first and the last few."""
    if len(texts) > MAX_ITEMS:
        texts = [texts[0], "…", *texts[2 - MAX_ITEMS :]]
    return separator.join(texts)


def shortened(text: str, length: int) -> str:
    """Cut out the middle of a long text, since a note ends with its result."""
    if len(text) <= length:
        return text
    return f"{text[: length // 2]}…{text[1 - length // 2 :]}"


# ---- in words


def in_words(value: Any) -> str:
    """A value in a few words. Of a message between servers, this is only its type.

    >>> in_words({"S2", "S1"}), in_words(()), in_words(b"abc")
    ('S1, S2', 'none', '3 bytes')
    """
    match value:
        case Enum():
            return value.name.lower().replace("_", " ")
        case float():
            return f"{value:,.1f}"
        case bytes() | bytearray():
            return counted(len(value), "byte")
        case set() | frozenset():
            return in_words(sorted(value))
        case list() | tuple() | deque():
            return joined([in_words(item) for item in value]) or "none"
        case Struct():
            return safe_repr(_struct_in_words(value), show=str)
    return safe_repr(value, show=str) or "empty"


def _struct_in_words(value: Struct) -> str:
    match value:
        case Entry():
            return describe_entry(value)
        case Configuration():
            return describe_configuration(value)
        case Snapshot():
            return f"up to entry {value.last_included_index}"
        case PendingRead():
            return _struct_in_words(value.request)
        case ClientRequest():
            return f"{value.client_id}'s {format_command(value.command)}"
        case Result() | ClientReply():
            return _answer_in_words(value)
    return format_command(value) if isinstance(value, Command) else type(value).__name__


def _answer_in_words(answer: Result | ClientReply) -> str:
    if not answer.ok and answer.reason:
        return f"refusal: {in_words(answer.reason)}"
    outcome = "success" if answer.ok else "failure"
    return outcome if answer.value is None else f"{outcome}, with the value {answer.value}"


def votes_in_words(voters: Sequence[ServerId]) -> str:
    if not voters:
        return "no votes"
    return f"the {'vote' if len(voters) == 1 else 'votes'} of {join_with_and(voters)}"


def log_in_words(terms: Sequence[Term]) -> str:
    return f"the log {log_text(terms)}" if terms else log_text(terms)


def indexes_in_words(indexes: Mapping[ServerId, Index]) -> str:
    """Each server's index.

    >>> indexes_in_words({"S1": 2, "S2": 0, "S3": 2})
    '2 for S1 and S3, 0 for S2'
    """
    servers_by_index = defaultdict(list)
    for server, index in indexes.items():
        servers_by_index[index].append(server)
    return ", ".join(
        f"{index} for {join_with_and(servers)}" for index, servers in servers_by_index.items()
    )


def message_in_words(message: object) -> str:
    """A message with the values that decide its answer, by the names of Figure 2."""
    match message:
        case RequestVote():
            return (
                f"a RequestVote (term {message.term}, lastLogIndex {message.last_log_index}, "
                f"lastLogTerm {message.last_log_term})"
            )
        case AppendEntries(prev_log_index=index):
            entries = "no entries"
            if message.entries:
                terms = log_text(entry.term for entry in message.entries)
                entries = f"{entries_text(index + 1, index + len(message.entries))}: {terms}"
            return (
                f"an AppendEntries (term {message.term}, prevLogIndex {index}, prevLogTerm "
                f"{message.prev_log_term}, {entries}, leaderCommit {message.leader_commit})"
            )
        case AppendEntriesReply(success=True):
            return f"a confirmation (term {message.term}, up to index {message.match_index})"
        case AppendEntriesReply():
            refused = f", prevLogIndex {message.prev_log_index}" if message.prev_log_index else ""
            return f"a refusal (term {message.term}{refused})"
        case RequestVoteReply():
            return f"a {'vote' if message.vote_granted else 'refusal'} (term {message.term})"
        case ClientReply():
            return f"the answer that the command has {'succeeded' if message.ok else 'failed'}"
    return f"a {type(message).__name__}"
