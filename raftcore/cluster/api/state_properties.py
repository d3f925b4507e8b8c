"""What users can read of a `Cluster`, without changing its run."""

from contextlib import nullcontext
from typing import TYPE_CHECKING

from msgspec.structs import replace

from raftcore.arguments.public import public_class
from raftcore.checks.monitor import check_trace
from raftcore.checks.violation import Violation
from raftcore.cluster.api.codegen import as_code, as_test
from raftcore.cluster.api.handle import ClusterHandle, simulation_of
from raftcore.cluster.api.servers import Servers, followers_among
from raftcore.cluster.engine.cluster_checks import CheckLevel
from raftcore.cluster.state.world import Totals
from raftcore.formats.migrations.tasks import is_former_task
from raftcore.formats.scenario import Scenario, number_gestures
from raftcore.trace.handle import fixed_run
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config

if TYPE_CHECKING:
    from raftcore.recording import Recording


@public_class
class StateProperties(ClusterHandle):
    """The state of a cluster, and its run so far."""

    _recording: "Recording | None" = None

    @property
    def checks(self) -> CheckLevel:
        """Whether Raft's invariants are checked: True, False or "full"."""
        return self._simulation.requested_checks

    @property
    def now_ms(self) -> float:
        """The simulated time, in milliseconds since the start of the run."""
        return self._world.now_ms

    @property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The names of all servers, including crashed and removed ones."""
        return tuple(self._world.server_ids)

    @property
    def config(self) -> Config:
        """The current configuration of this cluster. `scenario.config` is the initial one."""
        return self._world.config

    @property
    def trace(self) -> Trace:
        """All events so far.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        return self._simulation.require_trace()

    @property
    def view(self) -> ClusterView:
        """The lower-level state, for `why_no_leader(view)` and the like, as an immutable value.

        It has the links and the messages in flight. To read a server, use `servers`.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        return self._simulation.view

    @property
    def servers(self) -> Servers:
        """The live, read-only servers, by name: `cluster.servers["S1"].kv_store`.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        _ = self.trace  # raises if there is none
        return Servers(self)

    @property
    def violations(self) -> tuple[Violation, ...]:
        """The first few violations of each invariant so far, oldest and most direct first.

        Raises:
            ControlError: The cluster was created with `checks=False` or `trace=False`.
            RuleError: There is no violation, but one of your invariants has not been able to check
                the store, as when it reads a missing key. Conditions of `run_until` are exempt.
        """
        simulation = self._simulation
        with simulation.lock:
            violations = simulation.violations
            if not violations:
                self._require_verdicts()
            return violations

    def _require_verdicts(self) -> None:
        simulation = self._simulation
        with simulation.lock:
            world = simulation.world
            if world.invariants and not simulation.is_advancing:
                has_program = any(program.ended_ms is None for program in world.programs)
                is_busy = bool((has_program and world.stop_workload) or simulation.view.pending)
                world.invariants.require_checked(self.totals.answered, are_clients_busy=is_busy)

    @property
    def rule_difference(self) -> Violation | None:
        """The first call in which a custom rule behaved differently from its reference, or None.

        To compare your rules with Raft's own, pass `Rulebook(everywhere=mine, reference=Rules())`.
        """
        return self._simulation.checks.rule_difference

    @property
    def situations(self) -> dict[str, int]:
        """The situations that this run covered, each with its first position in the trace.

        Raises:
            ControlError: The cluster was created with `checks=False` or `trace=False`.
        """
        with self._lock:
            return dict(self._simulation.checks.update_monitor().coverage.first_seen)

    @property
    def leader(self) -> ServerId | None:
        """The running leader of the highest term that a majority follows, or None.

        The column `leader` of `recording.servers_at()` needs no majority, so it can name a server
        while this is None.
        """
        return self.view.leader if self._simulation.has_trace else self._world.leader

    @property
    def followers(self) -> tuple[ServerId, ...]:
        """The running followers, even if paused or cut off, and candidates that lost to `leader`.

        If a Raft reports only whether it leads, these are the running servers that don't.
        """
        with self._lock:
            servers = self._world.servers
            states = {name: server.node.state for name, server in servers.items() if server.alive}
            leader = None if is_former_task() else self.leader
            return followers_among(states, leader)

    @property
    def totals(self) -> Totals:
        """The latest term and commit index, and counts of messages and commands. Needs no trace."""
        with self._lock:
            return self._world.totals

    @property
    def scenario(self) -> Scenario:
        """The Config, seed and actions so far, from which `from_scenario` repeats a run."""
        with self._lock:
            return replace(
                self._world.scenario,
                actions=self._world.rules.as_taken(self._simulation.taken_actions),
                gestures=number_gestures(self._simulation.taken_gestures),
            )

    def files(self, server: ServerId) -> dict[str, bytes]:
        """Return the contents of a server's disk by file name, including unsynced data.

        The format is described in raftcore/storage/wal_format.py.

        Raises:
            ServerNotFound: A name is not in this cluster.
        """
        with self._lock:
            self._world.server(server)  # raises if there is no such server
            return {
                name: bytes(file.content) for name, file in self._world.disks[server].files.items()
            }

    @property
    def recording(self) -> "Recording":
        """This run's data as pandas tables, which grow with the run and can be saved."""
        # imports pandas, which is slow
        from raftcore.recording import Recording  # noqa: PLC0415

        with self._lock:
            if self._recording is None:
                # A lock belongs to one run. So the recording gets it only from a fixed cluster,
                # which a lab never points at another run.
                pause_context = self._lock if fixed_run(self) is self else nullcontext()
                self._recording = Recording(
                    self,
                    find_violations=self._recorded_violations,
                    require_verdicts=self._require_verdicts,
                    paused=pause_context,
                )
            return self._recording

    def _recorded_violations(self) -> tuple[Violation, ...]:
        run = fixed_run(self)
        if simulation_of(run).checks.is_enabled:
            return simulation_of(run).violations
        return check_trace(run.trace, run.scenario.config)

    def as_code(self) -> str:
        """Return Python code that repeats this run up to now, for a notebook cell."""
        with self._lock:
            return as_code(
                self.scenario,
                self.now_ms,
                trusted=True,
                state_invariants=self.checks == "full",
                reference=self._rules.reference_names(),
                programs=self._world.rules.program_sources(),
            )

    def as_test(self) -> str:
        """Return a pytest test that repeats the run and asserts leader, log, store and answers."""
        with self._lock:
            self._simulation.complete_moment()  # a test can't stop between two events of one moment
            return as_test(
                self.scenario,
                self.now_ms,
                self.view,
                trusted=True,
                state_invariants=self.checks == "full",
                reference=self._rules.reference_names(),
                programs=self._world.rules.program_sources(),
            )
