"""The states of single servers, and the transitions between them.

The real server computes each transition, with its rules, its log and a disk. A transition depends
only on the server's state and the stimulus, so it is computed once and then looked up.
"""

from collections.abc import Callable
from functools import partial, wraps
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftcore.checks.state_invariants.base import StateViolation
from raftcore.checks.state_invariants.single_server import check_server
from raftcore.checks.state_invariants.two_state import ServerSummary, summarize_server
from raftcore.consensus.node_io import Stimulus
from raftcore.errors import CorruptLogError, RaftLabError
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.canonical import Interner, canonicalize, canonicalize_files, recovered
from raftcore.modelcheck.server_harness import DiskFiles, Output, ServerHarness
from raftcore.modelcheck.state import CRASH, FIRST_START, RESTART, Packet
from raftcore.user_code.common.supervisor import blame, needs_blame
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.user_code.determinism import nondeterminism_message, nondeterministic_rule
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.events import Crashed, Halted, Restarted
from raftcore.vocabulary.messages import Entry


class ReplayKey(NamedTuple):
    """What it takes to recreate a server: its files at its start, and the stimuli since.

    A server is deterministic, so the key takes the place of the server object.
    """

    disk_at_start: DiskFiles
    stimuli: tuple[str | Stimulus, ...] = ()


class ModelServerState(NamedTuple):
    """The state of one server, with the values that invariants often read.

    Attributes:
        replay_key: How to recreate the server, or None while it is down.
        synced_files: The files as a crash would leave them. `synced_entries`, `synced_term` and
            `synced_vote` are what the server would recover from them.
        log_id: The number of its log in the Interner.
        is_syncing: Whether it is waiting for its disk.
        notes: A summary for invariants that compare two states or two servers.
        flaw: An invariant that this state violates by itself, or None.
    """

    server: ServerId
    replay_key: ReplayKey | None
    synced_files: DiskFiles
    entries: tuple[Entry, ...]
    synced_entries: tuple[Entry, ...]
    log_id: int
    is_leader: bool
    current_term: Term
    commit_index: Index
    is_syncing: bool
    synced_term: Term
    synced_vote: ServerId | None
    notes: ServerSummary | None = None
    flaw: StateViolation | None = None

    @property
    def base_index(self) -> Index:
        """Models do not compact logs."""
        return 0

    @property
    def synced_index(self) -> Index:
        """The last index up to which the log on disk equals the log in memory."""
        pairs = zip(self.entries, self.synced_entries, strict=False)
        for position, (entry, synced_entry) in enumerate(pairs):
            if entry != synced_entry:
                return position  # positions count from 0, so this is the previous entry's index
        return min(len(self.entries), len(self.synced_entries))


class Transition(NamedTuple):
    """A server's response to a stimulus.

    Attributes:
        after_id: The number of `after` in the Interner.
        sent: The numbers of the packets that the server sent.
        outputs: Its events and packets, in order.
    """

    id: int
    before: ModelServerState
    after: ModelServerState
    after_id: int
    sent: tuple[int, ...]
    outputs: tuple[Output, ...]


class NondeterministicRule(Exception):
    """A rule gave different results for the same state and stimuli."""


