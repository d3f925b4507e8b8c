"""The timeline of a whole run as a plotly figure, made of the same shapes as the lab's.

views/timeline/drawing.py lays out bars and points in horizontal lanes, such as one per server.
Each has a `look`, which names its style. Below the lanes, this module adds a lane for outages, a
panel for the commit indexes and one for the clients' waiting times.
"""

from collections.abc import Iterable, Iterator, Sequence
from math import inf

import numpy as np
import pandas as pd
import plotly.graph_objects as go
from msgspec.structs import replace

from raftcore.arguments.public import public_function
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.recording import Recording
from raftcore.trace.run import Run
from raftcore.vocabulary.basic_types import Term
from widgets.figure_colours import CLEAR, FAINT, INK, RED, SOFT
from widgets.figures.canvas import (
    BAR_LABEL,
    BARS,
    LEGEND,
    TIME_AXIS,
    Figure,
    Props,
    canvas,
    fitting_label,
    label_ms,
    plain,
)
from widgets.figures.commit_index import (
    leader_traces,
    restart_rings,
    server_labels,
    server_traces,
    step_line,
)
from widgets.palette import ON_DEEP, SLATE, term_deep, term_line_colour, term_tint, translucent
from widgets.size_limit import require_drawable
from widgets.text.labels import commit_title
from widgets.view_data.series import FULL_BANDS, OperationSpan, Step, TimelineSeries, series_of
from widgets.views.commit_plot.commit_lanes import commit_lanes, leader_lines
from widgets.views.commit_plot.plot_labels import labels_px
from widgets.views.timeline.drawing import (
    CLIENTS,
    FAULTS,
    LANE,
    LOOKS,
    STOP_MARKS,
    Bar,
    Point,
    draw,
    operation_title,
    period,
)

OUTCOMES = {True: "answered", False: "failed", None: "given up"}
MARKERS = {
    "answered": {"size": 4, "color": SOFT},
    "failed": {"size": 7, "color": RED, "symbol": "square-open"},
    "given up": {"size": 7, "color": RED, "symbol": "diamond-open"},
    "waiting": {"size": 7, "color": SOFT, "symbol": "triangle-up-open"},
}
MIN_PANEL_PX = 92
PANEL_PX_PER_SERVER = 14
GAP_PX = 16
STRETCH = 1.75
"""How much taller the lanes are than the lab's."""

NOTE = """Colour, number: term. Filled: leader. Outlined: candidate. Line: follower.
Outage: nothing can be committed. Fault: of the network, a clock or a disk."""
COLOURS = {
    "none": CLEAR,
    "ink": INK,
    "soft": SOFT,
    "bad": RED,
    "alarm": RED,
    "slate": SLATE,
    "on deep": ON_DEEP,
}
TERM_COLOURS = {"term": term_line_colour, "tint": term_tint, "deep": term_deep}
SYMBOLS = {"cross": "x-thin", "pause": "hourglass"}
"""Plotly's symbols for the glyphs that it does not know by their names."""
STOP_NAMES = {"crashed": "down", "paused": "paused"}


@public_function
def timeline(run: Run) -> Figure:
    """Plot roles and terms, faults, outages, commit indexes and clients' waits over a whole run.

    A pale band over the whole height is a fault of the network, a clock or a disk. The lane
    "outage" shows when no command could be committed: the 1,000 longest rows of `outages`. A label
    that has no room appears when you zoom in, or hover over its bar.

    Times are simulated milliseconds. The figure has at most 1,000 bands per server, and begins with
    the first that is kept. It is thinned out to 2,000 steps per commit index and 1,000 operations,
    which include the longest and the shortest wait in each part of the run. A wait begins when the
    command is sent, so unlike `latency_ms` in `operations` it leaves out queueing at the client.

    Args:
        run: A cluster or a recording.

    Raises:
        ConfigError: The run is not a cluster or a recording, or has more than nine servers.
    """
    require_drawable(run)
    series = series_of(run)
    drawing = draw(series)
    end_ms = run.now_ms or 1.0
    operations = list(series.operations())
    # A panel replaces the lab's lane for clients, which is not tall enough for a busy run.
    lanes_end = drawing.height - CLIENTS
    lanes = [(name, middle) for name, middle in drawing.lanes if middle < lanes_end]
    outage_traces = []
    recording = getattr(run, "recording", run)
    if isinstance(recording, Recording):  # a path through the model has no clock
        middle = lanes_end + LANE / 2
        lanes.append(("outage", middle))
        outage_traces.append(outage_trace(recording.outages, middle, end_ms))
    names, middles = zip(*lanes, strict=True)
    panel_titles = [commit_title(series.has_commit_indexes).lower()]
    if operations:
        panel_titles.append("client's wait, ms")
    # The main y axis has the drawing's units, of STRETCH pixels each. It spans the panels too, so
    # that the bands of faults continue behind them.
    axis_top = -FAULTS if any(bar.look == "fault" for bar in drawing.bars) else 0
    panel_px = panel_height_px(series)
    axis_end = lanes_end + LANE + len(panel_titles) * (GAP_PX + panel_px) / STRETCH
    height_px = STRETCH * (axis_end - axis_top)
    bars = list(figure_bars((bar for bar in drawing.bars if bar.top < lanes_end), axis_end))
    figure = canvas(
        [
            bar_trace(bars, end_ms),
            point_trace(point for point in drawing.points if point.y < lanes_end),
            *commit_traces(series, end_ms),
            *wait_traces(operations, end_ms),
            *outage_traces,
            label_trace(bars, end_ms),
            *legend_entries(bars),
            # These come last, so that their number does not move the other traces in `data`.
            *leadership_traces(series, end_ms),
        ],
        "Timeline",
        NOTE,
        margin={"r": labels_px(highest_commit(series)) + 8, "b": 72},
        showlegend=True,
        legend=LEGEND,
        xaxis={**TIME_AXIS, "nticks": 6, "range": [0, end_ms]},
        yaxis={
            "range": [axis_end, axis_top],
            "fixedrange": True,
            "showgrid": False,
            "tickvals": middles,
            "ticktext": [plain(name) for name in names],
        },
        **BARS,
    )
    figure.layout.height = figure.layout.margin.t + height_px + figure.layout.margin.b
    for place, title in enumerate(panel_titles):
        bottom_px = (len(panel_titles) - 1 - place) * (GAP_PX + panel_px)
        domain = [bottom_px / height_px, (bottom_px + panel_px) / height_px]
        figure.layout[f"yaxis{place + 2}"] = {
            "title": title,
            "domain": domain,
            "rangemode": "tozero",
        }
    return figure


