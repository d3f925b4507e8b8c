"""What the browser gets to draw the event feed."""

from typing import NotRequired, TypedDict

from raftcore.vocabulary.basic_types import ServerId


class EventLine(TypedDict):
    """An event in the feed.

    Attributes:
        position: The event's position in the trace.
        who: The servers and clients that the event concerns.
        refused: Whether it is a refusal or a lost message, for which the user can ask "Why?".
    """

    position: int
    at_ms: float
    kind: str
    who: list[str]
    text: str
    refused: NotRequired[bool]


class EventFeedState(TypedDict):
    """The latest events, newest first."""

    kinds: list[str]
    servers: list[ServerId]
    lines: list[EventLine]
    playing: bool
