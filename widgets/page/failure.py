"""What an exported page shows of a failed test or hunt."""

from typing import NamedTuple, cast

from raftcore.checks.causes import DEPOSED, NO_LEADER, STUCK, TOO_MANY_MESSAGES, Diagnosis
from raftcore.checks.invariants.elections import ElectedByMajority, ElectionSafety, VoteOnce
from raftcore.trace.run import Run
from raftcore.vocabulary.errors import RUNAWAY
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.step_rules import SafetyRule
from widgets.play.run_checker import CheckReport
from widgets.text.events import event_text
from widgets.views.event_feed.line_kinds import HEARTBEATS

ABOUT_VOTES = (
    NO_LEADER,
    ElectionSafety.name,
    ElectedByMajority.name,
    VoteOnce.name,
    SafetyRule.COUNT_VOTES,
    SafetyRule.ELECTION_RESTRICTION,
)
ABOUT_TRAFFIC = DEPOSED, TOO_MANY_MESSAGES, RUNAWAY, *STUCK


class FailureLine(NamedTuple):
    """A violation, an error or what led to it, as the page lists it."""

    at_ms: float
    headline: str
    sentence: str


def diagnosis_lines(run: Run, diagnosis: Diagnosis, checked: CheckReport) -> list[FailureLine]:
    """The failure as the test reports it, after its cause or its earliest evidence."""
    violation = diagnosis.violation
    effect = FailureLine(violation.at_ms, violation.headline(), violation.sentence)
    if cause := diagnosis.cause:
        return [FailureLine(cause.at_ms, cause.heading, cause.sentence), effect]
    # the replay of a Raft that is not deterministic may lack the violation's evidence
    for report in checked.first_violations:
        if report.violation.property == violation.property:
            first = cast(AnyEvent, run.trace[report.violation.evidence[0]])
            if first.at_ms < violation.at_ms:
                return [
                    FailureLine(first.at_ms, "Earlier", event_text(first, run.trace.view())),
                    effect,
                ]
    return [effect]


def hidden_kinds(diagnosis: Diagnosis | None) -> list[str]:
    """The kinds of events that the feed hides at first, since they don't explain this failure."""
    kind = diagnosis.violation.property if diagnosis else ""
    if kind in ABOUT_VOTES:
        return [HEARTBEATS, "membership", "log", "clients"]
    if kind in ABOUT_TRAFFIC:
        return ["membership", "clients"]
    return [HEARTBEATS]
