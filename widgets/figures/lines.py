"""A panel that plots numbers over time, with each line's name at its end.

The numbers come from a measure: the user's function, which takes a view of the cluster and returns
named numbers. A sample is its result at one moment. A line may be named after a server.
"""

from collections.abc import Container
from itertools import batched, chain, islice
from math import inf, isnan, nan
from typing import ClassVar, TypeAlias

import numpy as np
import pandas as pd
from msgspec import Struct
from msgspec.structs import replace

from raftcore.texts.format import clip
from raftcore.trace.view import ClusterView
from widgets.figure_colours import SOFT
from widgets.figures.canvas import TIME_AXIS, Props, Span, plain
from widgets.figures.panels import LEFT_PX, Panel, PanelDrawing, PlotlyTrace, Room
from widgets.figures.value_axis import ValueAxis
from widgets.palette import LINE_COLOURS
from widgets.play.frame import Frame
from widgets.view_data.samples import Measure, Sample, Sampler, failure_text, measure_title

Line: TypeAlias = list[tuple[float, float]]
"""Simulated milliseconds and values, with NaN for a gap."""

MAX_LINES = 2 * len(LINE_COLOURS)
"""Each colour is used for a solid line and a dotted one."""

MIN_TIME_LABELS = 3
"""With fewer labels allowed, plotly may label only the time 0."""
MAX_TIME_LABELS = 5

HEIGHT_PX = 150
LABEL_PX = 14
CHARACTER_PX = 7
NAME_CHARACTERS = 20
CLOCK_PX = 190  # a live plot shows its time beside the title
SERVERS_IN_ROW = 5
"""A label that several servers share has this many names in each row.

A second row would seem to belong to a lower value, so the usual cluster needs none.
"""
SERVER_PX = 24
"""The width of a name in such a label."""


class EndLabel(Struct):
    """Rows of names at the end of a line. `position` is their middle on the value axis."""

    at_ms: float
    position: float
    rows: list[str]
    ends_early: bool


