"""A client history and its linearization: a row for each client, and a bar for each operation.

A filled bar is a write, a hollow one a read or a failed write. The discs are linearization points,
in order. The operation that contradicts the others is red, and operations without a place in the
order are pale.

An operation's `began` and `ended` are positions in the history, which `_time_of` turns into times.
Its `ok` is None if the client never learnt the outcome. In the checker's result, `longest_prefix`
is the longest valid order, and `cannot_follow` is the operation that contradicts it, if any.
"""

from collections.abc import Iterable, Sequence
from itertools import accumulate
from math import inf, isfinite
from typing import Any

import plotly.graph_objects as go

from raftcore.arguments.public import public_function
from raftcore.checks.linearizability import (
    BUDGET,
    LinearizabilityResult,
    Operation,
    Verdict,
    check,
    history,
)
from raftcore.statemachine.display_text import value_text
from raftcore.texts.commands import command_text
from raftcore.texts.format import clip
from raftcore.trace.run import Run
from raftcore.vocabulary.commands import Call, Get
from widgets.figure_colours import CLEAR, INK, RED
from widgets.figures.background import Background, background_of, fault_bars
from widgets.figures.canvas import BAR_LABEL, BARS, TIME_AXIS, Figure, canvas, fitting_label, plain
from widgets.palette import LIGHT, ON_DEEP, SLATE, term_deep, translucent
from widgets.view_data.series import STOPS
from widgets.views.timeline.drawing import period

PALE_OPACITY = 0.35
ROW_PX = 38
BOTTOM_PX = 40

# These four are shares of a row's height.
FAULT_LABEL_HEIGHT = 1.2
BAR_HEIGHT = 0.62
DISC_OFFSET = 0.37
OPEN_BAR_HEIGHT = 0.12
"""An operation without an outcome overlaps its client's later ones, so its bar is thin."""

LEGEND_TEXT = "Filled: write. Hollow: read or failed write. Circle: linearization point."
LONGEST_SENTENCE = 210

MAX_OPERATIONS = 2_000

MAX_NUMBERED = 60
"""The maximum number of operations that get numbered discs."""

VERDICT_TITLES = {
    Verdict.LINEARIZABLE: "✓ Linearizable",
    Verdict.NOT_LINEARIZABLE: "✗ Not linearizable",
    Verdict.UNKNOWN: "? Unknown",
}


@public_function
def history_figure(run: Run, budget: int = BUDGET) -> Figure:
    """Check a client history for linearizability, and plot its operations.

    At most 2,000 operations are shown: those before the contradiction, or else the latest.

    Args:
        run: A cluster or a recording. Its leaders and faults are shown too.
        budget: The maximum number of steps for the checker.

    Raises:
        ConfigError: An argument is invalid.
    """
    operations = history(run)
    return _HistoryPlot(operations, check(operations, budget), background_of(run)).figure()


def _shown_operations(
    operations: tuple[Operation, ...], result: LinearizabilityResult
) -> tuple[Operation, ...]:
    """At most MAX_OPERATIONS: those before the contradiction, or the latest."""
    if len(operations) <= MAX_OPERATIONS:
        return operations
    wanted_end = len(operations)
    if result.cannot_follow:
        # Show a few operations after the contradiction too.
        wanted_end = operations.index(result.cannot_follow) + MAX_OPERATIONS // 10
    end = min(max(wanted_end, MAX_OPERATIONS), len(operations))
    return operations[end - MAX_OPERATIONS : end]


