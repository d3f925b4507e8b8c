"""Checks a run while it continues: invariants, linearizability and convergence.

A position is a number of events from the start of the trace. The history is the list of clients'
operations. A contradiction is an operation that fits no valid order of that history. That check
includes the reads that Raft allows to be stale, such as lease reads while a clock drifts.
"""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Self

from msgspec import UNSET, Struct
from msgspec.structs import replace

from raftcore._support.copying import copy_state
from raftcore.checks.application_checks import ApplicationCheck, ApplicationChecks
from raftcore.checks.causes import Diagnosis
from raftcore.checks.linearizability import LinearizabilityResult, Verdict
from raftcore.checks.linearizability.client_history import (
    ClientHistory,
    HistorySavepoint,
    Operation,
)
from raftcore.checks.linearizability.history_checker import HistoryChecker
from raftcore.checks.liveness.convergence import NotConverged
from raftcore.checks.liveness.liveness_checker import LivenessChecker
from raftcore.checks.needs import unchecked_invariants
from raftcore.checks.violation import RuleDifference, Violation
from raftcore.trace.run import Run, known_in, observed_rules_in
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.known import Known
from widgets.play.run_adapter import adapt_run
from widgets.play.trace_reader import TraceReader

MAX_OPERATIONS = 20_000
"""The longest history that is checked at the end of a run: about 100 ms the first time."""

MAX_PAST_OPERATIONS = 3_000
"""The longest history that is checked at an earlier moment.

It is lower because dragging the scrubber shows many moments in a second.
"""

MAX_EVENTS = 6
"""Only the last MAX_EVENTS events of a violation's evidence are shown."""

LINEARIZABLE = "Linearizable"
"""The name under which linearizability is listed beside the invariants."""


class ViolationReport(Struct, frozen=True):
    """A violation, and the events that are its evidence, with their positions in the trace."""

    violation: Violation
    events: tuple[tuple[int, Event], ...]

    @property
    def detected_at_position(self) -> int:
        """The position of the event that violated the property."""
        return self.violation.evidence[-1]


class UnsafeLeaseReads(Struct, frozen=True):
    """Lease reads that Raft does not guarantee to be up to date.

    Attributes:
        reads: Their number.
        why: What had violated the assumption of leases before the latest one was answered.
    """

    reads: int
    why: str


class CheckReport(Struct, frozen=True):
    """The results of all checks up to a position of the trace.

    Attributes:
        has_invariants: Whether this run's invariants are checked.
        violations: All violations up to the position.
        first_violations: The first violation of each property in the whole run. Later ones mostly
            follow from it.
        operation_count: The length of the clients' history; 0 while the run plays.
        result: Whether that history is linearizable; None while the run plays, or if the history is
            too long. A linearizable result may be that of a later position.
        has_state_invariants: Whether the servers' internal state is checked too.
        unsafe_lease_reads: The lease reads that Raft does not guarantee.
        situations: The names of the situations that have occurred (raftcore.checks.coverage).
        overdue: What should have converged by now, and has not.
        known: What the lab knows about every server.
        observed_rules: The rules against which the steps of another Raft are checked.
        failure: The failure of the test or hunt that the run repeats.
        application: The checks of the user's commands and invariants.
    """

    has_invariants: bool = True
    position: int = 0
    violations: tuple[ViolationReport, ...] = ()
    first_violations: tuple[ViolationReport, ...] = ()
    operation_count: int = 0
    result: LinearizabilityResult | None = None
    has_state_invariants: bool = False
    unsafe_lease_reads: UnsafeLeaseReads | None = None
    situations: frozenset[str] = frozenset()
    overdue: NotConverged | None = None
    known: Known = Known.ALL
    observed_rules: tuple[str, ...] = ()
    failure: Diagnosis | None = None
    application: tuple[ApplicationCheck, ...] = ()

    @property
    def has_nodes(self) -> bool:
        """Whether some servers run another Raft."""
        return self.known < Known.ALL

    @property
    def not_checked(self) -> Mapping[str, str]:
        """The invariants that can't be checked because the servers report too little, and why."""
        return unchecked_invariants(self.known)

    @property
    def visible_violations(self) -> tuple[ViolationReport, ...]:
        """The first violations whose earliest evidence lies before this position."""
        return tuple(
            report
            for report in self.first_violations
            if report.violation.evidence[0] < self.position
        )

    @property
    def rule_difference(self) -> RuleDifference | None:
        """The first call in the whole run in which a user's rule differs from Raft's."""
        violations = (report.violation for report in self.first_violations)
        return next(
            (violation for violation in violations if isinstance(violation, RuleDifference)), None
        )

    @property
    def later_violations(self) -> dict[str, float]:
        """The properties that hold up to here, and when each is violated later."""
        return {
            report.violation.property: report.violation.at_ms
            for report in self.first_violations
            if report.detected_at_position >= self.position
        }

    @property
    def servers(self) -> frozenset[ServerId]:
        """The servers of the visible violations."""
        return frozenset(
            name for report in self.visible_violations for name in report.violation.servers
        )

    def blamed_at(self, at_ms: float) -> frozenset[ServerId]:
        """The servers whose mistake has led to the failure, from the moment of that mistake on."""
        origin = self.failure.begin if self.failure else None
        return frozenset(origin.servers if origin and origin.at_ms <= at_ms else ())


class _Savepoint(Struct, frozen=True):
    history: HistorySavepoint
    fault_count: int
    application: ApplicationChecks


