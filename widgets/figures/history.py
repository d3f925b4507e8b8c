"""A client history and its linearization: a row for each client, and a bar for each operation.

A filled bar is a write, a hollow one a read or a failed write. The discs are linearization points,
in order. The operation that contradicts the others is red, and operations without a place in the
order are pale.
"""

from collections.abc import Iterable, Sequence
from itertools import accumulate
from math import inf, isfinite
from typing import Any

import plotly.graph_objects as go

from raftcore.checks.linearizability import (
    BUDGET,
    LinearizabilityResult,
    Operation,
    Verdict,
    check,
    history,
)
from raftcore.statemachine.display_text import value_text
from raftcore.trace.run import Run
from raftcore.vocabulary.commands import Call, Get
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.wording import counted
from widgets.figures.background import Background, background_of, fault_bars
from widgets.figures.canvas import (
    BAR_LABEL,
    BARS,
    CLEAR,
    GREY,
    RED,
    TIME_AXIS,
    Figure,
    canvas,
    plain,
)
from widgets.models.timeline import period
from widgets.palette import term_tint
from widgets.text.commands import command_text
from widgets.text.format import clip

# White text is readable on slate, and slate is visible on light and dark backgrounds.
SLATE = "#5b6770"
PAPER = "#ffffff"
INK = "#1f2a33"
SEAM = "#dfe3e8"
PALE = 0.35
ROW = 38
BOTTOM = 40

# These four are shares of a row's height.
FAULT_NAMES = 0.7
BAR = 0.62
DISC = 0.37
OPEN_BAR = 0.12
"""An operation without an outcome overlaps its client's later ones, so its bar is thin."""

KEY = "Filled: write. Hollow: read or failed write. Circle: linearization point."
LONGEST_SENTENCE = 180

MAX_OPERATIONS = 2_000

NUMBERED = 60
"""The maximum number of operations that get numbered discs."""