def panel_height_px(series: TimelineSeries) -> float:
    """A small cluster's panels grow with it, so that the end of each line has room for a name."""
    return max(MIN_PANEL_PX, PANEL_PX_PER_SERVER * min(len(series.servers), SMALL_CLUSTER))


def figure_bars(bars: Iterable[Bar], axis_end: float) -> Iterator[Bar]:
    """The lab's bars, with faults down to `axis_end`.

    A figure does not know its width, so a fault's kind gets a row above the details.
    """
    for bar in bars:
        if bar.look == "fault":
            yield replace(bar, height=axis_end)
        elif bar.look == "fault label":
            yield replace(bar, top=-FAULTS, labels=bar.labels[1:])
            yield replace(bar, look="fault", height=0, top=FAULTS / 2, labels=bar.labels[:1])
        else:
            yield bar


def bar_trace(bars: Sequence[Bar], end_ms: float) -> go.Bar:
    """All bars as one trace. A bar without an end lasts until `end_ms`."""
    fills = [shape_colour(bar, "fill") for bar in bars]
    outlines = [shape_colour(bar, "stroke") for bar in bars]
    return go.Bar(
        name="bars",
        orientation="h",
        base=np.array([bar.begin_ms for bar in bars]),
        # Even the shortest bar must be visible.
        x=np.maximum([length_ms(bar, end_ms) for bar in bars], end_ms / 2_000),
        y=np.array([bar.top + bar.height / 2 for bar in bars]),
        width=np.array([bar.height for bar in bars]),
        marker={"color": fills, "line": {"color": outlines, "width": 1}},
        hoverinfo="text",
        hovertext=[plain(bar.title) for bar in bars],
        showlegend=False,
    )


def length_ms(bar: Bar, end_ms: float) -> float:
    return (end_ms if bar.end_ms is None else bar.end_ms) - bar.begin_ms


def label_trace(bars: Sequence[Bar], end_ms: float) -> go.Bar:
    """The labels, as the texts of invisible bars, which plotly hides where they do not fit.

    These bars are taller than a lane, so that only their length decides, however low the figure is.
    """
    bars = [bar for bar in bars if bar.labels]
    labels = []
    lengths_ms = []
    for bar in bars:
        overhang_ms = inf if bar.overhang_ms is None else bar.overhang_ms
        room_ms = min(length_ms(bar, end_ms) + overhang_ms, end_ms - bar.begin_ms)
        indent = "  " if bar.look in STOP_MARKS else ""
        label = fitting_label([indent + label for label in bar.labels], room_ms, end_ms)
        labels.append(plain(label))
        lengths_ms.append(min(max(length_ms(bar, end_ms), label_ms(label, end_ms)), room_ms))
    return go.Bar(
        name="labels",
        orientation="h",
        base=np.array([bar.begin_ms for bar in bars]),
        x=np.array(lengths_ms),
        y=np.array([bar.top + bar.height / 2 for bar in bars]),
        width=3 * LANE,
        marker={"color": CLEAR, "line": {"width": 0}},
        text=labels,
        textfont={"size": 11, "color": [colour(LOOKS[bar.look][1], bar.term) for bar in bars]},
        showlegend=False,
        **BAR_LABEL | {"hoverinfo": "skip"},
    )


