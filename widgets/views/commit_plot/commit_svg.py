"""The static picture of the commit plot.

It has a line for each server's commit index, below rows ("lanes") of bars for leaders and faults. A
line is a list of steps: pairs of a time and the index from then on, which is None while the server
is down.
"""

from collections.abc import Iterator, Sequence
from math import ceil, floor, inf, log10

from raftcore.trace.view import ClusterView
from widgets.models.commit_bars import CommitBar, place_labels
from widgets.models.commit_labels import NAMES_PX, ROW_PX, commit_labels, number_px
from widgets.models.series import Step
from widgets.palette import SERVER_LINE, term_tint
from widgets.text.labels import commit_title
from widgets.views.commit_plot.state import CommitBarState, CommitLinesState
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
TOP = 28
LINES_PX = 160
AXIS_PX = 24
LANE_PX = 16


def commit_svg(lines: CommitLinesState, view: ClusterView) -> str:
    return StaticPlot(lines, view).svg()


def ticks(low: float, high: float) -> range:
    """At most six round whole numbers between two numbers.

    >>> list(ticks(0, 7)), list(ticks(1_250, 6_250))
    ([0, 2, 4, 6], [2000, 3000, 4000, 5000, 6000])
    """
    min_step = max((high - low) / 5, 1)
    power = 10 ** floor(log10(min_step))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= min_step)
    return range(ceil(low / step) * step, floor(high) + 1, step)


def _bar(state: CommitBarState) -> CommitBar:
    end_ms = inf if state["end_ms"] is None else state["end_ms"]
    labels = tuple(state["labels"])
    return CommitBar(state["begin_ms"], end_ms, labels, state["term"], state["leader"])


class StaticPlot:
    """Paints the lines up to one moment."""

    def __init__(self, lines: CommitLinesState, view: ClusterView) -> None:
        self._lines = lines
        self._view = view
        self._end_ms = max(view.at_ms, 1.0)
        self._begin_ms = max(0.0, self._end_ms - lines["span_ms"])
        steps = [step for line in lines["lines"] for step in self._steps_in_view(line["commits"])]
        indexes = [index for _, index in steps if index is not None]
        self._low = min(indexes, default=0)
        self._high = max([self._low + 3, *indexes])  # The axis spans at least three indexes.
        self._right = WIDTH - NAMES_PX - number_px(self._high)
        self._lanes: list[list[CommitBar]] = []
        for lane in lines["lanes"]:
            visible_bars = [bar for bar in map(_bar, lane) if self._is_bar_in_view(bar)]
            if visible_bars:
                self._lanes.append(visible_bars)
        self._top = TOP + LANE_PX * len(self._lanes)
        self._bottom = self._top + LINES_PX

    def svg(self) -> str:
        title = text(
            8,
            18,
            commit_title(self._view.reports_logs),
            size=13,
            bold=True,
            anchor="start",
        )
        restarts = list(self._restarts())
        legend_text = "○ restart" if restarts else ""
        legend = text(self._right, 18, legend_text, size=11, fill=SOFT, anchor="end")
        return picture(
            WIDTH,
            self._bottom + AXIS_PX,
            title,
            legend,
            *self._bars(),
            *self._axes(),
            *self._paths(),
            *restarts,
            *self._labels(),
        )

    def _x(self, at_ms: float) -> float:
        share = (at_ms - self._begin_ms) / (self._end_ms - self._begin_ms)
        return LEFT + min(max(share, 0.0), 1.0) * (self._right - LEFT)

    def _y(self, index: float) -> float:
        share = (index - self._low) / (self._high - self._low)
        return self._bottom - 8 - share * (LINES_PX - 24)

    def _steps_in_view(self, steps: Sequence[Step]) -> list[Step]:
        """The steps on the time axis, and the last one before it."""
        earlier_steps = [step for step in steps if step[0] < self._begin_ms]
        later_steps = [step for step in steps if self._begin_ms <= step[0] <= self._view.at_ms]
        return earlier_steps[-1:] + later_steps

    def _is_bar_in_view(self, bar: CommitBar) -> bool:
        return bar.begin_ms <= self._view.at_ms and bar.end_ms > self._begin_ms

    def _bars(self) -> Iterator[str]:
        """The lanes, and a tint behind the lines during each fault."""
        for row, lane in enumerate(self._lanes):
            y = TOP + row * LANE_PX
            labels = place_labels(lane, lambda at_ms: self._x(at_ms) - LEFT, self._end_ms)
            for bar, (start, label) in zip(lane, labels, strict=True):
                left = self._x(bar.begin_ms)
                width = max(self._x(bar.end_ms) - left - 1, 2)
                if bar.term is None:  # Only the bar of a fault has no term.
                    yield box(left, y, width, LANE_PX - 1, fill=BAD, fill_opacity=0.12)
                    yield box(left, self._top, width, LINES_PX - 8, fill=BAD, fill_opacity=0.06)
                else:
                    yield box(left, y, width, LANE_PX - 1, fill=term_tint(bar.term), rx=2)
                ink = INK if bar.leader else BAD
                yield text(LEFT + start, y + 11.5, label, size=11, fill=ink, anchor="start")

    def _restarts(self) -> Iterator[str]:
        for line in self._lines["lines"]:
            for at_ms, index in line["restarts"]:
                if self._begin_ms <= at_ms <= self._view.at_ms:
                    x = self._x(at_ms)
                    y = self._y(index)
                    yield circle(x, y, 3, fill=PANEL, stroke=SOFT, stroke_width=1.5)

    def _axes(self) -> Iterator[str]:
        for index in ticks(self._low, self._high):
            yield stroke((LEFT, self._y(index)), (self._right, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        for at_ms in ticks(self._begin_ms, self._end_ms):
            yield text(self._x(at_ms), self._bottom + 16, f"{at_ms:,} ms", size=11, fill=SOFT)

    def _paths(self) -> Iterator[str]:
        """The leader's line is dark, and covers the others."""
        leader = self._view.leader
        for line in sorted(self._lines["lines"], key=lambda line: line["server"] == leader):
            colour, width = (INK, 2) if line["server"] == leader else (SERVER_LINE, 1.5)
            paint = attributes({"fill": "none", "stroke": colour, "stroke_width": width})
            yield f'<path d="{self._path(line["commits"])}"{paint}/>'

    def _path(self, steps: Sequence[Step]) -> str:
        """The SVG path of a step line, with a gap wherever the index is None."""
        path = ""
        is_drawing = False
        # The extra step at the end extends the line to the right edge.
        for at_ms, index in [*self._steps_in_view(steps), (self._end_ms, None)]:
            if is_drawing:
                path += f"H{self._x(at_ms):.1f}"
            if index is not None:
                move = "V" if is_drawing else f"M{self._x(at_ms):.1f} "
                path += f"{move}{self._y(index):.1f}"
            is_drawing = index is not None
        return path

    def _labels(self) -> Iterator[str]:
        servers = self._view.servers.values()
        commits = {server.id: server.commit_index for server in servers if server.alive}
        x = self._right + 4 + number_px(self._high)
        for label in commit_labels(commits, self._y, self._bottom - 4):
            has_leader = any(self._view.leader in names for names in label.rows)
            ink = INK if has_leader else SOFT
            yield text(x, label.y + 4, str(label.index), size=11, fill=ink, bold=True, anchor="end")
            for row, names in enumerate(label.rows):
                y = label.y + 4 + row * ROW_PX
                yield text(x + 5, y, " ".join(names), size=11, fill=ink, anchor="start")
