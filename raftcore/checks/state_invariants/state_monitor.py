"""Checks the state invariants of a simulated cluster, for the servers that took part in a step.

State invariants read the servers' variables directly. The monitor also keeps what those variables
don't show: which heartbeat rounds were delivered, what each disk holds, and who was elected last.
The cost of a step depends on the number of servers, not on the length of the log or the run.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Protocol

from raftcore.checks.leases import LeasePolicy
from raftcore.checks.state_invariants.base import StateViolation
from raftcore.checks.state_invariants.cross_server import (
    LeaseExcludesElection,
    MatchIndexIsReplicated,
    RoundWasDelivered,
    SavedIndexIsDurable,
    TermAndVoteAreDurable,
)
from raftcore.checks.state_invariants.single_server import check_server, inputs_of_any_role
from raftcore.checks.state_invariants.two_state import (
    Match,
    ServerSummary,
    check_step,
    keep_last_leader,
    summarize_server,
)
from raftcore.checks.violation import Violation
from raftcore.consensus.state import NodeState
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.fault_types import SERVER_FAULTS, breaks_assumptions
from raftcore.vocabulary.messages import AppendEntries


class CheckedDisk(Protocol):
    @property
    def keeps_all(self) -> bool:
        """Whether every write is synced, so that a power failure now would lose nothing."""


class CheckedServer(Protocol):
    alive: bool
    paused: bool
    node: Any  # its `state` is a NodeState


class DurableState:
    """The contents of a server's disk: its log up to `index`, a term and a vote.

    `trusted` becomes False once a fault lets the disk lose synced data. The invariants about
    durability are then no longer checked for this server.
    """

    def __init__(self) -> None:
        self.index: Index = 0
        self.term: Term = 0
        self.vote: ServerId | None = None
        self.trusted = True

    def save(self, me: NodeState) -> None:
        """Record that everything is synced."""
        self.index = me.log.last_index
        self.term = me.current_term
        self.vote = me.voted_for


class StateMonitor:
    """Follows the events of a run, and checks the states of its servers.

    Create it with the initial servers, and call `observe` once. Then pass every event to `emit`,
    which forwards it to the trace, and call `check` after each step.
    """

    def __init__(self, server_ids: tuple[ServerId, ...], config: Config, trace: Trace) -> None:
        self._trace = trace
        self._emit = trace.emit  # looked up once, since it is called for every event
        self._servers: Mapping[ServerId, CheckedServer] = {}
        self._disks: Mapping[ServerId, CheckedDisk] = {}
        self._active_servers: dict[ServerId, None] = dict.fromkeys(server_ids)
        """The servers that were active since the last check, as an ordered set."""
        self._summaries: dict[ServerId, ServerSummary] = {}
        """The state of each running server at its last check."""
        self._inputs: dict[ServerId, tuple[object, ...]] = {}
        """The inputs of each server's last check. While unchanged, most invariants are skipped."""
        self._leaders: dict[ServerId, None] = {}
        """The servers that led at their last check, as an ordered set."""
        self._durable_states: dict[ServerId, DurableState] = {}
        self._delivered_rounds: dict[tuple[ServerId, ServerId], tuple[Term, int]] = {}
        """The term and number of the latest delivered heartbeat round, by follower and leader."""
        self._latest_leader: tuple[Term, ServerId] = (0, "")
        """The highest term that has had a leader, and that leader."""
        self._leases = LeasePolicy(server_ids, config)
        self._new_violations: list[StateViolation] = []
        """The violations since the last check."""
        self._reported_keys: set[tuple[str, tuple[ServerId, ...]]] = set()
        """The invariant's name and the servers of each violation that `check` has returned."""
        self._handlers: dict[type, Callable[[Any], None]] = {
            **dict.fromkeys(ev.ServerEvent.__subclasses__(), self._mark_active),
            **dict.fromkeys(SERVER_FAULTS, self._fault_began),
            ev.MessageSent: self._sent,
            ev.MessageDelivered: self._delivered,
            ev.Synced: self._synced,
            ev.LogTruncated: self._truncated,
            ev.RoleChanged: self._role_changed,
            ev.Restarted: self._restarted,
            ev.Created: self._created,
            ev.ClockRateChanged: self._lease_event,
            ev.TimerSet: self._lease_event,
            ev.ConfigChanged: self._leases.absorb,
            ev.Acted: self._leases.absorb,
        }

    def observe(
        self, servers: Mapping[ServerId, CheckedServer], disks: Mapping[ServerId, CheckedDisk]
    ) -> None:
        """Set the servers and disks to check; both tables may grow.

        The servers' current terms, votes and logs are taken to be synced.
        """
        self._servers = servers
        self._disks = disks
        for name, server in servers.items():
            self._durable_state(name).save(server.node.state)

    # ---- events

    def emit(self, event: Event) -> None:
        """Process an event. At that point every server is between two steps."""
        self._emit(event)
        handle = self._handlers.get(type(event))
        if handle:
            handle(event)

    def _mark_active(self, event: ev.ServerEvent) -> None:
        self._active_servers[event.server] = None

    def _sent(self, event: ev.MessageSent) -> None:
        server = self._servers.get(event.source)
        message = event.message
        if server is None or event.copy_of:  # a client, or a copy, which the server did not send
            return
        self._active_servers[event.source] = None
        disk = self._durable_state(event.source)
        if not disk.trusted:
            return
        problem = TermAndVoteAreDurable.find_violation(
            event.source, event.target, message, disk.term, disk.vote
        )
        if problem:
            self._new_violations.append(
                StateViolation(TermAndVoteAreDurable, problem, (event.source,))
            )

    def _delivered(self, event: ev.MessageDelivered) -> None:
        target = event.target
        message = event.message
        server = self._servers.get(target)
        if server is None:
            return
        self._active_servers[target] = None
        if (
            not isinstance(message, AppendEntries | InstallSnapshot)
            or server.node.state.current_term > message.term
        ):
            return
        pair = (target, message.leader_id)
        term_and_round = (message.term, message.round)
        self._delivered_rounds[pair] = max(
            term_and_round, self._delivered_rounds.get(pair, term_and_round)
        )

    def _synced(self, event: ev.Synced) -> None:
        self._active_servers[event.server] = None
        # The next write has not started yet, so the server's state is what its disk holds.
        if event.server in self._disks and self._disks[event.server].keeps_all:
            self._durable_state(event.server).save(self._servers[event.server].node.state)

    def _truncated(self, event: ev.LogTruncated) -> None:
        self._active_servers[event.server] = None
        disk = self._durable_state(event.server)
        disk.index = min(disk.index, event.last_index)

    def _role_changed(self, event: ev.RoleChanged) -> None:
        self._active_servers[event.server] = None
        if event.role is LEADER:
            self._latest_leader = max(self._latest_leader, (event.term, event.server))

    def _restarted(self, event: ev.Restarted) -> None:
        self._active_servers[event.server] = None
        self._summaries.pop(event.server, None)

    def _created(self, event: ev.Created) -> None:
        """Forget a removed server of the same name."""
        self._summaries.pop(event.server, None)
        self._leaders.pop(event.server, None)
        self._durable_states.pop(event.server, None)
        self._lease_event(event)

    def _lease_event(self, event: ev.ClockRateChanged | ev.Created | ev.TimerSet) -> None:
        self._active_servers[event.server] = None
        self._leases.absorb(event)

    def _fault_began(self, event: ev.ServerEvent) -> None:
        self._active_servers[event.server] = None
        if breaks_assumptions(event):
            self._durable_state(event.server).trusted = False

    def _durable_state(self, name: ServerId) -> DurableState:
        disk = self._durable_states.get(name)
        if disk is None:
            disk = self._durable_states[name] = DurableState()
        return disk

    # ---- checks

    def check(self, now_ms: float) -> list[Violation]:
        """The violations since the last check. An invariant is reported once per set of servers."""
        if not self._active_servers:
            return []
        active_servers = list(self._active_servers)
        self._active_servers = {}
        for name in active_servers:
            self._check_server(name, now_ms)
        if not self._new_violations:
            return []
        new_violations = self._new_violations
        self._new_violations = []
        position = len(self._trace) - 1
        violations = []
        for invariant, sentence, servers in new_violations:
            if (invariant.name, servers) not in self._reported_keys:
                self._reported_keys.add((invariant.name, servers))
                violations.append(
                    Violation(
                        invariant.name, now_ms, sentence, servers, (position,), invariant.section
                    )
                )
        return violations

    def _check_server(self, name: ServerId, now_ms: float) -> None:
        server = self._servers[name]
        if not server.alive:
            self._summaries.pop(name, None)
            self._leaders.pop(name, None)
            return
        me: NodeState = server.node.state
        before = self._summaries.get(name)
        keeps_all = self._disks[name].keeps_all
        state_inputs = inputs_of_any_role(me)  # None while it campaigns: then nothing is skipped
        inputs = state_inputs, server.paused, keeps_all
        is_comparable = before is not None and state_inputs is not None
        unchanged = is_comparable and inputs == self._inputs.get(name)
        self._inputs[name] = inputs
        self._new_violations += check_server(me, now_ms, unchanged)
        if unchanged and me.leader_state is None:  # most heartbeats change only a follower's timer
            return
        after = summarize_server(me)
        if before:
            self._new_violations += check_step(before, after)
            after = keep_last_leader(before, after)
        self._summaries[name] = after
        self._check_durability(after, server, me, keeps_all)
        self._check_pairs(before, after, me)
        self._check_leases(name, now_ms)

    def _check_durability(
        self, summary: ServerSummary, server: CheckedServer, me: NodeState, keeps_all: bool
    ) -> None:
        disk = self._durable_state(summary.server)
        if keeps_all:
            disk.save(me)
        disk.index = min(disk.index, me.log.last_index)
        if not disk.trusted:
            return
        problem = SavedIndexIsDurable.find_violation(summary, max(disk.index, me.snapshot_index))
        # The opposite mistake: the disk has synced everything, but the server has not noticed.
        if keeps_all and not server.paused and me.synced_index < me.log.last_index:
            problem = (
                f"{me.id} has synced its log up to {me.synced_index} of {me.log.last_index}, "
                "and no sync is running"
            )
        if problem:
            self._new_violations.append(StateViolation(SavedIndexIsDurable, problem, (me.id,)))

    def _check_pairs(
        self, before: ServerSummary | None, summary: ServerSummary, me: NodeState
    ) -> None:
        """Check this server's match indexes if it leads, and each leader's match index for it."""
        if summary.is_leader:
            previous_matches = before.matches if before else {}
            self._leaders[summary.server] = None
            problem = RoundWasDelivered.find_violation(summary, self._delivered_rounds)
            if problem:
                self._new_violations.append(
                    StateViolation(RoundWasDelivered, problem, (summary.server,))
                )
            for name, match in summary.matches.items():
                follower = self._servers.get(name)
                if follower and follower.alive and match != previous_matches.get(name):
                    self._check_match(summary, match, follower.node.state)
        else:
            self._leaders.pop(summary.server, None)
        for leader in self._leaders:
            leaders_match = self._summaries[leader].matches.get(summary.server)
            if leaders_match:
                self._check_match(self._summaries[leader], leaders_match, me)

    def _check_match(self, leader: ServerSummary, match: Match, follower: NodeState) -> None:
        disk = self._durable_state(match.follower)
        if follower.current_term <= leader.term and disk.trusted:
            problem = MatchIndexIsReplicated.find_violation(leader, match, follower.log, disk.index)
            if problem:
                self._new_violations.append(
                    StateViolation(MatchIndexIsReplicated, problem, (leader.server, match.follower))
                )

    def _check_leases(self, name: ServerId, now_ms: float) -> None:
        """Check every leader's lease if this server was elected last; otherwise only its own."""
        if not self._leases.held_since(now_ms):
            return
        _, latest_leader = self._latest_leader
        holders: Iterable[ServerId] = ()
        if name == latest_leader:
            holders = self._leaders
        elif name in self._leaders:
            holders = [name]
        for holder in holders:
            problem = LeaseExcludesElection.find_violation(
                self._servers[holder].node.state, now_ms, self._latest_leader
            )
            if problem:
                self._new_violations.append(
                    StateViolation(LeaseExcludesElection, problem, (holder, latest_leader))
                )
