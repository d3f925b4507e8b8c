"""Connects the extensions to `RaftNode.step`: their inputs, and the extra duties of a leader.

A round is one numbered set of heartbeats; extensions/reads.py explains what the numbers are for.
"""

from typing import Protocol, assert_never

from raftcore.consensus.extensions import overload
from raftcore.consensus.extensions.membership import start_change
from raftcore.consensus.extensions.pre_vote import refuse_pre_vote, withdraw_pre_vote
from raftcore.consensus.extensions.reads import (
    confirm_rounds,
    omits_no_op,
    start_early_reads,
    start_round,
)
from raftcore.consensus.extensions.transfer import (
    mark_as_transferred,
    start_transfer,
    why_no_transfer,
)
from raftcore.consensus.node_io import Operation, ProposeConfChange, ProposeTransfer, SnapshotReady
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import REPLICATE, SNAPSHOT, Index, ServerId, Term
from raftcore.vocabulary.events import MembershipChangeEnded, TransferEnded, VoteDenied
from raftcore.vocabulary.extension_messages import (
    ExtensionRpc,
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
)
from raftcore.vocabulary.reasons import Reason


class HookedNode(Protocol):
    """The part of RaftNode that the extensions use."""

    state: NodeState
    rules: Rules

    def count_votes(self) -> None: ...
    def send_heartbeats(self) -> None: ...
    def replicate(self) -> None: ...
    def continue_replication(self, follower: ServerId) -> None: ...
    def advance_commit(self) -> None: ...


def dispatch(node: HookedNode, stimulus: ExtensionRpc | Operation) -> None:
    """Handle an input that Figure 2 does not have."""
    me = node.state
    rules = node.rules
    match stimulus:
        # snapshots (§7)
        case SnapshotReady():
            rules.take_snapshot(me, stimulus.index, stimulus.data)
        case InstallSnapshot():
            me.send(stimulus.leader_id, rules.answer_install_snapshot(me, stimulus))
        case InstallSnapshotReply():
            if me.config.is_overload_protected and overload.is_current(me, stimulus):
                overload.note_ordered_reply(me, stimulus)
            rules.handle_install_snapshot_reply(me, stimulus)
            node.continue_replication(stimulus.follower_id)
        # membership changes (§6)
        case ProposeConfChange():
            _start_change(node, stimulus.configuration)
        # pre-vote (thesis 9.6)
        case PreVote():
            _answer_pre_vote(node, stimulus)
        case PreVoteReply():
            rules.handle_pre_vote_reply(me, stimulus)
            _count_pre_votes(node)
        # leadership transfer (thesis 3.10)
        case ProposeTransfer():
            _start_transfer(node, stimulus.target)
        case TimeoutNow():
            _answer_timeout_now(node, stimulus)
        case _:
            assert_never(stimulus)


# ---- leaders


def on_elected(node: HookedNode) -> None:
    """Start the first heartbeat round. The messages with the no-op entry carry it, if there is one.

    Otherwise the leader sends empty heartbeats at once (Figure 2, leaders).
    """
    me = node.state
    start_round(me)
    assert me.leader_state
    me.leader_state.round_is_sent = True
    if omits_no_op(me):
        node.send_heartbeats()


def append_late_no_op(me: NodeState) -> None:
    """Give a leader something to commit if a read waits for a commit in its term (§8).

    During a transfer, a new entry would put the successor behind (thesis 3.10).
    """
    assert me.leader_state
    if me.leader_state.early_reads and not me.leader_state.transfer and omits_no_op(me):
        me.log.append(Entry(me.current_term, at_ms=me.now_ms))


def is_cut_off(node: HookedNode) -> bool:
    """Whether this leader must step down because no majority answers it (thesis 6.2)."""
    me = node.state
    leader_state = me.leader_state
    assert leader_state
    return me.now_ms >= leader_state.check_quorum_from_ms and node.rules.has_lost_majority(me)


def before_heartbeats(node: HookedNode) -> None:
    """Start the next heartbeat round, and continue a transfer or a membership change."""
    me = node.state
    leader_state = me.leader_state
    assert leader_state
    start_round(me)
    if leader_state.transfer:
        node.rules.advance_transfer(me)
    append_late_no_op(me)
    if leader_state.change or me.configuration.next_voters:
        _advance_change(node)


def after_heartbeats(me: NodeState) -> None:
    """Mark the round as sent, and stop sending to servers whose removal is committed."""
    if me.leader_state:
        me.leader_state.round_is_sent = True
        if me.leader_state.reads:  # a sole voter needs no reply
            confirm_rounds(me, me.leader_state)
    if me.removed_peers and me.log.configuration_index <= me.commit_index:
        for peer in me.removed_peers:
            del me.progress[peer]
        me.removed_peers = ()


def advance_transfer_and_change(node: HookedNode) -> None:
    """Continue a transfer or a membership change that may have been waiting for a follower."""
    node.rules.advance_transfer(node.state)
    _advance_change(node)
    node.replicate()


def after_commit(node: HookedNode, old_commit_index: Index) -> None:
    """Continue the reads and the membership change that were waiting for a commit."""
    me = node.state
    old_last_index = me.log.last_index
    assert me.leader_state
    if me.leader_state.early_reads:
        start_early_reads(me)
        node.send_heartbeats()
    had_uncommitted_configuration = old_commit_index < me.log.configuration_index
    if had_uncommitted_configuration or me.configuration.is_joint or me.leader_state.change:
        _advance_change(node)
        if me.log.last_index > old_last_index:
            node.replicate()


