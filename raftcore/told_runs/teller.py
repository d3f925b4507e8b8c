"""Tells a run term by term: it words the incidents, and begins a chapter at each win."""

from collections.abc import Iterable, Sequence
from itertools import chain

from raftcore.checks.violation import Violation
from raftcore.told_runs import incidents
from raftcore.told_runs.chapter import Chapter, Passage, as_sentence, describe_logs
from raftcore.told_runs.reducer import reduce_trace
from raftcore.told_runs.wording import FEW_COMMANDS, word
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Heal, Partition, Restart, Resume


def tell_terms(
    trace: Trace,
    end: int | None = None,
    max_commands: float = FEW_COMMANDS,
    notes: Sequence[incidents.Note] = (),
) -> list[Chapter]:
    """Tell the first `end` events, with a chapter for each election that was won.

    If there are at most `max_commands` commands, they are named, and so are answers and refusals.
    The `notes` must be in the order of their positions.
    """
    events = trace[:end]
    command_count = sum(type(event) is ev.Invoked for event in events)
    has_details = command_count <= max_commands
    stretches = reduce_trace(trace, len(events), has_details, notes)
    start_view = trace.view_after(_count_start_events(trace))
    told_logs = describe_logs(start_view)
    chapters: list[Chapter] = []
    passages = []
    if any(server.log.last_index for server in start_view.servers.values()):
        passages.append(Passage(0.0, f"At first, {told_logs}."))
    else:
        stretches = _without_idle_opening(stretches, has_details and command_count > 0)
    latest_end = -1
    for stretch in [*stretches, None]:
        view = trace.view_after(stretch.end if stretch else len(events))
        incident = stretch.incidents[0] if stretch else None
        if (passages or chapters) and (not incident or isinstance(incident, incidents.Won)):
            logs = describe_logs(view)
            has_changed = logs != told_logs and view.reports_logs
            if passages or has_changed:
                chapters.append(Chapter(passages, logs if has_changed else ""))
            told_logs = logs
            passages = []
        if isinstance(incident, incidents.Note):
            chapters.append(Chapter(passages, "", Passage(incident.at_ms, incident.text, "note")))
            passages = []
        elif stretch:
            clauses = [
                word(incident, len(view.servers), has_details) for incident in stretch.incidents
            ]
            if stretch.start < latest_end:
                clauses[0] = f"meanwhile, {clauses[0]}"
            latest_end = max(latest_end, stretch.end)
            passages.append(_passage(trace[latest_end].at_ms, clauses, stretch.incidents[0]))
    return chapters


def violation_notes(violations: Iterable[Violation]) -> list[incidents.Note]:
    """A note for the first violation of each property, in their order."""
    notes: dict[str, incidents.Note] = {}
    for violation in violations:
        text = f"{violation.headline()}: {violation.sentence.removesuffix('.')}."
        note = incidents.Note(violation.at_ms, violation.evidence[-1] + 1, text)
        notes.setdefault(violation.property, note)
    return sorted(notes.values(), key=lambda note: note.position)


def _passage(at_ms: float, clauses: list[str], incident: incidents.Incident) -> Passage:
    text = " ".join(map(as_sentence, clauses))
    match incident:
        case incidents.Won():
            return Passage(at_ms, text, "win")
        case incidents.Answered(is_superseded=False):
            return Passage(at_ms, text, "answer")
        case (
            incidents.Rebooted()
            | incidents.Acted(action=Heal() | Partition() | Restart() | Resume())
        ):
            return Passage(at_ms, text, "repair")
        case incidents.CutOff(restores_links=True):
            return Passage(at_ms, text, "repair")
        case incidents.Acted() | incidents.CutOff() | incidents.Candidacy() | incidents.Lost():
            return Passage(at_ms, text, "prelude")
        case incidents.SteppedDown(tells_election=True):
            return Passage(at_ms, text, "prelude")
    return Passage(at_ms, text)


def _without_idle_opening(
    stretches: list[incidents.Stretch], is_about_commands: bool
) -> list[incidents.Stretch]:
    """Leave out the failed elections before the first win, unless they explain something.

    A split vote stays. So does the reason for the first term, unless the commands are the subject.
    """
    for count, stretch in enumerate(stretches):
        if isinstance(win := stretch.incidents[0], incidents.Won):
            opening = stretches[:count]
            opening = [part for part in opening if not _is_idle(part, win, is_about_commands)]
            return opening + stretches[count:]
    return stretches


def _is_idle(stretch: incidents.Stretch, win: incidents.Won, is_about_commands: bool) -> bool:
    losses = [
        incident.candidacies
        for incident in stretch.incidents
        if isinstance(incident, incidents.Lost)
    ]
    if len(losses) < len(stretch.incidents) or win.other_votes:
        return False
    earlier_losses = [loss for loss in chain(*losses) if loss.term != win.outcome.term]
    return all(is_about_commands and not loss.refusers for loss in earlier_losses)


def _count_start_events(trace: Trace) -> int:
    """The number of events until all servers have their initial logs."""
    first_events = trace[: trace.position_at(0)]
    counts = [count for count, event in enumerate(first_events, 1) if type(event) is ev.Started]
    return max(counts, default=0)