class TransitionTable:
    """All known server states and packets, and the transitions between the states.

    States and packets are given by their numbers in the Interner.

    Attributes:
        first_starts: The transition with which each server first starts.
        called_rules: The custom rules that were called so far.
    """

    def __init__(self, bounds: Bounds, interner: Interner) -> None:
        self.called_rules: set[str] = set()
        rulebook = bounds.rulebook
        self._custom_code = rulebook.custom_code()
        rules = wrap_custom(rulebook.everywhere, partial(_tracking_rule, self.called_rules))
        self._bounds = replace(bounds, rules=replace(rulebook, everywhere=rules))
        # a bound method would keep the table in memory until the next garbage collection
        respond = TransitionTable._response
        self._respond = rulebook.with_server_limits(respond)
        self._interner = interner
        self._transitions: dict[tuple[int, int | str | Stimulus], Transition] = {}
        self.states: dict[int, ModelServerState] = {}
        self.packets: dict[int, Packet] = {}
        not_started = [self._add_stopped(server, {}) for server in bounds.server_ids]
        self.first_starts = tuple(
            [self.transition(state_id, FIRST_START) for state_id in not_started]
        )

    def transition(self, state_id: int, stimulus: int | str | Stimulus) -> Transition:
        """The response of a server in this state to a stimulus.

        The stimulus is a packet's number, a Stimulus of the node, or one of FIRST_START, CRASH,
        RESTART and SYNC.
        """
        return self._transitions.get((state_id, stimulus)) or self._compute(state_id, stimulus)

    def _compute(self, state_id: int, stimulus: int | str | Stimulus) -> Transition:
        """Compute a transition that is not in the table yet, and add it."""
        try:
            transition: Transition = self._respond(self, state_id, stimulus)
        except BaseException as error:
            if isinstance(error, RaftLabError):
                self._bounds.rulebook.note_server_error(error)
            # An unexpected error is reported as a mistake in the user's code, if there is any.
            if (
                not self._custom_code
                or isinstance(error, NondeterministicRule)
                or not needs_blame(error)
            ):
                raise
            raise blame(self._custom_code, error) from None
        self._transitions[state_id, stimulus] = transition
        return transition

    def _response(self, state_id: int, stimulus: int | str | Stimulus) -> Transition:
        if isinstance(stimulus, int):
            return self._replay_and_apply(state_id, self.packets[stimulus].message)
        me = self.states[state_id]
        if stimulus == CRASH:
            return self._transition(
                me, self._add_stopped(me.server, me.synced_files), [Crashed(0.0, me.server)]
            )
        if stimulus in (FIRST_START, RESTART):
            return self._start(me, is_first=stimulus == FIRST_START)
        return self._replay_and_apply(state_id, stimulus)

    def _start(self, me: ModelServerState, is_first: bool) -> Transition:
        try:
            harness = ServerHarness(self._bounds, me.server, me.synced_files)
        except CorruptLogError as error:
            return self._transition(
                me,
                self._add_stopped(me.server, me.synced_files),
                [Halted(0.0, me.server, str(error))],
            )
        if not is_first:
            state = harness.server.node.state
            harness.outputs.append(
                Restarted(
                    0.0, me.server, state.current_term, state.voted_for, 0, tuple(state.log.entries)
                )
            )
        harness.server.start()
        return self._transition(
            me, self._add_state(harness, ReplayKey(me.synced_files)), harness.outputs
        )

    def _replay_and_apply(self, state_id: int, stimulus: str | Stimulus) -> Transition:
        """Create the server again and apply one more stimulus.

        Raises NondeterministicRule if the server differs from the first time.
        """
        me = self.states[state_id]
        assert me.replay_key, "a stopped server has no stimuli"
        disk_at_start, stimuli = me.replay_key
        harness = ServerHarness(self._bounds, me.server, disk_at_start)
        harness.server.start()
        for earlier_stimulus in stimuli:
            harness.apply(earlier_stimulus)
        if self._custom_code and self._interner.id_of(canonicalize(harness.server)) != state_id:
            raise NondeterministicRule(self._nondeterminism_message(me))
        harness.outputs.clear()
        harness.apply(stimulus)
        return self._transition(
            me,
            self._add_state(harness, ReplayKey(disk_at_start, (*stimuli, stimulus))),
            harness.outputs,
        )

    def _nondeterminism_message(self, me: ModelServerState) -> str:
        """Name the rule that does not return the same result twice."""

        def repeat(rulebook: Rulebook) -> None:
            assert me.replay_key
            harness = ServerHarness(
                replace(self._bounds, rules=rulebook), me.server, me.replay_key.disk_at_start
            )
            harness.server.start()
            for stimulus in me.replay_key.stimuli:
                harness.apply(stimulus)

        return nondeterminism_message(
            nondeterministic_rule(self._bounds.rulebook, repeat) or self._custom_code
        )

    def _transition(self, me: ModelServerState, state_id: int, outputs: list[Output]) -> Transition:
        packet_ids = tuple(
            [self._packet_id(packet) for packet in outputs if isinstance(packet, Packet)]
        )
        return Transition(
            len(self._transitions),
            me,
            self.states[state_id],
            state_id,
            packet_ids,
            tuple(outputs),
        )

    def _add_state(self, harness: ServerHarness, replay_key: ReplayKey) -> int:
        server = harness.server
        disk = harness.disk
        state = harness.server.node.state
        if not server.alive:  # it has halted
            return self._add_stopped(server.id, disk.synced)
        state_id = self._interner.id_of(canonicalize(server))
        if state_id not in self.states:
            entries = tuple(state.log.entries)
            recovery = recovered(disk.synced)
            self.states[state_id] = ModelServerState(
                server=server.id,
                replay_key=replay_key,
                synced_files=disk.synced,
                entries=entries,
                synced_entries=tuple(recovery.entries),
                log_id=self._interner.id_of(canonicalize(entries)),
                is_leader=state.role is LEADER,
                current_term=state.current_term,
                commit_index=state.commit_index,
                is_syncing=bool(disk.syncs),
                synced_term=recovery.hard_state.current_term,
                synced_vote=recovery.hard_state.voted_for,
                notes=summarize_server(state),
                flaw=next(iter(check_server(state, harness.now_ms)), None),
            )
        return state_id

    def _add_stopped(self, server: ServerId, files: DiskFiles) -> int:
        state_id = self._interner.id_of((server, canonicalize_files(files)))
        if state_id not in self.states:
            recovery = recovered(files)
            entries = tuple(recovery.entries)
            term = recovery.hard_state.current_term
            vote = recovery.hard_state.voted_for
            log_id = self._interner.id_of(canonicalize(entries))
            self.states[state_id] = ModelServerState(
                server,
                None,
                files,
                entries,
                entries,
                log_id,
                is_leader=False,
                current_term=term,
                commit_index=0,
                is_syncing=False,
                synced_term=term,
                synced_vote=vote,
            )
        return state_id

    def _packet_id(self, packet: Packet) -> int:
        number = self._interner.id_of(canonicalize(packet))
        self.packets.setdefault(number, packet)
        return number


def _tracking_rule(
    called_rules: set[str], name: str, rule: Callable[..., Any]
) -> Callable[..., Any]:
    """Wrap a custom rule, so that a call adds its name to `called_rules`."""

    @wraps(rule)
    def call(*arguments: Any) -> Any:
        called_rules.add(name)
        return rule(*arguments)

    return call
