"""A figure of panels below each other, each of which draws a moment of a run.

A static figure is updated once, and a live plot again and again. An update changes only data, so
the styles that the user gave the figure stay. Panels return plain data, since plotly's validation
of a whole figure would take longer than all other work of a frame.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import ClassVar

import numpy as np
import pandas as pd
import plotly.graph_objects as go
import plotly.io as pio
from msgspec import Struct
from msgspec.structs import astuple

from raftcore.trace.run import Run, require_run
from raftcore.trace.view import ClusterView
from widgets.figures.canvas import CLEAR, GREY, TEMPLATE, Figure, Props, Span
from widgets.models.samples import Sample
from widgets.play.frame import Frame

TITLE_PX, AXIS_PX, TEXT_PX = 22, 22, 10
HEADING_PX = 48  # for a title that the user gives the whole figure
CHARACTERS = 70  # in a row of the logs or stores, at half the width of a notebook
SHADE = "rgba(119, 131, 143, 0.16)"
OWN = "panel"
"""Marks the traces that updates change. The user may add others."""

LAYOUT: Props = {
    "template": TEMPLATE,
    "font": {"size": 11},
    "showlegend": False,
    "margin": {"l": 52, "t": TITLE_PX, "b": AXIS_PX + 2, "autoexpand": False},
    "barmode": "overlay",
    "uniformtext": {"minsize": TEXT_PX, "mode": "hide"},  # text that does not fit its box
    "uirevision": OWN,  # the zoom stays
}
TITLE: Props = {
    "xref": "paper",
    "x": 0,
    "xanchor": "left",
    "y": 1,
    "yanchor": "bottom",
    "yshift": 1,
    "font": {"size": 12},
    "showarrow": False,
}
STILL: Props = {"fixedrange": True, "showgrid": False, "tickangle": 0}


class Trace(Struct, frozen=True):
    """A plotly trace.

    style: set once, so that the user can change it. data: set with each update, by paths.
    """

    name: str
    style: Props
    data: Props


class Drawing(Struct, frozen=True, kw_only=True):
    """A panel at one moment.

    height_px: excludes the title and the axis. right_px: the right margin. xaxis, yaxis: updates to
    the axes. problem: an error to show, or "".
    """

    title: str
    height_px: int
    right_px: int = 8
    traces: list[Trace] = []
    xaxis: Props = {}
    yaxis: Props = {}
    problem: str = ""


class Box(Struct, frozen=True):
    """A rectangle from `left` to `right` around the height `y`, in the units of the axes."""

    y: float
    left: float
    right: float
    text: str = ""
    hover: str = ""
    fill: str = CLEAR
    ink: str = GREY


class Panel(ABC):
    """One part of a figure. `name` identifies its rows in the column `part`."""

    name: str
    samples: Sequence[Sample] = ()  # of the latest drawing, if it has lines over time
    xaxis: ClassVar[Props] = STILL
    yaxis: ClassVar[Props] = STILL

    @abstractmethod
    def draw(self, frame: Frame, zoom: Span | None) -> Drawing:
        """Draw a frame. `zoom` is the time span that the user has zoomed in on."""

    @abstractmethod
    def table(self, view: ClusterView) -> pd.DataFrame:
        """The data of the latest drawing, which showed `view`."""

    def forget(self) -> None:  # noqa: B027  most panels keep nothing
        """Release the run's events."""


