"""Overload protection: with limited bandwidth, a slow transfer must not pass for a lost one.

1. Heartbeats overtake data, so a follower that waits for a large message starts no election.
2. A leader does not append a retry of a command that still waits in its log. Nor does a server
   queue a second answer behind the first (cluster/network/uplink.py).
3. A snapshot, or a probe's large batch of entries, is sent about once.
4. A client waits longer before it repeats a request to a slow leader
(cluster/clients/retry_backoff.py).

As in etcd, entries and snapshots have their own stream, and all other messages overtake them. An
ordinary heartbeat names an entry, so it stays behind the data, and its reply shows whether that was
lost. A bare heartbeat names none. Raft tolerates any order of messages, so safety is not affected.
"""

from collections import deque

from raftcore.consensus.extensions.snapshots import (
    empty_chunk_after,
    heartbeat_after,
    next_chunk,
    send_chunk,
    switch_to_snapshot,
)
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT, Index, ServerId, Term
from raftcore.vocabulary.commands import value_bytes
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, ClientRequest, Message
from raftcore.vocabulary.reasons import STALE_TERM

# ---- 1. heartbeats overtake data


def overtakes_data(message: Message) -> bool:
    """Whether a message need not wait for the entries and snapshots that were sent before it."""
    if type(message) is AppendEntries:
        return message.prev_log_index == 0 and not message.entries
    return type(message) is not InstallSnapshot


def has_data_in_flight(me: NodeState, follower: ServerId) -> bool:
    progress = me.progress[follower]
    return bool(progress.in_flight) or progress.state is SNAPSHOT


def send_bare_heartbeat(me: NodeState, follower: ServerId) -> None:
    """Every log matches at index 0 (§5.3), so a correct follower changes nothing."""
    assert me.leader_state
    me.send(follower, AppendEntries(me.current_term, me.id, 0, 0, (), 0, me.leader_state.round))


def answers_bare_heartbeat(reply: AppendEntriesReply) -> bool:
    """A user's follower may refuse one after a snapshot, but it has still heard the leader."""
    if reply.success:
        return reply.match_index == 0
    return reply.prev_log_index == 0


def is_current(me: NodeState, reply: AppendEntriesReply | InstallSnapshotReply) -> bool:
    """Whether a follower of this leader answers a request of this term (§5.1)."""
    is_from_follower = reply.follower_id in me.progress
    return is_from_follower and reply.term == me.current_term and reply.reason is not STALE_TERM


def is_protected(me: NodeState, reply: AppendEntriesReply) -> bool:
    """Whether the reply is current, and its round tells which data it followed."""
    return is_current(me, reply) and not me.progress[reply.follower_id].omits_rounds


def note_missing_round(me: NodeState, reply: AppendEntriesReply) -> None:
    """A user's Raft that answers in a later step gives no round, so its losses can't be seen."""
    if is_current(me, reply) and reply.round == 0:
        me.progress[reply.follower_id].omits_rounds = True


def handle_bare_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    """Count the round (thesis 6.4). The reply says nothing about the follower's log."""
    assert me.leader_state
    follower = reply.follower_id
    me.leader_state.note_answer(follower, reply.round)
    change = me.leader_state.change
    if change is None:
        return
    is_new = follower in change.wanted.voters and follower not in me.configuration.voters
    if is_new and me.progress[follower].match_index < change.target_index:
        change.heard_ms = me.now_ms


# ---- 2. retries are not appended


def is_waiting(me: NodeState, request: ClientRequest) -> bool:
    """Whether this leader has appended the request, and will answer it once it is committed."""
    if me.leader_state is None:
        return False
    index = me.leader_state.latest_requests.get(request.client_id, 0)
    return me.commit_index < index <= me.log.last_index and _holds(me, index, request)


def remember_request(me: NodeState, request: ClientRequest) -> None:
    """Note the request's index, if the leader has just appended it."""
    index = me.log.last_index
    if me.leader_state and index > me.commit_index and _holds(me, index, request):
        me.leader_state.latest_requests[request.client_id] = index


def _holds(me: NodeState, index: Index, request: ClientRequest) -> bool:
    (entry,) = me.log.after(index - 1, 1)
    is_same = entry.client_id == request.client_id and entry.sequence_num == request.sequence_num
    return is_same and entry.term == me.current_term


