"""Paints the shapes of view_data/shapes.py in a panel whose axes are measured in pixels."""

from abc import abstractmethod
from typing import ClassVar

from raftcore.trace.view import ClusterView
from widgets.figure_colours import CLEAR, GRID, INK, PAPER, RED, SHADE, SOFT
from widgets.figures.canvas import Props, Span, plain
from widgets.figures.panels import FIXED_AXIS, Panel, PanelDrawing, PlotlyTrace, Room
from widgets.play.frame import Frame
from widgets.view_data.shapes import OUTLINES, Box, Colour, Disc, Picture, Space, Text

COLOURS = {
    "ink": INK,
    "soft": SOFT,
    "bad": RED,
    "line": GRID,
    "shade": SHADE,
    "paper": PAPER,
    "none": CLEAR,
}
POSITIONS = {"start": "middle right", "middle": "middle center", "end": "middle left"}
SCATTER: Props = {"type": "scatter", "hoverinfo": "skip"}
LINES_GAINED = 10
"""Panels that stand side by side have this many more lines in about the same height."""


class ShapesPanel(Panel):
    """A panel that shows a `Picture`.

    It has room for `lines` lines of text. If the figure has a set height, that decides instead.
    """

    is_elastic = True
    left_px = 0
    axis_px = 0
    xaxis: ClassVar[Props] = {**FIXED_AXIS, "visible": False}
    yaxis: ClassVar[Props] = {**FIXED_AXIS, "visible": False}

    def __init__(self, lines: int) -> None:
        self._lines = lines

    @abstractmethod
    def picture(self, view: ClusterView, space: Space) -> Picture:
        """The shapes of this moment."""

    def draw(self, frame: Frame, _zoom: Span | None, room: Room) -> PanelDrawing:
        lines = self._lines + (LINES_GAINED if room.shares_row else 0)
        space = Space(
            room.width_px, room.text_px, lines, room.height_px, has_brief_notes=room.is_short
        )
        picture = self.picture(frame.view, space)
        height_px = round(picture.height)
        return PanelDrawing(
            title=f"<b>{picture.title}</b>",
            height_px=height_px,
            right_px=0,
            traces=[
                _boxes([*picture.boxes, *_note_tooltips(picture, space)]),
                *(_outlines(name, picture.boxes) for name in OUTLINES),
                _discs(picture.discs),
                _texts(picture.texts),
            ],
            xaxis={"range": [0, picture.width]},
            yaxis={"range": [height_px, 0]},
        )


def _colour(colour: Colour) -> str:
    return COLOURS.get(colour, colour)


def _note_tooltips(picture: Picture, space: Space) -> list[Box]:
    """Invisible boxes, since plotly shows a text's tooltip only near its anchor."""
    line_px = space.line_px
    return [
        Box(text.x, text.y - line_px / 2, space.inner_px, line_px, "none", hover=text.hover)
        for text in picture.texts
        if text.hover
    ]


def _boxes(boxes: list[Box]) -> PlotlyTrace:
    style = {
        "type": "bar",
        "orientation": "h",
        "hoverinfo": "text",
        "marker": {"line": {"width": 0}},
        # Plotly hides labels that don't fit, in any panel, only if the top panel's bars have text.
        "text": "\N{NO-BREAK SPACE}",
        "textposition": "inside",
    }
    props = {
        "base": [round(box.left, 1) for box in boxes],
        "x": [round(box.width, 1) for box in boxes],
        "y": [round(box.top + box.height / 2, 1) for box in boxes],
        "width": [box.height for box in boxes],
        "hovertext": [plain(box.hover) for box in boxes],
        "marker.color": [_colour(box.fill) for box in boxes],
    }
    return PlotlyTrace("boxes", style, props)


def _outlines(name: str, boxes: list[Box]) -> PlotlyTrace:
    """The borders of one kind as lines, since plotly can't dash a bar's border."""
    x = list[float | None]()
    y = list[float | None]()
    for box in boxes:
        if box.outline == name:
            left = round(box.left, 1)
            right = round(box.left + box.width, 1)
            bottom = box.top + box.height
            # Go round the four corners. None breaks the line before the next box.
            x += [left, right, right, left, left, None]
            y += [box.top, box.top, bottom, bottom, box.top, None]
    outline = OUTLINES[name]
    dash = "3px,2px" if outline.is_dashed else "solid"
    line = {"color": _colour(outline.colour), "width": outline.width_px, "dash": dash}
    return PlotlyTrace(name, {**SCATTER, "mode": "lines", "line": line}, {"x": x, "y": y})


def _discs(discs: list[Disc]) -> PlotlyTrace:
    props = {
        "x": [round(disc.x, 1) for disc in discs],
        "y": [round(disc.y, 1) for disc in discs],
        "marker.size": [2 * disc.radius for disc in discs],
        "marker.color": [_colour(disc.colour) if disc.is_filled else CLEAR for disc in discs],
        "marker.line.color": [_colour(disc.colour) for disc in discs],
    }
    style = {**SCATTER, "mode": "markers", "marker": {"opacity": 1, "line": {"width": 1}}}
    return PlotlyTrace("discs", style, props)


def _texts(texts: list[Text]) -> PlotlyTrace:
    props = {
        "x": [round(text.x, 1) for text in texts],
        # Plotly places text slightly too high.
        "y": [round(text.y + 0.1 * text.size, 1) for text in texts],
        "text": [_markup(text) for text in texts],
        "textposition": [POSITIONS[text.anchor] for text in texts],
        "textfont.size": [text.size for text in texts],
        "textfont.color": [_colour(text.colour) for text in texts],
    }
    return PlotlyTrace("texts", {**SCATTER, "mode": "text"}, props)


def _markup(text: Text) -> str:
    markup = "".join(
        f"<b>{plain(part)}</b>" if is_bold else plain(part) for part, is_bold in text.parts
    )
    return f"<s>{markup}</s>" if text.is_struck else markup