class _HistoryPlot:
    """Draws one history.

    The rows from the top are the leaders, the stopped servers, and then the clients in the order of
    their first operation.
    """

    def __init__(
        self,
        operations: tuple[Operation, ...],
        result: LinearizabilityResult,
        background: Background,
    ) -> None:
        self._result = result
        self._background = background
        visible_operations = _shown_operations(operations, result)
        self._operations = visible_operations
        positions = [
            position
            for operation in visible_operations
            for position in (operation.began, operation.ended)
        ]
        last_position = max(filter(isfinite, positions), default=0.0)
        shows_the_end = visible_operations[-1:] == operations[-1:]
        if shows_the_end:
            self._end_ms = background.end_ms or last_position + 1
        else:
            self._end_ms = self._time_of(last_position)
        self._begin_ms = self._time_of(visible_operations[0].began) if visible_operations else 0.0
        self._lane_count = len(background.lanes) + len(background.stop_lanes)
        clients = dict.fromkeys(operation.client for operation in visible_operations)
        self._row_of = {client: self._lane_count + row for row, client in enumerate(clients)}
        self._row_count = self._lane_count + len(clients)
        self._top = -FAULT_LABEL_HEIGHT if background.faults else 0.0
        self._ordered_operations = set(result.longest_prefix)

    def figure(self) -> Figure:
        window = (self._begin_ms, self._end_ms)
        label_span = (self._top, 0)
        traces = [
            *fault_bars(self._background.faults, window, label_span, self._row_count),
            *self._leader_bars(),
            self._stop_bars(),
            *self._operation_bars(),
            self._discs(),
        ]
        title = VERDICT_TITLES[self._result.verdict]
        sentence = clip(self._result.sentence, LONGEST_SENTENCE)
        note = f"{sentence[:1].upper()}{sentence[1:]}.\n{LEGEND_TEXT}"
        figure = canvas(traces, title, note, **BARS, **self._layout())
        height = figure.layout.margin.t + BOTTOM_PX + ROW_PX * (self._row_count - self._top)
        return figure.update_layout(height=height)

    def _layout(self) -> dict[str, Any]:
        background = self._background
        name_at = {row + 0.5: plain(client) for client, row in self._row_of.items()}
        if background.lanes:
            name_at[0.5] = "leader"
        if background.stop_lanes:
            kinds = {stop.kind for lane in background.stop_lanes for stop in lane}
            name_at[len(background.lanes) + 0.5] = "stopped" if "pause" in kinds else "down"
        if background.faults:  # A short band has no room for its label.
            first, *others = {band.summaries[-1] for band in background.faults}
            name_at[0.75 * self._top] = "faults" if others else first
        heights = sorted(name_at)
        rows = {
            "tickvals": heights,
            "ticktext": [name_at[height] for height in heights],
            "range": [self._row_count, self._top],
        }
        return {
            "title_font_color": RED if self._result.cannot_follow else None,
            "annotations": self._contradiction_annotations(),
            "xaxis": {
                **TIME_AXIS,
                "range": [self._begin_ms, self._end_ms + 0.005 * (self._end_ms - self._begin_ms)],
            },
            "yaxis": {"showgrid": False, **rows, "fixedrange": True},
        }

    def _contradiction_annotations(self) -> list[dict[str, Any]]:
        """A label beside the bar of the contradicting operation, which may be too short for it."""
        operation = self._result.cannot_follow
        if operation is None:
            return []
        begin = self._time_of(operation.began)
        end = self._time_of(operation.ended)
        # This compares the middle of the bar with the middle of the figure.
        is_in_right_half = begin + end > self._begin_ms + self._end_ms
        placement = (
            {"x": begin, "xanchor": "right"} if is_in_right_half else {"x": end, "xanchor": "left"}
        )
        return [
            {
                **placement,
                "y": self._y_of(operation),
                "text": self._operation_text(operation),
                "font": {"size": 11, "color": RED},
                "showarrow": False,
            }
        ]

    # ---- leaders

    def _leader_bars(self) -> list[Any]:
        leaderships = [
            (lane, leadership)
            for lane, periods in enumerate(self._background.lanes)
            for leadership in periods
        ]
        hovers = []
        for _, leadership in leaderships:
            period_text = period(leadership.from_ms, leadership.to_ms)
            hovers.append(f"{leadership.leader} led term {leadership.term}<br>{period_text}")
        texts = {
            "text": [
                f"{leadership.leader} · term {leadership.term}" for _, leadership in leaderships
            ],
            "hovertext": hovers,
            "insidetextfont": {"color": ON_DEEP, "size": 11},
        }
        geometry = self._bar_geometry(
            (leadership.from_ms, leadership.to_ms) for _, leadership in leaderships
        )
        marker = {
            "color": [term_deep(leadership.term) for _, leadership in leaderships],
            "line": {"width": 0},
        }
        y = [lane + 0.5 for lane, _ in leaderships]
        return [
            go.Bar(
                name="leaders",
                **geometry,
                **texts,
                **BAR_LABEL,
                y=y,
                width=BAR_HEIGHT,
                marker=marker,
            )
        ]

    def _stop_bars(self) -> go.Bar:
        """A bar for each period in which a server is crashed, halted or paused."""
        lanes = enumerate(self._background.stop_lanes, len(self._background.lanes))
        stops = [(lane, stop) for lane, periods in lanes for stop in periods]
        geometry = self._bar_geometry((stop.from_ms, stop.to_ms) for _, stop in stops)
        labels = []
        hovers = []
        for (_, stop), length_ms in zip(stops, geometry["x"], strict=True):
            (name,) = stop.names
            text = f"{name} {STOPS[stop.kind]}"
            labels.append(fitting_label((text, name), length_ms, self._end_ms - self._begin_ms))
            hovers.append(f"{text}<br>{period(stop.from_ms, stop.to_ms)}")
        return go.Bar(
            name="stops",
            **geometry,
            **BAR_LABEL,
            y=[lane + 0.5 for lane, _ in stops],
            width=BAR_HEIGHT,
            text=labels,
            hovertext=hovers,
            insidetextfont={"color": INK, "size": 11},
            # The outline marks even a crash that is followed by a restart at once.
            marker={"color": translucent(RED, 10), "line": {"color": RED, "width": 1}},
        )

    # ---- operations

    def _operation_bars(self) -> list[Any]:
        operations = self._operations
        colours = [
            RED if operation == self._result.cannot_follow else SLATE for operation in operations
        ]
        hollow_flags = [
            isinstance(operation.command, Get) or operation.ok is False for operation in operations
        ]
        # a light outline separates filled bars that touch
        outlines = [
            colour if is_hollow or operation.ok is None else LIGHT.line
            for operation, is_hollow, colour in zip(operations, hollow_flags, colours, strict=True)
        ]
        texts = {
            "text": [self._bar_label(operation) for operation in operations],
            "hovertext": [self._hover(operation) for operation in operations],
            "insidetextfont": {
                "size": 11,
                "color": [INK if is_hollow else ON_DEEP for is_hollow in hollow_flags],
            },
        }
        marker = {
            "color": [
                CLEAR if is_hollow else colour
                for is_hollow, colour in zip(hollow_flags, colours, strict=True)
            ],
            "line": {"color": outlines, "width": 1.5},
            "opacity": [
                PALE_OPACITY if self._is_pale(operation) else 1.0 for operation in operations
            ],
        }
        geometry = self._bar_geometry(
            (self._time_of(operation.began), self._time_of(operation.ended))
            for operation in operations
        )
        width = [
            OPEN_BAR_HEIGHT if operation.ok is None else BAR_HEIGHT for operation in operations
        ]
        y = [self._y_of(operation) for operation in operations]
        return [
            go.Bar(
                name="operations",
                **geometry,
                **texts,
                **BAR_LABEL,
                y=y,
                width=width,
                marker=marker,
            )
        ]

    def _discs(self) -> go.Scatter:
        """The linearization points, which are in order from left to right."""
        visible_operations = set(self._operations)
        order = [
            (number, operation)
            for number, operation in enumerate(self._result.longest_prefix, 1)
            if operation in visible_operations
        ]
        x = moments(
            [
                (self._time_of(operation.began), self._time_of(operation.ended))
                for _, operation in order
            ]
        )
        y = [
            self._y_of(operation) + (DISC_OFFSET if operation.ok is not None else 0)
            for _, operation in order
        ]
        has_numbers = len(order) <= MAX_NUMBERED
        marker = {
            "size": 13 if has_numbers else 6,
            "color": ON_DEEP,
            "line": {"width": 1.2, "color": SLATE},
        }
        texts = {
            "text": [str(number) for number, _ in order],
            "textfont": {"size": 9, "color": LIGHT.ink},
            "hovertext": [f"{number}. {self._hover(operation)}" for number, operation in order],
        }
        mode = "markers+text" if has_numbers else "markers"
        return go.Scatter(
            name="moments", x=x, y=y, mode=mode, marker=marker, hoverinfo="text", **texts
        )

    # ---- positions and texts

    def _bar_geometry(self, spans: Iterable[tuple[float, float]]) -> dict[str, Any]:
        """Where horizontal bars begin and how long they are.

        A bar without an end goes on to the end of the figure.
        """
        clipped_spans = [
            (max(begin, self._begin_ms), min(end, self._end_ms)) for begin, end in spans
        ]
        return {
            "orientation": "h",
            "base": [begin for begin, _ in clipped_spans],
            "x": [end - begin for begin, end in clipped_spans],
        }

    def _time_of(self, position: float) -> float:
        """The x value of a position in the history."""
        return self._background.time_of(position) if position < inf else self._end_ms

    def _y_of(self, operation: Operation) -> float:
        """The y value of an operation's bar: mid-row, or at the bottom if it has no outcome."""
        return self._row_of[operation.client] + (0.46 if operation.ok is not None else 0.9)

    def _is_pale(self, operation: Operation) -> bool:
        return operation not in self._ordered_operations and operation != self._result.cannot_follow

    def _bar_label(self, operation: Operation) -> str:
        if operation.ok is None or operation == self._result.cannot_follow:
            return ""
        return self._operation_text(operation)

    def _hover(self, operation: Operation) -> str:
        end = inf if operation.ok is None else self._time_of(operation.ended)
        notes = [period(self._time_of(operation.began), end)]
        if operation.stale:
            notes.append("Raft allows this read to return an old value")
        if operation == self._result.cannot_follow:
            notes.append("no order of the operations explains this outcome")
        return "<br>".join([plain(clip(str(operation))), *notes])

    def _operation_text(self, operation: Operation) -> str:
        """The text of a bar: the command, and what a read or a custom command returned."""
        command = operation.command
        text = command_text(command, 10)
        is_answered_read = operation.ok is not None and isinstance(command, Get)
        has_result = operation.ok and isinstance(command, Call) and operation.value
        if is_answered_read or has_result:
            text += f" → {self._result_text(operation)}"
        failure_mark = " ✗" if operation.ok is False else ""
        return plain(f"{text}{failure_mark}")

    def _result_text(self, operation: Operation) -> str:
        value = operation.value
        if isinstance(value, str):
            return value_text(value, 12)
        return "–" if value is None else "?"


def moments(spans: Sequence[tuple[float, float]]) -> list[float]:
    """A linearization point within each span, in the order of the spans.

    Each lies halfway between the earliest and the latest time that this order allows.

    >>> moments([(0, 10), (4, 8), (2, 20)])
    [4.0, 6.0, 12.0]
    """
    earliest = list(accumulate((begin for begin, _ in spans), max))
    latest = list(accumulate((end for _, end in reversed(spans)), min))
    return [(first + last) / 2 for first, last in zip(earliest, reversed(latest), strict=True)]
