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

from raftcore.recording import Recording
from raftcore.trace.run import Run
from raftcore.vocabulary.basic_types import Term
from raftcore.vocabulary.public import public_function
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
    canvas,
    plain,
)
from widgets.figures.commit_index import (
    leader_traces,
    restart_rings,
    server_labels,
    server_traces,
    step_line,
)
from widgets.figures.panels import pale
from widgets.palette import term_colour, term_tint
from widgets.size_limit import require_drawable
from widgets.text.labels import commit_title
from widgets.view_data.series import FULL_BANDS, OperationSpan, Step, TimelineSeries, series_of
from widgets.views.commit_plot.commit_lanes import commit_lanes, leader_lines
from widgets.views.commit_plot.plot_labels import labels_px
from widgets.views.timeline.drawing import (
    CLIENTS,
    LANE,
    LOOKS,
    Bar,
    Point,
    draw,
    operation_title,
    period,
)

OUTCOMES = {True: "answered", False: "failed", None: "given up"}
MARKERS = {
    "answered": {"size": 4, "color": GREY},
    "failed": {"size": 7, "color": RED, "symbol": "square-open"},
    "given up": {"size": 7, "color": RED, "symbol": "diamond-open"},
    "waiting": {"size": 7, "color": GREY, "symbol": "triangle-up-open"},
}
PANEL_PX = 120
GAP_PX = 16
STRETCH = 2.05
"""How much taller the bars are than the lab's, whose 12 pixels are too few for plotly's text."""

NARROW_SHARE = 0.2
"""A bar shorter than this share of the run gets its shortest label."""

CHARACTER_SHARE = 0.012
"""The share of the run that a character of a label takes in a figure of the usual width."""


@public_function
def timeline(run: Run) -> Figure:
    """Plot roles and terms, faults, outages, commit indexes and clients' waits over a whole run.

    A pale band over the whole height is a fault of the network, a clock or a disk. The lane
    "outage" shows when no command could be committed: the 1,000 longest rows of `outages`.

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
    height_px = STRETCH * (lanes_end + LANE) + len(panel_titles) * (GAP_PX + PANEL_PX)
    # The main y axis has the drawing's units, of STRETCH pixels each. It spans the panels too, so
    # that the bands of faults continue behind them.
    axis_end = height_px / STRETCH
    bars = [
        replace(bar, height=axis_end) if bar.look == "fault" else with_overhang(bar, end_ms)
        for bar in drawing.bars
        if bar.top < lanes_end
    ]
    figure = canvas(
        [
            bar_trace(bars, end_ms),
            point_trace(point for point in drawing.points if point.y < lanes_end),
            *commit_traces(series, end_ms, run.view.leader),
            *wait_traces(operations, end_ms),
            *outage_traces,
            *fault_legend(bars),
            # These come last, so that their number does not move the other traces in `data`.
            *leadership_traces(series, end_ms),
        ],
        "",
        height=height_px + 80,
        margin={"t": 8, "r": labels_px(highest_commit(series)) + 8, "b": 72},
        showlegend=True,
        legend=LEGEND,
        xaxis={**TIME_AXIS, "nticks": 6, "range": [0, end_ms]},
        yaxis={
            "range": [axis_end, 0],
            "fixedrange": True,
            "showgrid": False,
            "tickvals": middles,
            "ticktext": [plain(name) for name in names],
        },
        **BARS,
    )
    for place, title in enumerate(panel_titles):
        bottom_px = (len(panel_titles) - 1 - place) * (GAP_PX + PANEL_PX)
        domain = [bottom_px / height_px, (bottom_px + PANEL_PX) / height_px]
        figure.layout[f"yaxis{place + 2}"] = {
            "title": title,
            "domain": domain,
            "rangemode": "tozero",
        }
    return figure


def with_overhang(bar: Bar, run_ms: float) -> Bar:
    """Lengthen a bar to fit its label, since plotly writes only inside a bar.

    `overhang_ms` is how far the label may reach beyond the bar's end. None means no limit.
    """
    if bar.end_ms is None or bar.overhang_ms == 0:
        return bar
    limit_ms = run_ms if bar.overhang_ms is None else bar.end_ms + bar.overhang_ms
    label = label_of(bar, limit_ms - bar.begin_ms > NARROW_SHARE * run_ms)
    needed_ms = bar.begin_ms + (len(label) + 1) * CHARACTER_SHARE * run_ms
    return replace(bar, end_ms=min(max(bar.end_ms, needed_ms), limit_ms), labels=(label,))


def bar_trace(bars: Sequence[Bar], end_ms: float) -> go.Bar:
    """All bars as one trace. A bar without an end lasts until `end_ms`."""
    widths = np.array(
        [(end_ms if bar.end_ms is None else bar.end_ms) - bar.begin_ms for bar in bars]
    )
    # Each look is a pair: the SVG attributes of the shape, and the colour of its text.
    looks = [LOOKS[bar.look] for bar in bars]
    # A label may outlast its fault, whose own bar has the tooltip.
    hovers = ["skip" if bar.look == "fault label" else "text" for bar in bars]
    return go.Bar(
        name="bars",
        orientation="h",
        base=np.array([bar.begin_ms for bar in bars]),
        x=np.maximum(widths, end_ms / 2_000),  # even the shortest bar must be visible
        y=np.array([bar.top + bar.height / 2 for bar in bars]),
        width=np.array([bar.height for bar in bars]),
        marker={
            "color": [
                colour(shape["fill"], bar.term, float(shape.get("fill-opacity", "1")))
                for bar, (shape, _) in zip(bars, looks, strict=True)
            ],
            "line": {
                "color": [
                    colour(shape.get("stroke", "none"), bar.term)
                    for bar, (shape, _) in zip(bars, looks, strict=True)
                ],
                "width": [1.5 if "stroke" in shape else 0.0 for shape, _ in looks],
            },
        },
        text=[
            plain(label_of(bar, width > NARROW_SHARE * end_ms))
            for bar, width in zip(bars, widths, strict=True)
        ],
        textfont={
            "color": [colour(ink, bar.term) for bar, (_, ink) in zip(bars, looks, strict=True)]
        },
        hovertext=[hover_text(bar.title) for bar in bars],
        showlegend=False,
        **BAR_LABEL | {"hoverinfo": hovers},
    )


def outage_trace(outages: pd.DataFrame, middle: float, end_ms: float) -> go.Bar:
    """A bar for each outage, in the lane with this middle."""
    outages = outages.nlargest(FULL_BANDS, "duration_ms").sort_index()
    periods = map(period, outages["from_ms"], outages["to_ms"].fillna(inf))
    return go.Bar(
        name="outage: nothing can be committed",
        orientation="h",
        base=outages["from_ms"].to_numpy(),
        x=np.maximum(outages["duration_ms"].to_numpy(), end_ms / 2_000),
        y=np.full(len(outages), middle),
        width=LANE / 2,
        marker={"color": RED, "line": {"width": 0}},
        hoverinfo="text",
        hovertext=[
            f"outage · cause: {cause}<br>{times}"
            for cause, times in zip(outages["cause"], periods, strict=True)
        ],
    )


def fault_legend(bars: Sequence[Bar]) -> Iterator[go.Bar]:
    """The legend's entry for the bands of faults, which share their trace with other bars."""
    if any(bar.look == "fault" for bar in bars):
        yield go.Bar(
            name="network, clock or disk fault",
            orientation="h",
            x=[None],
            marker={"color": pale(RED, 0.15)},
        )


