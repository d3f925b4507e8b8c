"""The contents of a space-time diagram (Lamport 1978): the messages and events in a time window.

Each server and client has a lane.
"""

from collections.abc import Iterable
from itertools import islice
from typing import NamedTuple, cast

from msgspec import Struct
from msgspec.structs import replace

from raftcore.texts.events import event_participants, event_text
from raftcore.texts.messages import message_text
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.events import (
    AnyEvent,
    MessageDelivered,
    MessageDropped,
    MessageRescheduled,
    MessageSent,
)
from widgets.views.event_feed.event_feed import hidden_events
from widgets.views.ring.words import term_of
from widgets.views.space_time.state import EventPointState, SentMessageState

MAX_MESSAGES = 800
MAX_EVENT_POINTS = 400


class MessageEnd(NamedTuple):
    """A message's delivery or loss. Its `position` in the trace is None while it is in flight."""

    position: int | None
    at_ms: float
    why_lost: str = ""


class Scene(Struct, frozen=True):
    """The contents of a window: lanes from the top, messages, and other events."""

    lanes: tuple[Address, ...]
    flights: tuple[SentMessageState, ...]
    points: tuple[EventPointState, ...]


def scene_of(trace: Trace, servers: Iterable[Address], from_ms: float, to_ms: float) -> Scene:
    """The messages and events of a window.

    The scene stops early once it has MAX_MESSAGES messages. Of the other events, it has the first
    MAX_EVENT_POINTS.
    """
    start = trace.position_at(from_ms)
    end = trace.position_at(to_ms)
    view = trace.view_after(start)
    hidden_types = hidden_events(view)
    # Maps each message's id to the position and the event of its sending. A message that was sent
    # before the window has no position.
    in_flight = islice(view.messages.items(), MAX_MESSAGES)
    sends: dict[int, tuple[int | None, MessageSent]]
    sends = {number: (None, event) for number, event in in_flight}
    ends: dict[int, MessageEnd] = {}
    points: list[EventPointState] = []
    for position, event in enumerate(trace[start:end], start):
        if type(event) is MessageSent:
            if len(sends) >= MAX_MESSAGES:
                break
            sends[event.id] = (position, event)
        elif type(event) is MessageRescheduled:
            if event.id not in sends:
                continue
            # A message that is held or delayed beyond the window ends at the window's edge.
            sent_at, send_event = sends[event.id]
            deliver_at_ms = min(event.deliver_at_ms, to_ms)
            sends[event.id] = sent_at, replace(send_event, deliver_at_ms=deliver_at_ms)
        elif type(event) is MessageDelivered:
            ends[event.id] = MessageEnd(position, event.at_ms)
        elif type(event) is MessageDropped:
            ends[event.id] = MessageEnd(position, event.at_ms, event.reason.value)
        elif not isinstance(event, hidden_types) and len(points) < MAX_EVENT_POINTS:
            # An event is drawn in the lane of its first participant, if it has any.
            places = event_participants(cast("AnyEvent", event))[:1]
            text = event_text(cast("AnyEvent", event), view)
            points += [
                EventPointState(position=position, at_ms=event.at_ms, place=place, text=text)
                for place in places
            ]
    flights = tuple(
        flight_of(position, event, ends.get(number)) for number, (position, event) in sends.items()
    )
    addresses = {place for flight in flights for place in (flight["source"], flight["target"])}
    lanes = (*servers, *sorted(addresses.difference(servers)))
    return Scene(lanes, flights, tuple(point for point in points if point["place"] in lanes))


def flight_of(sent_at: int | None, event: MessageSent, end: MessageEnd | None) -> SentMessageState:
    """The flight of a message. Without an `end`, it lasts until the message is due."""
    if end is None:
        end = MessageEnd(None, event.deliver_at_ms)
    way = 1.0
    if end.why_lost:
        delay_ms = event.deliver_at_ms - event.at_ms
        way = (end.at_ms - event.at_ms) / (delay_ms or 1.0)
    return SentMessageState(
        id=event.id,
        source=event.source,
        target=event.target,
        sent_ms=event.at_ms,
        end_ms=end.at_ms,
        sent_at=sent_at,
        ended_at=end.position,
        lost=end.why_lost,
        way=way,
        term=term_of(event.message),
        text=f"{event.source} → {event.target}: {message_text(event.message)}",
    )
