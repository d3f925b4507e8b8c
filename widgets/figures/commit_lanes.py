"""The lanes of the figure `commit_index`, as plotly traces below its lines."""

from collections.abc import Iterator, Mapping
from itertools import accumulate

from msgspec import Struct

from widgets.figure_colours import CLEAR, FAINT, GRID, INK, RED, SHADE
from widgets.figures.canvas import Props, Span, plain
from widgets.figures.panels import SMALLEST_TEXT_PX, PlotlyTrace, Rectangle, Room, boxes
from widgets.palette import MID, ON_DEEP, term_deep, term_tint, translucent
from widgets.view_data.series import TimelineSeries
from widgets.views.commit_plot.commit_lanes import (
    CommitLane,
    LanePeriod,
    commit_lanes,
    end_of,
    outage_spans,
    periods_between,
    row_count,
    server_periods,
)
from widgets.views.commit_plot.constants import SWATCH_PX
from widgets.views.commit_plot.plot_labels import (
    ROW_PX,
    PlacedBar,
    lane_name,
    place_bars,
    place_key,
    range_text,
)

LANE_PX = 17
GAP_PX = 6
"""The gap between the lines and the lanes."""

BAR_SHARE = 0.84
"""A bar has this share of its row's height."""

MAX_PERIODS = 30
"""The maximum number of periods in a lane. More would be unreadable and slow to draw."""

OMISSION = "earlier leaders and faults are not shown"
SPACE = "\N{NO-BREAK SPACE}"


class Paint(Struct, frozen=True):
    """The colours of a bar, and of the text in it."""

    fill: str
    outline: str
    ink: str


LINK_PAINT = Paint(CLEAR, translucent(RED, 50), INK)
PAINTS = {
    "created": Paint(MID, MID, INK),
    "link": LINK_PAINT,
    "fault": LINK_PAINT,
    "cut": Paint(CLEAR, RED, RED),
    "paused": Paint(SHADE, MID, INK),
    "down": Paint(GRID, FAINT, INK),
}


class Label(Struct, frozen=True):
    """A text. `position` is plotly's name for the side of (x, y) on which it stands."""

    x: float
    y: float
    words: str
    position: str = "middle right"
    ink: str = INK


