"""One Raft server: the box "Rules for Servers" of Figure 2.

Every input goes through `step`, which decides which rule to call. `rules.x` is the function `x` in
`election`, `replication`, `quorum` or an extension, unless you have replaced it. The extensions
are called through `hooks`. A hook with the name of a rule calls it, unless an extension steps in.

`step` sends and saves nothing itself; it returns a Ready. The server carries out Readys in order,
and sends or applies nothing until the disk has synced. It then steps the node with `Saved`.
"""

from collections.abc import Callable, Iterable

from raftcore._support.reprs import summary
from raftcore.consensus import hooks
from raftcore.consensus.election import refuse_vote
from raftcore.consensus.extensions.reads import confirm_rounds
from raftcore.consensus.lost_entries import describe_loss
from raftcore.consensus.node_io import DeadlineReached, ProposalBatch, Ready, Saved, Stimulus
from raftcore.consensus.ready_builder import ReadyBuilder
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import LogIndexError
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import AppendRefused, VoteDenied
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    Opaque,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState, Snapshot
from raftcore.vocabulary.reasons import Reason


class RaftNode:
    """A Raft server without a clock, a network or a disk. Call `start` once, then `step`.

    It follows `rules`. The other arguments are the same as for `NodeState`.
    """

    __all__ = ("rules", "start", "state", "step")
    __slots__ = ("_output", "rules", "state")

    emits_timers = False  # the server that drives this node emits the events about its timer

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
        self._output = ReadyBuilder(self.state)

    def __repr__(self) -> str:
        return summary(self, "state")

    def start(self, now_ms: float) -> Ready:
        """Start the election timer, as if a leader had just been heard.

        A leader may still hold a lease that relies on this server not voting (thesis 6.4.1).
        """
        me = self.state
        me.now_ms = me.leader_heard_ms = now_ms
        me.reset_election_timer()
        me.emit_configuration()
        return self.step(Saved(), now_ms)  # its whole log is on the disk

    def step(self, stimulus: Stimulus, now_ms: float) -> Ready:
        """Process one stimulus at `now_ms`, and return what the server must do."""
        self.state.now_ms = now_ms
        self.state.quorum_rule = self.rules.is_quorum
        try:
            self._dispatch(stimulus)
        except LogIndexError:
            loss = describe_loss(self.state)
            if not loss:
                raise
            return self._output.build(halt_reason=loss)
        return self._output.build()

    def stop(self) -> None:
        """Do nothing: a server may crash at any moment, so Raft has no rule for stopping."""

    @property
    def hard_state(self) -> HardState:
        """The term and the vote, which each step saves."""
        return HardState(self.state.current_term, self.state.voted_for)

    def _dispatch(self, stimulus: Stimulus) -> None:
        me = self.state
        rules = self.rules
        if type(stimulus) is RequestVote and hooks.stays_with_leader(self, stimulus, stimulus.term):
            self._answer_vote(stimulus, refuse_vote(me, Reason.LEADER_HEARD))
            return  # a server that hears a leader ignores the candidate's term (end of §6)

        term = getattr(stimulus, "term", 0)  # only RPCs carry a term
        if term > me.current_term:  # all servers, §5.1
            me.become_follower(term)

        match stimulus:
            case AppendEntries():
                self._answer_append(stimulus, rules.answer_append_entries(me, stimulus))
            case AppendEntriesReply():
                hooks.handle_append_entries_reply(self, stimulus)
                self.continue_replication(stimulus.follower_id)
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
                self.count_votes()
            case ClientRequest():
                self._answer_client_requests((stimulus,))
            case ProposalBatch():
                self._answer_client_requests(stimulus.requests)
            case ClientReply() | Opaque():
                pass  # only clients and opaque nodes handle these
            case _:
                hooks.dispatch(self, stimulus)

    # ---- followers (§5.2)

    def _answer_append(self, request: AppendEntries, reply: AppendEntriesReply) -> None:
        me = self.state
        leader = request.leader_id
        me.send(leader, reply)
        if reply.reason and not reply.success:
            index = request.prev_log_index
            me.emit(AppendRefused(me.now_ms, me.id, leader, request.term, index, reply.reason))

    def _answer_vote(self, request: RequestVote, reply: RequestVoteReply) -> None:
        me = self.state
        me.send(request.candidate_id, reply)
        if reply.reason and not reply.vote_granted:
            me.emit(VoteDenied(me.now_ms, me.id, request.candidate_id, request.term, reply.reason))

    def _election_timeout(self) -> None:
        me = self.state
        if not me.can_campaign:  # not a voter (§6)
            me.reset_election_timer()
        elif me.config.pre_vote:  # first ask whether it could win (thesis 9.6)
            hooks.start_pre_vote(self)
        else:
            self.rules.start_election(me)
            self.count_votes()

    # ---- candidates (§5.2)

    def count_votes(self) -> None:
        """Become the leader once a majority has voted for this candidate."""
        me = self.state
        if me.role is CANDIDATE and me.is_quorum(me.votes):
            self.rules.start_leading(me)
            hooks.on_elected(self)
            self.replicate()
            me.deadline_ms = me.now_ms + me.heartbeat_ms

    # ---- leaders (§5.2, §5.3)

    def _heartbeat_timeout(self) -> None:
        """Send heartbeats, so that no follower starts an election."""
        me = self.state
        assert me.leader_state
        confirm_rounds(me, me.leader_state)  # count the replies to earlier heartbeats
        if hooks.is_cut_off(self):  # no majority answers (thesis 6.2)
            me.step_down()
            return
        hooks.before_heartbeats(self)
        self.send_heartbeats()
        if self.rules.is_removed(me):  # no longer a voter, which the heartbeats announce (§6)
            me.step_down()
        else:
            me.deadline_ms = me.now_ms + me.heartbeat_ms

    def send_heartbeats(self) -> None:
        me = self.state
        for peer in me.progress:
            hooks.start_heartbeat(self, peer)
        hooks.after_heartbeats(me)

    def _answer_client_requests(self, requests: tuple[ClientRequest, ...]) -> None:
        """Append and replicate commands. A read may instead wait for heartbeats (§8)."""
        me = self.state
        for request in requests:
            is_read = type(request.command) is Get and request.command.mode is not ReadMode.LOG
            if is_read:
                reply = self.rules.answer_read(me, request)
            else:
                reply = hooks.answer_client_request(self, request)
            if reply:
                me.send(request.client_id, reply)
        if me.leader_state:
            hooks.append_late_no_op(me)
            if not me.leader_state.round_is_sent:  # a read is waiting for the new round
                self.send_heartbeats()
            self.replicate()

    def replicate(self) -> None:
        """Send each follower what it lacks (Figure 2, leaders: "last log index ≥ nextIndex")."""
        me = self.state
        for peer, progress in me.progress.items():
            if me.log.last_index >= progress.next_index:
                self.rules.start_append_entries(me, peer)

    def continue_replication(self, follower: ServerId) -> None:
        """After a follower's reply, commit what is possible and send what it lacks."""
        me = self.state
        progress = me.progress.get(follower)
        leader_state = me.leader_state
        if progress is None or leader_state is None:
            return
        if leader_state.reads:  # this reply may complete the majority that a read waits for (§8)
            confirm_rounds(me, leader_state)
        if progress.match_index > me.commit_index:
            self.advance_commit()
        if leader_state.transfer or leader_state.change:
            hooks.advance_transfer_and_change(self)
        elif me.log.last_index >= progress.next_index:
            self.rules.start_append_entries(me, follower)

    def _note_saved(self) -> None:
        """A leader counts itself toward a quorum only for what is on its disk (thesis 10.2.1)."""
        me = self.state
        me.synced_index = me.log.last_index
        if me.role is LEADER:
            self.advance_commit()

    def advance_commit(self) -> None:
        """Commit what a quorum has saved. The step's Ready then applies it."""
        me = self.state
        old_commit_index = me.commit_index
        self.rules.advance_commit_index(me)
        if me.commit_index != old_commit_index and me.leader_state:
            self._output.emit_commit()
            hooks.after_commit(self, old_commit_index)
