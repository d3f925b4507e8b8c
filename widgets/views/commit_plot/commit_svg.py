"""The static picture of the commit plot."""

from collections.abc import Iterator, Sequence
from itertools import accumulate
from math import ceil, floor, log10

from raftcore.trace.view import ClusterView
from widgets.models.series import Step
from widgets.palette import server_colour, term_colours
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

WIDTH = 700
HEIGHT = 380
LEFT = 48
RIGHT = 560
TOP = 28
BOTTOM = 350
LABEL_PX = 14
LETTER_PX = 6.8
LANE_PX = 16


def commit_svg(lines: CommitLinesState, view: ClusterView) -> str:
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
        self._lines = lines
        self._view = view
        self._end_ms = max(view.at_ms, 1.0)
        self._begin_ms = max(0.0, self._end_ms - lines["span_ms"])
        steps = [step for line in lines["lines"] for step in line["commits"]]
        indexes = [index for at_ms, index in steps if index is not None and at_ms <= view.at_ms]
        self._low = min(indexes, default=0)
        self._high = max([self._low + 3, *indexes])
        lanes = (list(filter(self._is_shown, lane)) for lane in lines["lanes"])
        self._lanes = [lane for lane in lanes if lane]
        self._top = TOP + LANE_PX * len(self._lanes)

    def svg(self) -> str:
        title = text(
            8,
            18,
            commit_title(self._view.known),
            size=13,
            bold=True,
            anchor="start",
        )
        restarts = list(self._restarts())
        explained = "○ after a restart" if restarts else ""
        legend = text(RIGHT, 18, explained, size=11, fill=SOFT, anchor="end")
        return picture(
            WIDTH,
            HEIGHT,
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
        return LEFT + min(max(share, 0.0), 1.0) * (RIGHT - LEFT)

    def _y(self, index: float) -> float:
        share = (index - self._low) / (self._high - self._low)
        return BOTTOM - 8 - share * (BOTTOM - self._top - 24)

    def _is_shown(self, bar: CommitBarState) -> bool:
        end_ms = bar["end_ms"]
        return bar["begin_ms"] <= self._view.at_ms and (end_ms is None or end_ms > self._begin_ms)

    def _bars(self) -> Iterator[str]:
        """The bars, placed as by placeBars in plot_geometry.js."""
        for row, lane in enumerate(self._lanes):
            y = TOP + row * LANE_PX
            lefts = [self._x(bar["begin_ms"]) for bar in lane]
            for bar, left, following in zip(lane, lefts, [*lefts[1:], WIDTH], strict=True):
                width = max(self._x(bar["end_ms"] or self._end_ms) - left - 1, 2)
                if bar["term"] is None:
                    fill = BAD
                    ink = INK
                    opacity = 0.22
                    room = following - left
                else:
                    fill, ink = term_colours(bar["term"])
                    opacity = 1
                    room = width
                yield box(left, y, width, LANE_PX - 1, fill=fill, fill_opacity=opacity)
                labels = accumulate(bar["parts"], initial="")
                fitting = [label for label in labels if LETTER_PX * len(label) <= room]
                yield text(left + 3, y + 11.5, fitting[-1], size=11, fill=ink, anchor="start")

    def _restarts(self) -> Iterator[str]:
        for place, line in enumerate(self._lines["lines"]):
            for at_ms, index in line["restarts"]:
                if self._begin_ms <= at_ms <= self._view.at_ms:
                    x = self._x(at_ms)
                    y = self._y(index)
                    yield circle(x, y, 4, fill=PANEL, stroke=server_colour(place), stroke_width=2)

    def _axes(self) -> Iterator[str]:
        for index in ticks(self._low, self._high):
            yield stroke((LEFT, self._y(index)), (RIGHT, self._y(index)), stroke=LINE)
            yield text(LEFT - 6, self._y(index) + 4, f"{index:,}", size=11, fill=SOFT, anchor="end")
        for at_ms in ticks(self._begin_ms, self._end_ms):
            yield text(self._x(at_ms), BOTTOM + 16, f"{at_ms:,} ms", size=11, fill=SOFT)

    def _paths(self) -> Iterator[str]:
        """Where lines agree, the first one covers the others."""
        for place, line in reversed(list(enumerate(self._lines["lines"]))):
            paint = attributes({"fill": "none", "stroke": server_colour(place), "stroke_width": 2})
            yield f'<path d="{self._path(line["commits"])}"{paint}/>'

    def _path(self, steps: Sequence[Step]) -> str:
        """The SVG path of a step line, with a gap wherever the index is None."""
        path = ""
        is_drawing = False
        so_far = [(at_ms, index) for at_ms, index in steps if at_ms <= self._view.at_ms]
        for at_ms, index in [*so_far, (self._end_ms, None)]:
            if is_drawing:
                path += f"H{self._x(at_ms):.1f}"
            if index is not None:
                move = "V" if is_drawing else f"M{self._x(at_ms):.1f} "
                path += f"{move}{self._y(index):.1f}"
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
            labels_below = len(indexes) - 1 - place
            y = max(self._y(index) + 4, y + LABEL_PX)
            y = min(y, BOTTOM - LABEL_PX * labels_below)
            names = [server.id for server in running if server.commit_index == index]
            who = "all" if len(names) == len(self._view.servers) > 1 else " ".join(names)
            yield text(RIGHT + 6, y, f"{who}: {index:,}", size=11, anchor="start")
