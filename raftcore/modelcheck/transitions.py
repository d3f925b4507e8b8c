"""The states of single servers, and the transitions between them.

The real server computes each transition, with its rules, its log and a disk. Since it depends only
on the server's state and the stimulus, it is computed once and then looked up.
"""

from collections.abc import Callable
from functools import wraps
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftcore.checks.state_invariants.base import StateViolation
from raftcore.checks.state_invariants.single_server import check_server
from raftcore.checks.state_invariants.two_state import ServerSummary, summarize_server
from raftcore.consensus.node_io import Stimulus
from raftcore.consensus.rule_table import Rules
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.canonical import Interner, canonicalize, canonicalize_files, recovered
from raftcore.modelcheck.server_harness import DiskFiles, Output, ServerHarness
from raftcore.modelcheck.state import CRASH, FIRST_START, RESTART, Packet
from raftcore.user_code.determinism import nondeterminism_message, nondeterministic_rule
from raftcore.user_code.rulebook import Rulebook
from raftcore.user_code.supervisor import blame, needs_blame
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.errors import CorruptLogError, RaftLabError
from raftcore.vocabulary.events import Crashed, Halted, Restarted
from raftcore.vocabulary.messages import Entry


class ReplayKey(NamedTuple):
    """How to create a server in the same state again: the files on its disk at its start, and the
    stimuli since.

    A server is deterministic, so the key takes the place of the server object.
    """

    disk_at_start: DiskFiles
    stimuli: tuple[str | Stimulus, ...] = ()


class ModelServerState(NamedTuple):
    """The state of one server, and what the invariants often read from it.

    replay_key: None while it is down.
    synced_files, synced_entries, synced_term, synced_vote: what a crash leaves.
    log_id: the number of its log (Interner).
    is_syncing: whether it waits for its disk.
    notes: a summary for invariants that compare two states or two servers.
    flaw: a violated invariant about this state alone, or None.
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
        """The last index up to which the disk has the log as it is."""
        pairs = zip(self.entries, self.synced_entries, strict=False)
        return next(
            (index for index, (one, other) in enumerate(pairs) if one != other),
            min(len(self.entries), len(self.synced_entries)),
        )


class Transition(NamedTuple):
    """A server's response to a stimulus: its new state, its packets, and all outputs in order."""

    id: int
    before: ModelServerState
    after: ModelServerState
    after_id: int
    sent: tuple[int, ...]
    outputs: tuple[Output, ...]


class NondeterministicRule(Exception):
    """A rule gave different results for the same state and stimuli."""


