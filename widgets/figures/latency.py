"""The latencies of clients' commands."""

from math import log10

import numpy as np
import plotly.graph_objects as go

from raftcore.trace.run import Run
from widgets.figures.canvas import BLUE, Figure, Numbers, canvas, empty, recorded

BINS = 50
POINTS = 200
TICKS = (0.0, 50.0, 90.0, 99.0, 99.9, 99.99, 99.999)


def latency(run: Run) -> Figure:
    """Plot the latencies of all answered commands, as a histogram and by percentile.

    Latency is the simulated time from submission to return, in milliseconds, including the wait at
    the client. The percentile axis is logarithmic: 90, 99 and 99.9 are equally far apart. The
    figure has at most 50 bars and 200 points, at exact percentiles.

    Args:
        run: A cluster or a recording.

    Raises:
        ConfigError: The run is not a cluster or a recording.
    """
    operations = recorded(run).operations
    answered = operations["outcome"].isin(["ok", "failed"])
    waited = np.sort(operations["latency_ms"][answered].to_numpy())
    if not waited.size:
        return empty("No command was answered in this run.")
    others = len(operations) - len(waited)
    median, p99 = np.percentile(waited, [50, 99], method="inverted_cdf")
    note = f"{len(waited):,} answered · median {median:,.1f} ms · 99th percentile {p99:,.1f} ms"
    ticks = [tick for tick in TICKS if tick <= last_percentile(len(waited))]
    return canvas(
        [histogram(waited), distribution(waited)],
        "Latency of commands",
        note + (f" · {others:,} without an answer" if others else ""),
        xaxis={"domain": [0, 0.42], "title": "latency, ms", "showgrid": False},
        yaxis={"title": "commands"},
        xaxis2={
            "domain": [0.58, 1],
            "anchor": "y2",
            "title": "percentile",
            "tickvals": list(map(nines, ticks)),
            "ticktext": [f"{tick:g}" for tick in ticks],
        },
        yaxis2={"anchor": "x2", "title": "latency, ms", "rangemode": "tozero"},
    )


def histogram(waited: Numbers) -> go.Bar:
    """The histogram of sorted latencies."""
    bins = min(BINS, 2 + len(waited) // 4)
    highest = max(waited[-1], waited[0] + 1e-9)  # the bins need a width even if all are equal
    edges = np.linspace(waited[0], highest, bins + 1)
    counts, _ = np.histogram(waited, edges)
    return go.Bar(
        name="histogram",
        x=(edges[:-1] + edges[1:]) / 2,
        y=counts,
        width=np.diff(edges),
        marker={"color": BLUE, "line": {"width": 0}},
        hoverinfo="text",
        hovertext=[
            f"{low:,.1f} to {high:,.1f} ms: {count:,}"
            for low, high, count in zip(edges[:-1], edges[1:], counts, strict=True)
        ],
    )


def distribution(waited: Numbers) -> go.Scatter:
    most = nines(last_percentile(len(waited)))
    shares = 100 * (1 - 10 ** -np.linspace(0, most, min(POINTS, 4 * len(waited))))
    values = np.percentile(waited, shares, method="inverted_cdf")
    return go.Scatter(
        name="distribution",
        xaxis="x2",
        yaxis="y2",
        x=[nines(share) for share in shares],
        y=values,
        mode="lines",
        line={"shape": "hv", "width": 2, "color": BLUE},
        hoverinfo="text",
        hovertext=[
            f"{share:.6g} % took at most {value:,.1f} ms"
            for share, value in zip(shares, values, strict=True)
        ],
    )


def last_percentile(count: int) -> float:
    """The percentile at which the slowest of `count` commands is drawn."""
    return 100 * (1 - 1 / (2 * count))


def nines(percentile: float) -> float:
    """The position of a percentile on the axis: 0 for 0, 1 for 90, 2 for 99, 3 for 99.9.

    >>> round(nines(90), 6), round(nines(99.9), 6)
    (1.0, 3.0)
    """
    return -log10(max(1 - percentile / 100, 1e-12)) + 0.0  # adding 0.0 turns -0.0 into 0.0
