"""The logs of all servers at one moment."""

from collections.abc import Iterator
from math import inf
from typing import ClassVar

import pandas as pd
from msgspec import Struct

from raftcore.checks.fates import Fate
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Role, ServerId, Term
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import GREY, RED, Figure, Props, Span, plain
from widgets.figures.panels import (
    HEADINGS,
    SHADE,
    Panel,
    PanelDrawing,
    PlotlyTrace,
    Rectangle,
    Room,
    boxes,
    cell_table,
    pale,
    row_length,
    server_rows,
    static_figure,
)
from widgets.models.log_layout import Cell, LogColumn, fit_columns, row_cells
from widgets.models.logs import (
    LogSource,
    fate_sentence,
    holds,
    log_source,
    marked_fates,
    overwritten_from,
    ranked_indexes,
    with_saved_logs,
)
from widgets.palette import term_colour, term_tint
from widgets.play.frame import Frame
from widgets.text.commands import command_text
from widgets.text.format import LONGEST

ROW_PX = 30
HALF_HEIGHT = 0.45  # of a cell, in rows
STATES = {
    True: "committed",
    False: "not known to be committed",
    None: "a crashed server does not know what is committed",
}
LEGENDS = {
    Fate.WILL_BE_OVERWRITTEN: "red: will be overwritten",
    Fate.SAFE: "thick: safe",
    Fate.SKIPPED: "thin grey: skipped as a repeat",
}
"""The fates that have a border of their own."""

DASHED = "3px,2px"


