"""A figure of panels, each of which draws a moment of a run.

A static figure is updated once, and a live plot again and again. An update changes only data, so
the styles that the user gave the figure stay. Panels return plain data, since plotly's validation
of a whole figure would take longer than all other work of a frame.

An elastic panel, such as the logs, uses extra height to show more content. Outside `run.trace`,
"trace" is plotly's word for one series of points or bars.
"""

from abc import ABC, abstractmethod
from bisect import bisect_right
from collections.abc import Sequence
from typing import ClassVar

import numpy as np
import pandas as pd
import plotly.graph_objects as go
import plotly.io as pio
from msgspec import Struct
from msgspec.structs import replace

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from widgets.figure_colours import CLEAR, INK
from widgets.figures.canvas import BARS, TEMPLATE, Figure, Props, Span
from widgets.figures.value_axis import ValueAxis
from widgets.play.frame import Frame
from widgets.size_limit import require_drawable
from widgets.view_data.samples import Sample

TITLE_PX = 22
AXIS_PX = 22
GAP_PX = 2  # below each panel
LEFT_PX = 56
RIGHT_PX = 8
INDENT_PX = 4  # of titles
HEADING_PX = 48  # for a title that the user gives the whole figure
DEFAULT_WIDTH_PX = 500
"""Half of a notebook. A static figure is laid out for this width, since it can't know its own."""

SIDE_BY_SIDE_FROM_PX = 700
COLUMNS = (0.0, 0.55), (0.57, 1.0)
"""The edges of two panels side by side, in shares of the width."""
CORNER_PX = 16  # keeps the right panel's title below a live plot's time and buttons

SHORT_TOP_SHARE = 0.64
"""The logs' share of the free height in a short figure. They need a row for each server too."""

SMALLEST_TEXT_PX = 11
LARGER_TEXT_FROM_PX = 520, 800, 1_100
"""The widths of a figure at which its text grows by a pixel."""

CHARACTER_EM = 0.64
"""Python can't measure text. This is a digit's width in a wide font; most letters take less."""

OWN_PREFIX = "panel"
"""The start of the `meta` of each trace that updates change. The user may add other traces."""

LAYOUT: Props = {
    "template": TEMPLATE,
    "showlegend": False,
    "margin": {"autoexpand": False},
    **BARS,
    "uirevision": OWN_PREFIX,  # a constant value keeps the zoom across updates
}
CAPTION: Props = {
    "xref": "paper",
    "xanchor": "left",
    "y": 1,
    "yanchor": "bottom",
    "align": "left",
    "showarrow": False,
    "text": "",
}
FIXED_AXIS: Props = {"fixedrange": True, "showgrid": False, "tickangle": 0}


class Room(Struct, frozen=True):
    """The width of a figure, and the size of its text.

    Attributes:
        height_px: The maximum height of an elastic or only panel; None without a set height.
        shares_row: Whether the panel stands beside another. Then the width is its own.
        is_short: Whether the panels must save height, so that the figure fits a low window.
        value_axis: The user's choices for the y axis of the lowest panel.
    """

    width_px: int
    text_px: float
    height_px: int | None = None
    shares_row: bool = False
    is_short: bool = False
    value_axis: ValueAxis = ValueAxis()

    @property
    def line_px(self) -> int:
        """The height of a line of text."""
        return round(1.3 * self.text_px)

    def characters_in(self, width_px: float) -> int:
        return max(int(width_px / (CHARACTER_EM * self.text_px)), 1)

    def scaled(self, length_px: int) -> int:
        """Enlarge a length that suits the smallest text in proportion to the present text size."""
        return round(length_px * self.text_px / SMALLEST_TEXT_PX)


class PlotlyTrace(Struct, frozen=True):
    """A plotly trace.

    Attributes:
        style: The properties that are set only once, so that the user can change them.
        data: The properties that each update sets, by plotly's path, such as "marker.color".
        key: Identifies the trace in its panel, if the name comes from the user and may not do so.
    """

    name: str
    style: Props
    data: Props
    key: str = ""