class LaneTraces:
    """The lanes up to `now_ms`, below lines that fill `y_span` of the y axis."""

    def __init__(
        self,
        series: TimelineSeries,
        now_ms: float,
        time_span: Span,
        y_span: Span,
        units_per_px: float,
        room: Room,
    ) -> None:
        self._now_ms = now_ms
        self._from_ms = time_span[0]
        self._to_ms = min(time_span[1], now_ms)
        self._axis_ms = time_span[1] - time_span[0]
        self._y_span = y_span
        self._text_scale = room.text_px / SMALLEST_TEXT_PX
        self._since_ms = _complete_since_ms(series, self._from_ms, self._to_ms)
        self._omits_periods = self._since_ms > max(self._from_ms, 0)
        self.lanes = commit_lanes(series, self._since_ms, self._to_ms)
        rows = list(accumulate(map(row_count, self.lanes), initial=int(self._omits_periods)))
        # One row is reserved, so that the first leader does not move the lines.
        self.height_px = GAP_PX + room.scaled(LANE_PX) * max(rows[-1], 1)
        self._row_height = room.scaled(LANE_PX) * units_per_px
        self._top = y_span[0] - GAP_PX * units_per_px
        middles = [self._top - (row - 0.5) * self._row_height for row in rows[1:]]
        self._lanes_by_y = dict(zip(middles, self.lanes, strict=True))

    def traces(self, width_px: int) -> Iterator[PlotlyTrace]:
        """The shade of outages and the lanes, on a time axis of this width."""
        floor, top = self._y_span
        shades = [
            self._box((floor + top) / 2, span, fill=SHADE) for span in outage_spans(self.lanes)
        ]
        yield boxes("outages", shades, top - floor, hoverinfo="skip")
        yield from self._bars(self._axis_ms / max(width_px, 1) * self._text_scale)
        names = [
            Label(self._from_ms, y, lane["servers"][0] + SPACE, "middle left")
            for y, lane in self._lanes_by_y.items()
            if row_count(lane) == 1
        ]
        yield _text_trace("names of lanes", names)

    def index_labels(self, commits: Mapping[str, int], end_ms: float) -> PlotlyTrace:
        """Each lane's commit index, and the texts that have a row of their own."""
        texts = []
        for y, lane in self._lanes_by_y.items():
            indexes = [commits[name] for name in lane["servers"] if name in commits]
            texts.append(Label(end_ms, y, SPACE + range_text(indexes)))
            if row_count(lane) > 1:
                texts.append(Label(self._from_ms, y + self._row_height, lane_name(lane["servers"])))
        if self._omits_periods:
            texts.append(Label(self._from_ms, self._top - self._row_height / 2, OMISSION))
        return _text_trace("notes of lanes", texts)

    def _box(self, y: float, span: Span, **looks: str) -> Rectangle:
        return Rectangle(y, span[0], min(span[1], self._to_ms), **looks)

    def _span(self, bar: PlacedBar) -> Span:
        return bar.period["begin_ms"], min(end_of(bar.period), self._to_ms)

    def _bars(self, pixel_ms: float) -> Iterator[PlotlyTrace]:
        """The bars on their tracks, with labels and a key. A pixel stands for `pixel_ms`.

        The pixels only choose the labels. All places are times, which hold at any width and zoom.
        """

        def x(at_ms: float) -> float:
            return (min(at_ms, self._to_ms) - self._since_ms) / pixel_ms

        def time_ms(x: float) -> float:
            return self._since_ms + x * pixel_ms

        width = x(self._to_ms)
        bars = []
        tooltips = []
        for y, lane in self._lanes_by_y.items():
            for bar in place_bars(lane["bars"], x, width, self._now_ms):
                bars.append((y, bar))
                wide_span = time_ms(bar.left), time_ms(bar.right)
                tooltips.append(self._box(y, wide_span, hover=self._hover(lane, bar.period)))
        height = BAR_SHARE * self._row_height
        span = self._since_ms, self._to_ms
        tracks = [self._box(y, span, fill=SHADE) for y in self._lanes_by_y]
        yield boxes("lanes", tracks, height, hoverinfo="skip")
        yield self._painted_bars(bars, height)
        yield boxes("leaders and faults", tooltips, height)
        yield self._spare_labels(bars)
        # Plotly would remove an empty label, and not draw it again once the bar has grown.
        yield _text_trace("labels", [self._label(y, bar) for y, bar in bars if bar.label])
        row_height = ROW_PX * self._row_height / LANE_PX
        samples = [
            (time_ms(sample.right), self._y_span[1] - (row + 0.5) * row_height, sample)
            for row, sample in place_key([bar for _, bar in bars], width)
        ]
        yield _key_trace(samples)

    def _painted_bars(self, bars: list[tuple[float, PlacedBar]], height: float) -> PlotlyTrace:
        """The bars at their true times. The briefest are only an outline, and lie on top."""
        bars = sorted(bars, key=lambda y_and_bar: y_and_bar[1].left - y_and_bar[1].right)
        rectangles = [self._box(y, self._span(bar), fill=_paint(bar).fill) for y, bar in bars]
        trace = boxes("bars", rectangles, height, marker={"line": {"width": 1}}, hoverinfo="skip")
        trace.data["marker.line.color"] = [_paint(bar).outline for _, bar in bars]
        return trace

    def _spare_labels(self, bars: list[tuple[float, PlacedBar]]) -> PlotlyTrace:
        """Names for the bars without a label, which plotly shows if a width or a zoom has room."""
        rectangles = [
            self._box(y, self._span(bar), text=plain(bar.name), ink=_paint(bar).ink)
            for y, bar in bars
            if not bar.label
        ]
        # Plotly asks for more height around a text than a lane has.
        height = 2 * self._row_height
        return boxes("spare labels", rectangles, height, insidetextanchor="start", hoverinfo="skip")

    def _label(self, y: float, bar: PlacedBar) -> Label:
        begin_ms, end_ms = self._span(bar)
        ink = _paint(bar).ink
        if bar.contains_label and bar.has_words:
            return Label(begin_ms, y, SPACE + bar.label, ink=ink)
        if bar.contains_label:
            return Label((begin_ms + end_ms) / 2, y, bar.label, "middle center", ink)
        ink = RED if ink == RED else INK
        if bar.label_x < bar.left:
            return Label(begin_ms, y, bar.label + SPACE, "middle left", ink)
        return Label(end_ms, y, SPACE + bar.label, ink=ink)

    def _hover(self, lane: CommitLane, bar: LanePeriod) -> str:
        """The periods that hold where a bar begins. An edge of the view is not a beginning."""
        rows = []
        for period in periods_between(lane["periods"], bar["begin_ms"], bar["begin_ms"]) or [bar]:
            row = plain(f"{' '.join(lane['servers'])} {period['labels'][0]}")
            if period["begin_ms"] > self._since_ms:
                row += f" from {period['begin_ms']:,.0f} ms"
            if end_of(period) <= self._now_ms:
                row += f" until {end_of(period):,.0f} ms"
            rows.append(row)
        return "<br>".join(rows)


def _complete_since_ms(series: TimelineSeries, from_ms: float, to_ms: float) -> float:
    """The moment from which all periods are known, and few enough to draw."""
    omitted_starts_ms = [
        period["begin_ms"]
        for periods in server_periods(series, from_ms, to_ms).values()
        for period in periods[:-MAX_PERIODS]
    ]
    return min(max(from_ms, series.since_ms, *omitted_starts_ms), to_ms)


def _paint(bar: PlacedBar) -> Paint:
    """A leader has its term's deep colour, or its tint while it has a fault."""
    kind = bar.period["kind"]
    term = bar.period["term"]
    if term is None:
        return PAINTS[kind]
    if kind == "leads":
        return Paint(term_deep(term), term_deep(term), ON_DEEP)
    return Paint(term_tint(term), PAINTS[kind].outline, INK)


def _text_trace(name: str, labels: list[Label]) -> PlotlyTrace:
    style = {"type": "scatter", "mode": "text", "cliponaxis": False, "hoverinfo": "skip"}
    props: Props = {
        "x": [label.x for label in labels],
        "y": [label.y for label in labels],
        "text": [plain(label.words) for label in labels],
        "textposition": [label.position for label in labels],
        "textfont.color": [label.ink for label in labels],
    }
    return PlotlyTrace(name, style, props)


def _key_trace(samples: list[tuple[float, float, PlacedBar]]) -> PlotlyTrace:
    """A square and a name for each sample, which comes with its x and y."""
    trace = _text_trace("key", [Label(x, y, SPACE + sample.label) for x, y, sample in samples])
    marker = {"symbol": "square", "size": SWATCH_PX, "line": {"width": 1}}
    trace.style.update(mode="markers+text", marker=marker)
    trace.data["marker.color"] = [_paint(sample).fill for _, _, sample in samples]
    trace.data["marker.line.color"] = [_paint(sample).outline for _, _, sample in samples]
    return trace
