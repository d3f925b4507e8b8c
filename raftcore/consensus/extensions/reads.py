"""Reads that bypass the log (thesis ch. 6).

The leader must know that it is still the leader when it answers.

Each heartbeat round has a number, which replies repeat. Once a majority has answered a round, no
later leader existed when that round was sent. This confirms reads (ReadIndex, 6.4), extends the
lease (6.4.1) and tells a leader whether it is cut off (6.2).

A reply is recorded when it arrives, but it is counted only by `confirm_rounds`. So call that
function before you read the lease, or the time when a majority was last heard.
"""

from raftcore.consensus.base_state import refuse
from raftcore.consensus.leader_state import MAX_PENDING_READS, LeaderState, PendingRead
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.events import QuorumHeard, ReadStarted
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.reasons import Reason


def answer_read(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Queue a read and return None, or refuse it.

    Any server answers a stale read from its applied state. With a valid lease, a leader answers at
    once; otherwise the read waits for a heartbeat round.
    """
    mode = request.command.mode if isinstance(request.command, Get) else None
    leader_state = me.leader_state
    if mode is ReadMode.STALE:
        me.reads.append(request)
        return None
    if leader_state is None:
        return refuse(me, request, Reason.NOT_LEADER, me.leader_id)

    may_use_lease = mode is ReadMode.LEASE and has_committed_in_its_term(me)
    if may_use_lease:
        confirm_rounds(me, leader_state)
    if may_use_lease and holds_lease(me, leader_state):
        me.reads.append(request)
    elif len(leader_state.early_reads) + len(leader_state.reads) >= MAX_PENDING_READS:
        return refuse(me, request, Reason.TOO_MANY_REQUESTS)
    elif not has_committed_in_its_term(me):  # thesis 6.4, step 1
        leader_state.early_reads.append(request)
    else:
        await_round(me, leader_state, request)
    return None


def has_committed_in_its_term(me: NodeState) -> bool:
    """Whether the leader has committed an entry of its own term.

    Only then does it know which entries are committed (§5.4.2, §8).
    """
    return me.log.term_at(me.commit_index) == me.current_term


def omits_no_op(me: NodeState) -> bool:
    """Whether this leader has no entry of its own term yet, because `no_op` is off."""
    return not me.config.no_op and me.log.last_term < me.current_term


def holds_lease(me: NodeState, leader_state: LeaderState) -> bool:
    """Whether no other server can have been elected (thesis 6.4.1).

    A majority refuses to vote until the lease ends. A leadership transfer starts an election
    anyway, so a leader that has started one no longer has a lease.
    """
    is_unexpired = me.now_ms < leader_state.lease_until_ms
    return me.config.leader_guard and is_unexpired and not leader_state.transferred


def await_round(me: NodeState, leader_state: LeaderState, request: ClientRequest) -> None:
    """Queue a read until a majority has answered a later round (thesis 6.4, steps 2 and 3).

    Reads that arrive together share a round. A round that was already sent does not count, even in
    the same instant: a server that answered it may follow another leader by now.
    """
    if leader_state.round_is_sent:
        start_round(me)
    leader_state.reads.append(PendingRead(request, leader_state.round))
    event = ReadStarted(
        me.now_ms,
        me.id,
        request.client_id,
        request.sequence_num,
        me.commit_index,
        leader_state.round,
    )
    me.emit(event)


def start_round(me: NodeState) -> None:
    """Start the next heartbeat round. This sends nothing; the node sends the heartbeats."""
    assert me.leader_state
    leader_state = me.leader_state
    leader_state.round += 1
    leader_state.round_is_sent = False
    leader_state.answered[me.id] = leader_state.round
    leader_state.remember_round(me.now_ms)


def confirm_rounds(me: NodeState, leader_state: LeaderState) -> None:
    """Release reads and extend the lease, up to the latest round that a majority has answered."""
    confirmed_round = me.quorum_index(leader_state.answered)
    while leader_state.reads and leader_state.reads[0].round <= confirmed_round:
        me.reads.append(leader_state.reads.popleft().request)
    # `sent` has pairs of a round and its send time. Find the time of the latest confirmed round.
    heard_ms = None
    while leader_state.sent and leader_state.sent[0][0] <= confirmed_round:
        _, heard_ms = leader_state.sent.popleft()
    if heard_ms is not None:
        extend_lease(me, leader_state, heard_ms)


def extend_lease(me: NodeState, leader_state: LeaderState, heard_ms: float) -> None:
    """Extend the lease (thesis 6.4.1).

    For an election timeout after `heard_ms`, a majority votes for nobody else. `lease_ms` is a
    little shorter than that, because their clocks may run faster than this server's.
    """
    leader_state.quorum_heard_ms = heard_ms
    is_guarded = heard_ms > leader_state.guarded_since_ms
    leader_state.lease_until_ms = heard_ms + (me.lease_ms if is_guarded else 0.0)
    me.emit(QuorumHeard(me.now_ms, me.id, heard_ms, leader_state.lease_until_ms))


def start_early_reads(me: NodeState) -> None:
    """Queue the reads that arrived before an entry from this leader's term was committed."""
    if me.leader_state and me.leader_state.early_reads and has_committed_in_its_term(me):
        while me.leader_state.early_reads:
            await_round(me, me.leader_state, me.leader_state.early_reads.popleft())


def has_lost_majority(me: NodeState) -> bool:
    """Whether no majority has answered this leader for an election timeout.

    If so, it must step down (check-quorum, thesis 6.2). A sole voter is a majority by itself,
    however long it was paused or waited for its disk.
    """
    if not me.config.check_quorum or me.leader_state is None:
        return False
    is_unheard = me.now_ms - me.leader_state.quorum_heard_ms >= me.max_timeout_ms
    return is_unheard and not me.is_quorum({me.id})
