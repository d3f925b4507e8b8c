"""The timeline as a static SVG, for where no script runs: a saved notebook, GitHub, or print."""

from collections.abc import Iterator
from html import escape

from raftcore.vocabulary.basic_types import Term
from widgets.models.timeline import GLYPHS, LOOKS, Bar, Drawing, Point
from widgets.palette import term_colours
from widgets.views.svg import BAD, INK, SOFT, attributes, box, picture, text

WIDTH = 1_120
LEFT = 58
AXIS = 16
LETTER = 6.8
TICKS = 5


def timeline_svg(drawing: Drawing, begin_ms: float, end_ms: float) -> str:
    return StaticTimeline(begin_ms, max(end_ms, begin_ms + 1)).svg(drawing)


class StaticTimeline:
    """Paints one window of time."""

    def __init__(self, begin_ms: float, end_ms: float) -> None:
        self._begin_ms = begin_ms
        self._end_ms = end_ms

    def svg(self, drawing: Drawing) -> str:
        """The whole picture, with the names of the lanes at the left and the time below."""
        names = (text(LEFT - 6, y + 4, name, size=11, anchor="end") for name, y in drawing.lanes)
        bars = (shape for bar in drawing.bars if self._is_visible(bar) for shape in self._bar(bar))
        points = (
            self._point(point)
            for point in drawing.points
            if self._begin_ms <= point.at_ms <= self._end_ms
        )
        return picture(
            WIDTH, drawing.height + AXIS, *names, *bars, *points, *self._ticks(drawing.height + 12)
        )

    def _x(self, at_ms: float | None) -> float:
        share = 1.0 if at_ms is None else (at_ms - self._begin_ms) / (self._end_ms - self._begin_ms)
        return LEFT + min(max(share, 0.0), 1.0) * (WIDTH - LEFT - 4)

    def _is_visible(self, bar: Bar) -> bool:
        return bar.begin_ms <= self._end_ms and (bar.end_ms is None or bar.end_ms >= self._begin_ms)

    def _bar(self, bar: Bar) -> Iterator[str]:
        x = self._x(bar.begin_ms)
        width = max(self._x(bar.end_ms) - self._x(bar.begin_ms), 1)
        shape = box(x, bar.top, width, bar.height, **paint(bar.look, bar.term))
        yield f"<g><title>{escape(bar.title)}</title>{shape}</g>"
        label = next((label for label in bar.labels if len(label) * LETTER + 10 < width), "")
        if label:
            yield text(
                x + 6,
                bar.top + bar.height / 2 + 4,
                label,
                size=11,
                fill=colour(LOOKS[bar.look][1], bar.term),
                anchor="start",
            )

    def _point(self, point: Point) -> str:
        place = f'transform="translate({self._x(point.at_ms):.1f} {point.y:g})"'
        look = attributes(paint(point.look))
        title = f"<title>{escape(point.title)}</title>"
        return f'<path {place} d="{GLYPHS[point.glyph]}"{look}>{title}</path>'

    def _ticks(self, y: float) -> Iterator[str]:
        for number in range(TICKS):
            at_ms = self._begin_ms + number * (self._end_ms - self._begin_ms) / (TICKS - 1)
            anchor = {0: "start", TICKS - 1: "end"}.get(number, "middle")
            yield text(self._x(at_ms), y, f"{at_ms:,.0f} ms", size=11, fill=SOFT, anchor=anchor)


def paint(look: str, term: Term = 0) -> dict[str, object]:
    """The SVG attributes of a look, with colours that are right on white."""
    return {name: colour(value, term) for name, value in LOOKS[look][0].items()}


def colour(name: str, term: Term) -> str:
    """Resolve a colour's name. Other values are returned unchanged."""
    fill, ink = term_colours(term)
    return {"ink": INK, "soft": SOFT, "bad": BAD, "term": fill, "term-ink": ink}.get(name, name)
