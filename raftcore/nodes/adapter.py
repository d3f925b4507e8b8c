"""Puts a node, which is another Raft implementation, in the place of the built-in Raft.

The adapter handles everything except consensus: it redirects clients, answers stale reads, and
keeps the timers. All other reads go through the log.

In each step, a stimulus becomes the node's `Input`, and the node's `Output` is copied into a
`Mirror`: the lab's picture of the node's state, called `me` here. The mirror collects the records,
messages and events that make up the `Ready`.

The node commits and applies entries, but the key-value store belongs to the lab. So each of these
two steps has one index for what the node says, and one for what the lab has done about it:

                the node has reported     the lab has passed on
    committed   `_node_commit_index`      `me.commit_index`, to the trace
    applied     `me.last_applied`         `_store_last_applied`, to the store

The lab catches up within the same step, unless the node `_waits_for_own_disk`.
"""

from collections import deque
from collections.abc import Callable, Iterable
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from raftcore._support.console import printed_lines
from raftcore.consensus.base_state import refuse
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
from raftcore.errors import RUNAWAY, RuleError
from raftcore.nodes import protocol
from raftcore.nodes.budget import CLOCK, StepBudget
from raftcore.nodes.errors import EMPTY_SNAPSHOT, node_error
from raftcore.nodes.input_text import input_text
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import ELECTION, Input, Output, RunningNode
from raftcore.nodes.steps.check import StepCheck
from raftcore.nodes.steps.step import LEADER_REQUESTS
from raftcore.nodes.translation import (
    entries_for_node,
    entry_of_node,
    message_for_node,
    message_of_node,
    sender_of,
)
from raftcore.user_code.common.node_plugin import Emit, NodeStep
from raftcore.vocabulary import events as ev
from raftcore.vocabulary import extension_messages as ext
from raftcore.vocabulary import messages as lab
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, ServerId
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.node_format import ClientCommand
from raftcore.vocabulary.persistent_state import HardState, Snapshot
from raftcore.vocabulary.reasons import Reason

OutputFilter: TypeAlias = Callable[[Mirror, Input, Output], Output]

MAX_OFFERS = 32
"""How many offers the adapter remembers.

An offer is a snapshot of the key-value store that the lab has given to the node. The node may save
it in a later step, and must then not seem to have received it from the leader.
"""


class Attachment(NamedTuple):
    """How a server gets its node.

    Attributes:
        title: The node's name in views and error messages.
        launch: Starts a new instance of the node.
        steps: If given, the input and output of each step are appended to this list.
        max_steps: The most steps that the node may take in a simulated second; 0 for no limit.
        filter: If given, rewrites each output before the lab sees it. Grading uses this, for
            example to add saves that the node has left out.
    """

    title: str
    launch: Callable[[], RunningNode]
    steps: list[NodeStep] | None = None
    max_steps: int = 0
    filter: OutputFilter | None = None


