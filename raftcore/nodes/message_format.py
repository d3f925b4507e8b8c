"""Lists the fields of each message that a node sees, and formats messages with only those fields.

A node is another Raft implementation. It shares the message classes with the built-in Raft, which
uses more of their fields.
"""

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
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
    """Format a message with the fields that a node sees, leaving out optional ones that are 0."""
    if type(message) is Opaque:
        term = {"term": message.term} if message.term else {}
        pairs = (f"{name}={short_repr(value)}" for name, value in (term | message.fields).items())
        return f"{message.label}({', '.join(pairs)})"
    field_texts = []
    for name in NODE_FIELDS[type(message)]:
        # A snapshot's data is too long to quote, and the caller names the sender.
        if name == "data" or name.endswith("_id"):
            continue
        value = getattr(message, name)
        if name == "entries":
            field_texts.append(f"{len(value)} {'entry' if len(value) == 1 else 'entries'}")
        elif value or name not in _OPTIONAL_FIELDS:
            field_texts.append(f"{name}={value}")
    return f"{type(message).__name__}({', '.join(field_texts)})"