def label_of(bar: Bar, is_wide: bool) -> str:
    """The bar's longest label if it is wide, and otherwise its shortest."""
    label = bar.labels[0 if is_wide else -1] if bar.labels else ""
    return f"  {label}" if bar.look == "crashed" else label  # leave room for the cross


def point_trace(points: Iterable[Point]) -> go.Scatter:
    """Crashes, snapshots and transfers."""
    point_list = list(points)
    colours = [RED if point.look == "failure" else GREY for point in point_list]
    return go.Scatter(
        name="points",
        showlegend=False,
        mode="markers",
        x=np.array([point.at_ms for point in point_list]),
        y=np.array([point.y for point in point_list]),
        marker={
            "size": 7,
            "symbol": ["x-thin" if point.glyph == "cross" else point.glyph for point in point_list],
            "color": colours,
            "line": {"color": colours, "width": 1.5},
        },
        hoverinfo="text",
        hovertext=[hover_text(point.title) for point in point_list],
    )


def highest_commit(series: TimelineSeries) -> int:
    return max(
        index or 0 for server in series.servers.values() for _, index in server.commits.steps
    )


def commit_steps(series: TimelineSeries, end_ms: float) -> dict[str, list[Step]]:
    return {
        name: server.with_extremes(server.commits.steps, end_ms)
        for name, server in series.servers.items()
    }


def commit_traces(
    series: TimelineSeries, end_ms: float, leader: str | None
) -> Iterator[go.Scatter]:
    """Each server's commit index, in the style of the figure `commit_index`."""
    lines = {name: step_line(steps, end_ms) for name, steps in commit_steps(series, end_ms).items()}
    high = max(highest_commit(series), 1)
    labels = server_labels(lines, (0, high), high / PANEL_PX)
    rings = restart_rings(lines)
    for trace in (*server_traces(lines, lines[leader] if leader else []), rings, labels):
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
            hovertext=[hover_text(operation_title(operation)) for operation in group],
        )


def hover_text(title: str) -> str:
    return plain(title)


def colour(name: str, term: Term, opacity: float = 1.0) -> str:
    """Convert a colour name from LOOKS to a colour for both light and dark backgrounds."""
    if name == "tint":
        return term_tint(term)
    fill = term_colour(term)
    value = {"none": CLEAR, "term": fill, "bad": RED}.get(name, GREY)
    return value if opacity == 1 or value == CLEAR else pale(value, opacity)
