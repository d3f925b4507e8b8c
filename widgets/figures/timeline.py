"""The timeline of a whole run as a plotly figure, made of the same shapes as the lab's."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from math import inf
from operator import itemgetter

import numpy as np
import plotly.graph_objects as go
from msgspec.structs import replace

from raftcore.trace.run import Run
from raftcore.vocabulary.basic_types import Term
from widgets.figures.canvas import (
    BAR_LABEL,
    BARS,
    CLEAR,
    FAINT,
    GREY,
    LEGEND,
    RED,
    TIME_AXIS,
    Figure,
    Props,
    canvas,
    plain,
)
from widgets.palette import server_colour, term_colours
from widgets.timeline.drawing import CLIENTS, LOOKS, Bar, Point, draw, operation_title
from widgets.timeline.series import Operation, Step, TimelineSeries, series_of

OUTCOMES = {True: "answered", False: "failed", None: "given up"}
MARKERS = {
    "answered": {"size": 4, "color": GREY},
    "failed": {"size": 7, "color": RED, "symbol": "x"},
    "given up": {"size": 7, "color": RED, "symbol": "diamond-open"},
    "waiting": {"size": 7, "color": GREY, "symbol": "circle-open"},
}
PANEL_PX, GAP_PX = 120, 16
STRETCH = 1.9
"""The figure is so much higher than the lab's timeline: plotly writes no text into a bar of 13
pixels.
"""

NARROW = 0.2
"""Of the run: a shorter bar gets the shortest of its labels."""


def timeline(run: Run) -> Figure:
    """Who led in which term, what was broken, the commit indexes, and how long clients waited from
    sending a command to its answer, in simulated milliseconds.

    Bounded: at most 1,000 bands of each server, beginning with the first that is kept; 2,000 steps
    of each commit index; 1,000 operations, and of more every other one.
    """
    series = series_of(run)
    drawing = draw(series)
    end_ms = run.now_ms or 1.0
    operations = list(series.operations())
    # a panel replaces the lab's lane of the clients, which is too low for a busy run
    lanes_end = drawing.height - CLIENTS
    names, middles = zip(*(lane for lane in drawing.lanes if lane[1] < lanes_end), strict=True)
    panels = ["commit index", *["client's wait, ms"] * bool(operations)]
    height = STRETCH * lanes_end + len(panels) * (GAP_PX + PANEL_PX)
    bars = [
        replace(bar, height=height / STRETCH) if bar.look == "fault" else bar
        for bar in drawing.bars
        if bar.top < lanes_end
    ]
    figure = canvas(
        [
            bar_trace(bars, end_ms),
            point_trace(point for point in drawing.points if point.y < lanes_end),
            *commit_traces(series, end_ms),
            *wait_traces(operations, end_ms),
        ],
        "",
        height=height + 80,
        margin={"t": 8, "b": 72},
        showlegend=True,
        legend=LEGEND,
        xaxis={**TIME_AXIS, "range": [0, end_ms]},
        # pixels of the lab's timeline; it lies behind the panels too, and so do the faults
        yaxis={
            "range": [height / STRETCH, 0],
            "fixedrange": True,
            "showgrid": False,
            "tickvals": middles,
            "ticktext": [plain(name) for name in names],
        },
        **BARS,
    )
    for place, title in enumerate(panels):
        foot = (len(panels) - 1 - place) * (GAP_PX + PANEL_PX)
        domain = [foot / height, (foot + PANEL_PX) / height]
        figure.layout[f"yaxis{place + 2}"] = {
            "title": title,
            "domain": domain,
            "rangemode": "tozero",
        }
    return figure


def bar_trace(bars: Iterable[Bar], end_ms: float) -> go.Bar:
    """All bars, cut to the run's end."""
    shown = list(bars)
    widths = np.array(
        [(end_ms if bar.end_ms is None else bar.end_ms) - bar.begin_ms for bar in shown]
    )
    paints = [LOOKS[bar.look] for bar in shown]
    return go.Bar(
        name="bars",
        orientation="h",
        base=np.array([bar.begin_ms for bar in shown]),
        x=np.maximum(widths, end_ms / 2_000),
        y=np.array([bar.top + bar.height / 2 for bar in shown]),
        width=np.array([bar.height for bar in shown]),
        marker={
            "color": [
                colour(shape["fill"], bar.term, float(shape.get("fill-opacity", "1")))
                for bar, (shape, _) in zip(shown, paints, strict=True)
            ],
            "line": {
                "color": [
                    colour(shape.get("stroke", "none"), bar.term)
                    for bar, (shape, _) in zip(shown, paints, strict=True)
                ],
                "width": [1.5 if "stroke" in shape else 0.0 for shape, _ in paints],
            },
        },
        text=[
            plain(label_of(bar, width > NARROW * end_ms))
            for bar, width in zip(shown, widths, strict=True)
        ],
        textfont={
            "color": [colour(ink, bar.term) for bar, (_, ink) in zip(shown, paints, strict=True)]
        },
        hovertext=[hover_text(bar.title) for bar in shown],
        showlegend=False,
        **BAR_LABEL,
    )


