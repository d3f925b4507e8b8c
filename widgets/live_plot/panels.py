"""The panels of a live plot: logs, stores, and lines over time.

Each says how it looks, and what it shows of a frame.

A panel returns plain data, since plotly's validation of a whole figure would take longer than all
other work of a frame.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from itertools import chain, islice
from math import nan

import numpy as np
import pandas as pd
from msgspec import Struct
from msgspec.structs import astuple

from raftcore.trace.view import ClusterView, ServerView
from widgets.figures.canvas import CLEAR, FAINT, GREY, TIME_AXIS, Props, plain
from widgets.live_plot import tables
from widgets.live_plot.samples import Measure, Sample, Sampler, Span, failure_text
from widgets.palette import SERVERS, server_colour, term_colours
from widgets.play.frame import Frame
from widgets.text.format import clip

ROW_PX = 22
MAX_LINES = 2 * len(SERVERS)
"""Each colour is used for a solid line and a dotted one."""

SHADE = "rgba(119, 131, 143, 0.14)"
STORE_CHARACTERS = 48
"""So many fit into a row of the stores beside a docked lab."""

BOX: Props = {
    "type": "bar",
    "orientation": "h",
    "width": 0.82,
    "textposition": "inside",
    "insidetextanchor": "middle",
    "textangle": 0,
    "hoverinfo": "text",
    "showlegend": False,
    "textfont": {"color": GREY, "size": 11},
}
ROWS: Props = {
    "fixedrange": True,
    "showgrid": False,
    "zeroline": False,
    "ticksuffix": " ",
    "ticklabelstandoff": 4,
}


class Trace(Struct, frozen=True):
    """A plotly trace.

    style: set once, so that the user can change it. data: set with each update, by paths.
    """

    name: str
    style: Props
    data: Props


class Drawing(Struct, frozen=True):
    """A panel at one moment.

    xaxis, yaxis: what changes of its axes. problem: an error to be shown, or "".
    """

    title: str
    traces: list[Trace]
    xaxis: Props
    yaxis: Props
    problem: str = ""


class Box(Struct, frozen=True):
    """A rectangle in a server's row, from one column to another; both are included."""

    row: int
    first: int
    last: int
    text: str
    hover: str


class Panel(ABC):
    """name: its name in the column `part`.

    number: that of its axes in plotly's names. xaxis, yaxis: their styles.
    """

    name: str
    number: str
    xaxis: Props
    yaxis: Props = ROWS

    def height_px(self, servers: int) -> int:
        """The height of its area, without title and axis."""
        return ROW_PX * servers

    @abstractmethod
    def draw(self, frame: Frame, zoom: Span | None) -> Drawing:
        """What it shows of this frame. zoom: the time that the person has zoomed in on."""

    @abstractmethod
    def table(self, view: ClusterView) -> pd.DataFrame:
        """What it has drawn last, which was this view."""

    def forget(self) -> None:  # noqa: B027  most panels keep nothing
        """Keep no events of the run."""