WORDS = {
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
    last = len(operations)
    if result.cannot_follow:
        last = operations.index(result.cannot_follow) + MAX_OPERATIONS // 10
    end = min(max(last, MAX_OPERATIONS), len(operations))
    return operations[end - MAX_OPERATIONS : end]


class _HistoryPlot:
    """Draws one history.

    The rows from the top are the leaders, then the clients in the order of their first operation.
    """

    def __init__(
        self,
        operations: tuple[Operation, ...],
        result: LinearizabilityResult,
        background: Background,
    ) -> None:
        self._result = result
        self._stale_read_count = sum(operation.stale for operation in operations)
        self._background = background
        shown = _shown_operations(operations, result)
        self._operations = shown
        positions = [at for operation in shown for at in (operation.began, operation.ended)]
        last = max(filter(isfinite, positions), default=0.0)
        shows_the_end = shown[-1:] == operations[-1:]
        if shows_the_end:
            self._end = background.end_ms or last + 1
        else:
            self._end = self._at(last)
        self._begin = self._at(shown[0].began) if shown else 0.0
        self._lanes = len(background.lanes)
        clients = dict.fromkeys(operation.client for operation in shown)
        self._row_of = {client: self._lanes + row for row, client in enumerate(clients)}
        self._rows = self._lanes + len(clients)
        self._top = -FAULT_NAMES if background.faults else 0.0
        self._placed = set(result.longest_prefix)

    def figure(self) -> Figure:
        window = (self._begin, self._end)
        names = (self._top, 0)
        traces = [
            *fault_bars(self._background.faults, window, names, self._rows),
            *self._leader_bars(),
            *self._operation_bars(),
            *self._order(),
        ]
        title = WORDS[self._result.verdict]
        sentence = clip(self._result.sentence, LONGEST_SENTENCE)
        if self._result.verdict is Verdict.LINEARIZABLE and self._stale_read_count:
            title = f"? {counted(self._stale_read_count, 'read')} not checked"
            sentence = "without the reads that may be stale, the history is linearizable"
        note = f"{sentence[:1].upper()}{sentence[1:]}.\n{KEY}"
        figure = canvas(traces, title, note, **BARS, **self._layout())
        height = figure.layout.margin.t + BOTTOM + ROW * (self._rows - self._top)
        return figure.update_layout(height=height)

    def _layout(self) -> dict[str, Any]:
        names = ["leader" if lane == 0 else "" for lane in range(self._lanes)]
        names += map(plain, self._row_of)
        rows = {
            "tickvals": [row + 0.5 for row in range(self._rows)],
            "ticktext": names,
            "range": [self._rows, self._top],
        }
        return {
            "title_font_color": RED if self._result.cannot_follow else None,
            "annotations": self._contradiction(),
            "xaxis": {
                **TIME_AXIS,
                "range": [self._begin, self._end + 0.005 * (self._end - self._begin)],
            },
            "yaxis": {"showgrid": False, **rows, "fixedrange": True},
        }

    def _contradiction(self) -> list[dict[str, Any]]:
        """The contradicting operation in words, beside its bar, which may be too short for them."""
        operation = self._result.cannot_follow
        if operation is None:
            return []
        begin = self._at(operation.began)
        end = self._at(operation.ended)
        is_late = begin + end > self._begin + self._end
        place = {"x": begin, "xanchor": "right"} if is_late else {"x": end, "xanchor": "left"}
        return [
            {
                **place,
                "y": self._middle(operation),
                "text": self._words(operation),
                "font": {"size": 11, "color": RED},
                "showarrow": False,
            }
        ]

    # ---- behind the operations

    def _leader_bars(self) -> list[Any]:
        shown = [
            (lane, leadership)
            for lane, periods in enumerate(self._background.lanes)
            for leadership in periods
        ]
        hovers = []
        for _, leadership in shown:
            when = period(leadership.begin_ms, leadership.end_ms)
            hovers.append(f"{leadership.leader} led term {leadership.term}<br>{when}")
        texts = {
            "text": [f"{leadership.leader} · term {leadership.term}" for _, leadership in shown],
            "hovertext": hovers,
            "insidetextfont": {"color": GREY, "size": 11},
        }
        place = self._spans((leadership.begin_ms, leadership.end_ms) for _, leadership in shown)
        marker = {
            "color": [term_tint(leadership.term or 0) for _, leadership in shown],
            "line": {"width": 0},
        }
        y = [lane + 0.5 for lane, _ in shown]
        return [
            go.Bar(
                name="leaders",
                **place,
                **texts,
                **BAR_LABEL,
                y=y,
                width=BAR,
                marker=marker,
            )
        ]

    # ---- operations

    def _operation_bars(self) -> list[Any]:
        shown = self._operations
        colours = [RED if operation == self._result.cannot_follow else SLATE for operation in shown]
        hollow = [
            colour != RED and (isinstance(operation.command, Get) or operation.ok is False)
            for operation, colour in zip(shown, colours, strict=True)
        ]
        # a light outline separates filled bars that touch
        outlines = [
            colour if empty or operation.ok is None else SEAM
            for operation, empty, colour in zip(shown, hollow, colours, strict=True)
        ]
        texts = {
            "text": [self._bar_label(operation) for operation in shown],
            "hovertext": [self._hover(operation) for operation in shown],
            "insidetextfont": {"size": 11, "color": [GREY if empty else PAPER for empty in hollow]},
        }
        marker = {
            "color": [
                CLEAR if empty else colour for empty, colour in zip(hollow, colours, strict=True)
            ],
            "line": {"color": outlines, "width": 1.5},
            "opacity": [PALE if self._is_pale(operation) else 1.0 for operation in shown],
        }
        place = self._spans(
            (self._at(operation.began), self._at(operation.ended)) for operation in shown
        )
        width = [OPEN_BAR if operation.ok is None else BAR for operation in shown]
        y = [self._middle(operation) for operation in shown]
        return [
            go.Bar(
                name="operations",
                **place,
                **texts,
                **BAR_LABEL,
                y=y,
                width=width,
                marker=marker,
            )
        ]

    def _order(self) -> list[Any]:
        """The linearization points, and a line through them."""
        shown = set(self._operations)
        order = [
            (place, operation)
            for place, operation in enumerate(self._result.longest_prefix, 1)
            if operation in shown
        ]
        x = moments(
            [(self._at(operation.began), self._at(operation.ended)) for _, operation in order]
        )
        y = [
            self._middle(operation) + (DISC if operation.ok is not None else 0)
            for _, operation in order
        ]
        numbered = len(order) <= NUMBERED
        look = {
            "size": 13 if numbered else 6,
            "color": PAPER,
            "line": {"width": 1.2, "color": SLATE},
        }
        texts = {
            "text": [str(place) for place, _ in order],
            "textfont": {"size": 9, "color": INK},
            "hovertext": [f"{place}. {self._hover(operation)}" for place, operation in order],
        }
        mode = "markers+text" if numbered else "markers"
        return [
            go.Scatter(
                name="order",
                x=x,
                y=y,
                mode="lines",
                line={"width": 1, "color": GREY, "dash": "dot"},
                hoverinfo="skip",
            ),
            go.Scatter(name="moments", x=x, y=y, mode=mode, marker=look, hoverinfo="text", **texts),
        ]

    # ---- pieces

    def _spans(self, spans: Iterable[tuple[float, float]]) -> dict[str, Any]:
        """Where horizontal bars begin and how long they are.

        A bar without an end goes on to the end of the figure.
        """
        within = [(max(begin, self._begin), min(end, self._end)) for begin, end in spans]
        return {
            "orientation": "h",
            "base": [begin for begin, _ in within],
            "x": [end - begin for begin, end in within],
        }

    def _at(self, position: float) -> float:
        """The x value of a position in the history."""
        return self._background.time_of(position) if position < inf else self._end

    def _middle(self, operation: Operation) -> float:
        """The y value of an operation's bar. One without an outcome lies below the others."""
        return self._row_of[operation.client] + (0.46 if operation.ok is not None else 0.9)

    def _is_pale(self, operation: Operation) -> bool:
        return operation not in self._placed and operation != self._result.cannot_follow

    def _bar_label(self, operation: Operation) -> str:
        if operation.ok is None or operation == self._result.cannot_follow:
            return ""
        return self._words(operation)

    def _hover(self, operation: Operation) -> str:
        end = inf if operation.ok is None else self._at(operation.ended)
        notes = [period(self._at(operation.began), end)]
        if operation.stale:
            notes.append("a stale read, which proves nothing")
        elif operation == self._result.cannot_follow:
            notes.append("no order of the operations explains this outcome")
        return "<br>".join([plain(clip(str(operation))), *notes])

    def _words(self, operation: Operation) -> str:
        """The text of a bar: the command, and what a read or a custom command returned."""
        command = operation.command
        words = command_text(command, 10)
        is_answered_read = operation.ok is not None and isinstance(command, Get)
        has_result = operation.ok and isinstance(command, Call) and operation.value
        if is_answered_read or has_result:
            words += f" → {self._found(operation)}"
        failed = " ✗" if operation.ok is False else ""
        stale = " stale" if operation.stale else ""
        return plain(f"{words}{failed}{stale}")

    def _found(self, operation: Operation) -> str:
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
