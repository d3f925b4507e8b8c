"""The static picture of the commit plot.

It has a line for each server's commit index, and below the time axis the servers' lanes.
"""

from collections.abc import Iterator
from math import inf

from raftcore.trace.view import ClusterView
from widgets.palette import (
    LIGHT,
    ON_DEEP,
    SERVER_LINE,
    SLATE,
    term_deep,
    term_line_colour,
)
from widgets.text.labels import commit_title
from widgets.view_data.series import Step
from widgets.views.commit_plot.commit_lanes import CommitLane, periods_between, row_count
from widgets.views.commit_plot.constants import QUIET_MS, SWATCH_PX, TIME_LABEL_GAP_PX
from widgets.views.commit_plot.plot_labels import (
    DIGIT_PX,
    ROW_PX,
    PlacedBar,
    commit_labels,
    end_text,
    labels_px,
    lane_name,
    legends,
    place_bars,
    place_key,
    range_text,
    text_px,
    tick_text,
)
from widgets.views.commit_plot.state import CommitLinesState
from widgets.views.commit_plot.time_axis import (
    TimeAxis,
    index_range,
    round_numbers,
    steps_between,
)
from widgets.views.svg import (
    ALARM,
    BAD,
    INK,
    LINE,
    PANEL,
    QUIET,
    SHADE,
    SOFT,
    TITLE_PX,
    attributes,
    box,
    card,
    circle,
    stroke,
    text,
)

WIDTH = 520
LEFT = 48
AXIS_PX = 24
LANE_PX = 18
BAR_PX = 15
MIN_LINES_PX = 170
BOTTOM_PX = 6

FADE = (
    f'<linearGradient id="fading" x2="0" y2="1"><stop stop-color="{ON_DEEP}" stop-opacity="0.8"/>'
    f'<stop offset="1" stop-color="{ON_DEEP}" stop-opacity="0"/></linearGradient>'
    '<mask id="fade" maskContentUnits="objectBoundingBox">'
    '<rect width="1" height="1" fill="url(#fading)"/></mask>'
)
"""A mask that lets shapes fade downwards."""

DASHED: dict[str, object] = {"fill": PANEL, "stroke": BAD, "stroke_dasharray": "2 2"}
BAR_PAINTS: dict[str, dict[str, object]] = {
    "created": {"fill": QUIET},
    "link": DASHED,
    "leads": {},
    "fault": DASHED,
    "cut": {"fill": PANEL, "stroke": BAD},
    "paused": {"fill": LINE, "stroke": SOFT},
    "down": {"fill": QUIET},
}


def commit_svg(
    lines: CommitLinesState, view: ClusterView, width: float = WIDTH, min_height: float = 0
) -> str:
    """The plot as a card. The lines have the height that the lanes leave."""
    return StaticPlot(lines, view, width, min_height).svg()


def _label(x: float, y: float, words: str, fill: str = SOFT, *, bold: bool = False) -> str:
    """A text that begins at x, and has its middle at y."""
    return text(x, y + 4, words, size=11, fill=fill, bold=bold, anchor="start")


def _bar(bar: PlacedBar, top: float, height: int = BAR_PX) -> Iterator[str]:
    kind = bar.period["kind"]
    term = bar.period["term"]
    paint = BAR_PAINTS[kind]
    ink = INK if bar.contains_label else SOFT
    if term is None:
        ink = ALARM if kind == "cut" else ink
    elif kind == "leads":
        paint = {"fill": term_deep(term)}
        ink = ON_DEEP if bar.contains_label else ink
    else:
        paint = paint | {"fill": LIGHT.term_tint(term)}
    yield box(LEFT + bar.left, top, round(bar.right - bar.left, 1), height, rx=4, **paint)
    yield _label(LEFT + bar.label_x, top + height / 2, bar.label, ink)


