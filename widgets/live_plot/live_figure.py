"""The plotly figure of a live plot.

An update changes only its data, so the styles that the user gave it stay.
"""

import numpy as np
import pandas as pd
import plotly.graph_objects as go
import plotly.io as pio

from raftcore.trace.view import ClusterView
from widgets.figures.canvas import CLEAR, TEMPLATE, Figure, Props
from widgets.live_plot.panels import CommitIndexes, Lines, Logs, Panel, Stores, Trace
from widgets.live_plot.samples import Measure, Span
from widgets.play.frame import Frame

PARTS = (Logs, Stores, CommitIndexes)
TITLE_PX, AXIS_PX, LEGEND_PX = 26, 26, 26
OWN = "live plot"
"""Marks the traces that updates change. The user may add others."""

LAYOUT: Props = {
    "template": TEMPLATE,
    "margin": {"l": 44, "r": 14, "t": TITLE_PX, "b": AXIS_PX},
    "barmode": "overlay",
    "showlegend": True,
    "legend": {
        "orientation": "h",
        "x": 0,
        "y": 0,
        "yref": "container",
        "yanchor": "bottom",
        "bgcolor": CLEAR,
    },
    "uirevision": OWN,  # zoom and hidden lines stay
}
TITLE: Props = {
    "xref": "paper",
    "x": 0,
    "xanchor": "left",
    "y": 1,
    "yanchor": "bottom",
    "yshift": 2,
    "showarrow": False,
}


class LiveFigure:
    """Panels below each other.

    what: the name of one, a function for lines, or None for logs, stores and commit indexes.
    """

    def __init__(self, what: str | Measure | None) -> None:
        self._height: float | None = None
        self._panels: list[Panel] = (
            [Lines(what)]
            if callable(what)
            else [part() for part in PARTS if what in (None, part.name)]
        )
        self._view = ClusterView(at_ms=0.0, servers={})  # that of the latest update
        self._latest: dict[str, Props] = {}  # what the latest update gave the layout and each trace
        self.figure: Figure = go.Figure(layout=LAYOUT)
        if all(isinstance(panel, Lines) for panel in self._panels):
            # all values of a moment; it does not suit rows of boxes
            self.figure.layout.hovermode = "x unified"
        for panel in self._panels:
            x, y = f"x{panel.number}", f"y{panel.number}"
            self.figure.layout[f"xaxis{panel.number}"] = {**panel.xaxis, "anchor": y}
            self.figure.layout[f"yaxis{panel.number}"] = {**panel.yaxis, "anchor": x}
            self.figure.add_annotation(**TITLE, yref=f"{y} domain", text="")

    def update(self, frame: Frame, zoom: Span | None) -> str:
        """Put this frame into the figure. Returns what went wrong in the user's function, or ""."""
        drawings = [panel.draw(frame, zoom) for panel in self._panels]
        servers = len(frame.view.servers)
        layout = self._arrange(servers) if servers != len(self._view.servers) else {}
        self._view = frame.view
        traces: dict[tuple[str, str], Trace] = {}
        for place, (panel, drawing) in enumerate(zip(self._panels, drawings, strict=True)):
            layout[f"annotations[{place}].text"] = drawing.title
            layout |= {
                f"xaxis{panel.number}.{path}": value for path, value in drawing.xaxis.items()
            }
            layout |= {
                f"yaxis{panel.number}.{path}": value for path, value in drawing.yaxis.items()
            }
            traces |= {(f"x{panel.number}", trace.name): trace for trace in drawing.traces}
        self.figure.plotly_relayout(self._changes("layout", layout))
        self._put_traces(traces)
        return " ".join(drawing.problem for drawing in drawings if drawing.problem)

    def to_json(self) -> str:
        """The figure, for plotly.js."""
        return str(pio.to_json(self.figure, validate=False))

    def table(self) -> pd.DataFrame:
        """The data of the latest update.

        That of several panels is told apart by the column `part`.
        """
        view = self._view
        if len(self._panels) == 1:
            return self._panels[0].table(view)
        parts = {panel.name: panel.table(view) for panel in self._panels}
        return pd.concat(parts, names=["part"]).reset_index("part").reset_index(drop=True)

    def forget(self) -> None:
        """Keep no events of the run."""
        for panel in self._panels:
            panel.forget()

    def _arrange(self, servers: int) -> Props:
        """The height of the figure and the places of the panels."""
        heights = [panel.height_px(servers) for panel in self._panels]
        total = sum(heights) + (AXIS_PX + TITLE_PX) * (len(heights) - 1)
        below = AXIS_PX + LEGEND_PX * isinstance(self._panels[-1], Lines)
        layout: Props = {"margin.b": below}
        if self.figure.layout.height in (None, self._height):  # else the user has chosen one
            self._height = layout["height"] = TITLE_PX + total + below
        top = total
        for panel, height in zip(self._panels, heights, strict=True):
            layout[f"yaxis{panel.number}.domain"] = [(top - height) / total, top / total]
            top -= height + AXIS_PX + TITLE_PX
        return layout

    def _put_traces(self, traces: dict[tuple[str, str], Trace]) -> None:
        """Add, remove and fill the figure's own traces.

        They are known by their axis and their first name, which `meta` keeps.
        """
        figure = self.figure
        wanted = {f"{OWN} {axis} {name}": (axis, trace) for (axis, name), trace in traces.items()}
        kept = [
            drawn
            for drawn in figure.data
            if drawn.meta in wanted or not str(drawn.meta).startswith(OWN)
        ]
        if len(kept) < len(figure.data):
            figure.data = kept
            self._latest = {}
        places = {drawn.meta: place for place, drawn in enumerate(kept)}
        for mark, (axis, trace) in wanted.items():
            if mark not in places:
                places[mark] = len(figure.data)
                figure.add_trace(
                    {
                        **trace.style,
                        "name": trace.name,
                        "meta": mark,
                        "xaxis": axis,
                        "yaxis": axis.replace("x", "y"),
                    }
                )
                self._latest[mark] = {}
            figure.plotly_restyle(
                {path: [value] for path, value in self._changes(mark, trace.data).items()},
                places[mark],
            )

    def _changes(self, owner: str, props: Props) -> Props:
        """What differs from the update before.

        Plotly takes long to set a property, also to the value that it has.
        """
        before, self._latest[owner] = self._latest.get(owner, {}), props
        return {
            path: value
            for path, value in props.items()
            if isinstance(value, np.ndarray) or value != before.get(path)
        }
