"""The space-time diagram of a window of a run: a line for each server, and the messages between
them (Lamport 1978).
"""

from collections.abc import Iterator, Mapping, Sequence
from math import isinf
from typing import Any

import numpy as np
import plotly.graph_objects as go

from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_float as number_of
from raftcore.vocabulary.scalars import as_int
from widgets.figures.canvas import (
    BLUE,
    FAINT,
    GREY,
    ORANGE,
    PINK,
    RED,
    TIME_AXIS,
    Figure,
    FigureData,
    Props,
    Span,
    canvas,
    fill,
    lines,
    plain,
)
from widgets.figures.causality import CausalCone, cone_of
from widgets.views.space_time.scene import MAX_MESSAGES, MessageFlight, Scene, scene_of

LANE_PX = 48
ABOVE = 0.18
NOBODY = CausalCone(frozenset(), frozenset(), {}, {})


def space_time(run: Run, from_ms: float, to_ms: float, highlight: int | None = None) -> Figure:
    """Messages as lines from sending (ring) to receiving (disc) or loss (cross).

    from_ms, to_ms: simulated milliseconds. highlight: the id of a message, as in `run.messages`;
    its causal past is blue and its causal future orange. Bounded: after 800 messages the window
    ends early, and the title says so; of other events it has the first 400. Raises ConfigError for
    an empty window or an unknown message.
    """
    from_ms, to_ms = window_of(run, from_ms, to_ms)
    scene = scene_of(run.trace, run.server_ids, from_ms, to_ms)
    figure = canvas(list(traces()), title(scene, to_ms), **layout(scene))
    fill(figure, picture(scene, highlight))
    return figure


# ---- what happened


def window_of(run: Run, from_ms: float, to_ms: float) -> Span:
    """The window as two floats; one without an end ends with the run.

    Raises ConfigError for an empty window, and if `run` is no run.
    """
    require_run(run)
    for at_ms in (from_ms, to_ms):
        run.trace.position_at(at_ms)
    begin_ms, end_ms = (number_of(at_ms) or 0.0 for at_ms in (from_ms, to_ms))
    end_ms = run.now_ms if isinf(end_ms) else end_ms
    if end_ms <= begin_ms:
        raise ConfigError(f"a window from {begin_ms:g} to {end_ms:g} ms is empty; give a later end")
    return begin_ms, end_ms


# ---- the figure


def traces() -> Iterator[Any]:
    """From the bottom: the lanes, the causal cones on them, the messages, and the points with hover
    texts.
    """
    quiet = {"mode": "lines", "hoverinfo": "skip"}
    yield go.Scatter(name="lanes", line={"color": FAINT, "width": 2}, **quiet)
    yield go.Scatter(name="past lanes", line={"color": BLUE, "width": 5}, **quiet)
    yield go.Scatter(name="future lanes", line={"color": ORANGE, "width": 5}, **quiet)
    yield go.Scatter(name="others", line={"color": GREY, "width": 1}, **quiet)
    yield go.Scatter(name="past", line={"color": BLUE, "width": 2}, **quiet)
    yield go.Scatter(name="future", line={"color": ORANGE, "width": 2}, **quiet)
    yield go.Scatter(name="chosen", line={"color": PINK, "width": 4}, **quiet)
    yield go.Scatter(
        name="messages",
        mode="markers",
        hoverinfo="text",
        marker={"color": GREY, "line": {"width": 1.2}},
    )
    yield go.Scatter(
        name="events",
        mode="markers",
        hoverinfo="text",
        marker={"symbol": "square", "size": 6, "color": GREY},
    )


def layout(scene: Scene) -> dict[str, Any]:
    """The axes: time to the right, a lane for each server and client."""
    return {
        "height": 76 + LANE_PX * len(scene.lanes),
        "margin": {"l": 52, "r": 14, "t": 40, "b": 28},
        "xaxis": {**TIME_AXIS, "range": [scene.from_ms, scene.to_ms]},
        "yaxis": {
            "range": [len(scene.lanes) - 0.6, -0.4],
            "tickvals": list(range(len(scene.lanes))),
            "ticktext": [plain(name) for name in scene.lanes],
            "showgrid": False,
            "zeroline": False,
        },
    }


def title(scene: Scene, to_ms: float) -> str:
    """What the window contains, and whether it was cut short."""
    held = f"{len(scene.flights):,} messages, {scene.from_ms:,.0f} to {scene.to_ms:,.0f} ms"
    cut = (
        f" · {MAX_MESSAGES} messages at most, so not up to {to_ms:,.0f} ms"
        if scene.to_ms < to_ms
        else ""
    )
    return f"{held} · ring: sent · disc: received · cross: lost · square: something else{cut}"


MIDDLE = 0.5
PLACES = (0.0, MIDDLE, 1.0)
"""The points of a message with a hover text: both ends, and the middle."""


