"""The static picture of the commit plot.

It has a line for each server's commit index, and rows ("lanes") of bars for leaders and faults. A
line is a list of steps: pairs of a time and the index from then on, which is None while the server
is down.
"""

from collections.abc import Iterator, Sequence
from math import inf

from raftcore.trace.view import ClusterView
from widgets.models.commit_bars import fault_opacity, fitting_label, label_px, restart_legend
from widgets.models.commit_labels import DIGIT_PX, ROW_PX, commit_labels, labels_px
from widgets.models.commit_time import TimeAxis, round_numbers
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


def _end_ms(bar: CommitBarState) -> float:
    return inf if bar["end_ms"] is None else bar["end_ms"]


class StaticPlot:
    """Paints the lines up to one moment."""

    def __init__(self, lines: CommitLinesState, view: ClusterView) -> None:
        self._lines = lines
        self._view = view
        self._time = TimeAxis(lines["quiet"], max(view.at_ms, 1.0), max(lines["span_ms"], 1.0))
        steps = [step for line in lines["lines"] for step in self._steps_in_view(line["commits"])]
        indexes = [index for _, index in steps if index is not None]
        self._low = min(indexes, default=0)
        self._high = max([self._low + 3, *indexes])  # The axis spans at least three indexes.
        self._right = WIDTH - labels_px(self._high)
        lanes = [list(filter(self._is_bar_in_view, lane)) for lane in lines["lanes"]]
        self._leader_lanes = [lane for lane in lanes if lane and lane[0]["leader"]]
        self._fault_lanes = [lane for lane in lanes if lane and not lane[0]["leader"]]
        self._top = TOP + LANE_PX * len(self._leader_lanes)
        self._lines_px = max(LINES_PX, 2 * LANE_PX * sum(map(bool, lanes)))
        self._bottom = self._top + self._lines_px + ROW_PX * len(self._fault_lanes)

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
        legend_text = restart_legend({server for server, _ in restarts})
        legend = text(self._right, 18, legend_text, size=11, fill=SOFT, anchor="end")
        return picture(
            WIDTH,
            self._bottom + AXIS_PX,
            title,
            legend,
            *self._bars(),
            *self._axes(),
            *self._time_labels(),
            *self._paths(),
            *(ring for _, ring in restarts),
            *self._labels(),
        )

    def _x(self, at_ms: float) -> float:
        return LEFT + self._time.share(at_ms) * (self._right - LEFT)

    def _y(self, index: float) -> float:
        share = (index - self._low) / (self._high - self._low)
        return self._top + 8 + (1 - share) * (self._lines_px - 16)

    def _steps_in_view(self, steps: Sequence[Step]) -> list[Step]:
        """The steps on the time axis, and the last one before it."""
        earlier_steps = [step for step in steps if step[0] < self._time.begin_ms]
        later_steps = [step for step in steps if self._time.begin_ms <= step[0] <= self._view.at_ms]
        return earlier_steps[-1:] + later_steps

    def _is_bar_in_view(self, bar: CommitBarState) -> bool:
        return bar["begin_ms"] <= self._view.at_ms and _end_ms(bar) > self._time.begin_ms

    def _bars(self) -> Iterator[str]:
        opacity = fault_opacity(len(self._fault_lanes))
        # The longer bands are drawn first, and pass behind the labels of the others.
        fault_rows = reversed(list(enumerate(self._fault_lanes)))
        for row, lane in (*enumerate(self._leader_lanes), *fault_rows):
            for bar in lane:
                left = self._x(bar["begin_ms"])
                width = max(self._x(_end_ms(bar)) - left - 1, 2)
                label = fitting_label(list(bar["labels"]), width)
                if bar["term"] is None:  # Only the bar of a fault has no term.
                    bottom = self._top + self._lines_px + (row + 1) * ROW_PX
                    height = bottom - self._top
                    if label:
                        yield box(left, bottom - ROW_PX, width, ROW_PX, fill=PANEL)
                    yield box(left, self._top, width, height, fill=SOFT, fill_opacity=opacity)
                    yield text(left + width / 2, bottom - 3, label, size=11, fill=BAD)
                else:
                    y = TOP + row * LANE_PX
                    yield box(left, y, width, LANE_PX - 2, fill=term_tint(bar["term"]), rx=2)
                    yield text(left + 2, y + 11, label, size=11, anchor="start")

    def _restarts(self) -> Iterator[tuple[str, str]]:
        """The server and the ring of each restart."""
        for line in self._lines["lines"]:
            for at_ms, index in line["restarts"]:
                if self._time.begin_ms <= at_ms <= self._view.at_ms:
                    x = self._x(at_ms)
                    y = self._y(index)
                    yield line["server"], circle(x, y, 3, fill=PANEL, stroke=SOFT, stroke_width=1.5)

    def _axes(self) -> Iterator[str]:
        for index in round_numbers(self._low, self._high, (self._high - self._low) / 5):
            yield stroke((LEFT, self._y(index)), (self._right, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        for at_ms, _ in self._time.cuts:
            x = self._x(at_ms)
            bottom = self._top + self._lines_px
            yield stroke((x, self._top), (x, bottom), stroke=SOFT, stroke_dasharray="1 3")

    def _time_labels(self) -> Iterator[str]:
        """The end, and the round moments that have room. The first after a cut begins with "…"."""
        time = self._time
        edges = [time.begin_ms, *(at_ms for cut in time.cuts for at_ms in cut), time.end_ms]
        room_px = label_px(f"… {time.end_ms:,.0f} ms") + 8
        y = self._bottom + 16
        free_x = 0.0
        prefix = ""
        for from_ms, to_ms in zip(edges[::2], edges[1::2], strict=True):
            if from_ms > time.begin_ms:
                prefix = "… "
            for at_ms in round_numbers(from_ms, to_ms, time.length_ms / 6):
                x = self._x(at_ms)
                if free_x <= x <= self._right - room_px:
                    yield text(x, y, f"{prefix}{at_ms:,} ms", size=11, fill=SOFT)
                    free_x = x + room_px
                    prefix = ""
        yield text(self._right, y, f"{prefix}{time.end_ms:,.0f} ms", size=11, fill=SOFT)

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
        for at_ms, index in [*self._steps_in_view(steps), (self._time.end_ms, None)]:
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
        x = self._right + 7
        for label in commit_labels(commits, len(servers), self._y, self._bottom - 4):
            ink = INK if label.index == commits.get(self._view.leader or "") else SOFT
            number = str(label.index)
            yield box(self._right - 2.5, self._y(label.index) - 2.5, 5, 5, fill=ink, rx=2.5)
            yield text(x, label.y + 4, number, size=11, fill=ink, bold=True, anchor="start")
            for row, names in enumerate(label.rows):
                left = x if row else x + DIGIT_PX * len(number) + 3
                y = label.y + 4 + row * ROW_PX
                yield text(left, y, " ".join(names), size=11, fill=SOFT, anchor="start")