@public_function
def log_grid(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's log at one moment.

    The figure shows the newest entries and those where logs differ, and folds the rest.

    A cell shows the key above the value; hover over it for the whole command. Its colour and the
    number in its corner give the term. It is filled if the server knows that the entry is
    committed, and dashed if not. A bar marks the commit index.

    An entry that will be overwritten has a red border, and one that is safe, although no running
    server knows it to be committed, has a green one. A command that will be overwritten, or was
    skipped as a repeat, is struck through. A sentence below the logs explains the main mark.

    Args:
        run: A cluster or a recording.
        at_ms: The moment, in simulated milliseconds. By default, the end of the run.

    Raises:
        ConfigError: The run or the time is invalid.
    """
    return static_figure(Logs(), run, at_ms)


class LogCell(Struct, frozen=True):
    """An entry of a server.

    Attributes:
        committed: Whether this server knows it to be committed; None while it is crashed.
    """

    server: ServerId
    index: Index
    term: Term
    command: str
    committed: bool | None


class Placed(Struct, frozen=True):
    """A cell in the row of its server.

    Attributes:
        fate: None unless it is worth a mark.
    """

    row: int
    server: ServerView
    cell: Cell
    fate: Fate | None

    @property
    def committed(self) -> bool | None:
        return self.cell.last <= self.server.commit_index if self.server.alive else None

    @property
    def is_dashed(self) -> bool:
        """A crashed server is shown as it was."""
        return bool(self.cell.stripes) and self.cell.last > self.server.known_committed


class Logs(Panel):
    """A row of the most important entries for each server."""

    name = "logs"
    xaxis: ClassVar[Props] = HEADINGS

    def __init__(self) -> None:
        self._columns: list[LogColumn] = []

    def draw(self, frame: Frame, _zoom: Span | None, room: Room) -> PanelDrawing:
        view = with_saved_logs(frame.view)
        is_applied = log_source(view) is LogSource.APPLIED
        servers = list(view.servers.values())
        columns = self._columns = fit_columns(view, room.characters)
        cells = list(_placed(view, columns))
        entries = [it for it in cells if it.cell.is_entry]
        folds = [it for it in cells if not it.cell.is_entry]
        marked = {fate: [it for it in cells if it.fate is fate] for fate in LEGENDS}
        unsure = [it for it in cells if it.is_dashed and it.fate not in LEGENDS]
        legend = [f"dashed: {STATES[False]}", *(LEGENDS[fate] for fate in LEGENDS if marked[fate])]
        notes = ["; ".join(legend)]
        sentence = fate_sentence(view, ranked_indexes(view))
        if sentence:
            notes.append(sentence[1][0])
        return PanelDrawing(
            title="<b>Applied entries</b>" if is_applied else "<b>Logs</b>",
            notes=[] if is_applied else notes,
            height_px=room.scaled(ROW_PX) * len(servers),
            traces=[
                boxes("entries", [_entry(it) for it in entries], 2 * HALF_HEIGHT),
                boxes("folds", [box for it in folds for box in _fold(it)], 2 * HALF_HEIGHT),
                _texts("terms", [_term(it) for it in entries], room.text_px),
                _texts("commands", [_label(it) for it in cells], room.text_px),
                _borders(STATES[False], unsure, GREY, 1, DASHED),
                _borders("will be overwritten", marked[Fate.WILL_BE_OVERWRITTEN], RED, 2, DASHED),
                _borders("safe", marked[Fate.SAFE], GREY, 3, "solid"),
                _borders("skipped", marked[Fate.SKIPPED], GREY, 1, "solid"),
                _commit_marks(cells),
            ],
            xaxis={
                "range": [0, row_length(sum(it.width for it in columns), room)],
                "tickvals": [it.left + it.width / 2 for it in columns],
                "ticktext": [it.heading for it in columns],
            },
            yaxis=server_rows([_heading(server) for server in servers]),
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = {
            "server": "str",
            "index": "Int64",
            "term": "Int64",
            "command": "str",
            "committed": "boolean",
        }
        return cell_table(view, _cells(view, self._columns), types)


def _placed(view: ClusterView, columns: list[LogColumn]) -> Iterator[Placed]:
    overwritten = overwritten_from(view)
    fates = marked_fates(view, [column.first for column in columns if not column.is_fold])
    for row, server in enumerate(view.servers.values()):
        for cell in row_cells(server, columns):
            fate = fates.get((server.id, cell.last))
            if cell.last >= overwritten.get(server.id, inf):  # also in a fold
                fate = Fate.WILL_BE_OVERWRITTEN
            yield Placed(row, server, cell, fate if cell.stripes else None)


def _cells(view: ClusterView, columns: list[LogColumn]) -> list[LogCell]:
    indexes = [column.first for column in columns if not column.is_fold]
    cells = []
    for server in view.servers.values():
        for index in indexes:
            if holds(server.log, index):
                entry = server.log[index]
                command = command_text(entry.command, LONGEST)
                committed = index <= server.commit_index if server.alive else None
                cells.append(LogCell(server.id, index, entry.term, command, committed))
    return cells


def _heading(server: ServerView) -> str:
    if not server.alive:
        state = "halted" if server.halted else "down"
    elif server.role is Role.LEADER:
        state = "leader"
    else:
        return server.id
    return f"{server.id}<br>{state}"


def _entry(placed: Placed) -> Rectangle:
    server = placed.server
    index = placed.cell.last
    [(left, right, term)] = placed.cell.stripes
    is_hollow = placed.is_dashed or placed.fate is Fate.SKIPPED
    fill = pale(term_colour(term), 0.08) if is_hollow else term_tint(term)
    hover = (
        f"{server.id}, index {index:,}, term {term or 'unknown'}<br>"
        f"{plain(command_text(server.log[index].command, LONGEST))}<br>{STATES[placed.committed]}"
    )
    if placed.fate:
        hover += f"<br>fate: {placed.fate.value}"
    # Plotly hides the labels that don't fit in any panel only if the top panel's bars have text.
    blank = "\N{NO-BREAK SPACE}"
    return Rectangle(placed.row, left, right, blank, hover, fill)


def _fold(placed: Placed) -> Iterator[Rectangle]:
    log = placed.server.log
    column = placed.cell.column
    hover = f"{placed.server.id}'s log ends at index {log.last_index:,}"
    if log.base_index:
        hover += f", and its snapshot at {log.base_index:,}"
    if not placed.cell.stripes:
        yield Rectangle(placed.row, column.left, column.left + column.width, "", hover, SHADE)
    for left, right, term in placed.cell.stripes:
        yield Rectangle(placed.row, left, right, "", hover, term_tint(term))


def _term(placed: Placed) -> Rectangle:
    [(left, right, term)] = placed.cell.stripes
    text = str(term or "?")
    if not any(placed.cell.lines):
        return Rectangle(placed.row, left, right, f"<b>{text}</b>")
    return Rectangle(placed.row - 0.2, left, left + len(text) + 0.6, text)


def _label(placed: Placed) -> Rectangle:
    column = placed.cell.column
    lines = [plain(line) for line in placed.cell.lines if line]
    if placed.cell.is_entry and placed.fate in (Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED):
        lines = [f"<s>{line}</s>" for line in lines]
    text = "<br>".join(lines)
    y = placed.row + 0.03  # plotly sets two lines a little high
    return Rectangle(y, column.left, column.left + column.width, text)


def _texts(name: str, shown: list[Rectangle], size: float) -> PlotlyTrace:
    """The labels as a separate trace, since plotly hides a bar's text near its edge."""
    style = {"type": "scatter", "mode": "text", "hoverinfo": "skip"}
    data = {
        "x": [(box.left + box.right) / 2 for box in shown],
        "y": [box.y for box in shown],
        "text": [box.text for box in shown],
        "textfont.size": size,
    }
    return PlotlyTrace(name, style, data)


def _commit_marks(cells: list[Placed]) -> PlotlyTrace:
    """A bar after the last entry that each running server knows to be committed."""
    bars = []
    for placed in cells:
        if placed.server.alive and placed.cell.last == placed.server.commit_index:
            right = placed.cell.column.left + placed.cell.column.width
            bars.append(Rectangle(placed.row, right - 0.45, right, fill=GREY))
    return boxes("commit marks", bars, 2 * HALF_HEIGHT)


def _borders(name: str, cells: list[Placed], colour: str, width: int, dash: str) -> PlotlyTrace:
    """The cells' borders as lines, since plotly can't dash a bar's border."""
    x = list[float | None]()
    y = list[float | None]()
    for placed in cells:
        left = placed.cell.stripes[0][0]
        right = placed.cell.stripes[-1][1]
        top = placed.row - HALF_HEIGHT
        bottom = placed.row + HALF_HEIGHT
        x += [left, right, right, left, left, None]
        y += [top, top, bottom, bottom, top, None]
    line = {"color": colour, "width": width, "dash": dash}
    style = {"type": "scatter", "mode": "lines", "line": line, "hoverinfo": "skip"}
    return PlotlyTrace(name, style, {"x": x, "y": y})
