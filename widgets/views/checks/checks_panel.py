"""The checks panel: each invariant's verdict, violations with evidence, and overdue progress."""

from raftcore.checks.coverage import Situation
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.commands import CLIENT_PROGRAMS, DeterministicCommands
from raftcore.checks.linearizability import LinearizabilityResult, Verdict
from raftcore.checks.liveness.convergence import CONVERGENCE, NotConverged
from raftcore.checks.needs import NOT_REPORTED, checks_all_step_rules
from raftcore.checks.state_invariants import STATE_INVARIANTS, StateInvariant
from raftcore.checks.state_invariants.cross_server import LeaseExcludesElection
from raftcore.checks.vacuity import LINEARIZABILITY_PREMISE
from raftcore.checks.violation import RuleDifference, Violation
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.step_rules import SafetyRule, observed_rules_text
from raftcore.vocabulary.wording import counted
from widgets.assets import read_assets
from widgets.play.application_checks import ApplicationCheck
from widgets.play.frame import Frame
from widgets.play.run_checker import LINEARIZABLE, CheckReport, UncheckedLeaseReads, ViolationReport
from widgets.text.error_text import violation_text
from widgets.text.events import event_text
from widgets.text.format import clip
from widgets.text.tooltips import DETERMINISM, LINEARIZABILITY, OWN_INVARIANT, OWN_PROGRAMS
from widgets.views.base import View
from widgets.views.checks.state import (
    ChecksState,
    EvidenceState,
    FindingState,
    InvariantState,
    VerdictName,
    ViolationState,
)

MAX_SHOWN = 3

MAY_STOP = "If the lab has to stop checking a server, the Events tab says so."
STALE_READS = "STALE reads are never checked. Without the unchecked reads, the run is linearizable."
STEPS_ROW = "Figures 2 and 13"

ABOUT_APPLICATION = {DeterministicCommands.name: DETERMINISM, CLIENT_PROGRAMS: OWN_PROGRAMS}

PRIVATE_STATE: InvariantState = {
    "name": "Private state",
    "about": "The state invariants read variables of the built-in Raft, which no node reports.",
    "state": "skipped",
}


class ChecksPanel(View):
    """Sends GoToEvent (play/commands.py)."""

    _esm = read_assets("js/dist/checks_panel.js")
    _css = read_assets("js/list_panel.css", "views/checks/checks_panel.css")

    def inputs(self, frame: Frame) -> object:
        return frame.check_report, hunted_violation(frame)

    def view_state(self, frame: Frame) -> ChecksState:
        checked = frame.check_report
        broken = {first.violation.property for first in checked.first_violations}
        later = checked.later_violations
        rows = []
        for check in checked.application:
            row = application_row(check, broken)
            rows.append(with_later_violation(row, later.get(check.name)))
        for invariant in checked_properties(checked):
            row = invariant_row(invariant, broken, checked)
            rows.append(with_later_violation(row, later.get(invariant.name)))
        if checked.has_nodes:
            rows += [steps_row(broken, checked), PRIVATE_STATE]
        lease_reads = checked.unchecked_lease_reads
        return {
            "invariants": rows,
            "history": with_later_violation(linearizability_row(checked), later.get(LINEARIZABLE)),
            "broken": [
                violation_state(visible, frame.view)
                for visible in checked.visible_violations[:MAX_SHOWN]
            ],
            "overdue": liveness_state(frame),
            "unchecked": unchecked_reads_state(lease_reads, frame.view) if lease_reads else None,
        }


def hunted_violation(frame: Frame) -> Violation | None:
    """What a hunt has found up to this moment with a check that the lab does not make."""
    checked = frame.check_report
    if checked.failure is None:
        return None
    violation = checked.failure.violation
    own = {first.violation.property for first in checked.first_violations}
    if violation.evidence or violation.property in own or frame.view.at_ms < violation.at_ms:
        return None
    return violation


def checked_properties(checked: CheckReport) -> tuple[type[Invariant | StateInvariant], ...]:
    """The invariants that are checked in this run."""
    if not checked.has_invariants:
        return ()
    return (*INVARIANTS, *STATE_INVARIANTS) if checked.has_state_invariants else INVARIANTS


def application_row(check: ApplicationCheck, broken: set[str]) -> InvariantState:
    about = ABOUT_APPLICATION.get(check.name, OWN_INVARIANT)
    if check.name in broken:
        return {"name": check.name, "about": about, "state": "broken"}
    return {"name": check.name, "about": about, "state": "holds" if check.is_exercised else "idle"}


def invariant_row(
    invariant: type[Invariant | StateInvariant], broken: set[str], checked: CheckReport
) -> InvariantState:
    about = f"{' '.join((invariant.__doc__ or '').split())} {invariant.section}".rstrip()
    if invariant.name in broken:
        return {"name": invariant.name, "about": about, "state": "broken"}
    if invariant is LeaseExcludesElection and checked.unchecked_lease_reads:
        return {"name": invariant.name, "about": about, "state": "skipped"}
    if invariant.name in checked.not_checked:
        why = checked.not_checked[invariant.name]
        if invariant.name in checked.observed_rules:
            why = f"Only what the messages show is checked, under “{STEPS_ROW}”."
        return {"name": invariant.name, "about": f"{about} {why}", "state": "skipped"}
    return with_premise(
        {"name": invariant.name, "about": about, "state": "holds"}, invariant.premise, checked
    )


