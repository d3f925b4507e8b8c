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
from widgets.models.log_lines import SKIPPED_NOTE, LogLine, log_lines
from widgets.views.log.state import NoteState


def unsettled_notes(view: ClusterView, indexes: range) -> list[NoteState]:
    """The notes on entries that are neither plainly committed nor skipped."""
    notes: list[NoteState] = []
    for span in _unsettled_spans(view, indexes):
        for part, lines in _uniform_parts(view, span):
            for line in lines:
                if _note_of(line):
                    fate = line.fate.value if line.fate else ""
                    notes.append((part[0], part[-1], list(line.holders), fate, line.note))
    return notes


def skipped_note(view: ClusterView, index: Index) -> NoteState:
    """The note on an entry that the state machine skipped.

    It names all servers. A server with a different entry at this index has a note earlier in the
    list, which takes precedence.
    """
    return index, index, list(view.servers), Fate.SKIPPED.value, SKIPPED_NOTE


def _unsettled_spans(view: ClusterView, indexes: range) -> Iterator[range]:
    """The indexes that may have notes, split wherever a log begins or ends."""
    servers = view.servers.values()
    commit_index = max((server.commit_index for server in servers if server.alive), default=0)
    # Each tail is a server's last settled index and its last index.
    tails = [
        (min(server.known_committed, commit_index), server.log.last_index) for server in servers
    ]
    bounds = {bound for tail in tails for bound in tail}
    bounds.update(server.log.base_index for server in servers)
    for previous_bound, last in pairwise(sorted(bounds)):
        span = range(max(previous_bound + 1, indexes.start), min(last + 1, indexes.stop))
        # No tail begins or ends inside the span, so its last index can stand for all of it.
        if span and any(settled_index < last <= end for settled_index, end in tails):
            yield span


def _uniform_parts(view: ClusterView, span: range) -> Iterator[tuple[range, list[LogLine]]]:
    """Split the span into parts in which only the commands differ.

    Each part comes with the lines of its first index: one line for each distinct entry there.
    A span counts as uniform if its first and last index are alike, and is halved otherwise.
    """
    lines = log_lines(view, span[:1])
    if len(span) == 1 or _outline(lines) == _outline(log_lines(view, span[-1:])):
        yield span, lines
        return
    middle = len(span) // 2
    yield from _uniform_parts(view, span[:middle])
    yield from _uniform_parts(view, span[middle:])


def _outline(lines: list[LogLine]) -> list[object]:
    """Everything about these lines except their index and commands, for comparison."""
    return [(line.entry.term, line.holders, _note_of(line)) for line in lines]


def _note_of(line: LogLine) -> str:
    """The line's note, except for a skipped entry, whose note comes from `skipped_note`."""
    return "" if line.fate is Fate.SKIPPED else line.note
