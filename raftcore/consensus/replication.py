"""Log replication (§5.3) and the commitment rule (§5.4.2).

A leader probes with one message at a time until it knows where a follower's log agrees with its
own; each refusal takes it back one entry, or a whole term with `fast_backtracking`. After that it
pipelines. Each reply carries everything needed to interpret it, so late, repeated and reordered
replies do no harm. A reply counts only in the term of its request.

A leader numbers its heartbeats in rounds. Each request carries the latest number, and the reply
repeats it, so the leader can tell roughly when the request was sent.
"""

from raftcore.consensus.base_state import refuse
from raftcore.consensus.extensions.snapshots import send_chunk, start_install_snapshot
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import LEADER, PROBE, REPLICATE, SNAPSHOT, Index, ServerId
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
)
from raftcore.vocabulary.reasons import STALE_TERM, Reason

# ---- follower


def answer_append_entries(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """AppendEntries RPC, receiver (Figure 2). The step numbers are the paper's."""
    if request.term < me.current_term:  # 1
        return AppendEntriesReply(me.current_term, me.id, False, reason=STALE_TERM)

    me.follow(request.leader_id, request.round)
    if not me.log.has(request.prev_log_index, request.prev_log_term):  # 2
        is_gap = request.prev_log_index > me.log.last_index
        return refuse_append(me, request, Reason.LOG_GAP if is_gap else Reason.LOG_CONFLICT)

    last_new_index = me.log.merge(request.prev_log_index, request.entries)  # 3, 4
    if request.leader_commit > me.commit_index:  # 5
        me.commit_to(min(request.leader_commit, last_new_index))
    return AppendEntriesReply(me.current_term, me.id, True, last_new_index, round=request.round)


def refuse_append(me: NodeState, request: AppendEntries, reason: Reason) -> AppendEntriesReply:
    """Refuse because of the log; name the conflicting term and its first index (end of §5.3)."""
    conflict_term, conflict_index = me.log.conflict_at(request.prev_log_index)
    return AppendEntriesReply(
        me.current_term,
        me.id,
        success=False,
        match_index=0,
        prev_log_index=request.prev_log_index,
        conflict_term=conflict_term,
        conflict_index=conflict_index,
        reason=reason,
        round=request.round,
    )


# ---- leader


def answer_client_request(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Append the command and return None: the client is answered once the entry is applied.

    Only a leader accepts commands (§8).
    """
    if me.role is not LEADER:
        return refuse(me, request, Reason.NOT_LEADER, me.leader_id)
    if me.leader_state and me.leader_state.transfer:  # its successor must be able to catch up
        return refuse(me, request, Reason.TRANSFERRING)  # leadership transfer, thesis 3.10
    client = request.client_id
    sequence_num = request.sequence_num
    session_id = request.session_id
    me.log.append(
        Entry(me.current_term, request.command, client, sequence_num, session_id, me.now_ms)
    )
    return None


def start_append_entries(me: NodeState, follower: ServerId) -> None:
    """Send a follower the entries that it lacks, up to the limit on messages in flight (§5.3).

    If they have been compacted, send a snapshot instead (§7).
    """
    progress = me.progress[follower]
    config = me.config
    next_index = progress.next_index
    last_index = me.log.last_index
    if next_index > last_index or progress.state is SNAPSHOT:
        return
    if next_index <= me.log.base_index:
        start_install_snapshot(me, follower)
        return
    is_probing = progress.state is PROBE
    limit = 1 if is_probing else config.max_messages_in_flight
    while next_index <= last_index and len(progress.in_flight) < limit:
        entries = me.log.batch(
            next_index - 1, config.max_entries_per_message, config.max_bytes_per_message
        )
        send_entries(me, follower, next_index - 1, entries)
        next_index += len(entries)
        progress.in_flight.append(next_index - 1)
    if not is_probing and next_index != progress.next_index:
        progress.next_index = next_index
        me.emit_progress(follower)


def start_heartbeat(me: NodeState, follower: ServerId) -> None:
    """Send a heartbeat (§5.2). Its reply also shows whether an earlier message was lost."""
    progress = me.progress[follower]
    if progress.state is SNAPSHOT:
        send_chunk(me, follower, is_heartbeat=True)
    elif progress.next_index <= me.log.base_index:
        start_install_snapshot(me, follower)
    else:
        send_entries(me, follower, progress.next_index - 1, ())


def send_entries(
    me: NodeState, follower: ServerId, prev_log_index: Index, entries: tuple[Entry, ...]
) -> None:
    """Send an AppendEntries with the entries after `prev_log_index`."""
    log = me.log
    leader_state = me.leader_state
    assert leader_state
    prev_log_term = log.term_at(prev_log_index)
    message = AppendEntries(
        me.current_term,
        me.id,
        prev_log_index,
        prev_log_term,
        entries,
        me.commit_index,
        leader_state.round,
    )
    me.send(follower, message)


def handle_append_entries_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    """Update nextIndex and matchIndex (Figure 2, leaders), and the answered round (thesis 6.4).

    A reply to a request from an earlier term is ignored, even if the follower was already in this
    term when it refused.
    """
    follower = reply.follower_id
    leader_state = me.leader_state
    progress = me.progress.get(follower)
    if progress is None or leader_state is None:
        return
    if reply.term != me.current_term or reply.reason is STALE_TERM:
        return
    leader_state.note_answer(follower, reply.round)
    if reply.success:
        is_known = reply.match_index <= progress.match_index and progress.state is REPLICATE
        if not is_known and progress.update_match(reply.match_index, leader_state.round):
            me.emit_progress(follower)
    elif progress.state is not SNAPSHOT:
        handle_refusal(me, progress, reply)


_LOG_REASONS = (Reason.LOG_GAP, Reason.LOG_CONFLICT)


def handle_refusal(me: NodeState, progress: Progress, reply: AppendEntriesReply) -> None:
    """Decrement nextIndex and retry (Figure 2, leaders).

    A refusal at or below matchIndex is normally late, and is ignored. If the request was sent
    after the leader learned matchIndex, and the follower's log is the reason, then the follower has
    lost entries that it had acknowledged, for example because its disk lied. The leader then
    forgets matchIndex.
    """
    if reply.prev_log_index <= progress.match_index:
        if reply.round <= progress.match_round or reply.reason not in _LOG_REASONS:
            return
        progress.forget_match()
    # Go back at least to the refused index, but not into entries that are known to match.
    retry_from = max(progress.match_index + 1, min(backtrack(me, reply), reply.prev_log_index))
    if retry_from < progress.next_index:
        progress.probe_from(retry_from)
        me.emit_progress(reply.follower_id)
        change = me.leader_state.change if me.leader_state else None
        is_new = reply.follower_id not in me.configuration.voters
        if change and is_new and not me.config.fast_backtracking:
            change.heard_ms = me.now_ms  # a long way back does not make it too slow (thesis 4.2.1)


def backtrack(me: NodeState, reply: AppendEntriesReply) -> Index:
    """The nextIndex after a refusal: one entry back (Figure 2), or a whole term (end of §5.3)."""
    if not me.config.fast_backtracking:
        return reply.prev_log_index  # the request was sent with nextIndex = prevLogIndex + 1
    last_of_term = me.log.last_index_of(reply.conflict_term)
    return last_of_term + 1 if last_of_term else reply.conflict_index


def advance_commit_index(me: NodeState) -> None:
    """Commit the highest index that a quorum has saved (§5.3).

    The entry there must be from the leader's own term (§5.4.2, Figure 8).
    """
    if me.commit_index == me.log.last_index:
        return
    saved_indexes = {peer: progress.match_index for peer, progress in me.progress.items()}
    saved_indexes[me.id] = me.synced_index
    index = me.quorum_index(saved_indexes)
    if index > me.commit_index and me.log.term_at(index) == me.current_term:
        me.commit_to(index)
