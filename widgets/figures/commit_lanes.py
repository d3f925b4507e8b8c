"""The lanes of the figure `commit_index`, as plotly traces below its lines."""

from collections.abc import Iterator, Mapping
from itertools import accumulate

from widgets.figures.canvas import CLEAR, GREY, RED, Props, Span, plain
from widgets.figures.panels import SMALLEST_TEXT_PX, PlotlyTrace, Rectangle, Room, boxes, pale
from widgets.palette import term_tint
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
FILLS = {"created": GREY, "cut": pale(RED, 0.07), "paused": pale(GREY, 0.2), "down": "#5c6670"}
OUTLINES = {"cut": RED, "paused": GREY, "link": pale(RED, 0.4), "fault": pale(RED, 0.4)}
RED_LABELS = ("cut", "link", "fault")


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
            self._box((floor + top) / 2, span, pale(GREY, 0.1)) for span in outage_spans(self.lanes)
        ]
        yield boxes("outages", shades, top - floor, hoverinfo="skip")
        yield from self._bars(self._axis_ms / max(width_px, 1) * self._text_scale)
        names = [
            (self._from_ms, y, f"{lane['servers'][0]}\N{NO-BREAK SPACE}")
            for y, lane in self._lanes_by_y.items()
            if row_count(lane) == 1
        ]
        yield _text_trace("names of lanes", names, "middle left")

    def index_labels(self, commits: Mapping[str, int], end_ms: float) -> PlotlyTrace:
        """Each lane's commit index, and the texts that have a row of their own."""
        texts = []
        for y, lane in self._lanes_by_y.items():
            indexes = [commits[name] for name in lane["servers"] if name in commits]
            texts.append((end_ms, y, f"\N{NO-BREAK SPACE}{range_text(indexes)}"))
            if row_count(lane) > 1:
                texts.append((self._from_ms, y + self._row_height, lane_name(lane["servers"])))
        if self._omits_periods:
            texts.append((self._from_ms, self._top - self._row_height / 2, OMISSION))
        return _text_trace("notes of lanes", texts, "middle right")

    def _box(self, y: float, span: Span, fill: str, hover: str = "") -> Rectangle:
        return Rectangle(y, span[0], min(span[1], self._to_ms), hover=hover, fill=fill)

    def _bars(self, pixel_ms: float) -> Iterator[PlotlyTrace]:
        """The bars on their tracks, and their key. A pixel stands for `pixel_ms`."""

        def x(at_ms: float) -> float:
            return (min(at_ms, self._to_ms) - self._since_ms) / pixel_ms

        width = x(self._to_ms)
        bars = [
            (y, bar, self._hover(lane, bar.period))
            for y, lane in self._lanes_by_y.items()
            for bar in place_bars(lane["bars"], x, width, self._now_ms)
        ]
        height = BAR_SHARE * self._row_height
        span = self._since_ms, self._to_ms
        tracks = [self._box(y, span, pale(GREY, 0.07)) for y in self._lanes_by_y]
        yield boxes("lanes", tracks, height, hoverinfo="skip")
        yield from self._paint(("leaders and faults", "labels"), bars, height, pixel_ms)
        pixel_height = self._row_height / LANE_PX
        samples = [
            (self._y_span[1] - (row + 0.5) * ROW_PX * pixel_height, sample, sample.label)
            for row, sample in place_key([bar for _, bar, _ in bars], width)
        ]
        yield from self._paint(
            ("key", "labels of key"), samples, SWATCH_PX * pixel_height, pixel_ms
        )

    def _paint(
        self,
        names: tuple[str, str],
        bars: list[tuple[float, PlacedBar, str]],
        height: float,
        pixel_ms: float,
    ) -> Iterator[PlotlyTrace]:
        """A trace of bars and one of their labels. Each bar comes with its y and its hover text."""
        rectangles = []
        outlines = []
        labels = []
        inks = []
        for y, bar, hover in bars:
            kind = bar.period["kind"]
            term = bar.period["term"]
            fill = FILLS.get(kind, CLEAR) if term is None else term_tint(term)
            span = self._since_ms + bar.left * pixel_ms, self._since_ms + bar.right * pixel_ms
            rectangles.append(self._box(y, span, fill, hover))
            outlines.append(OUTLINES.get(kind, CLEAR))
            # Plotly would remove an empty label, and not draw it again once the bar has grown.
            if bar.label:
                labels.append((self._since_ms + bar.label_x * pixel_ms, y, bar.label))
                ink = RED if kind in RED_LABELS and term is None else GREY
                inks.append("white" if kind == "down" and bar.contains_label else ink)
        bar_trace = boxes(names[0], rectangles, height, marker={"line": {"width": 1}})
        bar_trace.data["marker.line.color"] = outlines
        yield bar_trace
        label_trace = _text_trace(names[1], labels, "middle right")
        label_trace.data["textfont.color"] = inks
        yield label_trace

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


def _text_trace(name: str, texts: list[tuple[float, float, str]], position: str) -> PlotlyTrace:
    """Texts, each with its x and y."""
    style = {"type": "scatter", "mode": "text", "cliponaxis": False, "hoverinfo": "skip"}
    props: Props = {
        "x": [x for x, _, _ in texts],
        "y": [y for _, y, _ in texts],
        "text": [plain(words) for _, _, words in texts],
    }
    return PlotlyTrace(name, style | {"textposition": position}, props)