class StaticPlot:
    """Paints the lines up to one moment."""

    def __init__(
        self, lines: CommitLinesState, view: ClusterView, width: float, min_height: float
    ) -> None:
        self._lines = lines
        self._view = view
        self._time = TimeAxis(lines["quiet"], max(view.at_ms, 1.0), max(lines["span_ms"], 1.0))
        self._span = self._time.begin_ms, view.at_ms
        steps = [line["commits"] for line in lines["lines"]]
        self._low, self._high = index_range(steps, *self._span)
        self._width = width
        self._right = width - labels_px(self._high)
        self._lanes = [(lane, bars) for lane in lines["lanes"] if (bars := self._placed_bars(lane))]
        lanes_px = LANE_PX * sum(row_count(lane) for lane, _ in self._lanes)
        self._floor = max(MIN_LINES_PX, min_height - TITLE_PX - AXIS_PX - lanes_px - BOTTOM_PX)
        """The y of the time axis."""
        self._commits = {
            server.id: server.commit_index for server in view.servers.values() if server.alive
        }
        self._restarts = [
            (at_ms, index)
            for line in lines["lines"]
            for at_ms, index in line["restarts"]
            if self._time.begin_ms <= at_ms <= view.at_ms
        ]

    def svg(self) -> str:
        shapes = [
            *self._outages(),
            f'{FADE}<g mask="url(#fade)">{"".join(self._areas())}</g>',
            *self._axes(),
            *self._time_labels(),
            *self._paths(),
            *self._labels(),
        ]
        bottom = self._floor + AXIS_PX
        all_bars = []
        for lane, bars in self._lanes:
            bottom += LANE_PX * row_count(lane)
            shapes += self._lane(lane, bars, bottom - LANE_PX)
            all_bars += bars
        for row, sample in place_key(all_bars, self._right - LEFT):
            shapes += _bar(sample, row * ROW_PX, SWATCH_PX)
        skipped_ms = sum(to_ms - from_ms for from_ms, to_ms in self._time.cuts)
        note = legends(skipped_ms, has_restarts=bool(self._restarts))[0]
        title = commit_title(self._view.reports_logs)
        return card(title, self._width, bottom + BOTTOM_PX, *shapes, note=note)

    def _x(self, at_ms: float) -> float:
        return LEFT + self._time.share(at_ms) * (self._right - LEFT)

    def _y(self, index: float) -> float:
        share = (index - self._low) / (self._high - self._low)
        return min(self._floor - 8 - share * (self._floor - 24), self._floor)

    def _areas(self) -> Iterator[str]:
        """The area below each leader's line. Newer terms cover older ones."""
        for leader in self._lines["leader_lines"]:
            if path := self._path(leader["commits"], floor=self._y(self._low)):
                yield f'<path d="{path}" fill="{LIGHT.term_tint(leader["term"])}"/>'

    def _outages(self) -> Iterator[str]:
        for from_ms, to_ms in self._lines["outages"]:
            left = self._x(from_ms)
            width = round(self._x(inf if to_ms is None else to_ms) - left, 1)
            if width:
                yield box(left, 8, width, self._floor - 8, fill=SLATE, fill_opacity=0.1)

    def _placed_bars(self, lane: CommitLane) -> list[PlacedBar]:
        bars = periods_between(lane["bars"], *self._span)
        width = self._right - LEFT
        return place_bars(bars, lambda at_ms: self._x(at_ms) - LEFT, width, self._view.at_ms)

    def _lane(self, lane: CommitLane, bars: list[PlacedBar], top: float) -> Iterator[str]:
        """A lane whose bars begin at the height `top`."""
        servers = lane["servers"]
        middle = top + BAR_PX / 2
        width = self._right - LEFT
        is_leader = self._view.leader in servers
        ink = INK if is_leader else SOFT
        names_y = middle - (row_count(lane) - 1) * LANE_PX
        yield _label(
            LEFT - 6 - text_px(servers[0]), names_y, lane_name(servers), ink, bold=is_leader
        )
        yield box(LEFT, top, width, BAR_PX, fill=SHADE, rx=4)
        for bar in bars:
            yield from _bar(bar, top)
        indexes = [self._commits[name] for name in servers if name in self._commits]
        yield _label(self._right + 7, middle, range_text(indexes), ink, bold=is_leader)

    def _axes(self) -> Iterator[str]:
        for index in round_numbers(self._low, self._high, (self._high - self._low) / 5):
            yield stroke((LEFT, self._y(index)), (self._right, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        yield stroke((LEFT, self._floor), (self._right, self._floor), stroke=LINE)
        for at_ms, _ in self._time.cuts:
            yield text(self._x(at_ms), self._floor + 3, "//", size=11)

    def _time_labels(self) -> Iterator[str]:
        """The end, and the round moments that have room."""
        time = self._time
        edges = [time.begin_ms, *(at_ms for cut in time.cuts for at_ms in cut), time.end_ms]
        last_text = end_text(time.end_ms)
        last_x = self._right - text_px(last_text) / 2 - TIME_LABEL_GAP_PX
        min_step_ms = max(100 if time.length_ms < QUIET_MS else 1_000, time.length_ms / 8)
        free_x = 0.0
        for from_ms, to_ms in zip(edges[::2], edges[1::2], strict=True):
            for at_ms in round_numbers(from_ms, to_ms, min_step_ms):
                x = self._x(at_ms)
                half_px = text_px(tick_text(at_ms)) / 2
                if free_x + half_px <= x <= last_x - half_px:
                    yield text(x, self._floor + 16, tick_text(at_ms), size=11, fill=SOFT)
                    free_x = x + half_px + TIME_LABEL_GAP_PX
        yield text(self._right, self._floor + 16, last_text, size=11, fill=SOFT)

    def _paths(self) -> Iterator[str]:
        """The servers' lines, the leaders' coloured ones over them, and a ring at each restart."""
        lines = [(line["commits"], SERVER_LINE, 1.0) for line in self._lines["lines"]]
        lines += [
            (leader["commits"], term_line_colour(leader["term"]), 2.25)
            for leader in self._lines["leader_lines"]
        ]
        for steps, colour, width in lines:
            paint = attributes({"fill": "none", "stroke": colour, "stroke_width": width})
            if path := self._path(steps):
                yield f'<path d="{path}"{paint}/>'
        for at_ms, index in self._restarts:
            yield circle(
                self._x(at_ms), self._y(index), 3, fill=PANEL, stroke=SOFT, stroke_width=1.5
            )

    def _path(self, steps: list[Step], floor: float | None = None) -> str:
        """The SVG path of a step line, with a gap wherever the index is None.

        With a `floor`, the path goes around the area between the line and this y.
        """
        path = ""
        is_drawing = False
        # The extra step at the end extends the line to the right edge.
        for at_ms, index in [*steps_between(steps, *self._span), (self._time.end_ms, None)]:
            if is_drawing:
                path += f"H{self._x(at_ms):.1f}"
            if index is not None:
                if not is_drawing:
                    path += f"M{self._x(at_ms):.1f} {floor or self._y(index):.1f}"
                if is_drawing or floor:
                    path += f"V{self._y(index):.1f}"
            elif is_drawing and floor:
                path += f"V{floor:.1f}"
            is_drawing = index is not None
        return path

    def _labels(self) -> Iterator[str]:
        for index in sorted(set(self._commits.values())):
            yield box(self._right - 2.5, self._y(index) - 2.5, 5, 5, fill=SOFT, rx=2.5)
        x = self._right + 7
        names_x = x + DIGIT_PX * len(str(self._high)) + 3
        for row in commit_labels(
            self._commits, len(self._view.servers), self._y, (0, self._floor + 6)
        ):
            yield _label(x, row.y, row.number, INK, bold=True)
            yield _label(names_x, row.y, row.names)