class RunChecker(TraceReader[_Savepoint]):
    """Checks one run. Each event is read once. A player's lock guards it."""

    def __init__(self, run: Run) -> None:
        super().__init__(run.trace)
        self.run = run
        self._adapter = adapt_run(run)
        self._known = known_in(run)
        self._observed_rules = observed_rules_in(run)
        self._violations: list[ViolationReport] = []  # of invariants
        self._first_violations: dict[str, ViolationReport] = {}  # by property
        self._situations: Mapping[str, int] = {}
        self._liveness = LivenessChecker(run)
        scenario = run.scenario
        self._history = ClientHistory(
            run.trace.server_ids, scenario.config, bool(scenario.commands)
        )
        self._application = ApplicationChecks(scenario)
        self._contradictions: tuple[ViolationReport, ...] = ()
        """The latest violation of linearizability that was found; empty if there is none."""
        self._history_checker = HistoryChecker()
        self._linearizable_until = 0
        """The position up to which `_linearizable_result` shows the history to be linearizable."""
        self._linearizable_result = self._history_checker.check(())

    def violations_at(self, position: int) -> tuple[ViolationReport, ...]:
        """The violations of invariants up to this position."""
        self._catch_up()
        return tuple(
            report for report in self._violations if report.detected_at_position < position
        )

    @property
    def first_violations(self) -> tuple[ViolationReport, ...]:
        """The first violation of each property in the whole run."""
        self._catch_up()
        return (*self._first_violations.values(), *self._contradictions)

    def report_at(
        self, position: int, paused: bool, view: ClusterView | None = None
    ) -> CheckReport:
        """The results up to this position.

        Linearizability is checked only if `paused`, and convergence only if the `view` of that
        moment is given.
        """
        has_invariants = self._catch_up()
        operation_count = self._history.count_begun(position) if paused else 0
        is_at_end = position >= self._position
        limit = MAX_OPERATIONS if is_at_end else MAX_PAST_OPERATIONS
        operations = (
            self._operations(position, operation_count)
            if paused and operation_count <= limit
            else None
        )
        result = None if operations is None else self._check_history(position, operations)
        if result is not None and result.cannot_follow is not None:
            self._contradictions = (self._contradiction(result, result.cannot_follow),)
        contradictions = self._contradictions if paused else ()
        return CheckReport(
            has_invariants=has_invariants,
            position=position,
            violations=tuple(
                report
                for report in (*self._violations, *contradictions)
                if report.detected_at_position < position
            ),
            first_violations=(*self._first_violations.values(), *contradictions),
            operation_count=operation_count,
            result=result,
            has_state_invariants=self._adapter.has_state_invariants,
            unsafe_lease_reads=self._unsafe_lease_reads(position),
            situations=frozenset(
                name
                for name, first_position in self._situations.items()
                if first_position < position
            ),
            overdue=self._liveness.overdue_at(view) if view else None,
            known=self._known,
            observed_rules=self._observed_rules,
            failure=self._adapter.failure,
            application=self._application.at(position) if has_invariants else (),
        )

    def _savepoint(self) -> _Savepoint:
        return _Savepoint(
            self._history.savepoint(), self._liveness.fault_count, copy_state(self._application)
        )

    def _restore(self, parent: Self, savepoint: _Savepoint) -> None:
        self._history.inherit(parent._history, savepoint.history, self._trace)
        self._history_checker.inherit(parent._history_checker)
        self._liveness.inherit(parent._liveness, savepoint.fault_count)
        self._application = copy_state(savepoint.application)

    def _absorb(self, batch: Sequence[Event]) -> None:
        self._history.absorb(batch)
        self._liveness.absorb(batch)
        self._application.absorb(batch, self._position)

    def _catch_up(self) -> bool:
        """Read the new events, and return whether this run's invariants are checked."""
        self.read_to(len(self._trace))
        results = self._adapter.invariant_results()
        if results is None:
            return False
        self._situations = results.situations
        for report in map(self._report, results.violations[len(self._violations) :]):
            self._violations.append(report)
            self._first_violations.setdefault(report.violation.property, report)
        return True

    def _report(self, violation: Violation) -> ViolationReport:
        return ViolationReport(
            violation,
            tuple(
                (position, self.run.trace[position])
                for position in violation.evidence[-MAX_EVENTS:]
            ),
        )

    def _operations(self, position: int, operation_count: int) -> tuple[Operation, ...]:
        """The operations as they were at this position: those answered later are pending."""
        operations = self._history.first(operation_count)
        if position >= self._position:
            return operations
        history = []
        for operation in operations:
            if operation.ended < position:
                history.append(operation)
            else:
                history.append(replace(operation, ended=inf, ok=None, value=UNSET))
        return tuple(history)

    def _check_history(
        self, position: int, operations: tuple[Operation, ...]
    ) -> LinearizabilityResult:
        """Check the history up to this position.

        If a longer history is known to be linearizable, so is this prefix, and no check is needed.
        """
        if position > self._linearizable_until:
            result = self._history_checker.check(operations)
            if result.verdict is not Verdict.LINEARIZABLE:
                return result
            self._linearizable_until = position
            self._linearizable_result = result
        return self._linearizable_result

    def _unsafe_lease_reads(self, position: int) -> UnsafeLeaseReads | None:
        read_count = self._history.count_exempt_reads(position)
        if not read_count:
            return None
        return UnsafeLeaseReads(read_count, self._history.exempt_reads[read_count - 1].why)

    def _contradiction(
        self, result: LinearizabilityResult, operation: Operation
    ) -> ViolationReport:
        """This operation, which fits no order of the history, as a violation."""
        end_position = int(operation.ended)
        return self._report(
            Violation(
                LINEARIZABLE,
                self.run.trace[end_position].at_ms,
                result.sentence,
                (),
                (int(operation.began), end_position),
            )
        )