class Lines(Panel):
    """A line over time for each number that a function of the view returns."""

    name = "lines"
    xaxis: ClassVar[Props] = {
        **TIME_AXIS,
        "tickangle": 0,
        "hoverformat": ",.1f",
        "spikethickness": 1,
        "spikecolor": SOFT,
    }
    yaxis: ClassVar[Props] = {
        "nticks": 6,
        "title": {"standoff": 4},
    }

    def __init__(self, measure: Measure) -> None:
        self._subject = measure_title(measure)
        self._sampler = Sampler(measure)
        self.samples: list[Sample] = []

    def draw(self, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        lines = self._sample(frame, zoom)
        servers = frame.view.servers
        axis = room.value_axis
        low, high = axis.span(value for line in lines.values() for _, value in line)
        height_px = room.scaled(max(HEIGHT_PX, LABEL_PX * len(lines)))
        row_height = (high - low) * room.scaled(LABEL_PX) / height_px
        labels = _end_labels(lines, servers, axis, zoom[1] if zoom else inf)
        _spread(labels, low, high, row_height)
        names = ", ".join(lines)
        is_by_server = lines.keys() <= servers.keys()
        servers_px = 8 + SERVER_PX * min(len(lines.keys() & servers.keys()), SERVERS_IN_ROW)
        if is_by_server:
            subject = self._subject or "value"
            title = f"{subject} by server"
            right_px = servers_px
        else:
            subject = self._subject if self._subject and len(lines) > 1 else names
            title = names
            right_px = 12 + CHARACTER_PX * min(max(map(len, lines)), NAME_CHARACTERS)
        right_px = max(right_px, servers_px)  # servers may share a label
        problem = failure_text(self.samples)
        if not problem and len(self._names()) > MAX_LINES:
            problem = (
                f"Your function returns more than {MAX_LINES} names; the others are not drawn."
            )
        title = clip(title, room.characters_in(room.width_px - CLOCK_PX))
        return PanelDrawing(
            title=f"<b>{plain(title)}</b>",
            height_px=height_px,
            right_px=room.scaled(right_px),
            traces=[
                *line_traces(lines),
                _extent_trace(axis, low, high),
                _names_trace(labels, room),
            ],
            xaxis=time_axis(whole_run(frame), room, right_px),
            yaxis={"title.text": plain(clip(subject, 26))},
            problem=problem,
        )

    def table(self, _view: ClusterView) -> pd.DataFrame:
        columns = {name: [value for _, value in line] for name, line in self._lines().items()}
        times = pd.DataFrame({"at_ms": [sample.at_ms for sample in self.samples]})
        return pd.concat([times, pd.DataFrame(columns)], axis=1)  # a line may be called at_ms too

    def forget(self) -> None:
        self._sampler.forget()

    def _sample(self, frame: Frame, zoom: Span | None) -> dict[str, Line]:
        self.samples = self._sampler.up_to(frame.view, frame.trace, frame.end_ms, zoom)
        return self._lines()

    def _names(self) -> list[str]:
        """The names of the lines; one more than MAX_LINES if there are too many."""
        names = dict.fromkeys(chain.from_iterable(sample.numbers for sample in self.samples))
        return list(islice(names, MAX_LINES + 1))

    def _lines(self) -> dict[str, Line]:
        return {
            name: [(sample.at_ms, sample.numbers.get(name, nan)) for sample in self.samples]
            for name in self._names()[:MAX_LINES]
        }


def whole_run(frame: Frame) -> Span:
    return 0.0, max(frame.end_ms, 1)


def time_axis(span: Span, room: Room, right_px: int) -> Props:
    """A time axis for this span, with as many labels as fit beside the right margin."""
    from_ms, to_ms = span
    characters = room.characters_in(room.width_px - LEFT_PX - room.scaled(right_px))
    label_count = characters // len(f"{to_ms:,.0f} ms")
    return {
        # Setting `range` would reset the user's zoom.
        "autorangeoptions.minallowed": from_ms,
        "autorangeoptions.maxallowed": to_ms,
        "nticks": min(max(label_count, MIN_TIME_LABELS), MAX_TIME_LABELS),
    }


def line_traces(lines: dict[str, Line]) -> list[PlotlyTrace]:
    """A trace for each line. Where lines agree, the first one covers the others."""
    traces = []
    for position, (name, line) in enumerate(lines.items()):
        dash = "solid" if position < len(LINE_COLOURS) else "dot"
        trace = step_trace(name, line, {"color": _colour(position), "width": 2, "dash": dash})
        traces.append(replace(trace, key=repr(name)))
    return traces[::-1]


def step_trace(name: str, line: Line, stroke: Props, **style: object) -> PlotlyTrace:
    # Split the points into times and values. `reshape` makes this work for an empty line too.
    x, y = np.array(line).reshape(-1, 2).T
    base_style = {"type": "scatter", "mode": "lines", "line": {"shape": "hv", **stroke}}
    return PlotlyTrace(plain(name), {**base_style, "cliponaxis": False, **style}, {"x": x, "y": y})


def _end_labels(
    lines: dict[str, Line], servers: Container[str], axis: ValueAxis, end_ms: float
) -> list[EndLabel]:
    """A label at each line's last point up to `end_ms`. Servers with the same point share one."""
    groups: dict[tuple[float, float, str], list[str]] = {}
    for number, (name, line) in enumerate(lines.items()):
        points = ((at_ms, axis.position(value)) for at_ms, value in reversed(line))
        end = next((point for point in points if point[0] <= end_ms and not isnan(point[1])), None)
        if end:
            # All servers have the same group, so only their end points tell them apart.
            group = "" if name in servers else name
            text = plain(clip(name, NAME_CHARACTERS))
            word = f'\N{NO-BREAK SPACE}<span style="color:{_colour(number)}">{text}</span>'
            groups.setdefault((*end, group), []).append(word)
    last_ms = max((at_ms for at_ms, _, _ in groups), default=0.0)
    labels = []
    for (at_ms, position, _), words in groups.items():
        rows = ["".join(row) for row in batched(words, SERVERS_IN_ROW, strict=False)]
        labels.append(EndLabel(at_ms, position, rows, ends_early=at_ms < last_ms))
    return labels


def _spread(labels: list[EndLabel], low: float, high: float, row_height: float) -> None:
    """Move the labels apart, and keep the middle of each row between `low` and `high`."""
    for label in labels:
        if label.ends_early:  # Other lines may continue at its height.
            label.position -= 0.6 * row_height
    remaining_rows = sum(len(label.rows) for label in labels)
    highest_free = high
    for label in sorted(labels, key=lambda label: -label.position):
        half_height = (len(label.rows) - 1) * row_height / 2
        lowest_free = low + (remaining_rows - 1) * row_height
        first_row = max(min(label.position + half_height, highest_free), lowest_free)
        label.position = first_row - half_height
        highest_free = first_row - len(label.rows) * row_height
        remaining_rows -= len(label.rows)


def _extent_trace(axis: ValueAxis, low: float, high: float) -> PlotlyTrace:
    """Invisible points. Without them, plotly would fit a constant's axis to its labels."""
    style = {"type": "scatter", "mode": "none", "hoverinfo": "skip", "showlegend": False}
    return PlotlyTrace("extent", style, {"x": [0, 0], "y": [axis.value(low), axis.value(high)]})


def _names_trace(labels: list[EndLabel], room: Room) -> PlotlyTrace:
    props: Props = {
        "x": [label.at_ms for label in labels],
        "y": [room.value_axis.value(label.position) for label in labels],
        "text": ["<br>".join(label.rows) for label in labels],
        "textfont.size": room.text_px,
    }
    return label_trace(props, weight=600)


def label_trace(props: Props, weight: int) -> PlotlyTrace:
    """Texts to the right of the lines' ends, in a font of this weight."""
    font = {"weight": weight}
    style = {"type": "scatter", "mode": "text", "cliponaxis": False, "hoverinfo": "skip"}
    return PlotlyTrace(
        "names at the ends", {**style, "textposition": "middle right", "textfont": font}, props
    )


def _colour(position: int) -> str:
    return LINE_COLOURS[position % len(LINE_COLOURS)]
