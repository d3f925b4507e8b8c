"""One Raft server: "Rules for Servers" of Figure 2.

Every input goes through `step`, which returns a Ready.

- `start` is called once, before the first `step`.
- Readys are carried out in order, and nothing is sent or applied before everything saved so far is
  synced; `Saved` reports that.
- Rules only change the state. `step` compares it with what was last saved, so no rule can forget to
  save a change.
- Conditions that hold for every message, such as a later term (§5.1), are checked once, before the
  match.
"""

from collections.abc import Callable, Iterable
from typing import assert_never

from raftcore.consensus.election import deny_vote
from raftcore.consensus.extensions.membership import start_change
from raftcore.consensus.extensions.pre_vote import deny_pre_vote
from raftcore.consensus.extensions.reads import confirm_rounds, start_early_reads, start_round
from raftcore.consensus.extensions.transfer import (
    mark_as_transferred,
    start_transfer,
    why_no_transfer,
)
from raftcore.consensus.node_io import (
    DeadlineReached,
    ProposalBatch,
    ProposeConfChange,
    ProposeTransfer,
    Ready,
    Saved,
    SnapshotReady,
    Stimulus,
)
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId, Term
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    AppendRefused,
    Committed,
    EntriesAppended,
    LogTruncated,
    MembershipChangeEnded,
    TransferEnded,
    VoteDenied,
)
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record, Snapshot
from raftcore.vocabulary.reasons import Reason


