"""What the browser gets to draw the messages."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Address, ServerId


class MessageState(TypedDict):
    """A message that has not arrived yet.

    Attributes:
        text: Its kind and main fields.
        details: Its other fields, or "".
        deliver_ms: None while it is held.
        folded: Why it is listed only on request, or "".
    """

    id: int
    source: Address
    target: Address
    text: str
    details: str
    deliver_ms: float | None
    folded: str


class MessagesState(TypedDict):
    """The messages on their way: held ones first, then by arrival, and the folded ones last.

    Attributes:
        more: How many are not listed.
        delay_ms: The minimum delay of the slowest link.
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
    """

    now_ms: float
    playing: bool
    messages: list[MessageState]
    more: int
    servers: list[ServerId]
    delay_ms: float
    healthy_delay_ms: list[float]
    available_commands: list[str] | None
