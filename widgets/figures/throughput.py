"""The rate of clients' commands."""

import numpy as np
import pandas as pd
import plotly.graph_objects as go

from raftcore.trace.run import Run
from widgets.figures.background import background_of, fault_bars
from widgets.figures.canvas import (
    BARS,
    BLUE,
    FAINT,
    GREY,
    LEGEND,
    RED,
    TIME_AXIS,
    Figure,
    Numbers,
    canvas,
    empty,
    plain,
    recorded,
)
from widgets.models.timeline import period

BINS = 120
COMMANDS_PER_STEP = 3  # on average, in a short run
MAX_OUTAGES = 60


def throughput(run: Run) -> Figure:
    """Plot answered commands per simulated second, with those that clients gave up on top.

    Red bands are faults. Grey bands are outages, in which no leader could reach a majority; hover
    for the cause. The figure has at most 120 steps, and the 60 longest outages.

    Args:
        run: A cluster or a recording.

    Raises:
        ConfigError: The run is not a cluster or a recording.
    """
    recording = recorded(run)
    operations = recording.operations
    ended = operations[operations["returned_at_ms"].notna()]
    if not len(ended) or run.now_ms <= 0:
        return empty("No command ended in this run.")
    edges = np.linspace(0, run.now_ms, min(max(len(ended) // COMMANDS_PER_STEP, 12), BINS) + 1)
    seconds = edges[1] / 1_000
    unknown = ended["outcome"] == "unknown"
    answered = np.histogram(ended["returned_at_ms"][~unknown], edges)[0] / seconds
    given_up = np.histogram(ended["returned_at_ms"][unknown], edges)[0] / seconds
    traces = [steps("answered", edges, answered, BLUE, "tozeroy")]
    if unknown.any():
        traces.append(steps("given up", edges, answered + given_up, RED, "tonexty"))
    mean = (~unknown).sum() / (run.now_ms / 1_000)
    bands = outage_bands(recording.outages, run.now_ms)
    top = max(float((answered + given_up).max()), 1.0)
    window = (0, run.now_ms)
    names = (1.26 * top, 1.12 * top)
    return canvas(
        [*fault_bars(background_of(run).faults, window, names, 0), *traces, causes(bands, top)],
        f"Throughput: {mean:,.1f} answers a second on average",
        height=300,
        showlegend=True,
        legend={**LEGEND, "traceorder": "normal"},
        shapes=[shade(begin, end) for begin, end, _ in bands],
        xaxis={**TIME_AXIS, "range": window},
        yaxis={"title": "commands a second", "range": [0, names[0]]},
        **BARS,
    )


def outage_bands(outages: pd.DataFrame, now_ms: float) -> list[tuple[float, float, str]]:
    """The longest outages: begin, end and cause. One that has not ended lasts until now."""
    ends = outages["to_ms"].fillna(now_ms)
    longest = (ends - outages["from_ms"]).nlargest(MAX_OUTAGES).index
    columns = outages["from_ms"][longest], ends[longest], outages["cause"][longest].astype(str)
    return list(zip(*columns, strict=True))


def steps(name: str, edges: Numbers, rates: Numbers, colour: str, down_to: str) -> go.Scatter:
    return go.Scatter(
        name=name,
        x=edges,
        y=np.append(rates, rates[-1]),
        mode="lines",
        line={"shape": "hv", "width": 1.5, "color": colour},
        fill=down_to,
        hovertemplate=f"%{{y:,.4~g}} a second {name}<extra></extra>",
    )


def shade(begin: float, end: float) -> dict[str, object]:
    """The grey band of an outage, which ends below the faults' labels."""
    place = {"xref": "x", "x0": begin, "x1": end, "yref": "paper", "y0": 0, "y1": 0.88}
    return {**place, "type": "rect", "fillcolor": FAINT, "line": {"width": 0}, "layer": "below"}


def causes(bands: list[tuple[float, float, str]], top: float) -> go.Scatter:
    """A marker above each outage, with its cause."""
    return go.Scatter(
        name="no leader with a majority",
        x=[(begin + end) / 2 for begin, end, _ in bands],
        y=[top * 1.06] * len(bands),
        mode="markers",
        marker={"symbol": "triangle-down", "size": 9, "color": GREY},
        hoverinfo="text",
        hovertext=[
            f"no leader, {period(begin, end)}<br>{plain(cause)}" for begin, end, cause in bands
        ],
    )