class RaftNode:
    """A Raft server without clock, network and disk.

    It starts as a follower with what its disk holds: `saved`, `snapshot` and the `entries` after
    it. `bootstrap` is the configuration until the log or the snapshot contains one. `draw` returns
    random numbers in [0, 1) for election timeouts.
    """

    emits_timers = False  # the server emits each new deadline

    def __init__(
        self,
        server_id: ServerId,
        bootstrap: Configuration,
        config: Config,
        draw: Callable[[], float],
        rules: Rules,
        saved: HardState,
        snapshot: Snapshot | None = None,
        entries: Iterable[Entry] = (),
    ) -> None:
        self.rules = rules
        self.state = NodeState(server_id, bootstrap, config, draw, saved, snapshot, entries)
        self._saved_term = saved.current_term
        self._saved_vote = saved.voted_for
        self._saved_snapshot = snapshot
        self._saved_version = self.state.log.version
        self._emitted_commit = self.state.commit_index

    def start(self, now_ms: float) -> Ready:
        """Start as if a leader had just been heard: the last one may still hold a lease."""
        me = self.state
        me.now_ms = me.leader_heard_ms = now_ms
        me.reset_election_timer()
        me.emit_configuration()
        return self.step(Saved(), now_ms)  # everything that it has is on the disk

    def step(self, stimulus: Stimulus, now_ms: float) -> Ready:
        """Process one stimulus at `now_ms`, and return what the server must do."""
        self.state.now_ms = now_ms
        self._dispatch(stimulus)
        return self._ready()

    def stop(self) -> None:
        """Do nothing: a server may crash at any moment, so Raft has no rule for stopping."""

    @property
    def hard_state(self) -> HardState:
        """The term and the vote, which each step saves."""
        return HardState(self.state.current_term, self.state.voted_for)

    def _dispatch(self, stimulus: Stimulus) -> None:
        me, rules = self.state, self.rules
        if type(stimulus) is RequestVote and self._stays_with_leader(stimulus, stimulus.term):
            self._answer_vote(stimulus, deny_vote(me, Reason.LEADER_HEARD))
            return  # without entering the candidate's term

        term = getattr(stimulus, "term", 0)  # only RPCs carry a term
        if term > me.current_term:  # all servers, §5.1
            me.become_follower(term)

        match stimulus:
            # Figure 2
            case AppendEntries():
                self._answer_append(stimulus, rules.answer_append_entries(me, stimulus))
            case AppendEntriesReply():
                rules.handle_append_entries_reply(me, stimulus)
                self._continue_replication(stimulus.follower_id)
            case Saved():
                self._note_saved()
            case DeadlineReached() if me.role is LEADER:
                self._heartbeat_timeout()
            case DeadlineReached():
                self._election_timeout()
            case RequestVote():
                self._answer_vote(stimulus, rules.answer_request_vote(me, stimulus))
            case RequestVoteReply():
                rules.handle_request_vote_reply(me, stimulus)
                self._count_votes()
            case ClientRequest():
                self._answer_client_requests((stimulus,))
            case ProposalBatch():
                self._answer_client_requests(stimulus.requests)
            case ClientReply():
                pass  # for clients only
            # snapshots (§7)
            case SnapshotReady():
                rules.take_snapshot(me, stimulus.index, stimulus.data)
            case InstallSnapshot():
                me.send(stimulus.leader_id, rules.answer_install_snapshot(me, stimulus))
            case InstallSnapshotReply():
                rules.handle_install_snapshot_reply(me, stimulus)
                self._continue_replication(stimulus.follower_id)
            # membership changes (§6)
            case ProposeConfChange():
                self._start_change(stimulus.configuration)
            # pre-vote (thesis 9.6)
            case PreVote():
                self._answer_pre_vote(stimulus)
            case PreVoteReply():
                rules.handle_pre_vote_reply(me, stimulus)
                self._count_pre_votes()
            # leadership transfer (thesis 3.10)
            case ProposeTransfer():
                self._start_transfer(stimulus.target)
            case TimeoutNow():
                self._answer_timeout_now(stimulus)
            case _:
                assert_never(stimulus)

    # ---- followers (§5.2)

    def _answer_append(self, request: AppendEntries, reply: AppendEntriesReply) -> None:
        me, leader = self.state, request.leader_id
        me.send(leader, reply)
        if reply.reason:
            index = request.prev_log_index
            me.emit(AppendRefused(me.now_ms, me.id, leader, request.term, index, reply.reason))

    def _answer_vote(self, request: RequestVote, reply: RequestVoteReply) -> None:
        me = self.state
        me.send(request.candidate_id, reply)
        if reply.reason:
            me.emit(VoteDenied(me.now_ms, me.id, request.candidate_id, request.term, reply.reason))

    def _election_timeout(self) -> None:
        me = self.state
        if not me.can_campaign:
            me.reset_election_timer()
        elif me.config.pre_vote:
            self.rules.start_pre_vote(me)
            self._count_pre_votes()
        else:
            self.rules.start_election(me)
            self._count_votes()

    # ---- candidates (§5.2)

    def _count_votes(self) -> None:
        me = self.state
        if me.role is CANDIDATE and self.rules.is_quorum(me.configuration, me.votes):
            self.rules.start_leading(me)
            start_round(me)
            self._replicate()
            if me.leader_state:
                me.leader_state.round_is_sent = True
            me.deadline_ms = me.now_ms + me.heartbeat_ms

    # ---- leaders (§5.2, §5.3)

    def _heartbeat_timeout(self) -> None:
        """Step down if no majority has answered; otherwise start the next heartbeat round."""
        me, rules, leader_state = self.state, self.rules, self.state.leader_state
        assert leader_state
        confirm_rounds(me, leader_state)
        if me.now_ms >= leader_state.check_quorum_from_ms and rules.has_lost_majority(me):
            me.step_down()
            return
        start_round(me)
        if leader_state.transfer:
            rules.advance_transfer(me)
        if leader_state.change or me.configuration.next_voters:
            self._advance_change()
        self._broadcast()
        if rules.is_removed(me):  # the round above has informed the others
            me.step_down()
        else:
            me.deadline_ms = me.now_ms + me.heartbeat_ms

    def _broadcast(self) -> None:
        """Send the heartbeat round that was just started.

        Servers whose removal is committed receive their last message.
        """
        me = self.state
        for peer in me.progress:
            self.rules.start_heartbeat(me, peer)
        if me.leader_state:
            me.leader_state.round_is_sent = True
            if me.leader_state.reads:  # a sole voter needs no reply
                confirm_rounds(me, me.leader_state)
        if me.removed_peers and me.log.configuration_index <= me.commit_index:
            me.drop_removed_peers()

    def _answer_client_requests(self, requests: tuple[ClientRequest, ...]) -> None:
        me, rules = self.state, self.rules
        for request in requests:
            is_read = type(request.command) is Get and request.command.mode is not ReadMode.LOG
            answer = rules.answer_read if is_read else rules.answer_client_request
            reply = answer(me, request)
            if reply:
                me.send(request.client_id, reply)
        if me.leader_state:
            if not me.leader_state.round_is_sent:  # a read has started a round
                self._broadcast()
            self._replicate()

    def _replicate(self) -> None:
        """Send each follower what it lacks (Figure 2, leaders: "last log index ≥ nextIndex")."""
        me = self.state
        for peer, progress in me.progress.items():
            if me.log.last_index >= progress.next_index:
                self.rules.start_append_entries(me, peer)

    def _continue_replication(self, follower: ServerId) -> None:
        """After a follower's reply, commit what is possible and send what it lacks."""
        me = self.state
        progress, leader_state = me.progress.get(follower), me.leader_state
        if progress is None or leader_state is None:
            return
        if leader_state.reads:
            confirm_rounds(me, leader_state)
        if progress.match_index > me.commit_index:
            self._advance_commit()
        if leader_state.transfer or leader_state.change:
            self.rules.advance_transfer(me)
            self._advance_change()
            self._replicate()
        elif me.log.last_index >= progress.next_index:
            self.rules.start_append_entries(me, follower)

    def _note_saved(self) -> None:
        """A leader counts itself towards a quorum only for what is on its disk (thesis 10.2.1)."""
        me = self.state
        me.synced_index = me.log.last_index
        if me.role is LEADER:
            self._advance_commit()

    def _advance_commit(self) -> None:
        """Commit what a quorum has saved; continue the reads and changes that waited for it."""
        me, rules = self.state, self.rules
        before, log_end = me.commit_index, me.log.last_index
        rules.advance_commit_index(me)
        if me.commit_index == before or me.leader_state is None:
            return
        self._emit_commit()
        if me.leader_state.early_reads:
            start_early_reads(me)
            self._broadcast()
        was_pending = before < me.log.configuration_index
        if was_pending or me.configuration.is_joint or me.leader_state.change:
            self._advance_change()
            if me.log.last_index > log_end:
                self._replicate()

    # ---- extensions

    def _start_change(self, wanted: Configuration) -> None:
        """Start a membership change, if it is still possible: the proposal may have waited."""
        me = self.state
        if why_not := self.rules.why_no_change(me, wanted):
            me.emit(MembershipChangeEnded(me.now_ms, me.id, why_not))
        else:
            start_change(me, wanted)
            self._advance_change()
        self._replicate()

    def _advance_change(self) -> None:
        """Continue a membership change.

        Then commit and confirm reads again: a new configuration may need fewer servers for that
        (§6).
        """
        me, log_end = self.state, self.state.log.last_index
        self.rules.advance_change(me)
        if me.leader_state and me.log.last_index > log_end:
            if me.leader_state.reads:
                confirm_rounds(me, me.leader_state)
            self._advance_commit()

    def _stays_with_leader(self, request: RequestVote | PreVote, term: Term) -> bool:
        """Leader stickiness (thesis 4.2.3). A request for an earlier term is refused as stale."""
        return term >= self.state.current_term and self.rules.hears_leader(self.state, request)

    def _answer_pre_vote(self, request: PreVote) -> None:
        me, candidate, term = self.state, request.candidate_id, request.next_term
        reply: PreVoteReply | None
        if self._stays_with_leader(request, term):
            reply = deny_pre_vote(me, request, Reason.LEADER_HEARD)
        else:
            reply = self.rules.answer_pre_vote(me, request)
        if reply:
            me.send(candidate, reply)
        if reply and reply.reason:
            me.emit(VoteDenied(me.now_ms, me.id, candidate, term, reply.reason, pre_vote=True))

    def _count_pre_votes(self) -> None:
        me = self.state
        if me.pre_votes and self.rules.is_quorum(me.configuration, me.pre_votes):
            self.rules.start_election(me)
            self._count_votes()

    def _start_transfer(self, target: ServerId) -> None:
        """Start a leadership transfer, if it is still possible: the proposal may have waited."""
        me = self.state
        current = me.leader_state and me.leader_state.transfer
        if not why_no_transfer(me, target):
            start_transfer(me, target)
            self.rules.advance_transfer(me)
        elif target != me.id and not (current and current.target == target):
            me.emit(TransferEnded(me.now_ms, me.id, target, done=False))
        self._replicate()

    def _answer_timeout_now(self, request: TimeoutNow) -> None:
        me = self.state
        if self.rules.answer_timeout_now(me, request):
            self.rules.start_election(me)
            mark_as_transferred(me)
            self._count_votes()

    # ---- output of a step

    def _ready(self) -> Ready:
        """Collect what the rules have changed and sent since the last step."""
        me = self.state
        has_changed = (
            me.log.version != self._saved_version
            or me.current_term != self._saved_term
            or me.voted_for != self._saved_vote
        )
        save = self._records_to_save() if has_changed else ()
        apply_from = me.last_applied + 1
        if me.installed_snapshot:  # its own event says how far it commits
            self._emitted_commit = me.last_applied
        is_applied = me.commit_index == me.last_applied == self._emitted_commit
        apply = () if is_applied else self._newly_committed()  # all servers
        ready = Ready(
            save,
            me.outbox,
            me.installed_snapshot,
            apply,
            apply_from,
            me.reads,
            me.events,
            me.deadline_ms,
        )
        me.outbox, me.reads, me.events = [], [], []
        me.installed_snapshot = None
        return ready

    def _newly_committed(self) -> tuple[Entry, ...]:
        me, applied = self.state, self.state.last_applied
        if me.commit_index != self._emitted_commit:  # else a leader has emitted it already
            self._emit_commit()
        if me.commit_index < applied:  # a custom rule lowered it; applied entries stay applied
            return ()
        me.last_applied = me.commit_index
        return me.log.after(applied, me.commit_index - applied)

    def _emit_commit(self) -> None:
        """Emit the commit index, whichever rule has set it."""
        me = self.state
        self._emitted_commit = me.commit_index
        me.emit(Committed(me.now_ms, me.id, me.commit_index))

    def _records_to_save(self) -> list[Record]:
        me = self.state
        self._saved_version = me.log.version
        records: list[Record] = []
        if me.current_term != self._saved_term or me.voted_for != self._saved_vote:
            self._saved_term, self._saved_vote = me.current_term, me.voted_for
            records.append(HardState(me.current_term, me.voted_for))
        if me.log.changed_from:
            records.append(self._log_change())
        if me.snapshot and me.snapshot is not self._saved_snapshot:
            self._saved_snapshot = me.snapshot
            entries = me.log.after(me.snapshot_index, me.log.last_index)
            records = [Checkpoint(HardState(me.current_term, me.voted_for), me.snapshot, entries)]
        if me.log.configuration is not me.configuration:
            me.adopt_configuration()
        return records

    def _log_change(self) -> LogSuffix:
        me, log = self.state, self.state.log
        first_index, entries = log.changed_from, log.after(log.changed_from - 1, log.last_index)
        if log.truncated:
            me.synced_index = min(me.synced_index, first_index - 1)
            me.emit(LogTruncated(me.now_ms, me.id, first_index - 1))
        me.emit(EntriesAppended(me.now_ms, me.id, first_index, entries))
        log.forget_changes()
        return LogSuffix(first_index, entries)
