"""Hides from a node the fields that only the built-in Raft uses, and fills them in afterwards.

A node is another Raft implementation. Its entries have only a term and a command, so the client,
the session and the time of an entry are packed into that command.
"""

from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from raftcore.nodes.message_format import NODE_FIELDS
from raftcore.nodes.protocol import UNUSED_FIELDS, Message
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry, Rpc
from raftcore.vocabulary.node_format import ClientCommand

_SENDER_FIELDS = {
    kind: name for kind, names in NODE_FIELDS.items() for name in names if name.endswith("_id")
}


def sender_of(message: Message) -> ServerId:
    sender: ServerId = getattr(message, _SENDER_FIELDS[type(message)])
    return sender


def entries_for_node(entries: Iterable[Entry]) -> list[Entry]:
    """Convert entries to a node's form, where everything but the term is inside the command."""
    return [Entry(entry.term, _packed_command(entry)) for entry in entries]


def _packed_command(entry: Entry) -> Any:
    # A node's own no-op has nothing to pack, but a no-op of the built-in Raft has a time.
    if entry.command is None and not entry.at_ms:
        return None
    return ClientCommand(
        entry.client_id, entry.sequence_num, entry.session_id, entry.at_ms, entry.command
    )


def entry_of_node(entry: Entry) -> Entry:
    """Convert an entry from a node's form to the lab's, by unpacking its command."""
    packed: Any = entry.command
    if packed is None:
        return entry
    return Entry(
        entry.term,
        packed.operation,
        client_id=packed.client_id,
        sequence_num=packed.sequence_num,
        session_id=packed.session_id,
        at_ms=packed.at_ms,
    )


def message_for_node(message: Rpc) -> Message | None:
    """Reset the fields that only the built-in Raft uses; None if nodes don't get this message."""
    if isinstance(message, TimeoutNow):
        return None
    if type(message) is InstallSnapshot and (message.offset or not message.done):
        return None  # a live leader sends very large snapshots in chunks, which nodes don't support
    if type(message) is AppendEntries and message.entries:
        message = replace(message, entries=tuple(entries_for_node(message.entries)))
    return replace(message, **UNUSED_FIELDS[type(message)])


def message_of_node(message: Message, request: Rpc | None, configuration: Configuration) -> Message:
    """Fill in the fields of a node's message that the built-in Raft needs.

    `request` is the message that the node received from the target in this step. A reply gets the
    fields that identify that request, unless the reply has a later term: the built-in Raft would
    then count it as an answer in that term.
    """
    match message, request:
        case AppendEntries(entries=entries), _:
            return replace(message, entries=tuple(map(entry_of_node, entries)))
        case AppendEntriesReply() as reply, AppendEntries(term) as append if term == reply.term:
            # Keep the values that the node has set, since it may be answering an earlier request.
            index = reply.prev_log_index or append.prev_log_index
            return replace(reply, prev_log_index=index, round=reply.round or append.round)
        case AppendEntriesReply(own_term, success=False), AppendEntries(term) if term < own_term:
            return replace(message, prev_log_index=0, round=0)
        case PreVoteReply(), PreVote(asked_ms=asked_ms):
            return replace(message, asked_ms=asked_ms)
        case InstallSnapshot(), _:
            return replace(message, configuration=configuration)
        case InstallSnapshotReply(term, last_included_index=index), _:
            request_round = 0
            if type(request) is InstallSnapshot and request.term == term:
                request_round = request.round
            return replace(message, installed=index > 0, round=request_round)
    return message
