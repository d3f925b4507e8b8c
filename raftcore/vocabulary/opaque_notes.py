"""Reads the notes that say what an opaque message means.

An opaque message has a format of another Raft's own choosing. If the adapter of that Raft
recognises the message, it may add notes, which are these extra keys in the body:

- `_terms`: the term of each entry in a request.
- `_commands`: the commands of its first few entries.
- `_reply`: what kind of request a reply answers, the term of that request, and the result. It is
  `["append", term, success, prev_log_index, entry count]`, `["vote", term, is_granted]` or
  `["snapshot", term]`.
"""

from typing import TypeAlias

import msgspec

from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshotReply
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    Opaque,
    RequestVoteReply,
)
from raftcore.vocabulary.node_format import CommandWithTerm

Reply: TypeAlias = RequestVoteReply | AppendEntriesReply | InstallSnapshotReply


def read_reply(message: Opaque, sender: ServerId) -> Reply | None:
    """The reply, with the term of its request; None if it is not recognised."""
    match message.body.get("_reply"):
        case ["append", term, success, index, count]:
            match_index = index + count if success else 0
            return AppendEntriesReply(term, sender, success, match_index, prev_log_index=index)
        case ["vote", term, is_granted]:
            return RequestVoteReply(term, sender, is_granted)
        case ["snapshot", term]:  # this reply does not say whether the snapshot was installed
            return InstallSnapshotReply(term, sender, 0)
    return None


def is_heartbeat(message: Opaque) -> bool:
    """Whether the message is a request without entries, or a successful reply to one."""
    match message.body:
        case {"_terms": []} | {"_reply": ["append", _, True, _, 0]}:
            return True
    return False


def entry_count(message: Opaque) -> int:
    """How many entries the message has; 0 if that is unknown."""
    terms = message.body.get("_terms")
    return len(terms) if isinstance(terms, list | tuple) else 0


def first_commands(message: Opaque) -> list[CommandWithTerm | None]:
    """The commands of a message's first few entries."""
    try:
        return msgspec.convert(message.body.get("_commands", []), list[CommandWithTerm | None])
    except msgspec.ValidationError:  # the node uses this key for something else
        return []