class Logs(Panel):
    """A row of entries for each server."""

    name, number = "logs", "2"
    # never changed
    xaxis: Props = {  # noqa: RUF012
        "fixedrange": True,
        "showgrid": False,
        "zeroline": False,
        "tickformat": ",d",
        "tickangle": 0,
    }

    def draw(self, frame: Frame, _zoom: Span | None) -> Drawing:
        view = frame.view
        columns, cells = tables.log_columns(view), tables.log_cells(view)
        notes = [
            box
            for row, server in enumerate(view.servers.values())
            for box in _log_notes(row, server, columns)
        ]
        traces = [
            _entries("committed", [cell for cell in cells if cell.committed], view),
            _entries(
                "not known to be committed",
                [cell for cell in cells if cell.committed is False],
                view,
            ),
            _entries(
                "on the disk of a crashed server",
                [cell for cell in cells if cell.committed is None],
                view,
            ),
            _boxes("log notes", notes, {"color": SHADE}),
        ]
        xaxis = {
            "range": [columns.start - 0.5, columns.stop - 0.5],
            "dtick": 1 if columns.stop <= 100 else 5,
        }
        return Drawing(
            "<b>Logs</b>  term at each index; filled if known to be committed",
            traces,
            xaxis,
            _rows(view),
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = {
            "server": "string",
            "index": "Int64",
            "term": "Int64",
            "command": "string",
            "committed": "boolean",
        }
        return _table(view, tables.log_cells(view), types)


def _entries(name: str, cells: list[tables.LogCell], view: ClusterView) -> Trace:
    """Entries of one kind.

    Committed ones are filled, others have a border: in the term's colour, or grey after a crash.
    """
    rows = list(view.servers)
    boxes = [
        Box(rows.index(it.server), it.index, it.index, str(it.term), _entry_hover(it, name))
        for it in cells
    ]
    fills, inks = (
        [term_colours(it.term)[0] for it in cells],
        [term_colours(it.term)[1] for it in cells],
    )
    if name == "committed":
        return _boxes(name, boxes, {}, {"marker.color": fills, "textfont.color": inks})
    if name == "not known to be committed":
        return _boxes(
            name, boxes, {"color": CLEAR, "line": {"width": 1.5}}, {"marker.line.color": fills}
        )
    hatch = {"shape": "/", "size": 5, "solidity": 0.25, "fgcolor": FAINT, "bgcolor": CLEAR}
    return _boxes(
        name, boxes, {"color": CLEAR, "pattern": hatch, "line": {"width": 1, "color": FAINT}}
    )


def _entry_hover(cell: tables.LogCell, kind: str) -> str:
    return (
        f"{cell.server}, index {cell.index:,}, term "
        f"{cell.term}<br>{plain(clip(cell.command, 50))}<br>{kind}"
    )


def _log_notes(row: int, server: ServerView, columns: range) -> list[Box]:
    """What stands in a row in place of entries: a snapshot, or where a log ends that has no entry
    in these columns.
    """
    log = server.log
    if log.base_index >= columns.start:
        text = "snapshot" if log.base_index - columns.start >= 2 else "…"
        return [
            Box(
                row,
                columns.start,
                log.base_index,
                text,
                f"{server.id}'s snapshot, up to index {log.base_index:,}",
            )
        ]
    if columns.start > max(1, log.last_index):
        text = f"← ends at index {log.last_index:,}" if log.last_index else "empty"
        return [
            Box(
                row,
                columns.start,
                columns.start + tables.COLUMNS // 2 - 1,
                text,
                f"{server.id}'s log: {text}",
            )
        ]
    return []


class Stores(Panel):
    """A row of values for each server."""

    name, number = "kv_store", "3"
    # never changed
    xaxis: Props = {"fixedrange": True, "showgrid": False, "zeroline": False, "tickangle": 0}  # noqa: RUF012

    def draw(self, frame: Frame, _zoom: Span | None) -> Drawing:
        view = frame.view
        rows, keys, ahead = list(view.servers), tables.shown_keys(view), tables.most_advanced(view)
        width, latest = max(len(keys), 1), ahead.kv_store
        same, other = list[Box](), list[Box]()
        for cell in tables.store_cells(view):
            column, shown = (
                keys.index(cell.key),
                "–" if cell.value is None else plain(clip(cell.value, STORE_CHARACTERS // width)),
            )
            value = "is absent" if cell.value is None else f"= {plain(clip(cell.value, 50))}"
            box = Box(
                rows.index(cell.server),
                column,
                column,
                shown,
                f"{cell.server}: {plain(clip(cell.key, 50))} {value}",
            )
            (same if cell.value == latest.get(cell.key) else other).append(box)
        without = [
            (row, server)
            for row, server in enumerate(view.servers.values())
            if not (server.alive and keys)
        ]
        notes = [
            Box(row, 0, width - 1, "empty" if server.alive else "no store while crashed", server.id)
            for row, server in without
        ]
        traces = [
            _boxes("values", same, {"color": SHADE}),
            _boxes(
                "values that differ", other, {"color": CLEAR, "line": {"width": 1.5, "color": GREY}}
            ),
            _boxes("store notes", notes, {"color": CLEAR}),
        ]
        labels = [plain(clip(key, STORE_CHARACTERS // width)) for key in keys] or [" "]
        xaxis = {"range": [-0.5, width - 0.5], "tickvals": list(range(width)), "ticktext": labels}
        which = (
            f"{len(keys)} of {len(latest):,} keys"
            if len(latest) > len(keys)
            else "value of each key"
        )
        outlined = f"; outlined if it differs from {ahead.id}'s" if other else ""
        return Drawing(f"<b>kvStore</b>  {which}{outlined}", traces, xaxis, _rows(view))

    def table(self, view: ClusterView) -> pd.DataFrame:
        return _table(
            view, tables.store_cells(view), dict.fromkeys(("server", "key", "value"), "string")
        )


class Lines(Panel):
    """A line over time for each number that a function of the view returns."""

    name, number = "lines", ""
    title = ""
    xaxis: Props = {  # noqa: RUF012
        **TIME_AXIS,
        "nticks": 6,
        "tickangle": 0,
        "hoverformat": ",.1f",
        "spikethickness": 1,
        "spikecolor": GREY,
    }
    yaxis: Props = {  # noqa: RUF012
        "autorangeoptions": {"include": 0},
        "nticks": 6,
        "exponentformat": "none",
        "ticklabelstandoff": 4,
    }

    def __init__(self, measure: Measure) -> None:
        self._sampler = Sampler(measure)
        self._samples: list[Sample] = []

    def height_px(self, _servers: int) -> int:
        return 150

    def draw(self, frame: Frame, zoom: Span | None) -> Drawing:
        self._samples = self._sampler.up_to(frame.view, frame.trace, frame.end_ms, zoom)
        times, names = (
            np.array([sample.at_ms for sample in self._samples], dtype=float),
            self._names(),
        )
        traces = [
            Trace(
                plain(name),
                self._style(position, len(names)),
                {"x": times, "y": np.array(self._column(name))},
            )
            for position, name in enumerate(names[:MAX_LINES])
        ]
        crowded = (
            f"Your function returns more than {MAX_LINES} names; the others are not drawn."
            if len(names) > MAX_LINES
            else ""
        )
        # a new `range` would end the person's zoom
        whole_run = {"autorangeoptions.include": [0, max(frame.end_ms, 1)]}
        return Drawing(self.title, traces, whole_run, {}, failure_text(self._samples) or crowded)

    def table(self, _view: ClusterView) -> pd.DataFrame:
        times = [sample.at_ms for sample in self._samples]
        return pd.DataFrame(
            {"at_ms": times} | {name: self._column(name) for name in self._names()[:MAX_LINES]}
        )

    def forget(self) -> None:
        self._sampler.forget()

    def _names(self) -> list[str]:
        return list(
            islice(
                dict.fromkeys(chain.from_iterable(sample.numbers for sample in self._samples)),
                MAX_LINES + 1,
            )
        )

    def _column(self, name: str) -> list[float]:
        return [sample.numbers.get(name, nan) for sample in self._samples]

    def _style(self, position: int, count: int) -> Props:
        """Earlier lines are wider, so that equal ones do not hide each other."""
        width = 1.8 + min(1.2, 5 / count) * max(0, count - 1 - position)
        is_dotted, colour = divmod(position, len(SERVERS))
        line = {
            "shape": "hv",
            "color": server_colour(colour),
            "width": width,
            "dash": "dot" if is_dotted else "solid",
        }
        return {"type": "scatter", "mode": "lines", "line": line}


class CommitIndexes(Lines):
    """A line for each server."""

    name = "commit_index"
    title = "<b>Commit index</b>  a crashed server has none"
    # ticks at whole numbers
    yaxis: Props = {**Lines.yaxis, "tickformat": ",d", "autorangeoptions": {"include": [0, 5]}}  # noqa: RUF012

    def __init__(self) -> None:
        super().__init__(tables.commit_indexes)

    def table(self, view: ClusterView) -> pd.DataFrame:
        long = super().table(view).melt("at_ms", var_name="server", value_name="commit_index")
        return long.astype({"server": "string", "commit_index": "Int64"})


def _boxes(name: str, boxes: list[Box], marker: Props, colours: Props | None = None) -> Trace:
    values = {
        "y": [box.row for box in boxes],
        "base": [box.first - 0.44 for box in boxes],
        "x": [box.last - box.first + 0.88 for box in boxes],
        "text": [box.text for box in boxes],
        "hovertext": [box.hover for box in boxes],
    }
    return Trace(
        name, {**BOX, "marker": {"line": {"width": 0}, **marker}}, values | (colours or {})
    )


def _rows(view: ClusterView) -> Props:
    """An axis with the servers from top to bottom."""
    names = [server.id if server.alive else f"✕ {server.id}" for server in view.servers.values()]
    return {
        "range": [len(names) - 0.5, -0.5],
        "tickvals": list(range(len(names))),
        "ticktext": names,
    }


def _table(view: ClusterView, cells: Sequence[Struct], types: dict[str, str]) -> pd.DataFrame:
    rows = [(view.at_ms, *astuple(cell)) for cell in cells]
    return pd.DataFrame(rows, columns=["at_ms", *types]).astype({"at_ms": "float64", **types})
