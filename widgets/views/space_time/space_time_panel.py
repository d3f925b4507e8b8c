"""The space-time panel: messages and events around the moment shown, in a lane for each server."""

from itertools import groupby

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from widgets.assets import read_assets
from widgets.play.frame import Frame
from widgets.text.format import clip
from widgets.views.base import View
from widgets.views.space_time.scene import BEFORE, EventPoint, MessageFlight, scene_of
from widgets.views.space_time.state import EventPointState, SentMessageState, SpaceTimeState

MAX_EVENTS = 300
SPANS_MS = (1_000.0, 500.0, 200.0, 100.0, 50.0, 20.0, 10.0)
SHARE_BEFORE = 0.85
"""The part of the window before the moment shown, unless the run is younger than that.

The rest has the messages that are still in flight, or what happened next.
"""


class SpaceTimePanel(View):
    """Sends GoToTime and GoToEvent (play/commands.py)."""

    _esm = read_assets("js/dist/space_time_panel.js")
    _css = read_assets("views/space_time/space_time_panel.css")

    def inputs(self, frame: Frame) -> object:
        return frame.run, frame.position, frame.end_ms, frame.view.at_ms

    def view_state(self, frame: Frame) -> SpaceTimeState:
        now_ms = frame.view.at_ms
        span_ms = span_for(frame.trace, now_ms)
        from_ms = max(0.0, now_ms - SHARE_BEFORE * span_ms)
        to_ms = now_ms + (1 - SHARE_BEFORE) * span_ms
        scene = scene_of(frame.trace, frame.view.servers, from_ms, to_ms)
        return {
            "now_ms": now_ms,
            "end_ms": frame.end_ms,
            "from_ms": from_ms,
            "to_ms": to_ms,
            "lanes": list(scene.lanes),
            "servers": len(frame.view.servers),
            "messages": [message_state(flight, frame.view) for flight in scene.flights],
            "points": point_states(scene.points),
        }


def span_for(trace: Trace, now_ms: float) -> float:
    """The longest of SPANS_MS whose window has at most MAX_EVENTS events before `now_ms`.

    If every window has more, this is the shortest span.
    """
    position = trace.position_at(now_ms)
    for span_ms in SPANS_MS:
        from_ms = max(0.0, now_ms - SHARE_BEFORE * span_ms)
        if position - trace.position_at(from_ms) <= MAX_EVENTS:
            return span_ms
    return SPANS_MS[-1]


def message_state(flight: MessageFlight, view: ClusterView) -> SentMessageState:
    """A message's line in the diagram.

    The line of a message in flight ends at its expected arrival. The line of a held message ends at
    the moment when it was held, after only part of the `way` to its receiver.
    """
    end_ms = flight.end_ms
    way = flight.way
    if flight.ended_at is None and flight.id in view.messages:
        end_ms = view.messages[flight.id].deliver_at_ms
        if flight.id in view.held_ms:
            delay_ms = end_ms - flight.sent_ms
            end_ms = view.held_ms[flight.id]
            way = min(1.0, (end_ms - flight.sent_ms) / (delay_ms or 1.0))
    return {
        "id": flight.id,
        "source": flight.source,
        "target": flight.target,
        "sent_ms": flight.sent_ms,
        "end_ms": end_ms,
        "sent_at": None if flight.sent_at == BEFORE else flight.sent_at,
        "ended_at": flight.ended_at,
        "way": way,
        "lost": flight.why_lost,
        "term": flight.term,
        "text": flight.text,
    }


def point_states(points: tuple[EventPoint, ...]) -> list[EventPointState]:
    """One point for all events of a server at one time."""
    sorted_points = sorted(points, key=lambda point: (point.place, point.position))
    states: list[EventPointState] = []
    groups = groupby(sorted_points, key=lambda point: (point.place, point.at_ms))
    for (place, at_ms), group in groups:
        events = list(group)
        text = clip("; ".join(point.text for point in events))
        states.append(
            {"position": events[0].position, "at_ms": at_ms, "place": place, "text": text}
        )
    return states
