"""The timeline of a whole run as a plotly figure, made of the same shapes as the lab's."""

from collections.abc import Iterable

import numpy as np
import plotly.graph_objects as go

from raftcore.trace.run import Run
from raftcore.vocabulary.basic_types import ServerId, Term
from widgets.figures.canvas import CLEAR, GREY, RED, TIME_AXIS, Figure, canvas, plain
from widgets.palette import server_colour, term_colours
from widgets.timeline.drawing import LOOKS, Bar, Drawing, Point, draw
from widgets.timeline.series import Step, series_of

SYMBOLS = {"disc": "circle", "cross": "x-thin", "diamond": "diamond-open"}
COMMITS_PX = 150
STRETCH = 1.6
"""The figure is so much higher than the lab's timeline: plotly writes no text into a bar of 13
pixels.
"""

NARROW = 0.2
"""Of the run: a shorter bar gets the shortest of its labels."""


def timeline(run: Run) -> Figure:
    """Who led in which term, what was broken, what clients asked for, and the commit index, in
    simulated milliseconds.

    Bounded: at most 1,000 bands of each server, beginning with the first that is kept; 2,000 steps
    of each commit index; 1,000 operations, and of more every other one.
    """
    series = series_of(run)
    drawing = draw(series)
    end_ms = run.now_ms or 1.0
    traces = [
        bar_trace(drawing.bars, end_ms),
        *(
            commit_trace(name, place, list(it.commits.steps), end_ms)
            for place, (name, it) in enumerate(series.servers.items())
        ),
        point_trace(drawing.points),
    ]
    return canvas(traces, "", barmode="overlay", **layout(drawing, end_ms))


def layout(drawing: Drawing, end_ms: float) -> dict[str, object]:
    """Time to the right, and pixels from the top, with the names of the lanes.

    Below them is the axis of the commit index.
    """
    names, middles = zip(*drawing.lanes, strict=True)
    still = {"fixedrange": True, "showgrid": False, "zeroline": False, "ticks": ""}
    height = STRETCH * drawing.height + COMMITS_PX
    lanes = {"range": [drawing.height, 0], "domain": [COMMITS_PX / height, 1]}
    return {
        "height": height + 32,
        "margin": {"l": 64, "r": 14, "t": 8, "b": 24},
        # a label that does not fit its bar is left out
        "uniformtext": {"minsize": 11, "mode": "hide"},
        "xaxis": {**TIME_AXIS, "range": [0, end_ms], "anchor": "y2"},
        "yaxis": {
            **still,
            **lanes,
            "tickvals": middles,
            "ticktext": [plain(name) for name in names],
        },
        "yaxis2": {
            "title": {"text": "commit index"},
            "domain": [0, 0.92 * COMMITS_PX / height],
            "rangemode": "tozero",
        },
    }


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
        textposition="inside",
        insidetextanchor="start",
        textangle=0,
        textfont={
            "color": [colour(ink, bar.term) for bar, (_, ink) in zip(shown, paints, strict=True)]
        },
        hoverinfo="text",
        hovertext=[hover_text(bar.title) for bar in shown],
    )


def label_of(bar: Bar, wide: bool) -> str:
    return bar.labels[0 if wide else -1] if bar.labels else ""


def point_trace(points: Iterable[Point]) -> go.Scatter:
    """Crashes, outcomes, snapshots and transfers."""
    shown = list(points)
    colours = [RED if point.look == "cross" else GREY for point in shown]
    return go.Scatter(
        name="points",
        mode="markers",
        x=np.array([point.at_ms for point in shown]),
        y=np.array([point.y for point in shown]),
        marker={
            "size": 7,
            "symbol": [
                "circle-open" if point.look == "ring" else SYMBOLS.get(point.glyph, point.glyph)
                for point in shown
            ],
            "color": colours,
            "line": {"color": colours, "width": 1.5},
        },
        hoverinfo="text",
        hovertext=[hover_text(point.title) for point in shown],
    )


def commit_trace(server: ServerId, position: int, steps: list[Step], end_ms: float) -> go.Scatter:
    """A server's commit index, with a gap while it is down."""
    times, indexes = zip(*steps, (end_ms, steps[-1][1]), strict=True)
    return go.Scatter(
        name=server,
        mode="lines",
        yaxis="y2",
        line={"shape": "hv", "width": 1.5, "color": server_colour(position)},
        x=np.array(times),
        y=np.array(indexes, dtype=float),
        hovertemplate=f"{plain(server)} has committed %{{y:,}}<br>%{{x:,.0f}} ms<extra></extra>",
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
