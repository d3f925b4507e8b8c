"""The cells of the logs in a figure or a static picture, which can't measure text.

Positions and widths are in characters. In the lab, log_columns.js measures them.
"""

from collections.abc import Iterator
from itertools import pairwise

from msgspec import Struct
from msgspec.structs import replace

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Term
from raftcore.vocabulary.facts import Facts
from widgets.models.logs import extent, holds, ranked_indexes, term_spans
from widgets.text.commands import command_lines
from widgets.text.format import fit, text_width

FOLD = 10
NARROWEST = 6
WIDEST = 25


class LogColumn(Struct, frozen=True):
    """One index, or a fold from `first` to `last`.

    rivals: the keys and values of all columns, from which its own must look different.
    """

    first: Index
    last: Index
    left: int
    width: int
    is_fold: bool
    rivals: frozenset[str] = frozenset()

    @property
    def heading(self) -> str:
        return str(self.first) if self.first == self.last else f"{self.first}–{self.last}"


class Cell(Struct, frozen=True):
    """What a server has in a column, up to index `last`.

    stripes: the left edge, right edge and term of each coloured part; none for a snapshot.
    """

    column: LogColumn
    last: Index
    lines: tuple[str, str]
    stripes: list[tuple[float, float, Term]]

    @property
    def is_entry(self) -> bool:
        return bool(self.stripes) and not self.column.is_fold


def fit_columns(view: ClusterView, room: int, start: Index | None = None) -> list[LogColumn]:
    """The most important indexes that fit, and the folds between them."""
    widest = min(WIDEST, max(FOLD, room // 2 - FOLD))
    widths = {index: min(_width(view, index), widest) for index in ranked_indexes(view, start)}
    while True:
        columns = list(_with_folds(_with_lone_entries(view, widths), extent(view).stop))
        if len(widths) <= 1 or sum(column.width for column in columns) <= room:
            rivals = frozenset(
                text for index in widths for lines in _lines(view, index) for text in lines
            )
            return [replace(column, rivals=rivals) for column in columns]
        widths.popitem()


def _lines(view: ClusterView, index: Index) -> list[tuple[str, str]]:
    logs = [server.log for server in view.servers.values() if holds(server.log, index)]
    return [command_lines(log[index].command) for log in logs]


def _width(view: ClusterView, index: Index) -> int:
    lines = _lines(view, index)
    # the term is beside a key that has a value below it
    needed = (max(text_width(key) + 3 * bool(value), text_width(value)) for key, value in lines)
    return max(NARROWEST, max(needed) + 1)


def _with_lone_entries(view: ClusterView, widths: dict[Index, int]) -> dict[Index, int]:
    """Add each entry that would be alone in a fold, since it fits into the fold's place."""
    logs = [server.log for server in view.servers.values()]
    edges = [0, *sorted(widths), extent(view).stop]
    lone = [before + 1 for before, after in pairwise(edges) if after - before == 2]
    held = [index for index in lone if any(holds(log, index) for log in logs)]
    return widths | {index: min(_width(view, index), FOLD) for index in held}


def _with_folds(widths: dict[Index, int], stop: Index) -> Iterator[LogColumn]:
    first = 1
    left = 0
    for index in [*sorted(widths), stop]:
        if first < index:
            yield LogColumn(first, index - 1, left, FOLD, is_fold=True)
            left += FOLD
        if index < stop:
            yield LogColumn(index, index, left, widths[index], is_fold=False)
            first = index + 1
            left = left + widths[index]


def row_cells(server: ServerView, columns: list[LogColumn]) -> Iterator[Cell]:
    """The cells of a server, up to the end of its log."""
    log = server.log
    spans = term_spans(log, has_terms=Facts.LOG in server.known)
    for column in columns:
        first = max(column.first, log.base_index + 1)
        last = min(column.last, log.last_index)
        left = column.left + 0.2
        width = column.width - 0.4
        if last < column.first:
            return
        if last < first:
            yield Cell(column, last, ("snapshot" if column.width >= FOLD else "…", ""), [])
        elif column.is_fold:
            step = width / (last - first + 1)
            more = f"{last - first + 1} more"
            stripes = [
                (
                    left + step * max(low - first, 0),
                    left + step * (min(high, last) - first + 1),
                    term,
                )
                for low, high, term in spans
                if low <= last and high >= first
            ]
            lines = ("snapshot", more) if first > column.first else (more, "")
            if first <= server.known_committed < last:
                lines = more, f"commit {server.known_committed}"
            yield Cell(column, last, lines, stripes)
        else:
            key, value = command_lines(log[last].command)
            lines = (
                fit(key, column.width - 1 - 3 * bool(value), column.rivals),
                fit(value, column.width - 1, column.rivals),
            )
            yield Cell(column, last, lines, [(left, left + width, log[last].term)])