def outage_trace(outages: pd.DataFrame, middle: float, end_ms: float) -> go.Bar:
    """A bar for each outage, in the lane with this middle."""
    outages = outages.nlargest(FULL_BANDS, "duration_ms").sort_index()
    periods = map(period, outages["from_ms"], outages["to_ms"].fillna(inf), strict=True)
    return go.Bar(
        name="outage",
        orientation="h",
        base=outages["from_ms"].to_numpy(),
        x=np.maximum(outages["duration_ms"].to_numpy(), end_ms / 2_000),
        y=np.full(len(outages), middle),
        width=LANE / 3,
        marker={"color": RED, "line": {"width": 0}},
        hoverinfo="text",
        hovertext=[
            f"outage · cause: {cause}<br>{times}"
            for cause, times in zip(outages["cause"], periods, strict=True)
        ],
    )


def legend_entries(bars: Sequence[Bar]) -> Iterator[go.Bar | go.Scatter]:
    """The legend's entries for shapes that share their trace with others."""
    looks = {bar.look for bar in bars}
    if "fault" in looks:
        marker = {"color": translucent(RED, 15), "line": {"width": 0}}
        yield go.Bar(name="fault", orientation="h", x=[None], marker=marker)
    for bar_look, (look, glyph) in STOP_MARKS.items():
        if bar_look in looks:
            marker = point_marker(point_colour(look), SYMBOLS[glyph])
            name = STOP_NAMES[bar_look]
            yield go.Scatter(name=name, x=[None], mode="markers", marker=marker, showlegend=True)


def point_trace(points: Iterable[Point]) -> go.Scatter:
    """Crashes, pauses, snapshots and transfers."""
    point_list = list(points)
    return go.Scatter(
        name="points",
        showlegend=False,
        mode="markers",
        x=np.array([point.at_ms for point in point_list]),
        y=np.array([point.y for point in point_list]),
        marker=point_marker(
            [point_colour(point.look) for point in point_list],
            [SYMBOLS.get(point.glyph, point.glyph) for point in point_list],
        ),
        hoverinfo="text",
        hovertext=[plain(point.title) for point in point_list],
    )


def point_colour(look: str) -> str:
    return RED if look == "failure" else SOFT


def point_marker(colours: str | list[str], symbols: str | list[str]) -> Props:
    line = {"color": colours, "width": 1.5}
    return {"size": 7, "symbol": symbols, "color": colours, "line": line}


def highest_commit(series: TimelineSeries) -> int:
    return max(
        index or 0 for server in series.servers.values() for _, index in server.commits.steps
    )


def commit_steps(series: TimelineSeries, end_ms: float) -> dict[str, list[Step]]:
    return {
        name: server.with_extremes(server.commits.steps, end_ms)
        for name, server in series.servers.items()
    }


def commit_traces(series: TimelineSeries, end_ms: float) -> Iterator[go.Scatter]:
    """Each server's commit index, in the style of the figure `commit_index`."""
    lines = {name: step_line(steps, end_ms) for name, steps in commit_steps(series, end_ms).items()}
    high = max(highest_commit(series), 1)
    labels = server_labels(lines, (0, high), high / panel_height_px(series))
    rings = restart_rings(lines)
    for trace in (*server_traces(lines), rings, labels):
        yield go.Scatter(
            trace.style | trace.data, name=trace.name, yaxis="y2", showlegend=trace is rings
        )


def leadership_traces(series: TimelineSeries, end_ms: float) -> Iterator[go.Scatter]:
    """The leaders' commit indexes, in the colours of their terms."""
    leaders = leader_lines(commit_steps(series, end_ms), commit_lanes(series, 0, end_ms))
    for trace in leader_traces(leaders, (0, end_ms)):
        yield go.Scatter(trace.style | trace.data, name=trace.name, yaxis="y2", showlegend=False)


def wait_traces(operations: list[OperationSpan], end_ms: float) -> Iterator[go.Scatter]:
    """A line for each command, which rises while its client waits, and its outcome at the top."""
    by_outcome: dict[str, list[OperationSpan]] = {}
    for operation in operations:
        outcome = "waiting" if operation.end_ms == inf else OUTCOMES[operation.ok]
        by_outcome.setdefault(outcome, []).append(operation)
    for name, group in by_outcome.items():
        begins = np.array([operation.begin_ms for operation in group])
        ends = np.minimum([operation.end_ms for operation in group], end_ms)
        # Each line has three points: (begin, 0), (end, wait), and NaN to separate it from the next.
        gaps = np.full(len(group), np.nan)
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
            hovertext=[plain(operation_title(operation)) for operation in group],
        )


def shape_colour(bar: Bar, paint: str) -> str:
    """The colour of a bar's "fill" or "stroke"."""
    shape, _ = LOOKS[bar.look]
    value = colour(shape.get(paint, "none"), bar.term)
    opacity = shape.get(f"{paint}-opacity")
    return translucent(value, round(100 * float(opacity))) if opacity else value


def colour(name: str, term: Term) -> str:
    """Convert a colour name from LOOKS to a colour for both light and dark backgrounds."""
    return TERM_COLOURS[name](term) if name in TERM_COLOURS else COLOURS[name]
