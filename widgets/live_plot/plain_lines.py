"""Draws a live plot's lines as an SVG, for when plotly or the kernel is missing.

A measure is the function that is plotted, and a sample is its result at one moment.
"""

from collections.abc import Callable
from functools import partial
from math import isnan, nan
from typing import NoReturn

from widgets.palette import LINE_COLOURS
from widgets.play.frame import Frame
from widgets.view_data.samples import (
    Measure,
    Sample,
    Sampler,
    Span,
    commit_indexes,
    failure_text,
    measure_title,
    value_range,
)
from widgets.views import svg
from widgets.views.commit_plot.commit_history import BandReader
from widgets.views.commit_plot.commit_lines import RecentLines, sampled_lines
from widgets.views.commit_plot.commit_svg import commit_svg
from widgets.views.commit_plot.constants import QUIET_MS
from widgets.views.commit_plot.state import CommitLinesState
from widgets.views.commit_plot.time_axis import TimeAxis

WIDTH = 520
ROW_PX = 18
CHARACTER_PX = 7
# The edges of the plotting area, in pixels.
LEFT = 70.0
RIGHT = 510.0
TOP = 10.0
BOTTOM = 155.0


class LinesPicture:
    """The samples of a measure as an SVG. Commit indexes look as they do in the lab.

    `draw` returns the SVG of the latest update, and neither reads the run nor calls the measure.
    """

    def __init__(self, measure: Measure) -> None:
        self._measure = measure
        self._bands = BandReader()
        self._recent: RecentLines | None = None
        self.draw: Callable[[], str] = lambda: ""

    def update(self, frame: Frame, samples: list[Sample], span: Span | None) -> None:
        if self._measure is commit_indexes and span:
            self.draw = partial(commit_svg, self._recent_lines(frame), frame.view)
        elif self._measure is commit_indexes:
            series = self._bands.up_to(frame.trace, frame.view.at_ms)
            lines = sampled_lines(samples, series, frame.view)
            self.draw = partial(commit_svg, lines, frame.view)
        else:
            self.draw = partial(lines_svg, measure_title(self._measure), samples, frame.end_ms)

    def _recent_lines(self, frame: Frame) -> CommitLinesState:
        recent = self._recent or RecentLines(frame.trace, frame.view.at_ms)
        self._recent = recent.moved_to(frame.trace, frame.view.at_ms)
        return self._recent.lines

    def recent_span(self, frame: Frame) -> Span:
        """The time that the lab's commit plot shows, without most of a quiet period at its end."""
        at_ms = frame.view.at_ms
        quiet = self._recent_lines(frame)["quiet"]
        last_change_ms, _ = quiet[-1]
        begin_ms = TimeAxis(quiet, at_ms).begin_ms
        # In a long span the samples are far apart, and some must follow the last change.
        tail_ms = max(QUIET_MS, (last_change_ms - begin_ms) / 20)
        return begin_ms, min(max(at_ms, 1), last_change_ms + tail_ms)

    def forget(self) -> None:
        self._bands.forget()
        self._recent = None


class PlainLines:
    """Replaces PanelFigure when plotly is not installed."""

    def __init__(self, measure: Measure) -> None:
        self._sampler = Sampler(measure)
        self._picture = LinesPicture(measure)
        self.samples: list[Sample] = []

    def update(self, frame: Frame, zoom: Span | None, *_sizes_px: int | None) -> str:
        """Draw this frame. Returns what went wrong in the user's function, or ""."""
        self.samples = self._sampler.up_to(frame.view, frame.trace, frame.end_ms, zoom)
        self._picture.update(frame, self.samples, zoom)
        return lines_problem(self.samples)

    def to_json(self) -> str:
        """The SVG, which is sent in place of plotly's JSON. The browser accepts either."""
        return self._picture.draw()

    @property
    def figure(self) -> NoReturn:
        raise ModuleNotFoundError("the figure of a live plot needs plotly", name="plotly")

    def table(self) -> NoReturn:
        raise ModuleNotFoundError("the data of a live plot needs plotly", name="plotly")

    def forget(self) -> None:
        self._sampler.forget()
        self._picture.forget()


def _line_names(samples: list[Sample]) -> list[str]:
    return list(dict.fromkeys(name for sample in samples for name in sample.numbers))


def lines_problem(samples: list[Sample]) -> str:
    """What `lines_svg` leaves out, and why; "" if nothing."""
    failure = failure_text(samples)
    if failure:
        return failure
    if len(_line_names(samples)) > len(LINE_COLOURS):  # there is one colour for each line
        return (
            f"Your function returns more than {len(LINE_COLOURS)} names; the others are not drawn."
        )
    return ""


def lines_svg(title: str, samples: list[Sample], end_ms: float) -> str:
    """A card with a line for each name, from the time 0 to `end_ms`, and below them a legend."""
    names = _line_names(samples)[: len(LINE_COLOURS)]
    end_ms = max(end_ms, 1)
    lines = {name: [sample.numbers.get(name, nan) for sample in samples] for name in names}
    low, high = value_range(value for line in lines.values() for value in line if not isnan(value))
    shapes = [svg.text(RIGHT, BOTTOM + 16, f"{end_ms:,.0f} ms", fill=svg.SOFT, anchor="end")]
    for value, y in ((low, BOTTOM), (high, TOP)):
        shapes.append(svg.stroke((LEFT, y), (RIGHT, y), stroke=svg.LINE))
        shapes.append(svg.text(LEFT - 6, y + 4, f"{value:.7g}", fill=svg.SOFT, anchor="end"))
    for line_number, line in enumerate(lines.values()):
        path = ""
        is_gap = True
        for sample, value in zip(samples, line, strict=True):
            if not isnan(value):
                x = LEFT + (RIGHT - LEFT) * sample.at_ms / end_ms
                y = BOTTOM - (BOTTOM - TOP) * (value - low) / (high - low)
                # After a gap, move to the point. Otherwise draw a step: across, then up or down.
                path += f"M{x:.1f} {y:.1f}" if is_gap else f"H{x:.1f}V{y:.1f}"
            is_gap = isnan(value)
        # Earlier lines are wider, so that equal lines do not hide each other.
        width = 1.8 + 0.8 * (len(lines) - 1 - line_number)
        colour = LINE_COLOURS[line_number]
        shapes.append(f'<path d="{path}" fill="none" stroke="{colour}" stroke-width="{width:g}"/>')
    legend, last_row = _legend(names)
    return svg.card(title or "Live plot", WIDTH, last_row + 9, *shapes, *legend)


def _legend(names: list[str]) -> tuple[list[str], float]:
    """The legend's shapes, in as many rows as needed, and the baseline of its last row."""
    shapes = []
    x = LEFT
    y = BOTTOM + 2 * ROW_PX
    for line_number, name in enumerate(names):
        width = 32 + CHARACTER_PX * len(name)
        if line_number and x + width > WIDTH:
            x = LEFT
            y += ROW_PX
        shapes.append(svg.box(x, y - 6, 14, 4, fill=LINE_COLOURS[line_number]))
        shapes.append(svg.text(x + 18, y, name, anchor="start"))
        x += width
    return shapes, y
