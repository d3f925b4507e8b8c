"""The notes of the list, for runs of indexes that have the same ones.

A run is found by bisection, so a page can have the notes of a whole log at every moment.
"""

from collections.abc import Iterator
from itertools import pairwise

from raftcore.explain.fates import Fate
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index
from widgets.models.log_lines import SKIPPED_NOTE, LogLine, log_lines
from widgets.views.log.state import NoteState


def unsettled_notes(view: ClusterView, indexes: range) -> list[NoteState]:
    """The notes on those entries that are not simply committed or skipped."""
    return [
        (run[0], run[-1], list(line.holders), line.fate.value if line.fate else "", line.note)
        for span in _unsettled_spans(view, indexes)
        for run, lines in _runs(view, span)
        for line in lines
        if _note_of(line)
    ]


def skipped_note(view: ClusterView, index: Index) -> NoteState:
    """It names all servers. One that has another entry there has an earlier note, which applies."""
    return index, index, list(view.servers), Fate.SKIPPED.value, SKIPPED_NOTE


def _unsettled_spans(view: ClusterView, indexes: range) -> Iterator[range]:
    """The indexes that may have notes, split wherever a log begins or ends."""
    servers = view.servers.values()
    committed = max((server.commit_index for server in servers if server.alive), default=0)
    tails = [(min(it.known_committed, committed), it.log.last_index) for it in servers]
    bounds = {bound for tail in tails for bound in tail}
    bounds.update(server.log.base_index for server in servers)
    for before, last in pairwise(sorted(bounds)):
        span = range(max(before + 1, indexes.start), min(last + 1, indexes.stop))
        if span and any(settled < last <= end for settled, end in tails):
            yield span


def _runs(view: ClusterView, span: range) -> Iterator[tuple[range, list[LogLine]]]:
    """Parts of the span in which only the commands differ, each with the lines of one index."""
    lines = log_lines(view, span[:1])
    if len(span) == 1 or _outline(lines) == _outline(log_lines(view, span[-1:])):
        yield span, lines
        return
    middle = len(span) // 2
    yield from _runs(view, span[:middle])
    yield from _runs(view, span[middle:])


def _outline(lines: list[LogLine]) -> list[object]:
    return [(line.entry.term, line.holders, _note_of(line)) for line in lines]


def _note_of(line: LogLine) -> str:
    return "" if line.fate is Fate.SKIPPED else line.note
