"""The static picture of the commit plot."""

from collections.abc import Iterator, Sequence
from math import ceil, floor, log10

from raftcore.trace.view import ClusterView
from widgets.models.series import Step
from widgets.palette import server_colour
from widgets.views.commit_plot.state import CommitLinesState
from widgets.views.svg import BAD, LINE, PANEL, SOFT, attributes, box, circle, picture, stroke, text

WIDTH, HEIGHT = 700, 380
LEFT, RIGHT, TOP, BOTTOM = 48, 560, 40, 350
LABEL_PX, LETTER_PX = 14, 6.8
SYMBOL_PX, FAULT_ROWS = 11, 3
APART_PX = 1.6
"""Between the lines of servers with the same index, so that all are visible."""


def commit_svg(lines: CommitLinesState, view: ClusterView) -> str:
    """The last seconds before the moment of this view."""
    return StaticPlot(lines, view).svg()


def ticks(low: float, high: float) -> range:
    """At most six round whole numbers between two numbers.

    >>> list(ticks(0, 7)), list(ticks(1_250, 6_250))
    ([0, 2, 4, 6], [2000, 3000, 4000, 5000, 6000])
    """
    least = max((high - low) / 5, 1)
    power = 10 ** floor(log10(least))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= least)
    return range(ceil(low / step) * step, floor(high) + 1, step)


class StaticPlot:
    """Paints the lines up to one moment."""

    def __init__(self, lines: CommitLinesState, view: ClusterView) -> None:
        self._lines, self._view = lines, view
        self._end_ms = max(view.at_ms, 1.0)
        self._begin_ms = max(0.0, self._end_ms - lines["span_ms"])
        steps = [step for line in lines["lines"] for step in (*line["commits"], *line["log_ends"])]
        indexes = [index for at_ms, index in steps if index is not None and at_ms <= view.at_ms]
        self._low = min(indexes, default=0)
        self._high = max([self._low + 3, *indexes])

    def svg(self) -> str:
        """The whole picture."""
        is_opaque = self._view.is_opaque
        title = text(
            8,
            18,
            "Last applied" if is_opaque else "Commit index",
            size=13,
            bold=True,
            anchor="start",
        )
        restarts = list(self._restarts())
        explained = " · ".join(
            ["dotted: end of the log"] * (not is_opaque) + ["○ restart"] * bool(restarts)
        )
        legend = text(RIGHT, 18, explained, size=11, fill=SOFT, anchor="end")
        return picture(
            WIDTH,
            HEIGHT,
            title,
            legend,
            *self._faults(),
            *self._axes(),
            *self._paths(),
            *restarts,
            *self._labels(),
        )

    def _x(self, at_ms: float) -> float:
        return LEFT + min(
            max((at_ms - self._begin_ms) / (self._end_ms - self._begin_ms), 0.0), 1.0
        ) * (RIGHT - LEFT)

    def _y(self, index: float) -> float:
        return BOTTOM - 8 - (index - self._low) / (self._high - self._low) * (BOTTOM - TOP - 24)

    def _faults(self) -> Iterator[str]:
        """The labels are placed as by placeFaultLabels in plot_geometry.js."""
        shown = [
            (self._x(band["begin_ms"]), self._x(end_ms), band)
            for band in self._lines["faults"]
            for end_ms in [self._end_ms if band["end_ms"] is None else band["end_ms"]]
            if band["begin_ms"] <= self._view.at_ms and end_ms >= self._begin_ms
        ]
        free = [0.0] * FAULT_ROWS
        for left, right, fault in shown:
            yield box(left, TOP, max(right - left, 1.5), BOTTOM - TOP, fill=BAD, fill_opacity=0.08)
            row = next((row for row, x in enumerate(free) if x <= left), None)
            if row is None:
                continue
            room = next((x for x, _, _ in shown if x >= left + SYMBOL_PX), WIDTH) - left
            *longer, symbol = fault["label"], *fault["shorter"]
            words = next(
                (wording for wording in longer if LETTER_PX * len(wording) <= room), symbol
            )
            free[row] = left + max(SYMBOL_PX, LETTER_PX * len(words))
            yield text(left + 1, TOP - 4 + row * LABEL_PX, words, size=11, fill=BAD, anchor="start")

    def _restarts(self) -> Iterator[str]:
        for place, line in enumerate(self._lines["lines"]):
            for at_ms, index in line["restarts"]:
                if self._begin_ms <= at_ms <= self._view.at_ms:
                    x, y = self._x(at_ms), self._y(index)
                    yield circle(x, y, 4, fill=PANEL, stroke=server_colour(place), stroke_width=2)

    def _axes(self) -> Iterator[str]:
        for index in ticks(self._low, self._high):
            yield stroke((LEFT, self._y(index)), (RIGHT, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        for at_ms in ticks(self._begin_ms, self._end_ms):
            yield text(self._x(at_ms), BOTTOM + 16, f"{at_ms:,} ms", size=11, fill=SOFT)

    def _paths(self) -> Iterator[str]:
        lines = self._lines["lines"]
        apart = min(APART_PX, (self._y(0) - self._y(1)) / (2 * len(lines) or 1))
        for place, line in enumerate(lines):
            paint: dict[str, object] = {
                "fill": "none",
                "stroke": server_colour(place),
                "stroke_width": 1.6,
            }
            shift = (place - (len(lines) - 1) / 2) * apart
            yield (
                f'<path d="{self._path(line["log_ends"], shift)}" stroke-dasharray="2 '
                f'3"{attributes(paint)}/>'
            )
            yield f'<path d="{self._path(line["commits"], shift)}"{attributes(paint)}/>'

    def _path(self, steps: Sequence[Step], shift: float) -> str:
        path, is_drawing = "", False
        for at_ms, index in [
            *(step for step in steps if step[0] <= self._view.at_ms),
            (self._end_ms, None),
        ]:
            path += f"H{self._x(at_ms):.1f}" if is_drawing else ""
            if index is not None:
                move = "V" if is_drawing else f"M{self._x(at_ms):.1f} "
                path += f"{move}{self._y(index) + shift:.1f}"
            is_drawing = index is not None
        return path

    def _labels(self) -> Iterator[str]:
        """One label for the running servers with the same commit index.

        From the top down, each keeps clear of the one before.
        """
        running = [server for server in self._view.servers.values() if server.alive]
        indexes = sorted({server.commit_index for server in running}, reverse=True)
        y = 0.0
        for place, index in enumerate(indexes):
            y = min(
                max(self._y(index) + 4, y + LABEL_PX),
                BOTTOM - LABEL_PX * (len(indexes) - 1 - place),
            )
            names = [server.id for server in running if server.commit_index == index]
            who = "all" if len(names) == len(self._view.servers) > 1 else " ".join(names)
            yield text(RIGHT + 6, y, f"{who}: {index:,}", size=11, anchor="start")
