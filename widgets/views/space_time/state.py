"""What the browser gets to draw the space-time diagram."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Address, Term


class SentMessageState(TypedDict):
    """A message as a line from sent_ms to end_ms.

    Attributes:
        sent_at, ended_at: The positions in the trace of its sending, and of its delivery or loss.
            Each is None if that event is outside the window.
        way: The share of the distance that it covers until end_ms.
        lost: Why it never arrives, or "".
        term: 0 for the message of a client, or to one.
    """

    id: int
    source: Address
    target: Address
    sent_ms: float
    end_ms: float
    sent_at: int | None
    ended_at: int | None
    way: float
    lost: str
    term: Term
    text: str


class EventPointState(TypedDict):
    """Events of one server at one time.

    Attributes:
        position: The first event's position in the trace.
        place: The server or client in whose lane the events are drawn.
    """

    position: int
    at_ms: float
    place: Address
    text: str


class SpaceTimeState(TypedDict):
    """A window of the run around the moment shown.

    Attributes:
        lanes: Servers, then clients.
        servers: How many of the lanes are servers.
    """

    now_ms: float
    end_ms: float
    from_ms: float
    to_ms: float
    lanes: list[Address]
    servers: int
    messages: list[SentMessageState]
    points: list[EventPointState]
