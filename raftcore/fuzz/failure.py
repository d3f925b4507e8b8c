"""A failed random run, and the signature by which a replay is recognised as the same failure."""

import re
import traceback
from collections.abc import Iterator
from typing import TypeGuard

from msgspec import Struct

from raftcore.checks.causes import Cause
from raftcore.checks.invariants.commands import CLIENT_PROGRAMS
from raftcore.checks.violation import RuleFailure, Violation
from raftcore.cluster.cluster import Cluster
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import TimeOut
from raftcore.vocabulary.basic_types import CANDIDATE, ServerId
from raftcore.vocabulary.errors import NEVER_RETURNS, RUNAWAY, RuleError
from raftcore.vocabulary.events import Event, PreVoteStarted, RoleChanged, TimerSet
from raftcore.vocabulary.scenario import Scenario

_EXCEPTION_AND_LINE = re.compile(r"raised \w+|\(line \d+, in \w+\)")
"""What tells the failures of client programs apart. Their clients and messages may differ."""


class Failure(Struct, frozen=True):
    """A violation, and the actions that led to it.

    Attributes:
        scenario: The client commands and faults, up to `faults_end_ms`.
        faults_end_ms: When the failed liveness check began; for other properties, when the run
            ended.
        full_scenario: `scenario`, followed by the actions of the failed liveness check, if any.
        evidence_kinds: The types of the events that show the violation, the kind of
            NotConverged, or the names of the programs that did not finish.
        expired_timers: The election timers that ran out by themselves, as actions for the shrinker.
        cause: What probably led to a node's failure.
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
        found = self.violation
        line = found.line if isinstance(found, RuleFailure) else ""
        return f"{found.property} at {line}" if line else found.property

    @property
    def signature(self) -> tuple[str, tuple[str, ...]]:
        """The kind of the failure and the kinds of its evidence.

        Two failures with the same signature count as the same failure.
        """
        if self.violation.property == CLIENT_PROGRAMS:
            return self.kind, tuple(_EXCEPTION_AND_LINE.findall(self.violation.sentence))
        return self.kind, self.evidence_kinds

    @property
    def is_timeout(self) -> bool:
        """Whether a rule hung or caused an endless run, so that each replay runs to a limit."""
        return isinstance(self.violation, RuleFailure) and is_endless(self.violation.property)


def is_endless(finding: str) -> bool:
    """Whether a RuleError's finding means that the run was stopped at a limit."""
    return finding.endswith((NEVER_RETURNS, RUNAWAY))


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
        # a loop is stopped at any of its lines
        has_line = error.servers and not is_endless(error.finding)
        line = error.place.partition(", called from ")[0] if has_line else ""
        return RuleFailure(error.finding, cluster.now_ms, str(error), error.servers, (), line=line)
    frame = traceback.extract_tb(error.__traceback__)[-1]
    name = f"{type(error).__name__} in {frame.name}"
    return Violation(
        name, cluster.now_ms, f"{error} (line {frame.lineno} of {frame.filename})", (), ()
    )
