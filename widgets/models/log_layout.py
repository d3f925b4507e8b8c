"""The cells of the logs in a figure or a static picture, which can't measure text.

A fold is one column that stands for several entries, which are not shown.
Positions and widths are in characters. In the lab, log_layout.js measures them.
"""

from collections.abc import Iterator
from itertools import pairwise

from msgspec import Struct
from msgspec.structs import replace

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Term
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from widgets.models.logs import extent, holds, is_figure, is_filler, ranked_indexes, term_spans
from widgets.text.commands import command_lines
from widgets.text.format import fit, text_width

# The widths of a fold, and of the widest column of an entry.
FOLD = 10
WIDEST = 25

TERM_WIDTH = 3
MARGIN = 0.2
"""The space on each side of a cell."""
SHORT_LABELS: dict[type, str] = {Configuration: "config", OpenSession: "session"}
"""What replaces a label that does not fit. Only a user's data is shortened."""


class LogColumn(Struct, frozen=True):
    """One index, or a fold from `first` to `last`.

    all_texts: the keys and values of all columns. A shortened text must still differ from them.
    is_figure: whether fillers show their term alone.
    """

    first: Index
    last: Index
    left: int
    width: int
    is_fold: bool
    all_texts: frozenset[str] = frozenset()
    is_figure: bool = False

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


def fit_columns(view: ClusterView, room: int) -> list[LogColumn]:
    """The most important indexes that fit, and the folds between them."""
    widest = min(WIDEST, max(FOLD, room // 2 - FOLD))
    widths = {index: min(_width(view, index), widest) for index in ranked_indexes(view)}
    while True:
        columns = list(_with_folds(_with_lone_entries(view, widths), extent(view).stop))
        if len(widths) <= 1 or sum(column.width for column in columns) <= room:
            all_texts = frozenset(
                text for index in widths for lines in _lines(view, index) for text in lines
            )
            return [
                replace(column, all_texts=all_texts, is_figure=is_figure(view))
                for column in columns
            ]
        widths.popitem()  # the least important index


def _lines(view: ClusterView, index: Index) -> list[tuple[str, str]]:
    in_figure = is_figure(view)
    logs = [server.log for server in view.servers.values() if holds(server.log, index)]
    return [_entry_lines(log[index], in_figure=in_figure) for log in logs]


def _entry_lines(entry: Entry, *, in_figure: bool) -> tuple[str, str]:
    return ("", "") if in_figure and is_filler(entry) else command_lines(entry.command)


def _width(view: ClusterView, index: Index) -> int:
    lines = _lines(view, index)
    needed = (max(text_width(key) + TERM_WIDTH, text_width(value)) for key, value in lines)
    return max(needed) + 1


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
            left += widths[index]


def row_cells(server: ServerView, columns: list[LogColumn]) -> Iterator[Cell]:
    """The cells of a server, up to the end of its log."""
    log = server.log
    spans = term_spans(log, has_terms=server.known >= Facts.FIGURE_2)
    for column in columns:
        first = max(column.first, log.base_index + 1)
        last = min(column.last, log.last_index)
        if last < column.first:
            return
        if last < first:
            yield Cell(column, last, ("snapshot" if column.width >= FOLD else "…", ""), [])
        elif column.is_fold:
            stripes = _stripes(column, first, last, spans)
            yield Cell(column, last, _fold_lines(server, column, first, last), stripes)
        else:
            yield _entry_cell(column, log[last])


def _stripes(
    column: LogColumn, first: Index, last: Index, spans: list[tuple[Index, Index, Term]]
) -> list[tuple[float, float, Term]]:
    """Divide a cell among the terms of the entries from `first` to `last`."""
    left = column.left + MARGIN
    entry_width = (column.width - 2 * MARGIN) / (last - first + 1)
    stripes = []
    for span_first, span_last, term in spans:
        begin = max(span_first, first) - first
        end = min(span_last, last) - first + 1
        if begin < end:
            stripes.append((left + entry_width * begin, left + entry_width * end, term))
    return stripes


def _fold_lines(
    server: ServerView, column: LogColumn, first: Index, last: Index
) -> tuple[str, str]:
    """The text of a fold in which the server holds the entries from `first` to `last`."""
    if first <= server.known_committed < last:
        return "…", f"commit {server.known_committed}"
    if first > column.first:
        return "snapshot", "…"
    return "…", ""


def _entry_cell(column: LogColumn, entry: Entry) -> Cell:
    key, value = _entry_lines(entry, in_figure=column.is_figure)
    room = column.width - 1
    lines = (
        fit(key, room - TERM_WIDTH, column.all_texts),
        fit(value, room, column.all_texts),
    )
    if lines != (key, value) and type(entry.command) in SHORT_LABELS:
        lines = SHORT_LABELS[type(entry.command)], ""
    left = column.left + MARGIN
    width = column.width - 2 * MARGIN
    return Cell(column, column.last, lines, [(left, left + width, entry.term)])
