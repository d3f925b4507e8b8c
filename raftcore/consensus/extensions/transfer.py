"""Leadership transfer (thesis 3.10).

The leader stops accepting commands, brings the target up to date and sends it TimeoutNow.

As in etcd, a transfer to another server replaces the one in progress, and a transfer to the leader
itself cancels it.

A leader numbers its heartbeats in rounds, and replies repeat the number; see reads.py. The target
uses these numbers to recognise a TimeoutNow whose transfer has been cancelled.
"""

from math import inf

from msgspec.structs import replace

from raftcore.consensus.extensions.reads import start_round
from raftcore.consensus.leader_state import LeaderState, LeaderTransfer
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import FOLLOWER, ServerId
from raftcore.vocabulary.events import TransferEnded, TransferStarted
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.messages import RequestVote

# ---- leader


def why_no_transfer(me: NodeState, target: ServerId) -> str:
    """Why this server can't transfer its leadership to `target`, as a sentence; "" if it can."""
    if me.leader_state is None:
        return f"{me.id} is not the leader"
    transfer = me.leader_state.transfer
    if target == me.id:
        return "" if transfer else f"{target} is already the leader; name another server"
    if target in me.configuration.learners:
        return f"{target} is a learner, and a learner can't lead; make it a voter first"
    if target not in me.configuration.all_voters:
        voters = ", ".join(me.configuration.all_voters)
        return f"{target} is not a voter of this cluster; choose one of {voters}"
    if transfer and transfer.target == target:
        return (
            f"{me.id} is already transferring its leadership to {target}; wait, "
            f"name another voter, or name {me.id} to cancel"
        )
    return ""


def start_transfer(me: NodeState, target: ServerId) -> None:
    """Start a transfer, which replaces one in progress.

    It is cancelled after an election timeout. If `target` is this server, no new transfer starts.
    """
    assert me.leader_state
    cancel_transfer(me, me.leader_state)
    if target == me.id:
        return
    deadline_ms = me.now_ms + me.max_timeout_ms
    me.leader_state.transfer = LeaderTransfer(target, deadline_ms)
    me.emit(TransferStarted(me.now_ms, me.id, target, deadline_ms))


def advance_transfer(me: NodeState) -> None:
    """Send TimeoutNow once the target's log is complete.

    Cancel when the time is up or the target is no longer a voter.
    """
    leader_state = me.leader_state
    if leader_state is None or leader_state.transfer is None:
        return
    target = leader_state.transfer.target
    deadline_ms = leader_state.transfer.deadline_ms
    if me.now_ms >= deadline_ms or target not in me.configuration.all_voters:
        cancel_transfer(me, leader_state)
    elif target in me.progress and me.progress[target].match_index == me.log.last_index:
        leader_state.transferred = True
        answered_round = leader_state.answered.get(target, 0)
        me.send(target, TimeoutNow(me.current_term, me.id, leader_state.round, answered_round))


def cancel_transfer(me: NodeState, leader_state: LeaderState) -> None:
    """Cancel the transfer, and start a round that makes a TimeoutNow in flight out of date.

    If the target receives that TimeoutNow first, it starts an election, which is safe.
    """
    if leader_state.transfer:
        me.emit(TransferEnded(me.now_ms, me.id, leader_state.transfer.target, done=False))
        leader_state.transfer = None
        start_round(me)
        # The next messages will carry this round, so a later read must start a new one.
        leader_state.round_is_sent = True


# ---- target


def answer_timeout_now(me: NodeState, request: TimeoutNow) -> bool:
    """Whether to start an election at once, as the target of a transfer (thesis 3.10).

    A late request must be ignored: the leader may have cancelled the transfer and serve clients
    again. Two comparisons of heartbeat rounds detect that:

    - A leader that cancels starts a new round. So the request must not be from a round before
      `leader_round`, the latest that this server has received.
    - After a restart or an election timeout, this server may have missed that new round. The first
      round that it has received since then is `first_round`. So the request must show that the
      leader had already received this server's reply to that round, or to a later one.
    """
    from_leader = request.term == me.current_term and request.leader_id == me.leader_id
    still_wanted = request.round >= me.leader_round and request.answered >= me.first_round
    return from_leader and still_wanted and me.role is FOLLOWER and me.can_campaign


def mark_as_transferred(me: NodeState) -> None:
    """End the leader guard: the leader asked for this election (thesis 4.2.3).

    This server stops refusing votes now. The RequestVotes in its outbox are marked as
    `transferred`, so that the voters do not refuse them either.
    """
    me.leader_heard_ms = -inf
    outbox = []
    for target, message in me.outbox:
        is_vote_request = isinstance(message, RequestVote)
        outbox.append((target, replace(message, transferred=True) if is_vote_request else message))
    me.outbox = outbox