class PanelFigure:
    """These panels from top to bottom, each as high as its content needs."""

    def __init__(self, *panels: Panel) -> None:
        self._panels = panels
        # in plotly's names of their axes; the lowest panel has plain `xaxis` and `yaxis`
        self._numbers = [*map(str, range(len(panels), 1, -1)), ""]
        self._height: float | None = None
        self._view = ClusterView(at_ms=0.0, servers={})  # that of the latest update
        self._latest: dict[str, Props] = {}  # what the latest update gave the layout and each trace
        self.figure: Figure = go.Figure(layout=LAYOUT)
        for panel, number in zip(panels, self._numbers, strict=True):
            x, y = f"x{number}", f"y{number}"
            self.figure.layout[f"xaxis{number}"] = {**panel.xaxis, "anchor": y}
            self.figure.layout[f"yaxis{number}"] = {**panel.yaxis, "anchor": x}
            self.figure.add_annotation(**TITLE, yref=f"{y} domain", text="")

    def update(self, frame: Frame, zoom: Span | None) -> str:
        """Put this frame into the figure. Returns what went wrong in the user's function, or ""."""
        drawings = [panel.draw(frame, zoom) for panel in self._panels]
        layout = self._arrange(drawings)
        self._view = frame.view
        traces: dict[str, tuple[str, Trace]] = {}
        for place, (panel, drawing) in enumerate(zip(self._panels, drawings, strict=True)):
            number = self._numbers[place]
            layout[f"annotations[{place}].text"] = drawing.title
            for axis, props in (("xaxis", drawing.xaxis), ("yaxis", drawing.yaxis)):
                layout |= {f"{axis}{number}.{path}": value for path, value in props.items()}
            for trace in drawing.traces:
                traces[f"{OWN} {panel.name} {trace.name}"] = number, trace
        self.figure.plotly_relayout(self._changes("layout", layout))
        self._put_traces(traces)
        return " ".join(drawing.problem for drawing in drawings if drawing.problem)

    @property
    def samples(self) -> list[Sample]:
        """What the lines of the latest update show."""
        return [sample for panel in self._panels for sample in panel.samples]

    def to_json(self) -> str:
        return str(pio.to_json(self.figure, validate=False))

    def table(self) -> pd.DataFrame:
        """The data of the latest update. With several panels, the column `part` names each."""
        view = self._view
        if len(self._panels) == 1:
            return self._panels[0].table(view)
        parts = {panel.name: panel.table(view) for panel in self._panels}
        return pd.concat(parts, names=["part"]).reset_index("part").reset_index(drop=True)

    def forget(self) -> None:
        for panel in self._panels:
            panel.forget()

    def _arrange(self, drawings: list[Drawing]) -> Props:
        """The size of the figure and the places of the panels. One without height has no axes."""
        gaps = [TITLE_PX + AXIS_PX * bool(drawing.height_px) for drawing in drawings]
        heights = [max(drawing.height_px, 1) for drawing in drawings]
        top = total = sum(heights) + sum(gaps[:-1])
        layout: Props = {"margin.r": max(drawing.right_px for drawing in drawings)}
        margin_px = TITLE_PX + HEADING_PX * bool(self.figure.layout.title.text)
        if self.figure.layout.margin.t in (TITLE_PX, TITLE_PX + HEADING_PX):  # not the user's own
            layout["margin.t"] = margin_px
        if self.figure.layout.height in (None, self._height):  # otherwise the user has chosen one
            self._height = layout["height"] = total + margin_px + AXIS_PX + 2
        for number, height, gap in zip(self._numbers, heights, gaps, strict=True):
            layout[f"yaxis{number}.domain"] = [(top - height) / total, top / total]
            top -= height + gap
        return layout

    def _put_traces(self, wanted: dict[str, tuple[str, Trace]]) -> None:
        """Add, remove and fill the figure's own traces, which are known by their `meta`."""
        figure = self.figure
        kept = [
            existing
            for existing in figure.data
            if existing.meta in wanted or not str(existing.meta).startswith(OWN)
        ]
        if len(kept) < len(figure.data):
            figure.data = kept
            self._latest = {
                key: value for key, value in self._latest.items() if key in (*wanted, "layout")
            }
        places = {drawn.meta: place for place, drawn in enumerate(kept)}
        for mark, (number, trace) in wanted.items():
            if mark not in places:
                places[mark] = len(figure.data)
                axes = {"xaxis": f"x{number}", "yaxis": f"y{number}"}
                figure.add_trace({**trace.style, **axes, "name": trace.name, "meta": mark})
                self._latest[mark] = {}
            if changes := self._changes(mark, trace.data):
                figure.plotly_restyle(
                    {path: [value] for path, value in changes.items()}, places[mark]
                )

    def _changes(self, owner: str, props: Props) -> Props:
        """The properties that changed, since plotly is slow to set even an unchanged one."""
        before, self._latest[owner] = self._latest.get(owner, {}), props
        return {
            path: value
            for path, value in props.items()
            if isinstance(value, np.ndarray) or value != before.get(path)
        }


def static_figure(panel: Panel, run: Run, at_ms: float | None) -> Figure:
    """A figure of this panel at a moment of a run, or at its end, with the time in its title."""
    require_run(run)
    view = run.view if at_ms is None else run.trace.view_at(at_ms)
    drawn = PanelFigure(panel)
    drawn.update(Frame(view=view, trace=run.trace, end_ms=view.at_ms), None)
    title = drawn.figure.layout.annotations[0]
    title.text = title.text.replace("</b>", f" at {view.at_ms:,.0f} ms</b>", 1)
    return drawn.figure


def boxes(name: str, shown: Sequence[Box], height: float, **style: object) -> Trace:
    """Boxes of this height as one trace. Plotly leaves out a text that does not fit its box."""
    look = {
        "type": "bar",
        "orientation": "h",
        "textposition": "inside",
        "insidetextanchor": "middle",
        "textangle": 0,
        "textfont": {"size": TEXT_PX},
        "hoverinfo": "text",
        "marker": {"line": {"width": 0}},
    }
    data = {
        "width": height,
        "y": [box.y for box in shown],
        "base": [box.left for box in shown],
        "x": [box.right - box.left for box in shown],
        "text": [box.text for box in shown],
        "hovertext": [box.hover for box in shown],
        "marker.color": [box.fill for box in shown],
        "textfont.color": [box.ink for box in shown],
    }
    return Trace(name, look | style, data)


def server_rows(labels: list[str]) -> Props:
    """An axis with a row for each server, from top to bottom."""
    rows = len(labels)
    return {"range": [rows - 0.5, -0.5], "tickvals": list(range(rows)), "ticktext": labels}


def cell_table(view: ClusterView, cells: Sequence[Struct], types: dict[str, str]) -> pd.DataFrame:
    """A row for each cell, after the time of the view."""
    rows = [(view.at_ms, *astuple(cell)) for cell in cells]
    return pd.DataFrame(rows, columns=["at_ms", *types]).astype({"at_ms": "float64", **types})


def pale(colour: str, opacity: float) -> str:
    """A colour such as "#56b4e9", through which the page shows."""
    red, green, blue = bytes.fromhex(colour[1:])
    return f"rgba({red}, {green}, {blue}, {opacity:g})"
