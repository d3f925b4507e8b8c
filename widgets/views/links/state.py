"""What the browser gets to draw the links."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import ServerId
from widgets.views.ring.state import LinkState


class LinksState(TypedDict):
    """The links between servers.

    Attributes:
        leader: The latest leader.
        links: The faulty directions.
        healthy_delay_ms: The shortest and the longest delay of a link without faults.
        healthy_loss: The share of messages that such a link loses.
        distances: The one-way delay between each two regions, as text.
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
    """

    servers: list[ServerId]
    leader: ServerId | None
    links: list[LinkState]
    healthy_delay_ms: list[float]
    healthy_loss: float
    distances: list[str]
    available_commands: list[str] | None