class PanelDrawing(Struct, frozen=True, kw_only=True):
    """A panel at one moment.

    Attributes:
        height_px: The panel's height, without its title and its axis.
        right_px: The right margin.
        xaxis, yaxis: Updates to the axes.
        problem: An error to show, or "".
    """

    title: str
    height_px: int
    right_px: int = RIGHT_PX
    traces: list[PlotlyTrace] = []
    xaxis: Props = {}
    yaxis: Props = {}
    problem: str = ""


class Rectangle(Struct, frozen=True):
    """A rectangle from `left` to `right` around the height `y`, in the units of the axes."""

    y: float
    left: float
    right: float
    text: str = ""
    hover: str = ""
    fill: str = CLEAR
    ink: str = INK


class Panel(ABC):
    """One part of a figure. In the figure's table, its rows have `name` in the column `part`."""

    name: str
    samples: Sequence[Sample] = ()
    """The samples of the latest drawing, if it has lines over time."""
    is_elastic: ClassVar[bool] = False
    """Whether the panel uses extra height to show more content, instead of being stretched."""
    left_px: ClassVar[int] = LEFT_PX
    axis_px: ClassVar[int] = AXIS_PX
    xaxis: ClassVar[Props] = FIXED_AXIS
    yaxis: ClassVar[Props] = FIXED_AXIS

    @abstractmethod
    def draw(self, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        """Draw a frame. `zoom` is the time span to show, or None for the whole run."""

    @abstractmethod
    def table(self, view: ClusterView) -> pd.DataFrame:
        """The data of the latest drawing, which showed `view`."""

    def forget(self) -> None:  # noqa: B027  most panels keep nothing
        """Release the run's events."""


class PanelFigure:
    """A figure with panels from top to bottom, each as high as its content needs.

    In a wide figure, two elastic panels at the top stand side by side.
    """

    def __init__(self, *panels: Panel) -> None:
        self._panels = panels
        self._axis_suffixes = [*map(str, range(len(panels), 1, -1)), ""]
        """Each panel's suffix in plotly's axis names, such as "3", "2", and "" for the lowest."""
        self._text_px: float | None = None
        """The font size that an update set last. Any other size in the figure is the user's."""
        self._view = ClusterView(at_ms=0.0, servers={})
        """The moment that the latest update showed."""
        self._latest_props: dict[str, Props] = {}
        """The properties that the latest update set. The keys are "layout" and the traces' `meta`.

        `meta` is a free property of a plotly trace, which we use as its id.
        """
        self._left_px = min(panel.left_px for panel in panels)
        self.figure: Figure = go.Figure(layout=LAYOUT)
        self.figure.layout.margin.l = self._left_px
        for panel, suffix in zip(panels, self._axis_suffixes, strict=True):
            x = f"x{suffix}"
            y = f"y{suffix}"
            self.figure.layout[f"xaxis{suffix}"] = {**panel.xaxis, "anchor": y}
            self.figure.layout[f"yaxis{suffix}"] = {**panel.yaxis, "anchor": x}

    def update(
        self,
        frame: Frame,
        zoom: Span | None,
        width_px: int | None = None,
        height_px: int | None = None,
        max_height_px: int | None = None,
    ) -> str:
        """Put this frame into the figure. Returns what went wrong in the user's function, or "".

        The figure fills `height_px`. Without a set height, it tries to stay within `max_height_px`.
        """
        self._put_titles()
        if height_px is None and not self._is_automatic("height"):
            height_px = int(self.figure.layout.height)
        room = self._fit_text(width_px, is_short=height_px is None and max_height_px is not None)
        zoom = self._time_span(zoom, frame.end_ms)
        limit_px = max_height_px if room.is_short else height_px
        if limit_px is None:
            drawings = [self._draw(panel, frame, zoom, room) for panel in self._panels]
        else:
            drawings = self._draw_within(limit_px, frame, zoom, room)
        layout = self._arrange(drawings, room, height_px)
        self._view = frame.view
        traces: dict[str, tuple[str, PlotlyTrace]] = {}
        for place, (panel, drawing) in enumerate(zip(self._panels, drawings, strict=True)):
            suffix = self._axis_suffixes[place]
            for axis, props in (("xaxis", drawing.xaxis), ("yaxis", drawing.yaxis)):
                layout |= {f"{axis}{suffix}.{path}": value for path, value in props.items()}
            for trace in drawing.traces:
                traces[f"{OWN_PREFIX} {panel.name} {trace.key or trace.name}"] = suffix, trace
        self.figure.plotly_relayout(self._record_changes("layout", layout))
        self._put_traces(traces)
        return " ".join(drawing.problem for drawing in drawings if drawing.problem)

    @property
    def samples(self) -> list[Sample]:
        """The samples that the lines of the latest update show."""
        return [sample for panel in self._panels for sample in panel.samples]

    def to_json(self) -> str:
        return str(pio.to_json(self.figure, validate=False))

    def table(self) -> pd.DataFrame:
        """The data of the latest update. With several panels, the column `part` names each."""
        view = self._view
        if len(self._panels) == 1:
            return self._panels[0].table(view)
        parts = {panel.name: panel.table(view) for panel in self._panels}
        table = pd.concat(parts, names=["part"]).reset_index("part").reset_index(drop=True)
        first_columns = ["at_ms", "server", "commit_index", "command", "key", "value"]
        return table[[*first_columns, *table.columns.drop(first_columns)]]

    def forget(self) -> None:
        for panel in self._panels:
            panel.forget()

    def _put_titles(self) -> None:
        """Make the panels' titles the first annotations, also if the user has removed them."""
        annotations = self.figure.layout.annotations
        names = [f"{OWN_PREFIX} {panel.name}" for panel in self._panels]
        if [note.name for note in annotations[: len(names)]] == names:
            return
        caption = {**CAPTION, "xshift": INDENT_PX - self._left_px}
        titles = [
            {**caption, "name": name, "yref": f"y{suffix} domain"}
            for name, suffix in zip(names, self._axis_suffixes, strict=True)
        ]
        user_notes = [note for note in annotations if note.name not in names]
        self.figure.layout.annotations = [*titles, *user_notes]
        self._latest_props["layout"] = {
            path: value
            for path, value in self._latest_props.get("layout", {}).items()
            if not path.startswith("annotations")
        }

    def _fit_text(self, width_px: int | None, *, is_short: bool) -> Room:
        """Give the text the size for this width. A width or a size that the user chose stays."""
        layout = self.figure.layout
        width_px = int(layout.width or width_px or DEFAULT_WIDTH_PX)
        text_px = SMALLEST_TEXT_PX + bisect_right(LARGER_TEXT_FROM_PX, width_px)
        if is_short and width_px < SIDE_BY_SIDE_FROM_PX:
            text_px = SMALLEST_TEXT_PX
        is_size_automatic = layout.font.size in (None, self._text_px)
        if is_size_automatic and layout.font.size != text_px:
            layout.font.size = text_px
            self._text_px = text_px
        return Room(width_px, layout.font.size, is_short=is_short, value_axis=self._value_axis())

    def _value_axis(self) -> ValueAxis:
        axis = ValueAxis.of(self.figure, OWN_PREFIX)
        if self._is_automatic("yaxis.range") or self.figure.layout.yaxis.autorange is True:
            return replace(axis, limits=(None, None))
        return axis

    def _time_span(self, zoom: Span | None, end_ms: float) -> Span | None:
        """The range that the user has given the time axis, or else `zoom`."""
        axis = self.figure.layout.xaxis
        if axis.range is None or axis.autorange is True:
            return zoom
        from_ms, to_ms = sorted([axis.range[0] or 0.0, axis.range[1] or end_ms])
        return from_ms, to_ms

    def _columns(self, room: Room) -> dict[Panel, Span]:
        """The panels that stand side by side, with their edges."""
        pair = [panel for panel in self._panels[:2] if panel.is_elastic]
        if room.width_px < SIDE_BY_SIDE_FROM_PX or len(pair) < len(COLUMNS):
            return {}
        return dict(zip(pair, COLUMNS, strict=True))

    def _draw(self, panel: Panel, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        columns = self._columns(room)
        if panel in columns:
            left, right = columns[panel]
            room = replace(room, width_px=round((right - left) * room.width_px), shares_row=True)
        return panel.draw(frame, zoom, room)

    def _draw_within(
        self, height_px: int, frame: Frame, zoom: Span | None, room: Room
    ) -> list[PanelDrawing]:
        """Draw all panels. The elastic ones share the height that the others leave free."""
        elastic_panels = [panel for panel in self._panels if panel.is_elastic]
        free_px = height_px - self._heading_px(room) - (TITLE_PX + GAP_PX) * len(self._panels)
        if len(self._panels) == 1 and not elastic_panels:
            room = replace(room, height_px=free_px - self._panels[0].axis_px)
        drawings = {
            panel: panel.draw(frame, zoom, room)
            for panel in self._panels
            if panel not in elastic_panels
        }
        free_px -= sum(drawing.height_px + panel.axis_px for panel, drawing in drawings.items())
        if self._columns(room):
            row = replace(room, height_px=free_px + TITLE_PX + GAP_PX)
            drawings |= {panel: self._draw(panel, frame, zoom, row) for panel in elastic_panels}
            return [drawings[panel] for panel in self._panels]
        for place, panel in enumerate(elastic_panels):
            share_px = free_px // (len(elastic_panels) - place)
            if room.is_short and place == 0:
                share_px = round(SHORT_TOP_SHARE * free_px)
            drawings[panel] = panel.draw(frame, zoom, replace(room, height_px=share_px))
            free_px -= drawings[panel].height_px
        # The first elastic panel takes the height that the last one has left, or gives up some.
        if len(elastic_panels) > 1 and not 0 <= free_px <= room.line_px:
            first_panel = elastic_panels[0]
            share_px = drawings[first_panel].height_px + free_px
            drawings[first_panel] = first_panel.draw(frame, zoom, replace(room, height_px=share_px))
        return [drawings[panel] for panel in self._panels]

    def _heading_px(self, room: Room) -> int:
        if self.figure.layout.title.text:
            return HEADING_PX
        return CORNER_PX if self._columns(room) else 0

    def _arrange(self, drawings: list[PanelDrawing], room: Room, height_px: int | None) -> Props:
        """The size of the figure, and the places of the panels with their titles."""
        right_px = min(drawing.right_px for drawing in drawings)
        area_px = max(room.width_px - self._left_px - right_px, 1)
        layout: Props = {"margin.r": right_px, "uniformtext.minsize": room.text_px}
        spans: list[Span] = []  # in pixels below the first title
        used_px = 0
        columns = self._columns(room)
        for place, (panel, drawing) in enumerate(zip(self._panels, drawings, strict=True)):
            layout[f"annotations[{place}].text"] = drawing.title
            layout[f"annotations[{place}].font.size"] = room.text_px + 1
            left = (panel.left_px - self._left_px) / area_px
            right = 1 - (drawing.right_px - right_px) / area_px
            # However wide the margins are, the panel keeps a tenth of the width.
            edges = columns.get(panel, (min(left, 0.4), max(right, 0.5)))
            layout[f"xaxis{self._axis_suffixes[place]}.domain"] = list(edges)
            layout[f"annotations[{place}].x"] = edges[0] if panel in columns else 0
            top_px = used_px + TITLE_PX if place and panel not in columns else 0
            bottom_px = top_px + max(drawing.height_px, 1)
            spans.append((top_px, bottom_px))
            used_px = max(used_px, bottom_px + panel.axis_px + GAP_PX)
        title_px = TITLE_PX + self._heading_px(room)
        spare_px = max((height_px or 0) - title_px - used_px, 0)
        used_px += spare_px
        # Spare height stretches the last panel, or else goes to the bottom margin.
        if not self._panels[-1].is_elastic:
            top, bottom = spans[-1]
            spans[-1] = top, bottom + spare_px
        # Text is in the margins, which keep their size if the browser stretches the figure.
        last_px = spans[-1][1]
        for suffix, span in zip(self._axis_suffixes, spans, strict=True):
            # A domain is in shares of the plotting area, measured from the bottom.
            domain = [(last_px - edge) / last_px for edge in reversed(span)]
            layout[f"yaxis{suffix}.domain"] = domain
        lengths = {
            "margin.t": title_px,
            "margin.b": used_px - last_px,
            "height": title_px + used_px,
        }
        return layout | {path: px for path, px in lengths.items() if self._is_automatic(path)}

    def _is_automatic(self, path: str) -> bool:
        """Whether an update may set this property of the layout: the user has not changed it."""
        value = self.figure.layout[path]
        if isinstance(value, tuple):  # plotly takes a list, and returns a tuple
            value = list(value)
        return value in (None, self._latest_props.get("layout", {}).get(path))

    def _put_traces(self, traces: dict[str, tuple[str, PlotlyTrace]]) -> None:
        """Add, remove and fill the figure's own traces.

        `traces` maps each trace's `meta`, which identifies it, to its axes' suffix and the trace.
        """
        figure = self.figure
        kept_traces = [
            plotly_trace
            for plotly_trace in figure.data
            if plotly_trace.meta in traces or not str(plotly_trace.meta).startswith(OWN_PREFIX)
        ]
        if len(kept_traces) < len(figure.data):
            figure.data = kept_traces
            self._latest_props = {
                key: value
                for key, value in self._latest_props.items()
                if key in (*traces, "layout")
            }
        positions = {kept_trace.meta: place for place, kept_trace in enumerate(kept_traces)}
        for meta, (suffix, trace) in traces.items():
            if meta not in positions:
                positions[meta] = len(figure.data)
                axes = {"xaxis": f"x{suffix}", "yaxis": f"y{suffix}"}
                figure.add_trace({**trace.style, **axes, "name": trace.name, "meta": meta})
                self._latest_props[meta] = {}
            changes = self._record_changes(meta, trace.data)
            if changes:
                figure.plotly_restyle(
                    {path: [value] for path, value in changes.items()}, positions[meta]
                )

    def _record_changes(self, owner: str, props: Props) -> Props:
        """Remember `props`, and return the changed ones: plotly is slow to set any property."""
        previous_props = self._latest_props.get(owner, {})
        self._latest_props[owner] = props
        return {
            path: value
            for path, value in props.items()
            if isinstance(value, np.ndarray) or value != previous_props.get(path)
        }


def static_figure(panel: Panel, run: Run, at_ms: float | None) -> Figure:
    """A figure of this panel at a moment of a run, or at its end, with the time in its title."""
    require_drawable(run)
    view = run.view
    # As in a lab, a moment that the run has not reached means its end.
    if at_ms is not None and run.trace.intended_time(at_ms) < view.at_ms:
        view = run.trace.view_at(at_ms)
    panel_figure = PanelFigure(panel)
    panel_figure.update(Frame(view=view, trace=run.trace, end_ms=view.at_ms), None)
    title = panel_figure.figure.layout.annotations[0]
    title.text = title.text.replace("</b>", f" at {view.at_ms:,.0f} ms</b>", 1)
    return panel_figure.figure


def boxes(
    name: str, rectangles: Sequence[Rectangle], height: float, **style: object
) -> PlotlyTrace:
    """Boxes of this height as one trace. Plotly leaves out a text that does not fit its box."""
    base_style = {
        "type": "bar",
        "orientation": "h",
        "textposition": "inside",
        "insidetextanchor": "middle",
        "textangle": 0,
        "hoverinfo": "text",
        "marker": {"line": {"width": 0}},
    }
    props = {
        "width": height,
        "y": [box.y for box in rectangles],
        "base": [box.left for box in rectangles],
        "x": [box.right - box.left for box in rectangles],
        "text": [box.text for box in rectangles],
        "hovertext": [box.hover for box in rectangles],
        "marker.color": [box.fill for box in rectangles],
        "textfont.color": [box.ink for box in rectangles],
    }
    return PlotlyTrace(name, base_style | style, props)


def cell_table(view: ClusterView, cells: Sequence[Struct], types: dict[str, str]) -> pd.DataFrame:
    """A row for each cell: the time of the view, and the fields that `types` names."""
    rows = [(view.at_ms, *(getattr(cell, name) for name in types)) for cell in cells]
    return pd.DataFrame(rows, columns=["at_ms", *types]).astype({"at_ms": "float64", **types})
