"""Tells a run: the narration's sentences for the selected events, each at its own moment."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Literal, NamedTuple
from weakref import WeakKeyDictionary

from raftcore.checks.violation import Violation
from raftcore.facts.logs import holders
from raftcore.narration import narrate_events
from raftcore.narration.moment import split_citation
from raftcore.told_runs.layout import NOTE_MARK, describe_logs, fill, logs_line
from raftcore.told_runs.left_out import left_out_text
from raftcore.told_runs.offers import Purpose
from raftcore.told_runs.selection import select
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Address, Index
from raftcore.vocabulary.wording import join_with_and


class Passage(NamedTuple):
    """A few sentences about the run after its first `position` events, and what they are about.

    Attributes:
        kind: A "note" stands apart from the story, and a "count" tells what is left out.
        entry: The index of an entry in the log of `servers[0]`, or 0.
        citation: The section of the paper, with a space before it; or "".
    """

    at_ms: float
    position: int
    text: str
    kind: Literal["event", "win", "count", "note"] = "note"
    servers: tuple[Address, ...] = ()
    entry: Index = 0
    citation: str = ""


own_captions: WeakKeyDictionary[Trace, list[Passage]] = WeakKeyDictionary()
"""The captions with which a run's story begins, if the run was made as an example of something."""


def tell(
    trace: Trace,
    purpose: Purpose = Purpose.STORY,
    *,
    end: int | None = None,
    violations: Sequence[Violation] = (),
    notes: Iterable[Passage] = (),
) -> list[Passage]:
    """Tell the first `end` events, with the causes of the violations and with these notes.

    A story also says how the run ends.
    """
    end = len(trace) if end is None else end
    selection = select(trace, end, purpose, violations)
    passages = list(notes)
    only_logs = purpose is Purpose.LOGS
    for position, narration in narrate_events(trace, selection.positions, only_logs=only_logs):
        event = trace[position]
        is_win = type(event) is ev.RoleChanged and event.role is LEADER
        text, citation = split_citation(narration.text)
        passage = Passage(event.at_ms, position + 1, f"{text}.", "win" if is_win else "event")
        passages.append(
            passage._replace(servers=narration.servers, entry=narration.entry, citation=citation)
        )
    passages.sort(key=lambda passage: (passage.position, passage.kind == "note"))
    if purpose is Purpose.STORY and passages and passages[-1].at_ms < trace[end - 1].at_ms:
        passages.append(_ending(trace, end))
    told = [*_beginning(trace)]
    told_end = 0
    told_positions = set(selection.positions)
    for at_ms, moment in groupby(passages, key=lambda passage: passage.at_ms):
        gap = range(told_end, trace.position_before(at_ms))
        end_of_moment = trace.position_at(at_ms)
        untold = [place for place in range(gap.stop, end_of_moment) if place not in told_positions]
        if told_end and (text := left_out_text(trace, gap, untold, selection.writes, purpose)):
            told.append(Passage(at_ms, gap.stop, text, "count"))
        told += moment
        told_end = end_of_moment
    return told


def _beginning(trace: Trace) -> Iterator[Passage]:
    """The initial logs, unless they are empty."""
    first_events = enumerate(trace[: trace.position_at(0)], 1)
    starts = [count for count, event in first_events if type(event) is ev.Started and event.entries]
    if starts:
        text = f"At first, {describe_logs(trace.view_after(starts[-1]))}."
        yield Passage(0.0, starts[-1], text, "event")


def _ending(trace: Trace, end: int) -> Passage:
    view = trace.view_after(end)
    clauses = [f"{leader.id} leads term {leader.current_term}" for leader in view.leaders]
    text = f"In the end, {join_with_and(clauses or ['no server leads'])}."
    if (leader := view.latest_leader) and view.reports_logs and leader.log.last_index:
        copies = holders(view, leader.log, leader.log.last_index)
        places = "all servers" if len(copies) == len(view.servers) > 1 else join_with_and(copies)
        text += f" {leader.id}'s last entry, {leader.log.last_index}, is on {places}."
    names = tuple(leader.id for leader in view.leaders)
    return Passage(trace[end - 1].at_ms, end, text, "event", names)


def tell_with_violations(trace: Trace, violations: Iterable[Violation]) -> list[Passage]:
    """A story that names the first violation of each property, and tells its causes."""
    firsts: dict[str, Violation] = {}
    for violation in violations:
        firsts.setdefault(violation.property, violation)
    notes = [
        Passage(
            violation.at_ms,
            violation.evidence[-1] + 1,
            f"{violation.headline()}: {violation.sentence.removesuffix('.')}.",
            servers=violation.servers,
            entry=violation.index or 0,
        )
        for violation in firsts.values()
    ]
    return tell(trace, violations=list(firsts.values()), notes=notes)


def captions(passages: Iterable[Passage]) -> Iterator[Passage]:
    """One caption for each moment, since it has only one picture. A section is cited only once."""
    cited = {"", " Figure 2"}  # That figure has all rules, so it points to none.
    for _, group in groupby(passages, key=lambda passage: passage.at_ms):
        parts = list(group)
        citation = next((part.citation for part in parts if part.citation not in cited), "")
        cited.add(citation)
        subject = next((part for part in reversed(parts) if part.servers), parts[-1])
        yield subject._replace(text=" ".join(part.text for part in parts) + citation)


def paragraphs(trace: Trace, passages: Sequence[Passage], end: int) -> Iterator[str]:
    """A paragraph for each leader and for each note, and the logs whenever they have changed."""
    told_logs = describe_logs(trace.view_after(0))
    sentences: list[str] = []
    for passage in [*passages, Passage(0.0, end, "", "win")]:
        if passage.kind in ("win", "note"):
            if sentences:
                yield fill(" ".join(sentences))
            sentences = []
            # A win changes no log, and a note's position is before the step that it is about.
            if (logs := describe_logs(trace.view_after(passage.position))) != told_logs:
                told_logs = logs
                yield logs_line(logs)
        if passage.kind == "note":
            yield fill(f"{NOTE_MARK}{passage.text}")
        else:
            sentences.append(passage.text)
