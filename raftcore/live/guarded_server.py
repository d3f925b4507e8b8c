"""The server as it runs behind a socket, where any message can arrive.

Raft trusts its servers (§2), so a message that is plausible but false can destroy data. One that no
server could have sent is ignored, because the rules would fail on it.
"""

import logging
from typing import get_args

from msgspec.structs import astuple

from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import Stimulus
from raftcore.consensus.state import NodeState
from raftcore.server import Server
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry, Rpc
from raftcore.vocabulary.persistent_state import is_snapshot_data

LOG = logging.getLogger("raftcore.live")

MAX_NUMBER = 1 << 62
"""Terms and indexes must be able to grow, and MessagePack has 64 bits for them."""

MAX_TERMS_AHEAD = 1 << 32
"""More elections than a server can miss. After a term of MAX_NUMBER there could be none."""

APPLIED_AT_ONCE = 32
"""Entries whose results are in memory together: each short APPEND makes a new long value."""

_RPCS = frozenset(get_args(Rpc))


class GuardedNode(RaftNode):
    """A node that ignores impossible messages.

    It judges them when their turn comes, since those before may change the log.
    """

    _complaint = ""

    def _dispatch(self, stimulus: Stimulus) -> None:
        is_rpc = type(stimulus) in _RPCS
        why = why_impossible(self.state, stimulus) if is_rpc else ""  # type: ignore[arg-type]
        if not why:
            super()._dispatch(stimulus)
        elif why != self._complaint:
            LOG.warning("ignored %s: %s", type(stimulus).__name__, why)
            self._complaint = why


class GuardedServer(Server):
    """A server with a GuardedNode, which applies few entries at once."""

    node_type = GuardedNode

    def _apply(self, first_index: Index, entries: tuple[Entry, ...]) -> None:
        for begin in range(0, len(entries), APPLIED_AT_ONCE):
            super()._apply(first_index + begin, entries[begin : begin + APPLIED_AT_ONCE])


def why_impossible(me: NodeState, message: Rpc) -> str:
    """Why no server could have sent this message; "" if one could."""
    if any(type(field) is int and not 0 <= field <= MAX_NUMBER for field in astuple(message)):
        return "it contains a number that is negative or too large"
    term = getattr(message, "term", 0)
    if term > me.current_term + MAX_TERMS_AHEAD:
        return "its term is too far ahead"
    if term < me.current_term:  # nothing else of it is used
        return ""
    match message:
        case AppendEntries():
            return _why_no_entries(me, message)
        case InstallSnapshot():
            return _why_no_snapshot(me, message)
        case (
            AppendEntriesReply(match_index=index) | InstallSnapshotReply(last_included_index=index)
        ) if index > me.log.last_index:
            return "it acknowledges entries that were never sent"
    return ""


def _why_no_entries(me: NodeState, request: AppendEntries) -> str:
    term = request.prev_log_term
    for index, entry in enumerate(request.entries, request.prev_log_index + 1):
        if not term <= entry.term <= request.term:
            return "the terms of its entries are not in order"
        if index <= me.commit_index and not me.log.has(index, entry.term):
            return "it would replace a committed entry"
        if type(entry.command) is Configuration and not entry.command.voters:
            return "it has a configuration without voters"
        term = entry.term
    return ""


def _why_no_snapshot(me: NodeState, chunk: InstallSnapshot) -> str:
    if chunk.last_included_term > chunk.term:
        return "its snapshot has a later term than its leader"
    if not chunk.configuration.voters:
        return "it has a configuration without voters"
    transfer = me.incoming_snapshot
    received = transfer.data if transfer and transfer.matches(chunk) else b""
    is_complete = chunk.done and chunk.offset == len(received)
    if is_complete and not is_snapshot_data(b"".join((received, chunk.data))):
        return "its snapshot is not a store with its sessions"
    return ""