def label_of(bar: Bar, wide: bool) -> str:
    label = bar.labels[0 if wide else -1] if bar.labels else ""
    return f"  {label}" if bar.look == "crashed" else label  # clear of the cross


def point_trace(points: Iterable[Point]) -> go.Scatter:
    """Crashes, snapshots and transfers."""
    shown = list(points)
    colours = [RED if point.look == "cross" else GREY for point in shown]
    return go.Scatter(
        name="points",
        showlegend=False,
        mode="markers",
        x=np.array([point.at_ms for point in shown]),
        y=np.array([point.y for point in shown]),
        marker={
            "size": 7,
            "symbol": ["x-thin" if point.glyph == "cross" else point.glyph for point in shown],
            "color": colours,
            "line": {"color": colours, "width": 1.5},
        },
        hoverinfo="text",
        hovertext=[hover_text(point.title) for point in shown],
    )


def commit_traces(series: TimelineSeries, end_ms: float) -> Iterator[go.Scatter]:
    """Each server's commit index, with a gap while it is down.

    The highest so far lies on top, so servers that agree do not blend, and one that lags shows.
    """
    lines = {name: list(server.commits.steps) for name, server in series.servers.items()}
    highest = [(0.0, 0)]
    for at_ms, index in sorted(chain(*lines.values()), key=itemgetter(0)):
        if index is not None and index > highest[-1][1]:
            highest.append((at_ms, index))
    for place, (name, steps) in enumerate(lines.items()):
        yield commit_trace(name, steps, end_ms, {"color": server_colour(place), "width": 1.5})
    yield commit_trace("committed", highest, end_ms, {"color": GREY, "width": 3.5})


def commit_trace(name: str, steps: Sequence[Step], end_ms: float, line: Props) -> go.Scatter:
    times, indexes = zip(*steps, (end_ms, steps[-1][1]), strict=True)
    return go.Scatter(
        name=name,
        mode="lines",
        yaxis="y2",
        line={"shape": "hv", **line},
        x=np.array(times),
        y=np.array(indexes, dtype=float),
        hovertemplate=f"{plain(name)}: commit index %{{y:,}}<br>%{{x:,.0f}} ms<extra></extra>",
    )


def wait_traces(operations: list[Operation], end_ms: float) -> Iterator[go.Scatter]:
    """A line for each command, which rises while its client waits, and its outcome at the top."""
    outcomes: dict[str, list[Operation]] = {}
    for it in operations:
        outcomes.setdefault("waiting" if it.end_ms == inf else OUTCOMES[it.ok], []).append(it)
    for name, shown in outcomes.items():
        begins = np.array([it.begin_ms for it in shown])
        ends = np.minimum([it.end_ms for it in shown], end_ms)
        gaps = np.full(len(shown), np.nan)
        yield go.Scatter(
            mode="lines",
            yaxis="y3",
            x=np.column_stack([begins, ends, gaps]).ravel(),
            y=np.column_stack([0 * begins, ends - begins, gaps]).ravel(),
            line={"color": FAINT, "width": 1},
            hoverinfo="skip",
            showlegend=False,
        )
        yield go.Scatter(
            name=name,
            mode="markers",
            yaxis="y3",
            x=ends,
            y=ends - begins,
            marker=MARKERS[name],
            cliponaxis=False,
            hoverinfo="text",
            hovertext=[hover_text(operation_title(it)) for it in shown],
        )


def hover_text(title: str) -> str:
    return plain(title).replace("\n", "<br>")


def colour(name: str, term: Term, opacity: float = 1.0) -> str:
    """A colour of LOOKS that reads on light and on dark."""
    fill, ink = term_colours(term)
    value = {"none": CLEAR, "term": fill, "term-ink": ink, "bad": RED}.get(name, GREY)
    if opacity == 1 or value == CLEAR:
        return value
    red, green, blue = (int(value[place : place + 2], 16) for place in (1, 3, 5))
    return f"rgba({red}, {green}, {blue}, {opacity:g})"
