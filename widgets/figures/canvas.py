"""What all figures share: types, colours, layout and small helpers."""

from collections.abc import Iterable
from html import escape
from typing import Any, TypeAlias

import numpy as np
import plotly.graph_objects as go
from numpy.typing import NDArray

from raftcore import Cluster
from raftcore.recording.recording import Recording
from raftcore.trace.run import Run, require_run

Figure: TypeAlias = Any  # plotly has no types
Props: TypeAlias = dict[str, Any]
FigureData: TypeAlias = dict[str, Props]
Numbers: TypeAlias = NDArray[np.float64]
Span: TypeAlias = tuple[float, float]

GREY, RED = "#77838f", "#d0453b"  # readable on light and on dark
# Okabe and Ito's; they read on light and on dark
BLUE, ORANGE, PINK = "#56b4e9", "#e69f00", "#cc79a7"
FAINT = "rgba(119, 131, 143, 0.35)"
CLEAR = "rgba(0, 0, 0, 0)"
MARGIN = {"l": 64, "r": 14, "t": 40, "b": 44}
GRID = {"gridcolor": "rgba(119, 131, 143, 0.22)", "zeroline": False, "showline": False}


LOOK: Props = {
    "template": {},
    "autosize": True,
    "paper_bgcolor": CLEAR,
    "plot_bgcolor": CLEAR,
    "font": {"size": 11, "color": GREY},
    "showlegend": False,
    "hovermode": "closest",
    "hoverlabel": {"align": "left", "font": {"size": 12}},
    "modebar": {
        "remove": ["select2d", "lasso2d", "autoScale2d", "zoomIn2d", "zoomOut2d", "toImage"],
        "bgcolor": CLEAR,
        "color": GREY,
    },
}
"""The layout of all figures: transparent, with text that is readable on light and on dark."""

TEMPLATE = go.layout.Template(
    layout={
        "paper_bgcolor": CLEAR,
        "plot_bgcolor": CLEAR,
        "font": {"color": GREY},
        "colorway": [BLUE, ORANGE, PINK, "#009e73", "#d55e00"],
        "modebar": {"bgcolor": CLEAR, "color": GREY},
        "xaxis": GRID,
        "yaxis": GRID,
        "margin": {"t": 30},
        "height": 320,
    }
)
"""The lab's look for a notebook's own plotly figures: px.line(…, template=TEMPLATE)."""

TIME_AXIS: Props = {
    "showgrid": False,
    "zeroline": False,
    "separatethousands": True,
    "exponentformat": "none",
    "ticksuffix": " ms",
    "nticks": 9,
}


def canvas(traces: list[Any], title: str, **layout: Any) -> Figure:
    """A figure with the common layout."""
    said = {
        "text": title,
        "x": 0.008,
        "xanchor": "left",
        "y": 0.98,
        "yanchor": "top",
        "font": {"size": 13},
    }
    return go.Figure(data=traces, layout={**LOOK, "margin": MARGIN, "title": said, **layout})


def empty(words: str) -> Figure:
    """A figure that only says why there is nothing to show."""
    note = {
        "text": words,
        "showarrow": False,
        "xref": "paper",
        "yref": "paper",
        "x": 0.5,
        "y": 0.5,
        "font": {"size": 13, "color": GREY},
    }
    hidden = {"visible": False}
    return canvas([], "", height=120, xaxis=hidden, yaxis=hidden, annotations=[note])


def fill(figure: Figure, picture: FigureData) -> None:
    """Put this data into the figure's traces, by name."""
    for trace in figure.data:
        for name, value in picture[trace.name].items():
            trace[name] = value
    for name, value in picture.get("layout", {}).items():
        figure.layout[name] = value


def recorded(run: Run) -> Recording:
    """The recording of a run, which has its tables.

    Raises ConfigError if the argument is no run.
    """
    require_run(run)
    if isinstance(run, Recording):
        return run
    return run.recording if isinstance(run, Cluster) else Recording(run)


def lines(spans: Iterable[tuple[float, float, float]], window: Span) -> tuple[Numbers, Numbers]:
    """Separate horizontal lines (begin, end, height) as one trace, with NaN between them."""
    begin, end, height = np.array(list(spans)).reshape(-1, 3).T
    gap = np.full(len(begin), np.nan)
    return np.stack([begin.clip(*window), end.clip(*window), gap], axis=1).ravel(), np.stack(
        [height, height, gap], axis=1
    ).ravel()


def plain(text: str) -> str:
    """The text escaped for plotly, which interprets tags, entities and TeX."""
    return escape(text, quote=False).replace("$", "&#36;")
