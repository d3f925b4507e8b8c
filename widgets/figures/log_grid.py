"""The logs of all servers at one moment."""

from collections.abc import Iterator

import pandas as pd
from msgspec import Struct

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Role, ServerId, Term
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_int
from widgets.figures.canvas import GREY, Figure, Props, Span, plain
from widgets.figures.panels import (
    SHADE,
    TEXT_PX,
    Box,
    Drawing,
    Panel,
    Trace,
    boxes,
    cell_table,
    pale,
    server_rows,
    static_figure,
)
from widgets.palette import term_colours
from widgets.play.frame import Frame
from widgets.text.commands import command_text
from widgets.text.format import LONGEST, clip

FEWEST_COLUMNS, COLUMNS = 8, 10
ROW_PX = 29
HALF_WIDTH, HALF_HEIGHT = 0.47, 0.45  # of a cell, in columns and rows
TERMS: Props = {
    "type": "scatter",
    "mode": "text",
    "hoverinfo": "skip",
    "textfont": {"size": TEXT_PX, "weight": 700},
}
STATES = {
    True: "committed",
    False: "not known to be committed",
    None: "a crashed server does not know what is committed",
}


def log_grid(run: Run, at_ms: float | None = None, from_index: Index | None = None) -> Figure:
    """The logs at `at_ms` (simulated milliseconds), or at the end: 10 entries from `from_index` on,
    or the last ones.

    A cell has the entry's term, and below it the command if that fits; point at it for all of it.
    Colour: term. Filled: the server knows that the entry is committed. Dashed: it does not. Pale
    without a border: the server is crashed. Raises ConfigError for an invalid time or index.
    """
    first = None if from_index is None else as_int(from_index)
    if first is None and from_index is not None:
        raise ConfigError(
            f"from_index={short_repr(from_index)} is not an index of a log; the first entry is 1"
        )
    return static_figure(Logs(first), run, at_ms)


class LogCell(Struct, frozen=True):
    """An entry of a server.

    committed: whether this server knows it to be committed; None while it is crashed.
    """

    server: ServerId
    index: Index
    term: Term
    command: str
    committed: bool | None


class Logs(Panel):
    """A row of entries for each server, from the index `first` on, or up to the last one."""

    name = "logs"

    def __init__(self, first: Index | None = None) -> None:
        self._first = first

    def draw(self, frame: Frame, _zoom: Span | None) -> Drawing:
        view = frame.view
        servers, columns = list(view.servers.values()), self._columns(view)
        rows = list(view.servers)
        cells = [(rows.index(cell.server), cell) for cell in _cells(view, columns)]
        entries = [_entry(row, cell) for row, cell in cells]
        terms = {
            "x": [cell.index for _, cell in cells],
            "y": [row - 0.2 for row, _ in cells],
            "text": [str(cell.term or "?") for _, cell in cells],
            "textfont.color": [box.ink for box in entries],
        }
        # Plotly keeps a margin around a text, so these invisible boxes are larger than the cells.
        commands = [
            Box(
                row + 0.2,
                cell.index - 0.56,
                cell.index + 0.56,
                plain(clip(cell.command, 16)),
                ink=box.ink,
            )
            for (row, cell), box in zip(cells, entries, strict=True)
        ]
        notes = [box for row, server in enumerate(servers) for box in _notes(row, server, columns)]
        ticks = columns[:: 1 if columns.stop <= 1_000 else 3]
        return Drawing(
            title="<b>Applied entries</b>"
            if view.is_opaque
            else "<b>Logs</b>   dashed: not known to be committed",
            height_px=ROW_PX * len(rows),
            traces=[
                boxes("entries", entries, 2 * HALF_HEIGHT),
                Trace("terms", TERMS, terms),
                boxes("commands", commands, 1.5, hoverinfo="skip"),
                boxes("log notes", notes, 2 * HALF_HEIGHT),
                _dashes([(row, cell.index) for row, cell in cells if cell.committed is False]),
            ],
            xaxis={
                "range": [columns.start - 0.56, columns.stop - 0.44],
                "tickvals": list(ticks),
                "tickformat": ",d",
            },
            yaxis=server_rows([_heading(server) for server in servers]),
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = {
            "server": "string",
            "index": "Int64",
            "term": "Int64",
            "command": "string",
            "committed": "boolean",
        }
        return cell_table(view, _cells(view, self._columns(view)), types)

    def _columns(self, view: ClusterView) -> range:
        end = max(server.log.last_index for server in view.servers.values())
        first = max(1, end - COLUMNS + 1 if self._first is None else min(self._first, end))
        return range(first, first + min(max(end - first + 1, FEWEST_COLUMNS), COLUMNS))


def _cells(view: ClusterView, columns: range) -> list[LogCell]:
    return [
        LogCell(
            server.id,
            index,
            server.log[index].term,
            command_text(server.log[index].command, LONGEST),
            index <= server.commit_index if server.alive else None,
        )
        for server in view.servers.values()
        for index in columns
        if server.log.base_index < index <= server.log.last_index
    ]


def _heading(server: ServerView) -> str:
    role = "leader" if server.role is Role.LEADER else ""
    state = role if server.alive else "halted" if server.halted else "crashed"
    return f'{server.id}<br><span style="font-size:9px">{state}</span>' if state else server.id


def _entry(row: int, cell: LogCell) -> Box:
    fill, ink = term_colours(cell.term)
    return Box(
        row,
        cell.index - HALF_WIDTH,
        cell.index + HALF_WIDTH,
        "",
        f"{cell.server}, index {cell.index:,}, term {cell.term or 'unknown'}<br>"
        f"{plain(cell.command)}<br>{STATES[cell.committed]}",
        *((fill, ink) if cell.committed else (pale(fill, 0.16), GREY)),
    )


def _dashes(places: list[tuple[int, Index]]) -> Trace:
    """The borders of the cells in these rows and columns. Those of bars can't be dashed."""
    corners = [(-1, -1), (1, -1), (1, 1), (-1, 1), (-1, -1)]
    x, y = list[float | None](), list[float | None]()
    for row, index in places:
        x += [*(index + side * HALF_WIDTH for side, _ in corners), None]
        y += [*(row + side * HALF_HEIGHT for _, side in corners), None]
    line = {"color": GREY, "width": 1, "dash": "3px,2px"}
    style = {"type": "scatter", "mode": "lines", "line": line, "hoverinfo": "skip"}
    return Trace(STATES[False], style, {"x": x, "y": y})


def _notes(row: int, server: ServerView, columns: range) -> Iterator[Box]:
    """What a row shows in place of entries: a snapshot, or where a log ends that has no entry
    in these columns.
    """
    log, left = server.log, columns.start - HALF_WIDTH
    if log.base_index >= columns.start:
        right = min(log.base_index, columns[-1]) + HALF_WIDTH
        hover = f"{server.id}'s snapshot, up to index {log.base_index:,}"
        yield Box(row, left, right, "snapshot" if right - left > 1 else "…", hover, SHADE)
    elif columns.start > max(1, log.last_index):
        text = f"← ends at index {log.last_index:,}" if log.last_index else "empty"
        yield Box(row, left, left + len(columns) / 2, text, f"{server.id}: {text}", SHADE)
