"""Classifies messages, whether they come from the built-in Raft or from another one.

A built-in message is classified by its type. Another Raft's messages are `Opaque`: the lab knows
only their label, and what that Raft's adapter says about them, such as whether one is a reply.
"""

from collections.abc import Hashable

from msgspec.structs import replace

from raftcore.facts.refusals import is_refusal
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    Message,
    Opaque,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.opaque_notes import is_heartbeat

REPLIES = (AppendEntriesReply, RequestVoteReply, PreVoteReply, InstallSnapshotReply, ClientReply)


def is_reply(message: Message) -> bool:
    if isinstance(message, Opaque):
        return message.is_reply
    return isinstance(message, REPLIES)


def is_about_votes(message: Message) -> bool:
    """Whether it asks for a vote or a pre-vote, or replies to such a request."""
    if isinstance(message, Opaque):
        return "vote" in message.label.lower()
    return isinstance(message, RequestVote | RequestVoteReply | PreVote | PreVoteReply)


def heartbeat_content(message: Message) -> tuple[object, ...] | None:
    """What a heartbeat or a successful reply says; None for any other message."""
    if type(message) is AppendEntries and not message.entries:
        return message.term, message.prev_log_index, message.leader_commit
    if type(message) is AppendEntriesReply and message.success:
        return message.term, message.match_index
    if type(message) is Opaque and is_heartbeat(message):
        return message.term, message.fields
    return None


def is_bare(message: Message) -> bool:
    """Whether it is a heartbeat that names no entry, or the reply that accepts one."""
    if type(message) is AppendEntriesReply:
        return message.success and message.match_index == 0
    return type(message) is AppendEntries and message.prev_log_index == 0 and not message.entries


def repeat_key(message: Message) -> Hashable:
    """A key that is equal for repeats of a message, such as a resent AppendEntries."""
    if isinstance(message, Opaque):
        return message.label, message.term, repr(message.fields)
    if getattr(message, "extra", None) is not None:  # a dict has no hash
        return repr(message)
    if isinstance(message, AppendEntries):
        # The round number differs even if the same entries are sent again.
        return replace(message, round=0)
    return message


def is_refusal_without_reason(message: Message) -> bool:
    """Whether it refuses as a user's rule may. The trace has no other event for such a refusal."""
    return getattr(message, "reason", None) is None and is_refusal(message)


def is_success(message: Message) -> bool | None:
    """Whether a reply is positive; None for a request, and if it is unknown."""
    if isinstance(message, ClientReply):
        return message.ok  # a command can fail without being refused
    return not is_refusal(message) if isinstance(message, REPLIES) else None
