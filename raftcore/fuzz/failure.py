"""A failed random run, and the signature by which a replay is recognised as the same failure."""

import traceback
from collections.abc import Iterator
from typing import TypeGuard

from msgspec import Struct

from raftcore.checks.causes import Cause
from raftcore.checks.violation import RuleFailure, Violation
from raftcore.cluster.api.cluster import Cluster
from raftcore.errors import RUNAWAY, RuleError
from raftcore.formats.scenario import Scenario
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import TimeOut
from raftcore.vocabulary.basic_types import CANDIDATE, ServerId
from raftcore.vocabulary.events import Event, PreVoteStarted, RoleChanged, TimerSet


class Failure(Struct, frozen=True):
    """A violation, and the actions that led to it.

    Attributes:
        scenario: The client commands and faults, up to `faults_end_ms`.
        faults_end_ms: When the failed liveness check began; for other properties, when the run
            ended.
        full_scenario: `scenario`, followed by the actions of the failed liveness check, if any.
        evidence_kinds: What tells this failure from others of the same property. Usually these are
            the types of the events that show the violation. For liveness it is the kind of
            NotConverged. For client programs it is the names of those that did not finish, or the
            exception and the line at which one failed.
        expired_timers: The election timers that ran out by themselves, as actions for the shrinker.
        cause: What probably led to the failure, if another Raft (a node) was tested.
        setup_count: The number of setup commands that succeeded before any other client began.
        steps: The number of commands and faults up to the violation.
    """

    scenario: Scenario
    faults_end_ms: float
    full_scenario: Scenario
    violation: Violation
    evidence_kinds: tuple[str, ...]
    expired_timers: tuple[TimeOut, ...]
    cause: Cause | None = None
    setup_count: int = 0
    steps: int = 0

    @property
    def kind(self) -> str:
        """The violated property, with the line if a node has raised or panicked."""
        violation = self.violation
        line = violation.line if isinstance(violation, RuleFailure) else ""
        return f"{violation.property} at {line}" if line else violation.property

    @property
    def signature(self) -> tuple[str, tuple[str, ...]]:
        """The kind of the failure and the kinds of its evidence.

        Two failures with the same signature count as the same failure.
        """
        return self.kind, self.evidence_kinds

    @property
    def is_timeout(self) -> bool:
        """Whether a rule hung or caused an endless run, so that each replay runs to a limit."""
        return is_endless(self.violation)


def has_timed_out(violation: Violation) -> bool:
    """Whether a rule or a node was stopped because it did not return in time."""
    return isinstance(violation, RuleFailure) and violation.timed_out


def is_endless(problem: Violation | RuleError) -> bool:
    """Whether the run was stopped at a limit of time or of messages."""
    if isinstance(problem, RuleError):
        return problem.timed_out or problem.finding == RUNAWAY
    return has_timed_out(problem) or problem.property == RUNAWAY


def expired_timers(trace: Trace) -> Iterator[TimeOut]:
    """Convert the election timers that expired by themselves to equivalent actions."""
    deadlines_ms: dict[ServerId, float] = {}
    for event in trace:
        if isinstance(event, TimerSet):
            deadlines_ms[event.server] = event.deadline_ms
        elif _starts_election(event):
            deadline_ms = deadlines_ms.pop(event.server, None)
            if event.at_ms == deadline_ms:
                yield TimeOut(event.at_ms, event.server)


def _starts_election(event: Event) -> TypeGuard[PreVoteStarted | RoleChanged]:
    return isinstance(event, PreVoteStarted) or (
        isinstance(event, RoleChanged) and event.role is CANDIDATE
    )


def violation_of_exception(cluster: Cluster, error: Exception) -> Violation:
    """Convert a rule's exception to a violation, named after its type and innermost function."""
    if isinstance(error, RuleError):
        # An endless loop may be stopped at any of its lines, so the line does not identify it.
        is_from_node = bool(error.servers)
        has_line = is_from_node and not is_endless(error)
        line = error.line if has_line else ""
        return RuleFailure(
            error.finding,
            cluster.now_ms,
            str(error),
            error.servers,
            (),
            line=line,
            problem=error.problem,
            timed_out=error.timed_out,
        )
    frame = traceback.extract_tb(error.__traceback__)[-1]
    name = f"{type(error).__name__} in {frame.name}"
    return Violation(
        name, cluster.now_ms, f"{error} (line {frame.lineno} of {frame.filename})", (), ()
    )
