"""Commands and messages as another Raft (a node) sees them.

Traces contain them, so checks and views must be able to show them without `raftcore.nodes`.
"""

from typing import Annotated, TypeAlias

from msgspec import Meta, Struct

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import MAX_COUNT
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Message,
    Opaque,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot

Number: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_COUNT)]
"""A term or an index. Both start at 1; 0 means none."""


class ClientCommand(Struct, frozen=True, forbid_unknown_fields=True, gc=False, array_like=True):
    """The command of a node's entry: the client's request, which a node passes on unchanged."""

    client_id: ClientId
    sequence_num: int
    session_id: int
    at_ms: float
    operation: Command | Configuration | None


class CommandWithTerm(ClientCommand, frozen=True, array_like=True):
    """The command that an opaque node gets and applies. term: the node's, when it got it."""

    term: Number


NODE_FIELDS: dict[type, list[str]] = {
    Entry: ["term", "command"],
    Snapshot: ["last_included_index", "last_included_term", "data"],
    RequestVote: ["term", "candidate_id", "last_log_index", "last_log_term", "extra"],
    RequestVoteReply: ["term", "voter_id", "vote_granted", "extra"],
    AppendEntries: [
        "term",
        "leader_id",
        "prev_log_index",
        "prev_log_term",
        "entries",
        "leader_commit",
        "round",
        "extra",
    ],
    AppendEntriesReply: [
        "term",
        "follower_id",
        "success",
        "match_index",
        "prev_log_index",
        "conflict_term",
        "conflict_index",
        "round",
        "extra",
    ],
    InstallSnapshot: ["term", "leader_id", "last_included_index", "last_included_term", "data"],
    InstallSnapshotReply: ["term", "follower_id", "last_included_index"],
    PreVote: ["next_term", "candidate_id", "last_log_index", "last_log_term"],
    PreVoteReply: ["term", "next_term", "voter_id", "vote_granted"],
    Opaque: ["label", "body", "term"],
}
"""The fields that a node reads and sets."""


_OPTIONAL_FIELDS = ("conflict_term", "conflict_index", "round", "extra")


def quoted(message: Message) -> str:
    """A message with the fields that a node sees, leaving out optional ones that are 0."""
    if type(message) is Opaque:
        term = {"term": message.term} if message.term else {}
        pairs = (f"{name}={short_repr(value)}" for name, value in (term | message.fields).items())
        return f"{message.label}({', '.join(pairs)})"
    shown = []
    for name in NODE_FIELDS[type(message)]:
        if name == "data" or name.endswith("_id"):
            continue
        value = getattr(message, name)
        if name == "entries":
            shown.append(f"{len(value)} {'entry' if len(value) == 1 else 'entries'}")
        elif value or name not in _OPTIONAL_FIELDS:
            shown.append(f"{name}={value}")
    return f"{type(message).__name__}({', '.join(shown)})"