# ---- rules of Figure 2, with overload protection if that is on


def start_heartbeat(node: HookedNode, follower: ServerId) -> None:
    """Send a heartbeat. With protection, a second one overtakes the data in flight."""
    me = node.state
    if not me.config.is_overload_protected or me.progress[follower].omits_rounds:
        node.rules.start_heartbeat(me, follower)
        return
    if overload.has_data_in_flight(me, follower):
        overload.send_bare_heartbeat(me, follower)
    if me.progress[follower].state is SNAPSHOT:
        overload.continue_snapshot(me, follower)
    elif overload.awaits_first_entries(me, follower):
        overload.ask_about_first_entries(me, follower)
    else:
        node.rules.start_heartbeat(me, follower)


def handle_append_entries_reply(node: HookedNode, reply: AppendEntriesReply) -> None:
    """Pass a reply to the rule of Figure 2, unless it answers a bare heartbeat."""
    me = node.state
    if not me.config.is_overload_protected:
        node.rules.handle_append_entries_reply(me, reply)
        return
    overload.note_missing_round(me, reply)
    if not overload.is_protected(me, reply):
        node.rules.handle_append_entries_reply(me, reply)
    elif overload.answers_bare_heartbeat(reply):
        overload.handle_bare_reply(me, reply)
    else:
        _handle_ordered_reply(node, reply)


def _handle_ordered_reply(node: HookedNode, reply: AppendEntriesReply) -> None:
    me = node.state
    progress = me.progress[reply.follower_id]
    in_flight = list(progress.in_flight) if progress.state is REPLICATE else []
    overload.note_ordered_reply(me, reply)
    node.rules.handle_append_entries_reply(me, reply)
    if not overload.is_current(me, reply):  # A user's rule may have made the leader step down.
        return
    if reply.success:
        overload.skip_entries_in_flight(me, reply.follower_id, in_flight)
    else:
        overload.after_refusal(me, reply)


def answer_client_request(node: HookedNode, request: ClientRequest) -> ClientReply | None:
    """Pass a request to the rule of Figure 2, unless protection finds it waiting in the log."""
    me = node.state
    if not me.config.is_overload_protected:
        return node.rules.answer_client_request(me, request)
    if overload.is_waiting(me, request):
        return None
    reply = node.rules.answer_client_request(me, request)
    overload.remember_request(me, request)
    return reply


# ---- membership changes (§6)


def _start_change(node: HookedNode, configuration: Configuration) -> None:
    """Start a membership change, unless that became impossible while it was queued."""
    me = node.state
    objection = node.rules.why_no_change(me, configuration)
    if objection:
        me.emit(MembershipChangeEnded(me.now_ms, me.id, objection))
    else:
        start_change(me, configuration)
        _advance_change(node)
    node.replicate()


def _advance_change(node: HookedNode) -> None:
    """Continue a membership change.

    Then retry commits and reads, because a new configuration may need fewer servers for them.
    """
    me = node.state
    old_last_index = me.log.last_index
    node.rules.advance_change(me)
    if me.leader_state and me.log.last_index > old_last_index:
        if me.leader_state.reads:
            confirm_rounds(me, me.leader_state)
        node.advance_commit()


# ---- the leader guard (thesis 4.2.3) and pre-vote (thesis 9.6)


def stays_with_leader(node: HookedNode, request: RequestVote | PreVote, term: Term) -> bool:
    """Whether to refuse a vote or a pre-vote because this server has just heard from a leader.

    It is False for an earlier term, so that the usual rule refuses the request as stale.
    """
    return term >= node.state.current_term and node.rules.hears_leader(node.state, request)


def start_pre_vote(node: HookedNode) -> None:
    node.rules.start_pre_vote(node.state)
    _count_pre_votes(node)


def _answer_pre_vote(node: HookedNode, request: PreVote) -> None:
    me = node.state
    candidate = request.candidate_id
    term = request.next_term
    reply: PreVoteReply | None
    if stays_with_leader(node, request, term):
        reply = refuse_pre_vote(me, request, Reason.LEADER_HEARD)
    else:
        reply = node.rules.answer_pre_vote(me, request)
    if reply:
        me.send(candidate, reply)
    if reply and reply.vote_granted:
        withdraw_pre_vote(me, candidate)
    elif reply and reply.reason:
        me.emit(VoteDenied(me.now_ms, me.id, candidate, term, reply.reason, pre_vote=True))


def _count_pre_votes(node: HookedNode) -> None:
    """Start the real election once a quorum has granted its pre-votes."""
    me = node.state
    if me.pre_votes and me.is_quorum(me.pre_votes):
        node.rules.start_election(me)
        node.count_votes()


# ---- leadership transfer (thesis 3.10)


def _start_transfer(node: HookedNode, target: ServerId) -> None:
    """Start a leadership transfer, unless that became impossible while it was queued."""
    me = node.state
    transfer = me.leader_state and me.leader_state.transfer
    is_in_progress = transfer and transfer.target == target
    objection = why_no_transfer(me, target)
    if not objection:
        start_transfer(me, target)
        node.rules.advance_transfer(me)
    elif target != me.id and not is_in_progress:
        # Report a failure, except for a needless cancellation or a repeat of the current transfer.
        me.emit(TransferEnded(me.now_ms, me.id, target, done=False))
    node.replicate()


def _answer_timeout_now(node: HookedNode, request: TimeoutNow) -> None:
    me = node.state
    if node.rules.answer_timeout_now(me, request):
        node.rules.start_election(me)
        mark_as_transferred(me)
        node.count_votes()
