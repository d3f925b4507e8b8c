"""The server as it runs behind a socket, where any message can arrive.

Raft trusts its servers (§2), so a message that is plausible but false can destroy data. But a
message that no server could have sent is ignored here, because the rules would fail on it.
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
"""The highest term or index that is accepted. It leaves room to grow in MessagePack's 64 bits."""

MAX_TERMS_AHEAD = 1 << 32
"""How far ahead a message's term may be. A jump to MAX_NUMBER would end all elections."""

APPLIED_AT_ONCE = 32
"""How many entries are applied in one batch, to limit memory: an APPEND copies its whole value."""

_RPCS = frozenset(get_args(Rpc))


class GuardedNode(RaftNode):
    """A node that ignores impossible messages.

    A message is checked when it is processed, not on arrival, as earlier ones may change the log.
    """

    _last_logged_reason = ""

    def _dispatch(self, stimulus: Stimulus) -> None:
        is_rpc = type(stimulus) in _RPCS
        reason = why_impossible(self.state, stimulus) if is_rpc else ""  # type: ignore[arg-type]
        if not reason:
            super()._dispatch(stimulus)
        elif reason != self._last_logged_reason:
            LOG.warning("ignored %s: %s", type(stimulus).__name__, reason)
            self._last_logged_reason = reason


class GuardedServer(Server):
    """A server with a GuardedNode, which applies few entries at once."""

    node_type = GuardedNode

    def _apply(self, first_index: Index, entries: tuple[Entry, ...]) -> None:
        for start in range(0, len(entries), APPLIED_AT_ONCE):
            super()._apply(first_index + start, entries[start : start + APPLIED_AT_ONCE])


def why_impossible(me: NodeState, message: Rpc) -> str:
    """Why no server could have sent this message; "" if one could."""
    if any(type(field) is int and not 0 <= field <= MAX_NUMBER for field in astuple(message)):
        return "it contains a number that is negative or too large"
    term = getattr(message, "term", 0)
    if term > me.current_term + MAX_TERMS_AHEAD:
        return "its term is too far ahead"
    if term < me.current_term:  # the rules read only the term of a stale message
        return ""
    match message:
        case AppendEntries():
            return _why_entries_are_impossible(me, message)
        case InstallSnapshot():
            return _why_snapshot_is_impossible(me, message)
        case (
            AppendEntriesReply(match_index=index) | InstallSnapshotReply(last_included_index=index)
        ) if index > me.log.last_index:
            return "it acknowledges entries that were never sent"
    return ""


def _why_entries_are_impossible(me: NodeState, request: AppendEntries) -> str:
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


def _why_snapshot_is_impossible(me: NodeState, chunk: InstallSnapshot) -> str:
    if chunk.last_included_term > chunk.term:
        return "its snapshot has a later term than its leader"
    if not chunk.configuration.voters:
        return "it has a configuration without voters"
    transfer = me.incoming_snapshot
    earlier_data = transfer.data if transfer and transfer.matches(chunk) else b""
    is_complete = chunk.done and chunk.offset == len(earlier_data)
    if is_complete and not is_snapshot_data(b"".join((earlier_data, chunk.data))):
        return "its snapshot is not a store with its sessions"
    return ""
