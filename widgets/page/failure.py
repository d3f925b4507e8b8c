"""Describes, on an exported page, why a test or a hunt (a search for failing runs) failed."""

from typing import NamedTuple, cast

from raftcore.checks.causes import DEPOSED, NO_LEADER, STUCK, TOO_MANY_MESSAGES, Diagnosis
from raftcore.checks.invariants.elections import ElectedByMajority, ElectionSafety, VoteOnce
from raftcore.errors import RUNAWAY
from raftcore.texts.events import event_text
from raftcore.trace.run import Run
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.step_rules import SafetyRule
from widgets.play.run_checker import CheckReport
from widgets.views.event_feed.line_kinds import HEARTBEATS

ELECTION_FAILURES = (
    NO_LEADER,
    ElectionSafety.name,
    ElectedByMajority.name,
    VoteOnce.name,
    SafetyRule.COUNT_VOTES,
    SafetyRule.ELECTION_RESTRICTION,
)
TRAFFIC_FAILURES = DEPOSED, TOO_MANY_MESSAGES, RUNAWAY, *STUCK


class FailureLine(NamedTuple):
    """A violation, an error or what led to it, as the page lists it."""

    at_ms: float
    headline: str
    sentence: str


def diagnosis_lines(run: Run, diagnosis: Diagnosis, check_report: CheckReport) -> list[FailureLine]:
    """A line for the failure, preceded by one for its cause or earliest evidence, if known."""
    violation = diagnosis.violation
    effect = FailureLine(violation.at_ms, violation.headline(), violation.sentence)
    cause = diagnosis.cause
    if cause:
        return [FailureLine(cause.at_ms, cause.heading, cause.sentence), effect]
    # If the user's Raft is not deterministic, this replay may lack the violation that was reported.
    for report in check_report.first_violations:
        if report.violation.property == violation.property:
            first_event = cast(AnyEvent, run.trace[report.violation.evidence[0]])
            if first_event.at_ms < violation.at_ms:
                return [
                    FailureLine(
                        first_event.at_ms, "Earlier", event_text(first_event, run.trace.view())
                    ),
                    effect,
                ]
    return [effect]


def hidden_kinds(diagnosis: Diagnosis | None) -> list[str]:
    """The kinds of events that the feed hides at first, since they don't explain this failure."""
    violated_property = diagnosis.violation.property if diagnosis else ""
    if violated_property in ELECTION_FAILURES:
        return [HEARTBEATS, "membership", "log", "clients"]
    if violated_property in TRAFFIC_FAILURES:
        return ["membership", "clients"]
    return [HEARTBEATS]
