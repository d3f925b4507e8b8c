"""A space-time diagram (Lamport 1978): a line for each server, and the messages between them."""

from collections.abc import Iterator, Mapping, Sequence
from math import isinf

import numpy as np
import plotly.graph_objects as go

from raftcore._support.reprs import short_repr
from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.scalars import as_float, as_int
from widgets.figures.canvas import (
    BLUE,
    FAINT,
    GREY,
    LEGEND,
    ORANGE,
    PINK,
    RED,
    TIME_AXIS,
    Figure,
    Span,
    canvas,
    plain,
)
from widgets.figures.causality import cone_of
from widgets.views.space_time.scene import MAX_MESSAGES, MessageFlight, Scene, scene_of

LANE_PX = 48
ABOVE = 0.18
"""How far above their lane other events are drawn, as a share of its height."""


def space_time(run: Run, from_ms: float, to_ms: float, highlight: int | None = None) -> Figure:
    """Draw a space-time diagram, with messages as arrows. A lost message ends with a cross.

    After 800 messages the window ends early, and the figure says so. Only the first 400 other
    events are shown.

    Args:
        run: A cluster or a recording.
        from_ms: The start of the window, in simulated milliseconds.
        to_ms: The end of the window.
        highlight: The id of a message, as in `Recording.messages`. Its causal past is drawn in
            blue, and its causal future in orange.

    Raises:
        ConfigError: The run is invalid, the window is empty, or the message is not in the window.
    """
    from_ms, to_ms = window_of(run, from_ms, to_ms)
    scene = scene_of(run.trace, run.server_ids, from_ms, to_ms)
    chosen = chosen_flight(scene, highlight)
    notes = [f"Selected: {chosen.text}"] if chosen else []
    if scene.to_ms < to_ms:
        notes.append(f"{MAX_MESSAGES} messages at most, so not up to {to_ms:,.0f} ms")
    return canvas(
        list(traces(scene, chosen)),
        f"{len(scene.flights):,} messages, {scene.from_ms:,.0f} to {scene.to_ms:,.0f} ms",
        " · ".join(notes),
        height=130 + LANE_PX * len(scene.lanes),
        showlegend=True,
        legend=LEGEND,
        xaxis={**TIME_AXIS, "range": [scene.from_ms, scene.to_ms]},
        yaxis={
            "range": [len(scene.lanes) - 0.6, -0.4],
            "tickvals": list(range(len(scene.lanes))),
            "ticktext": [plain(name) for name in scene.lanes],
            "gridcolor": FAINT,
            "gridwidth": 2,
        },
    )


def window_of(run: Run, from_ms: float, to_ms: float) -> Span:
    """The window as two floats; one without an end ends with the run.

    Raises ConfigError for an empty window, and if `run` is not a run.
    """
    require_run(run)
    for at_ms in (from_ms, to_ms):
        run.trace.position_at(at_ms)  # raises an error for an invalid time
    begin_ms = as_float(from_ms) or 0.0
    end_ms = as_float(to_ms) or 0.0
    if isinf(end_ms):
        end_ms = run.now_ms
    if end_ms <= begin_ms:
        raise ConfigError(f"a window from {begin_ms:g} to {end_ms:g} ms is empty; give a later end")
    return begin_ms, end_ms


def chosen_flight(scene: Scene, highlight: int | None) -> MessageFlight | None:
    """The message with this id. Raises ConfigError if the window has none."""
    chosen = next((flight for flight in scene.flights if flight.id == as_int(highlight)), None)
    if highlight is not None and chosen is None:
        raise ConfigError(
            f"there is no message {short_repr(highlight)} between {scene.from_ms:g} and "
            f"{scene.to_ms:g} ms; run.messages has the ids"
        )
    return chosen


def traces(scene: Scene, chosen: MessageFlight | None) -> Iterator[go.Scatter]:
    """From the bottom: the causal cones on the lanes, the messages, and the marks."""
    row = {name: place for place, name in enumerate(scene.lanes)}
    if chosen:
        cone = cone_of(scene.flights, chosen)
        for name, end_ms in cone.past_until.items():
            yield lane(scene.from_ms, end_ms, row[name], BLUE)
        for name, begin_ms in cone.future_since.items():
            yield lane(begin_ms, scene.to_ms, row[name], ORANGE)
        related = cone.past | cone.future | {chosen.id}
        concurrent = [flight for flight in scene.flights if flight.id not in related]
        past = [flight for flight in scene.flights if flight.id in cone.past]
        future = [flight for flight in scene.flights if flight.id in cone.future]
        yield arrows(concurrent, row, 1).update(name="concurrent", line_color=FAINT)
        yield arrows(past, row, 1.5).update(name="causal past", line_color=BLUE)
        yield arrows(future, row, 1.5).update(name="causal future", line_color=ORANGE)
        yield arrows([chosen], row, 4).update(name="selected", line_color=PINK)
    else:
        yield arrows(scene.flights, row, 1).update(name="message", line_color=GREY)
    lost = [flight for flight in scene.flights if flight.why_lost]
    yield go.Scatter(
        name="lost",
        mode="markers",
        x=[flight.end_ms for flight in lost],
        y=[height(flight, 1, row) for flight in lost],
        marker={"symbol": "x-thin", "size": 7, "line": {"color": RED, "width": 1.5}},
        hoverinfo="skip",
    )
    yield go.Scatter(
        name="other event",
        mode="markers",
        x=[point.at_ms for point in scene.points],
        y=[row[point.place] - ABOVE for point in scene.points],
        marker={"symbol": "square", "size": 4, "color": GREY},
        hoverinfo="text",
        hovertext=[f"{plain(point.text)}<br>{point.at_ms:,.1f} ms" for point in scene.points],
    )


def lane(begin_ms: float, end_ms: float, row: int, colour: str) -> go.Scatter:
    line = {"color": colour, "width": 3}
    return go.Scatter(
        x=[begin_ms, end_ms],
        y=[row, row],
        mode="lines",
        line=line,
        hoverinfo="skip",
        showlegend=False,
    )


def arrows(
    flights: Sequence[MessageFlight], row: Mapping[Address, int], width: float
) -> go.Scatter:
    """The messages as one trace. Only those that arrived have an arrowhead.

    Each has a point with a hover text at both ends and in the middle. A NaN then breaks the line.
    """
    points = [(flight, share) for flight in flights for share in (0, 0.5, 1, np.nan)]
    heads = [8 + 2 * width if flight.arrived and share == 1 else 0 for flight, share in points]
    return go.Scatter(
        mode="lines+markers",
        x=np.array(
            [flight.sent_ms * (1 - share) + flight.end_ms * share for flight, share in points]
        ),
        y=np.array([height(flight, share, row) for flight, share in points]),
        line={"width": width},
        marker={
            "symbol": "arrow",
            "angleref": "previous",
            "size": heads,
            "opacity": 1,
            "line_width": 0,
        },
        hoverinfo="text",
        hovertext=[hover_text(flight) for flight, _ in points],
    )


def height(flight: MessageFlight, share: float, row: Mapping[Address, int]) -> float:
    """A message's y value after this share of its flight. A lost one ends between the lanes."""
    return row[flight.source] + share * flight.way * (row[flight.target] - row[flight.source])


def hover_text(flight: MessageFlight) -> str:
    lines = [flight.text, f"{flight.sent_ms:,.1f} to {flight.end_ms:,.1f} ms"]
    if flight.why_lost:
        lines.append(f"lost: {flight.why_lost}")
    elif not flight.arrived:
        lines.append("still in flight")
    lines.append(f"message {flight.id}")
    return "<br>".join(map(plain, lines))