class TransitionTable:
    """All known server states and packets, by number (Interner), and all transitions between them.

    first_starts: the first start of each server. called_rules: the custom rules that were called so
    far.
    """

    def __init__(self, bounds: Bounds, interner: Interner) -> None:
        self.called_rules: set[str] = set()
        book = bounds.rulebook
        self._custom_code = book.custom_code()
        self._bounds = replace(
            bounds,
            rules=replace(book, everywhere=_tracking_rules(book.everywhere, self.called_rules)),
        )
        # a bound method would keep the table in memory until the next garbage collection
        respond = TransitionTable._response
        self._respond = book.with_server_limits(respond)
        self._interner = interner
        self._transitions: dict[tuple[int, int | str | Stimulus], Transition] = {}
        self.states: dict[int, ModelServerState] = {}
        self.packets: dict[int, Packet] = {}
        not_started = [self._add_stopped(server, {}) for server in bounds.server_ids]
        self.first_starts = tuple(
            [self.transition(server_state, FIRST_START) for server_state in not_started]
        )

    def transition(self, server_state: int, stimulus: int | str | Stimulus) -> Transition:
        """The response of a server in this state to a start, a crash, a restart, the end of a sync,
        a stimulus of the node, or a packet, which is given by its number.
        """
        return self._transitions.get((server_state, stimulus)) or self._compute(
            server_state, stimulus
        )

    def _compute(self, server_state: int, stimulus: int | str | Stimulus) -> Transition:
        """Compute the response to a packet, which is given by its number, or to
        another stimulus.
        """
        try:
            found: Transition = self._respond(self, server_state, stimulus)
        except BaseException as error:
            if isinstance(error, RaftLabError):
                self._bounds.rulebook.note_server_error(error)
            if (
                not self._custom_code
                or isinstance(error, NondeterministicRule)
                or not needs_blame(error)
            ):
                raise
            raise blame(self._custom_code, error) from None
        self._transitions[server_state, stimulus] = found
        return found

    def _response(self, server_state: int, stimulus: int | str | Stimulus) -> Transition:
        if isinstance(stimulus, int):
            return self._replay_and_apply(server_state, self.packets[stimulus].message)
        me = self.states[server_state]
        if stimulus == CRASH:
            return self._transition(
                me, self._add_stopped(me.server, me.synced_files), [Crashed(0.0, me.server)]
            )
        if stimulus in (FIRST_START, RESTART):
            return self._start(me, is_first=stimulus == FIRST_START)
        return self._replay_and_apply(server_state, stimulus)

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

    def _replay_and_apply(self, server_state: int, stimulus: str | Stimulus) -> Transition:
        """Create the server again and apply one more stimulus.

        Raises NondeterministicRule if the server differs from the first time.
        """
        me = self.states[server_state]
        assert me.replay_key, "a stopped server has no stimuli"
        disk_at_start, stimuli = me.replay_key
        harness = ServerHarness(self._bounds, me.server, disk_at_start)
        harness.server.start()
        for earlier in stimuli:
            harness.apply(earlier)
        if self._custom_code and self._interner.id_of(canonicalize(harness.server)) != server_state:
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

        def repeat(book: Rulebook) -> None:
            assert me.replay_key
            harness = ServerHarness(
                replace(self._bounds, rules=book), me.server, me.replay_key.disk_at_start
            )
            harness.server.start()
            for earlier in me.replay_key.stimuli:
                harness.apply(earlier)

        return nondeterminism_message(
            nondeterministic_rule(self._bounds.rulebook, repeat) or self._custom_code
        )

    def _transition(
        self, me: ModelServerState, server_state: int, output: list[Output]
    ) -> Transition:
        sends = tuple([self._packet_id(packet) for packet in output if isinstance(packet, Packet)])
        return Transition(
            len(self._transitions),
            me,
            self.states[server_state],
            server_state,
            sends,
            tuple(output),
        )

    def _add_state(self, harness: ServerHarness, replay_key: ReplayKey) -> int:
        server = harness.server
        disk = harness.disk
        state = harness.server.node.state
        if not server.alive:  # it has halted
            return self._add_stopped(server.id, disk.synced)
        number = self._interner.id_of(canonicalize(server))
        if number not in self.states:
            entries = tuple(state.log.entries)
            found = recovered(disk.synced)
            self.states[number] = ModelServerState(
                server=server.id,
                replay_key=replay_key,
                synced_files=disk.synced,
                entries=entries,
                synced_entries=tuple(found.entries),
                log_id=self._interner.id_of(canonicalize(entries)),
                is_leader=state.role is LEADER,
                current_term=state.current_term,
                commit_index=state.commit_index,
                is_syncing=bool(disk.syncs),
                synced_term=found.hard_state.current_term,
                synced_vote=found.hard_state.voted_for,
                notes=summarize_server(state),
                flaw=next(iter(check_server(state, harness.now_ms)), None),
            )
        return number

    def _add_stopped(self, server: ServerId, files: DiskFiles) -> int:
        number = self._interner.id_of((server, canonicalize_files(files)))
        if number not in self.states:
            found = recovered(files)
            entries = tuple(found.entries)
            term = found.hard_state.current_term
            vote = found.hard_state.voted_for
            log = self._interner.id_of(canonicalize(entries))
            self.states[number] = ModelServerState(
                server,
                None,
                files,
                entries,
                entries,
                log,
                is_leader=False,
                current_term=term,
                commit_index=0,
                is_syncing=False,
                synced_term=term,
                synced_vote=vote,
            )
        return number

    def _packet_id(self, packet: Packet) -> int:
        number = self._interner.id_of(canonicalize(packet))
        self.packets.setdefault(number, packet)
        return number


def _tracking_rules(rules: Rules, called: set[str]) -> Rules:
    """Wrap each custom rule, so that a call adds its name to `called`."""
    return replace(
        rules, **{name: _tracking_rule(called, name, getattr(rules, name)) for name in rules.custom}
    )


def _tracking_rule(called: set[str], name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(rule)
    def call(*arguments: Any) -> Any:
        called.add(name)
        return rule(*arguments)

    return call
