"""Paints the shapes of view_data/shapes.py as SVG."""

from html import escape

from widgets.view_data.shapes import OUTLINES, Box, Colour, Disc, Picture, Text
from widgets.views.svg import ALARM, INK, LINE, PANEL, SHADE, SOFT, attributes, box, card, circle

TEXT_PX = 11
COLOURS = {
    "ink": INK,
    "soft": SOFT,
    "bad": ALARM,
    "line": LINE,
    "shade": SHADE,
    "paper": PANEL,
    "none": "none",
}


def shapes_svg(drawing: Picture) -> str:
    """The picture as a card with its title."""
    shapes = [*map(_box, drawing.boxes), *map(_disc, drawing.discs), *map(_text, drawing.texts)]
    return card(drawing.title, drawing.width, drawing.height + 4, *shapes)


def _colour(colour: Colour) -> str:
    return COLOURS.get(colour, colour)


def _box(shape: Box) -> str:
    paint: dict[str, object] = {"fill": _colour(shape.fill)}
    if shape.outline:
        outline = OUTLINES[shape.outline]
        paint |= {"stroke": _colour(outline.colour), "stroke_width": outline.width_px}
        if outline.is_dashed:
            paint["stroke_dasharray"] = "3 2"
    return box(shape.left, shape.top, shape.width, shape.height, rx=3, **paint)


def _disc(shape: Disc) -> str:
    colour = _colour(shape.colour)
    fill = colour if shape.is_filled else "none"
    return circle(shape.x, shape.y, shape.radius, fill=fill, stroke=colour)


def _text(shape: Text) -> str:
    paint: dict[str, object] = {
        "x": f"{shape.x:.1f}",
        "y": f"{shape.y + 0.35 * shape.size:.1f}",  # the baseline
        "font_size": f"{shape.size:g}",
        "fill": _colour(shape.colour),
        "text_anchor": shape.anchor,
    }
    if shape.is_struck:
        paint["text_decoration"] = "line-through"
    markup = "".join(
        f'<tspan font-weight="700">{escape(part)}</tspan>' if is_bold else escape(part)
        for part, is_bold in shape.parts
    )
    return f"<text{attributes(paint)}>{markup}</text>"