def steps_row(broken: set[str], checked: CheckReport) -> InvariantState:
    """The rules for the steps of nodes, as one row.

    `broken` includes the rules that are violated only after the moment shown.
    """
    about = f"Each step of a node obeys these rules: {', '.join(SafetyRule)}."
    broken_rules = broken & {*SafetyRule, *checked.observed_rules}
    state: VerdictName = "broken" if broken_rules else "holds"
    row: InvariantState = {"name": STEPS_ROW, "about": about, "state": state}
    if checked.observed_rules:
        row["about"] = f"{observed_rules_text(checked.observed_rules)} {MAY_STOP}"
    elif not checks_all_step_rules(checked.known) and state != "broken":
        return {**row, "about": f"{about} {NOT_REPORTED}", "state": "skipped"}
    later = checked.later_violations
    is_already_broken = any(rule not in later for rule in broken_rules)
    if is_already_broken:
        return row
    first_ms = min((later[rule] for rule in broken_rules), default=None)
    return with_later_violation(row, first_ms)


def with_premise(row: InvariantState, premise: Situation, checked: CheckReport) -> InvariantState:
    """An invariant that holds counts as not exercised while its premise has not occurred."""
    if row["state"] != "holds" or premise.name in checked.situations:
        return row
    return {
        **row,
        "about": (
            f"{row['about']} Not exercised so far: this needs “{premise.name}”. {premise.about}"
        ),
        "state": "idle",
    }


def with_later_violation(row: InvariantState, at_ms: float | None) -> InvariantState:
    """An invariant that is violated later than the moment shown neither holds nor is broken yet."""
    return row if at_ms is None else {**row, "state": "ahead", "at_ms": at_ms}


def linearizability_row(checked: CheckReport) -> InvariantState:
    verdicts: dict[Verdict, VerdictName] = {
        Verdict.LINEARIZABLE: "holds",
        Verdict.NOT_LINEARIZABLE: "broken",
        Verdict.UNKNOWN: "unknown",
    }
    result = checked.result
    if result is not None and result.verdict is Verdict.LINEARIZABLE and checked.stale_read_count:
        return {
            "name": f"{LINEARIZABLE}: {counted(checked.stale_read_count, 'read')} not checked",
            "about": f"{LINEARIZABILITY} {STALE_READS}",
            "state": "unknown",
        }
    if result is not None:
        about = f"{LINEARIZABILITY} Now {result.sentence}."
        row: InvariantState = {
            "name": linearizability_name(checked.operation_count, result),
            "about": about,
            "state": verdicts[result.verdict],
        }
        return with_premise(row, LINEARIZABILITY_PREMISE, checked)
    if checked.operation_count:
        name = (
            f"{LINEARIZABLE}: {checked.operation_count:,} operations are too many to check on pause"
        )
        return {
            "name": name,
            "about": f"{LINEARIZABILITY} In code, check(history(run)) checks them.",
            "state": "unknown",
        }
    return {"name": f"{LINEARIZABLE}: on pause", "about": LINEARIZABILITY, "state": "waits"}


def linearizability_name(operations: int, result: LinearizabilityResult) -> str:
    if result.verdict is Verdict.UNKNOWN:
        if result.by_log_order:
            return f"{LINEARIZABLE}: unknown"
        return f"{LINEARIZABLE}: unknown within {result.steps:,} steps"
    return f"{LINEARIZABLE} ({counted(operations, 'operation')})"


def violation_state(broken: ViolationReport, view: ClusterView) -> ViolationState:
    violation = broken.violation
    state: ViolationState = {
        "property": violation.property,
        "at_ms": violation.at_ms,
        "sentence": clip(violation.sentence, 400),
        "events": evidence_events(broken, view),
    }
    if isinstance(violation, RuleDifference):
        state["sentence"] = violation_text(violation)
        state["difference"] = {
            "values": [list(row) for row in violation.values],
            "given": [list(row) for row in violation.given],
            "error": violation.error,
        }
    return state


def evidence_events(broken: ViolationReport, view: ClusterView) -> list[EvidenceState]:
    # every event is one of AnyEvent
    return [
        {
            "position": position,
            "at_ms": event.at_ms,
            "text": clip(event_text(event, view)),  # type: ignore[arg-type]
        }
        for position, event in broken.events
    ]


def liveness_state(frame: Frame) -> FindingState | None:
    if violation := hunted_violation(frame):
        return {
            "title": f"The hunt found a violation of {violation.property}",
            "sentence": clip(violation.sentence, 400) + ".",
            "events": [],
        }
    overdue = frame.check_report.overdue
    return overdue_state(overdue) if overdue else None


def overdue_state(overdue: NotConverged) -> FindingState:
    """A liveness property whose time has run out."""
    if overdue.property == CONVERGENCE:
        title = "The run has not converged"
    else:
        title = "A client gets no answer"
    return {"title": title, "sentence": clip(overdue.sentence, 400) + ".", "events": []}


def unchecked_reads_state(unchecked: UncheckedLeaseReads, view: ClusterView) -> FindingState:
    """The lease reads that are not checked, the reason, and any contradiction among them."""
    reads_are = "read is" if unchecked.reads == 1 else "reads are"
    title = f"{unchecked.reads:,} lease {reads_are} not checked"
    sentence = f"{unchecked.why} (thesis 6.4.1)."
    if unchecked.contradiction is None:
        return {"title": title, "sentence": sentence, "events": []}
    shown = (
        f"{sentence} {'It' if unchecked.reads == 1 else 'They'} would violate {LINEARIZABLE}: "
        f"{unchecked.contradiction.violation.sentence}."
    )
    return {
        "title": title,
        "sentence": clip(shown, 500),
        "events": evidence_events(unchecked.contradiction, view),
    }
