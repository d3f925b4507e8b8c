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
from widgets.palette import SERVERS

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
_AXIS: Props = {
    "gridcolor": "rgba(119, 131, 143, 0.22)",
    "zeroline": False,
    "automargin": True,
    "separatethousands": True,
    "exponentformat": "none",
    "title": {"font": {"size": 12}, "standoff": 8},
}

TEMPLATE = go.layout.Template(
    layout={
        "paper_bgcolor": CLEAR,
        "plot_bgcolor": CLEAR,
        "font": {"family": "system-ui, Helvetica, Arial, sans-serif", "size": 12, "color": GREY},
        "title": {"font": {"size": 14, "weight": 600}, "x": 0, "pad": {"l": 8}},
        "colorway": SERVERS,
        "height": 320,
        "margin": {"l": 56, "r": 16, "t": 40, "b": 32},
        "xaxis": _AXIS,
        "yaxis": _AXIS,
        "hoverlabel": {"align": "left"},
        "modebar": {
            "remove": ["select2d", "lasso2d", "autoScale2d", "zoomIn2d", "zoomOut2d"],
            "bgcolor": CLEAR,
            "color": GREY,
            "activecolor": BLUE,
        },
    }
)
"""The look of all the lab's figures: transparent, readable on light and on dark, and with lines in
the colours of the servers. Give it to your own with `px.line(…, template=TEMPLATE)`.
"""

TIME_AXIS: Props = {"showgrid": False, "ticksuffix": " ms", "nticks": 9}


def canvas(traces: list[Any], title: str, **layout: Any) -> Figure:
    """A figure with the lab's template, and without a legend unless `layout` asks for one."""
    return go.Figure(traces, {"template": TEMPLATE, "title": title, "showlegend": False, **layout})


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
