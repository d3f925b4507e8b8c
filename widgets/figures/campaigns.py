"""The results of campaigns: how a measure depends on a parameter, and how it is distributed."""

from collections.abc import Sequence
from itertools import cycle
from typing import Any

import numpy as np
import pandas as pd
import plotly.graph_objects as go

from raftcore._support.reprs import short_repr
from raftcore.study.published import Lines, check_columns
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.validation import as_list
from widgets.figures.canvas import Figure, Numbers, canvas, empty
from widgets.palette import LINE_COLOURS

SYMBOLS = ("circle", "square", "diamond", "triangle-up", "triangle-down")  # for print in grey
POINTS = 200
Z_95 = 1.96  # standard errors on each side of a 95 % interval


@public_function
def sweep(table: pd.DataFrame, x: str, y: str, by: str | Sequence[str] | None = None) -> Figure:
    """Plot how a measure of a campaign depends on a parameter.

    Numbers are shown as the median and the range of the middle 90 % of the runs. Booleans are shown
    as the share of True, with its 95 % Wilson interval. Runs without a value are left out.

    Args:
        table: A campaign's results, one row per run.
        x: The parameter's column.
        y: The measure's column.
        by: One or more columns. Each combination of their values gets a line.

    Raises:
        ConfigError: A column is missing, or `y` is not numeric.
    """
    names = _column_names(by)
    check_columns(table, x, y, *names)
    known = table.dropna(subset=[x, y])
    if known.empty:
        return empty(f"no run has a value of {y}")
    is_share = pd.api.types.is_bool_dtype(table[y])
    summary = _share if is_share else _spread
    # Numbers are sorted and joined by lines. Categories keep the campaign's order, without lines.
    is_numeric = pd.api.types.is_numeric_dtype(table[x])
    mode = "lines+markers" if is_numeric else "markers"
    lines = []
    groups = known.groupby(names, sort=False, dropna=False) if names else [((y,), known)]
    for symbol, (cells, runs) in zip(cycle(SYMBOLS), groups, strict=False):
        rows = [(at, *summary(one[y])) for at, one in runs.groupby(x, sort=is_numeric)]
        at, low, middle, high = zip(*rows, strict=True)
        bars = {
            "array": np.subtract(high, middle),
            "arrayminus": np.subtract(middle, low),
            "thickness": 1.2,
            "width": 4,
        }
        lines.append(
            go.Scatter(
                x=at,
                y=middle,
                name=", ".join(map(str, cells)),
                mode=mode,
                marker={"symbol": symbol, "size": 7},
                error_y={"type": "data", **bars},
            )
        )
    if is_share:
        note = "Share of the runs, with its 95 % confidence interval"
    else:
        note = "Median, and the range of the middle 90 % of the runs"
    return canvas(
        lines,
        f"{y} by {x}",
        note,
        height=360,
        showlegend=bool(names),
        legend={"title": ", ".join(map(str, names))},
        xaxis={"title": x, "showgrid": False},
        yaxis={"title": y, "rangemode": "tozero", "tickformat": "~%" if is_share else ""},
    )


def _column_names(by: object) -> list[Any]:
    if by is None:
        return []
    given = as_list(by)
    return [by] if given is None else given


def _numbers(values: "pd.Series[float]") -> Numbers:
    """The values without missing ones. Raises ConfigError for texts."""
    known = values.dropna()
    try:
        return np.asarray(known, dtype=np.float64)
    except ValueError:
        raise ConfigError(
            f"{values.name} has text such as {short_repr(known.iloc[0])}, "
            "and this figure needs numbers"
        ) from None


def _spread(values: "pd.Series[float]") -> tuple[float, float, float]:
    low, middle, high = np.percentile(_numbers(values), [5, 50, 95])
    return low, middle, high


def _share(values: "pd.Series[bool]") -> tuple[float, float, float]:
    """The lower limit of the Wilson interval, the share of True, and the upper limit."""
    count = len(values)
    share = float(values.mean())
    centre = (share + Z_95**2 / (2 * count)) / (1 + Z_95**2 / count)
    half = (
        Z_95
        / (1 + Z_95**2 / count)
        * np.sqrt(share * (1 - share) / count + Z_95**2 / (4 * count**2))
    )
    return min(centre - half, share), share, max(centre + half, share)


@public_function
def distributions(
    table: pd.DataFrame,
    x: str,
    by: str | Sequence[str] = (),
    *,
    published: Lines | None = None,
    log: bool = False,
    title: str = "",
) -> Figure:
    """Plot the cumulative distribution of a measure over the runs of a campaign.

    A line ends below 100 % if some runs have no value.

    Args:
        table: A campaign's results, one row per run.
        x: The measure's column.
        by: One or more columns. Each combination of their values gets a line.
        published: Published results to draw as circles, keyed by the values of `by`.
        log: Use a logarithmic horizontal axis.
        title: Replaces the default title.

    Raises:
        ConfigError: A column is missing, or `x` is not numeric.
    """
    names = _column_names(by)
    check_columns(table, x, *names)
    traces = []
    groups = table.groupby(names, sort=False, dropna=False) if names else [((x,), table)]
    for colour, (cells, runs) in zip(cycle(LINE_COLOURS), groups, strict=False):
        label = ", ".join(map(str, cells))
        values = _numbers(runs[x])
        if not values.size:
            continue
        shares = np.linspace(0, 100, min(POINTS, 4 * len(values)))
        line = {
            "x": np.percentile(values, shares),
            "y": shares * len(values) / len(runs),
            "line": {"color": colour, "width": 2},
        }
        traces.append(go.Scatter(**line, name=label, legendgroup=label, mode="lines"))
        name = cells if len(cells) > 1 else cells[0]
        if published and name in published:
            points = published[name].within_ms
            marker = {"color": colour, "size": 7, "symbol": "circle-open", "line": {"width": 2}}
            circles = {"name": f"{label}, published", "legendgroup": label, "showlegend": False}
            traces.append(
                go.Scatter(
                    x=[*points.values()], y=[*points], mode="markers", marker=marker, **circles
                )
            )
    return canvas(
        traces,
        title or f"Distribution of {x}",
        "Lines: these runs. Circles: published results." if published else "",
        height=380,
        showlegend=bool(names),
        legend={"title": ", ".join(names)},
        xaxis={"title": x, "type": "log" if log else "linear"},
        yaxis={"title": "share of runs", "ticksuffix": " %"},
    )