def picture(scene: Scene, highlight: int | None) -> FigureData:
    """The data of every trace, with one message highlighted, or none.

    Raises ConfigError if the window has no such message.
    """
    number = as_int(highlight)
    chosen = next((flight for flight in scene.flights if flight.id == number), None)
    if highlight is not None and chosen is None:
        raise ConfigError(
            f"there is no message {short_repr(highlight)} between {scene.from_ms:g} and "
            f"{scene.to_ms:g} ms; run.messages has the ids"
        )
    cone = cone_of(scene.flights, chosen) if chosen else NOBODY
    row = {name: place for place, name in enumerate(scene.lanes)}
    window = (scene.from_ms, scene.to_ms)
    of_group = {flight.id: group_of(flight, cone, number) for flight in scene.flights}
    past = [(scene.from_ms, end, row[name]) for name, end in cone.past_until.items()]
    future = [(begin, scene.to_ms, row[name]) for name, begin in cone.future_since.items()]
    slants = {
        name: slanted([flight for flight in scene.flights if of_group[flight.id] == name], row)
        for name in COLOURS
    }
    return {
        **slants,
        "others": {**slants["others"], "line.color": FAINT if chosen else GREY},
        "lanes": level([(*window, place) for place in row.values()], window),
        "past lanes": level(past, window),
        "future lanes": level(future, window),
        "messages": message_points(
            scene.flights, row, [COLOURS[of_group[flight.id]] for flight in scene.flights]
        ),
        "events": event_points(scene, row),
        "layout": {},
    }


COLOURS = {"others": GREY, "past": BLUE, "future": ORANGE, "chosen": PINK}


def group_of(flight: MessageFlight, cone: CausalCone, highlight: int | None) -> str:
    """Whether a message is the highlighted one, or in its past or future."""
    if flight.id == highlight:
        return "chosen"
    return "past" if flight.id in cone.past else "future" if flight.id in cone.future else "others"


def level(spans: Sequence[tuple[float, float, float]], window: Span) -> Props:
    x, y = lines(spans, window)
    return {"x": x, "y": y}


def slanted(flights: Sequence[MessageFlight], row: Mapping[Address, int]) -> Props:
    """The messages' lines as one trace, with NaN between them."""
    x = np.array([[flight.sent_ms, flight.end_ms, np.nan] for flight in flights]).ravel()
    y = np.array(
        [[row[flight.source], height(flight, 1, row), np.nan] for flight in flights]
    ).ravel()
    return {"x": x, "y": y}


def height(flight: MessageFlight, share: float, row: Mapping[Address, int]) -> float:
    """The height of a message after this share of its flight; one that was lost ends between the
    lanes.
    """
    return row[flight.source] + share * flight.way * (row[flight.target] - row[flight.source])


def message_points(
    flights: Sequence[MessageFlight], row: Mapping[Address, int], colours: Sequence[str]
) -> Props:
    """Three points for each message: a ring where it was sent, an invisible one in the middle, and
    how it ended.
    """
    points = [(flight, share) for flight in flights for share in PLACES]
    drawn = [colour for colour in colours for _ in PLACES]
    seen = [share != MIDDLE for _, share in points]
    return {
        "x": np.array(
            [flight.sent_ms + share * (flight.end_ms - flight.sent_ms) for flight, share in points]
        ),
        "y": np.array([height(flight, share, row) for flight, share in points]),
        "hovertext": [hover_text(flight) for flight, _ in points],
        "marker.symbol": [
            end_symbol(flight) if share == 1 else "circle-open" for flight, share in points
        ],
        "marker.size": np.where(seen, 7, 12),
        "marker.opacity": np.where(seen, 1.0, 0.0),
        "marker.color": [
            RED if flight.why_lost and share == 1 else colour
            for (flight, share), colour in zip(points, drawn, strict=True)
        ],
        "marker.line.color": [
            RED if flight.why_lost and share == 1 else colour
            for (flight, share), colour in zip(points, drawn, strict=True)
        ],
    }


def end_symbol(flight: MessageFlight) -> str:
    if flight.why_lost:
        return "x-thin"
    return "circle" if flight.arrived else "triangle-right-open"


def hover_text(flight: MessageFlight) -> str:
    """The message, when it flew, and its id."""
    how = (
        f"lost: {flight.why_lost}"
        if flight.why_lost
        else ""
        if flight.arrived
        else "still in flight"
    )
    flown = f"{flight.sent_ms:,.1f} to {flight.end_ms:,.1f} ms"
    return "<br>".join(
        plain(text) for text in (flight.text, flown, how, f"message {flight.id}") if text
    )


def event_points(scene: Scene, row: Mapping[Address, int]) -> Props:
    """Other events, a little above their lane, where no message ends."""
    return {
        "x": np.array([point.at_ms for point in scene.points]),
        "y": np.array([row[point.place] - ABOVE for point in scene.points]),
        "hovertext": [f"{plain(point.text)}<br>{point.at_ms:,.1f} ms" for point in scene.points],
    }