# ---- 3. data is sent about once


def note_ordered_reply(me: NodeState, reply: AppendEntriesReply | InstallSnapshotReply) -> None:
    """Record that all data of earlier rounds has either arrived or been lost."""
    progress = me.progress[reply.follower_id]
    progress.ordered_round = max(progress.ordered_round, reply.round)


def continue_snapshot(me: NodeState, follower: ServerId) -> None:
    """Repeat the current chunk if it was lost, and otherwise ask whether it has arrived (§7)."""
    progress = me.progress[follower]
    if progress.ordered_round > progress.data_round:
        if progress.offset == 0 and me.snapshot:  # Nothing is wasted by taking the latest one.
            switch_to_snapshot(progress, me.snapshot, me.now_ms)
        send_chunk(me, follower)
        return
    chunk = next_chunk(me, follower)
    if chunk.done:  # A user's own Raft gets a snapshot in one chunk, and ignores empty ones.
        me.send(follower, heartbeat_after(me, chunk))
    else:
        me.send(follower, empty_chunk_after(chunk))


def awaits_first_entries(me: NodeState, follower: ServerId) -> bool:
    """Whether the log's first entries are in flight, so an ordinary heartbeat would be bare."""
    progress = me.progress[follower]
    return progress.next_index == 1 and bool(progress.in_flight) and me.log.base_index == 0


def ask_about_first_entries(me: NodeState, follower: ServerId) -> None:
    """Send a heartbeat that names the last entry in flight. A refusal shows that it was lost."""
    index = me.progress[follower].in_flight[-1]
    _send_heartbeat(me, follower, index, me.log.term_at(index))


def skip_entries_in_flight(me: NodeState, follower: ServerId, in_flight: list[Index]) -> None:
    """Count the entries that are still on their way as sent again, after a successful reply.

    A user's rule may rightly set nextIndex to matchIndex + 1 (Figure 2). Each reply would then
    repeat all messages in flight, whose last indexes were `in_flight` before the rule ran.
    """
    progress = me.progress[follower]
    was_rewound = progress.next_index == progress.match_index + 1
    if in_flight and was_rewound and progress.next_index <= in_flight[-1]:
        progress.state = REPLICATE
        progress.next_index = in_flight[-1] + 1
        progress.in_flight = deque(in_flight)
        progress.forget_arrived()
        me.emit_progress(follower)


def after_refusal(me: NodeState, reply: AppendEntriesReply) -> None:
    """Prepare the next probe, once the leader's rule has lowered nextIndex."""
    assert me.leader_state
    follower = reply.follower_id
    progress = me.progress[follower]
    if awaits_first_entries(me, follower):
        # nextIndex can't go lower, so the rule would never repeat the entries if they are lost.
        if reply.prev_log_index == progress.in_flight[-1] and reply.round > progress.data_round:
            progress.in_flight.clear()
            progress.data_round = me.leader_state.round
    elif progress.state is PROBE and not progress.in_flight and _is_costly_probe(me, follower):
        # Find where the logs agree with empty messages, to save bandwidth (thesis 3.5).
        index = progress.next_index - 1
        _send_heartbeat(me, follower, index, me.log.term_at(index))
        progress.in_flight.append(progress.next_index)


def _is_costly_probe(me: NodeState, follower: ServerId) -> bool:
    """Whether the next batch may be refused, and takes over a heartbeat interval to send."""
    config = me.config
    progress = me.progress[follower]
    index = progress.next_index - 1
    if index <= progress.match_index or not me.log.base_index <= index < me.log.last_index:
        return False
    entries = me.log.batch(index, config.max_entries_per_message, config.max_bytes_per_message)
    size_bytes = sum(value_bytes(entry.command) for entry in entries)
    return 8 * size_bytes / (1_000 * config.bandwidth_mbps) > config.heartbeat_ms


def _send_heartbeat(me: NodeState, follower: ServerId, index: Index, term: Term) -> None:
    assert me.leader_state
    heartbeat_round = me.leader_state.round
    message = AppendEntries(
        me.current_term, me.id, index, term, (), me.commit_index, heartbeat_round
    )
    me.send(follower, message)
