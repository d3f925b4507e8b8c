"""The notes in the list below the logs, grouped into ranges of indexes that share them.

The ranges are found by bisection. That is fast enough for an exported page to hold the notes of a
whole log at every moment.

A note is a remark on an entry, such as that it will be overwritten. An entry is unsettled while the
server that has it does not know it to be committed, or no running server does.
"""

from collections.abc import Iterator
from itertools import pairwise

from raftcore.explain.fates import Fate
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index
from widgets.views.log.constants import SKIPPED_NOTE
from widgets.views.log.log_lines import LogLine, log_lines
from widgets.views.log.state import NoteState


def unsettled_notes(view: ClusterView, indexes: range) -> list[NoteState]:
    """The notes on entries that are neither plainly committed nor skipped."""
    return [note for span in _unsettled_spans(view, indexes) for note in _notes_in(view, span)]


def skipped_note(view: ClusterView, index: Index) -> NoteState:
    """The note on an entry that the state machine skipped.

    It names all servers. A server with a different entry at this index has a note earlier in the
    list, which takes precedence.
    """
    return NoteState(
        first=index,
        last=index,
        holders=list(view.servers),
        fate=Fate.SKIPPED.value,
        text=SKIPPED_NOTE,
        short_texts=[],
    )


def _unsettled_spans(view: ClusterView, indexes: range) -> Iterator[range]:
    """The indexes that may have notes, split wherever a log begins or ends."""
    servers = view.servers.values()
    commit_index = max((server.commit_index for server in servers if server.alive), default=0)
    if view.commit_record.lost:  # then even a committed entry may have a note
        commit_index = 0
    unsettled_tails = [
        range(min(server.known_committed, commit_index) + 1, server.log.last_index + 1)
        for server in servers
    ]
    bounds = {server.log.base_index + 1 for server in servers}
    bounds.update(tail.start for tail in unsettled_tails)
    bounds.update(tail.stop for tail in unsettled_tails)
    for start, stop in pairwise(sorted(bounds)):
        span = range(max(start, indexes.start), min(stop, indexes.stop))
        # No tail begins or ends inside the span, so its first index can stand for all of it.
        if span and any(span.start in tail for tail in unsettled_tails):
            yield span


def _notes_in(view: ClusterView, span: range) -> Iterator[NoteState]:
    """The notes of a span, which is halved until its first and last index are alike."""
    lines = log_lines(view, span[:1])
    if len(span) > 1 and not _are_alike(lines, log_lines(view, span[-1:])):
        middle = len(span) // 2
        yield from _notes_in(view, span[:middle])
        yield from _notes_in(view, span[middle:])
        return
    for line in lines:
        if _note_of(line):
            fate = line.fate.value if line.fate else ""
            yield NoteState(
                first=span[0],
                last=span[-1],
                holders=list(line.holders),
                fate=fate,
                text=line.note,
                short_texts=list(line.short_notes),
            )


def _are_alike(lines: list[LogLine], other_lines: list[LogLine]) -> bool:
    """Whether the lines of two indexes differ only in their commands."""
    return len(lines) == len(other_lines) and all(
        line.entry.term == other.entry.term
        and line.holders == other.holders
        and _note_of(line) == _note_of(other)
        for line, other in zip(lines, other_lines, strict=True)
    )


def _note_of(line: LogLine) -> str:
    """The line's note, except for a skipped entry, whose note comes from `skipped_note`."""
    return "" if line.fate is Fate.SKIPPED else line.note
