"""The static picture of the commit plot.

It has a line for each server's commit index, and below the time axis the servers' lanes.
"""

from collections.abc import Iterator
from math import inf

from raftcore.trace.view import ClusterView
from widgets.palette import SERVER_LINE, term_line_colour, term_tint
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
    BAD,
    INK,
    LINE,
    PANEL,
    SOFT,
    attributes,
    box,
    circle,
    picture,
    stroke,
    text,
)

WIDTH = 520
LEFT = 48
LEGEND_X = 120
TOP = 22
LINES_PX = 170
AXIS_PX = 24
LANE_PX = 18
BAR_PX = 15
FLOOR = TOP + LINES_PX
"""The y of the time axis."""

DASHED: dict[str, object] = {"fill": PANEL, "stroke": BAD, "stroke_dasharray": "2 2"}
BAR_PAINTS: dict[str, dict[str, object]] = {
    "created": {"fill": SOFT},
    "link": DASHED,
    "leads": {},
    "fault": DASHED,
    "cut": {"fill": PANEL, "stroke": BAD},
    "paused": {"fill": LINE, "stroke": SOFT},
    "down": {"fill": SOFT},
}


def commit_svg(lines: CommitLinesState, view: ClusterView) -> str:
    return StaticPlot(lines, view).svg()


def _label(x: float, y: float, words: str, fill: str = SOFT, *, bold: bool = False) -> str:
    """A text that begins at x, and has its middle at y."""
    return text(x, y + 4, words, size=11, fill=fill, bold=bold, anchor="start")


def _bar(bar: PlacedBar, top: float, height: int = BAR_PX) -> Iterator[str]:
    kind = bar.period["kind"]
    paint = BAR_PAINTS[kind]
    if bar.period["term"] is not None:
        paint = paint | {"fill": term_tint(bar.period["term"], 38)}
    yield box(LEFT + bar.left, top, round(bar.right - bar.left, 1), height, rx=2, **paint)
    ink = BAD if kind == "cut" and bar.period["term"] is None else INK
    if kind == "down" and bar.contains_label:
        ink = PANEL
    yield _label(LEFT + bar.label_x, top + height / 2, bar.label, ink)


class StaticPlot:
    """Paints the lines up to one moment."""

    def __init__(self, lines: CommitLinesState, view: ClusterView) -> None:
        self._lines = lines
        self._view = view
        self._time = TimeAxis(lines["quiet"], max(view.at_ms, 1.0), max(lines["span_ms"], 1.0))
        self._span = self._time.begin_ms, view.at_ms
        steps = [line["commits"] for line in lines["lines"]]
        self._low, self._high = index_range(steps, *self._span)
        self._right = WIDTH - labels_px(self._high)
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
            *self._heading(),
            *self._outages(),
            *self._axes(),
            *self._time_labels(),
            *self._paths(),
            *self._labels(),
        ]
        bottom = FLOOR + AXIS_PX
        all_bars = []
        for lane in self._lines["lanes"]:
            if bars := self._placed_bars(lane):
                bottom += LANE_PX * row_count(lane)
                shapes += self._lane(lane, bars, bottom - LANE_PX)
                all_bars += bars
        for row, sample in place_key(all_bars, self._right - LEFT):
            shapes += _bar(sample, TOP + 3 + row * ROW_PX, SWATCH_PX)
        return picture(WIDTH, bottom + 4, *shapes)

    def _x(self, at_ms: float) -> float:
        return LEFT + self._time.share(at_ms) * (self._right - LEFT)

    def _y(self, index: float) -> float:
        share = (index - self._low) / (self._high - self._low)
        return min(FLOOR - 8 - share * (LINES_PX - 24), FLOOR)

    def _heading(self) -> Iterator[str]:
        yield text(8, 18, commit_title(self._view.reports_logs), size=13, bold=True, anchor="start")
        skipped_ms = sum(to_ms - from_ms for from_ms, to_ms in self._time.cuts)
        notes = legends(skipped_ms, has_restarts=bool(self._restarts))[0]
        yield text(LEGEND_X, 18, notes, size=11, fill=SOFT, anchor="start")

    def _outages(self) -> Iterator[str]:
        for from_ms, to_ms in self._lines["outages"]:
            left = self._x(from_ms)
            width = round(self._x(inf if to_ms is None else to_ms) - left, 1)
            if width:
                yield box(left, TOP + 8, width, LINES_PX - 8, fill=SOFT, fill_opacity=0.1)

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
        yield box(LEFT, top, width, BAR_PX, fill=SOFT, fill_opacity=0.07, rx=2)
        for bar in bars:
            yield from _bar(bar, top)
        indexes = [self._commits[name] for name in servers if name in self._commits]
        yield _label(self._right + 7, middle, range_text(indexes), ink, bold=is_leader)

    def _axes(self) -> Iterator[str]:
        for index in round_numbers(self._low, self._high, (self._high - self._low) / 5):
            yield stroke((LEFT, self._y(index)), (self._right, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        yield stroke((LEFT, FLOOR), (self._right, FLOOR), stroke=LINE)
        for at_ms, _ in self._time.cuts:
            yield text(self._x(at_ms), FLOOR + 3, "//", size=11)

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
                    yield text(x, FLOOR + 16, tick_text(at_ms), size=11, fill=SOFT)
                    free_x = x + half_px + TIME_LABEL_GAP_PX
        yield text(self._right, FLOOR + 16, last_text, size=11, fill=SOFT)

    def _paths(self) -> Iterator[str]:
        """The servers' lines, the leaders' coloured ones over them, and a ring at each restart."""
        lines = [(line["commits"], SERVER_LINE, 1.25) for line in self._lines["lines"]]
        lines += [
            (leader["commits"], term_line_colour(leader["term"]), 2.5)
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

    def _path(self, steps: list[Step]) -> str:
        """The SVG path of a step line, with a gap wherever the index is None."""
        path = ""
        is_drawing = False
        # The extra step at the end extends the line to the right edge.
        for at_ms, index in [*steps_between(steps, *self._span), (self._time.end_ms, None)]:
            if is_drawing:
                path += f"H{self._x(at_ms):.1f}"
            if index is not None:
                move = "V" if is_drawing else f"M{self._x(at_ms):.1f} "
                path += f"{move}{self._y(index):.1f}"
            is_drawing = index is not None
        return path

    def _labels(self) -> Iterator[str]:
        for index in sorted(set(self._commits.values())):
            yield box(self._right - 2.5, self._y(index) - 2.5, 5, 5, fill=SOFT, rx=2.5)
        x = self._right + 7
        names_x = x + DIGIT_PX * len(str(self._high)) + 3
        for row in commit_labels(self._commits, len(self._view.servers), self._y, (0, FLOOR + 6)):
            yield _label(x, row.y, row.number, INK, bold=True)
            yield _label(names_x, row.y, row.names)