class NodeAdapter:
    """Lets a server run another Raft (see `Raft` in server.py). Its steps raise RuleError.

    The constructor's `emit` receives what the node prints at once, rather than through the `Ready`,
    so that the output is not lost if the step fails.
    """

    emits_timers = True  # a node may have several timers, so the mirror picks the one to emit
    is_opaque = False

    def __init__(
        self,
        attachment: Attachment,
        emit: Emit,
        server_id: ServerId,
        bootstrap: Configuration,
        config: Config,
        draw: Callable[[], float],
        rules: Rules,
        saved: HardState,
        snapshot: Snapshot | None = None,
        entries: Iterable[lab.Entry] = (),
    ) -> None:
        self.rules = rules
        self.state = Mirror(server_id, bootstrap, config, draw, saved, snapshot, entries)
        self.state.begin(attachment.title, saved, self.is_opaque)
        self._check = StepCheck(self.state)
        self._budget = StepBudget(attachment.title, attachment.max_steps)
        self._attachment = attachment
        self._emit = emit
        self._node: RunningNode | None = None
        self._error: RuleError | None = None
        self._offers: deque[Snapshot] = deque(maxlen=MAX_OFFERS)
        """The store's snapshots that were offered to the node, oldest first."""
        self._node_commit_index = self.state.commit_index
        self._store_last_applied = self.state.commit_index
        self._names_leader = False
        """Whether the node's latest report had a leader_id, which the protocol leaves optional."""

    def start(self, now_ms: float) -> Ready:
        """Launch the node, and give it what the disk holds."""
        me = self.state
        config = self.state.config
        me.now_ms = now_ms
        me.emit(ev.NodeStarted(now_ms, me.id, me.title, self.is_opaque))
        me.emit_configuration()
        try:
            self._node = self._attachment.launch()
        except RuleError as error:
            error.args = (f"{me.id}: {error}",)
            raise
        timing = protocol.NodeConfig(
            config.election_timeout_ms, config.heartbeat_ms, config.pre_vote, config.check_quorum
        )
        seed = int(me.draw() * 2**31)
        saved = self._saved()
        self._call(protocol.OnStart(me.own_ms(now_ms), me.id, list(me.peers), seed, timing, saved))
        return self._ready()

    def step(self, stimulus: Stimulus, now_ms: float) -> Ready:
        """Process one stimulus at `now_ms`, and return what the server must do."""
        if self._error:  # stepping the closed node would cause another error, which hides this one
            raise self._error
        self.state.now_ms = now_ms
        self._dispatch(stimulus)
        return self._ready()

    def stop(self) -> None:
        """End the node at once, as in a crash."""
        if self._node:
            self._node.close()

    def finish(self) -> None:
        """End the node at the end of the run, when it may clean up first."""
        if self._node:
            self._node.finish()

    @property
    def hard_state(self) -> HardState:
        """The term and the vote that the node has saved, which may differ from those it reports."""
        return self.state.hard_state

    def _dispatch(self, stimulus: Stimulus) -> None:
        me = self.state
        match stimulus:
            case lab.AppendEntries() | lab.AppendEntriesReply():  # the most frequent
                self._receive(stimulus)
            case Saved():
                me.synced_index = me.log.last_index
            case DeadlineReached():
                self._fire_timer(stimulus.forced)
            case lab.ClientRequest():
                self._answer_client_requests((stimulus,))
            case ProposalBatch():
                self._answer_client_requests(stimulus.requests)
            case SnapshotReady():
                self._offer_snapshot(stimulus)
            case lab.ClientReply() | ProposeConfChange() | ProposeTransfer() | lab.Opaque():
                # A cluster with nodes refuses membership changes and transfers, and does not mix
                # opaque nodes with others.
                pass
            case _:
                self._note_vote(stimulus)
                self._receive(stimulus)

    # ---- inputs

    def _saved(self) -> protocol.Saved:
        """Describe the contents of the disk in the protocol's form."""
        me = self.state
        log = self.state.log
        snapshot = None
        if me.snapshot:
            snapshot = Snapshot(log.base_index, log.base_term, data=me.snapshot.data)
        return protocol.Saved(
            me.current_term, me.voted_for, snapshot, entries_for_node(log.entries)
        )

    def _command(self, request: lab.ClientRequest) -> ClientCommand:
        sender = request.client_id, request.sequence_num, request.session_id
        return ClientCommand(*sender, self.state.now_ms, request.command)

    def _receive(self, message: lab.Rpc) -> None:
        if node_message := message_for_node(message):
            now_ms = self.state.own_ms(self.state.now_ms)
            self._call(protocol.OnMessage(now_ms, sender_of(node_message), node_message), message)

    def _fire_timer(self, forced: bool) -> None:
        """Fire the earliest timer, or the election timer if a TimeOut action has `forced` it."""
        me = self.state
        if forced and me.role is LEADER:  # the node was elected while the action waited for a sync
            return
        name = ELECTION if forced else min(me.timers, key=me.timers.__getitem__)
        me.timers.pop(name, None)
        self._call(protocol.OnTimer(me.own_ms(me.now_ms), name))

    def _answer_client_requests(self, requests: tuple[lab.ClientRequest, ...]) -> None:
        me = self.state
        for request in requests:
            if type(request.command) is Get and request.command.mode is ReadMode.STALE:
                me.reads.append(request)
            elif me.role is LEADER:
                self._call(protocol.OnCommand(me.own_ms(me.now_ms), self._command(request)))
            else:
                # If the refusal names no leader, the client tries the next server.
                names_leader = self._names_leader and me.leader_id != me.id
                leader = me.leader_id if names_leader else None
                me.send(request.client_id, refuse(me, request, Reason.NOT_LEADER, leader))

    def _offer_snapshot(self, ready: SnapshotReady) -> None:
        me = self.state
        while self._offers and self._offers[0].last_included_index < me.snapshot_index:
            self._offers.popleft()
        if me.snapshot_index < ready.index <= me.log.last_index:
            snapshot = Snapshot(ready.index, me.log.term_at(ready.index), data=ready.data)
            self._offers.append(snapshot)
            self._call(protocol.OnSnapshot(me.own_ms(me.now_ms), snapshot))

    def _note_vote(self, reply: lab.Rpc) -> None:
        """Emit a vote that a candidate has received, whether or not the node counts it."""
        me = self.state
        if type(reply) is lab.RequestVoteReply:
            if reply.vote_granted and reply.term == me.current_term and me.role is CANDIDATE:
                me.count_vote(reply.voter_id)
        elif type(reply) is ext.PreVoteReply and reply.vote_granted and me.pre_votes:
            self._note_pre_vote(reply.voter_id, reply.next_term)

    def _note_pre_vote(self, voter: ServerId, term: int) -> None:
        me = self.state
        if term == me.current_term + 1 and voter not in me.pre_votes:
            me.pre_votes.add(voter)
            me.emit(ev.VoteCounted(me.now_ms, me.id, voter, term, pre_vote=True))

    def _call(self, node_input: Input, request: lab.Rpc | None = None) -> None:
        """Step the node, and process its output. `request` is the input's message, if any."""
        me = self.state
        node = self._node
        steps = self._attachment.steps
        assert node
        try:
            if self._attachment.max_steps:
                self._budget.spend(node_input, me.now_ms)
            try:
                output = node.step(node_input)
            finally:
                if printed := node.take_printed():
                    self._emit_printed(printed)
            if self._attachment.filter and type(output) is Output:
                output = self._attachment.filter(me, node_input, output)
            if steps is not None:
                input_code = node.describe(node_input)
                answer = node.describe(output)
                steps.append(NodeStep(me.id, me.title, input_code, answer, input_text(node_input)))
            self._process(node_input, output, request)
        except RuleError as error:
            node.close()
            error.problem = str(error)
            sentence = f"{me.id}: {error}"
            if self._may_explain(node_input, error):
                name = node.input_name(node_input) or input_text(node_input)
                sentence += f". Its input was {name}"
            error.args = (sentence,)
            error.servers = (me.id,)
            self._error = error
            raise

    def _may_explain(self, node_input: Input, error: RuleError) -> bool:
        """Whether the step's input may explain the error, so that the message should quote it."""
        # The clock timer belongs to the lab's Go library, and would mean nothing to the student.
        is_clock = type(node_input) is protocol.OnTimer and node_input.name == CLOCK
        return not is_clock and error.finding not in (RUNAWAY, EMPTY_SNAPSHOT)

    def _emit_printed(self, printed: str) -> None:
        if self._emit:
            for line in printed_lines(printed):
                self._emit(ev.Printed(self.state.now_ms, self.state.id, line))

    # ---- outputs

    def _process(
        self, node_input: Input, output: protocol.AnyOutput, request: lab.Rpc | None
    ) -> None:
        assert isinstance(output, Output)
        self._check.begin(node_input, request)
        self._mirror_output(node_input, output, request)
        self._check.finish(output)

    def _mirror_output(self, node_input: Input, output: Output, request: lab.Rpc | None) -> None:
        """Copy one step's output into the mirror, in the order in which Raft makes the changes."""
        me = self.state
        state = output.state
        steps_down = me.role is LEADER and state.role is not LEADER
        if steps_down and me.current_term == state.current_term:
            me.note_commit(state.commit_index)  # the node committed this while it was still leader
        leader = state.leader_id or self._unnamed_leader(output, request)
        self._names_leader = bool(state.leader_id)
        me.note_role(state if leader == state.leader_id else replace(state, leader_id=leader))
        applies = output.apply
        for record in output.save:
            if isinstance(record, protocol.SaveEntries):
                me.save_entries(record.first_index, record.entries)
            elif isinstance(record, protocol.SaveTermAndVote):
                me.save_term_and_vote(record)
            else:
                is_offered = self._is_offered(record.snapshot, request)
                applies = me.note_applied_before(record.snapshot, applies)
                me.save_snapshot(record, is_offered)
        me.check_log_end(output, is_start=type(node_input) is protocol.OnStart)
        if me.role is LEADER:
            me.note_progress(state)
        self._node_commit_index = state.commit_index
        if not self._waits_for_own_disk():
            me.note_commit(state.commit_index)
        for apply in applies:
            me.note_applied(apply.index, entry_of_node(apply.entry))
        me.note_timers(output.timers)
        source = node_input.source if type(node_input) is protocol.OnMessage else None
        for send in output.send:
            self._send(send.target, send.message, request if send.target == source else None)

    def _unnamed_leader(self, output: Output, request: lab.Rpc | None) -> ServerId | None:
        """Infer the leader of a follower that reports no leader_id.

        It is the sender of a leader's request of this term, if the follower has just answered one.
        Otherwise the leader stays the same, unless the role or the term has changed, or the node
        named a leader in its previous report and has now stopped doing so.
        """
        me = self.state
        state = output.state
        if state.role is not FOLLOWER:
            return None
        if isinstance(request, LEADER_REQUESTS) and request.term == state.current_term:
            is_answered = any(send.target == request.leader_id for send in output.send)
            if is_answered:
                return request.leader_id
        is_unchanged = me.role is FOLLOWER and me.current_term == state.current_term
        has_withdrawn_name = self._names_leader
        return me.leader_id if is_unchanged and not has_withdrawn_name else None

    def _is_offered(self, snapshot: Snapshot, request: lab.Rpc | None) -> bool:
        """Whether the node saves a snapshot of its own store, and not one from the leader.

        The two may be equal, so this also looks at the message that the node has just received.
        """
        index = snapshot.last_included_index
        is_received = type(request) is ext.InstallSnapshot and request.last_included_index == index
        return snapshot in self._offers and not is_received

    def _send(
        self, target: ServerId, node_message: protocol.Message, request: lab.Rpc | None
    ) -> None:
        me = self.state
        if not isinstance(node_message, ext.PreVote) and node_message.term < me.current_term:
            request = None  # a late reply must not tell a deposed leader that it still leads
        sender = sender_of(node_message)
        message = message_of_node(node_message, request, me.configuration)
        if sender != me.id or target == me.id or target not in me.configuration.voters:
            raise node_error(
                f"{me.title} sent {type(node_message).__name__} to {target!r} on behalf of "
                f"{sender!r}; expected its own name as the sender, and one of its peers as the "
                f"target: {', '.join(me.peers)}"
            )
        me.send(target, message)
        # Skip the most frequent messages, AppendEntries and its success, which reveal nothing.
        if type(message) is not lab.AppendEntries and not getattr(message, "success", False):
            self._note_sent(target, message, request)

    def _note_sent(self, target: ServerId, message: lab.Rpc, request: lab.Rpc | None) -> None:
        """Emit the events that only a sent message reveals: a refusal, or a new pre-vote."""
        me = self.state
        now_ms = self.state.now_ms
        unknown = Reason.UNKNOWN
        match message, request:
            case lab.AppendEntriesReply(success=False), lab.AppendEntries(term, _, index):
                me.emit(ev.AppendRefused(now_ms, me.id, target, term, index, unknown))
            case lab.RequestVoteReply(vote_granted=False), lab.RequestVote(term):
                me.emit(ev.VoteDenied(now_ms, me.id, target, term, unknown))
            case ext.PreVoteReply(vote_granted=False), ext.PreVote(term):
                me.emit(ev.VoteDenied(now_ms, me.id, target, term, unknown, pre_vote=True))
            # The PreVotes of one round are sent at the same time, and only the first starts it.
            case ext.PreVote(term), _ if me.asked_ms != now_ms or not me.pre_votes:
                me.asked_ms = now_ms
                me.pre_votes = set()
                me.leader_id = None
                me.emit(ev.PreVoteStarted(now_ms, me.id, term))
                self._note_pre_vote(me.id, term)

    def _waits_for_own_disk(self) -> bool:
        """Whether the only voter reports a commit of entries that its disk has not synced yet.

        No other server has those entries, so the lab commits and applies them only after the sync.
        """
        me = self.state
        return (
            len(me.configuration.voters) == 1
            and me.role is LEADER
            and me.synced_index < self._node_commit_index <= me.log.last_index
        )

    def _ready(self) -> Ready:
        """Build the step's Ready from the mirror's output and the newly applied entries."""
        me = self.state
        if me.installed_snapshot:
            self._store_last_applied = me.snapshot_index
        first_index = self._store_last_applied + 1
        entries: tuple[lab.Entry, ...] = ()
        new_count = me.last_applied - self._store_last_applied
        if new_count > 0 and not self._waits_for_own_disk():
            me.note_commit(self._node_commit_index)  # in case it was held back until this sync
            entries = me.log.after(self._store_last_applied, new_count)
            self._store_last_applied += len(entries)
        ready = Ready(
            me.records,
            me.outbox,
            me.installed_snapshot,
            entries,
            first_index,
            me.reads,
            me.events,
            me.deadline_ms,
        )
        me.records = []
        me.outbox = []
        me.reads = []
        me.events = []
        me.installed_snapshot = None
        return ready
