"""What the browser gets to draw the links."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import ServerId
from widgets.views.ring.state import LinkState


class TimingState(TypedDict):
    """What the dials show.

    Attributes:
        loss: The share of messages that are lost, from 0 to 1.
        has_fixed_timeouts: Whether the dials for timeouts are disabled, as they are for nodes.
        text: A sentence on whether the timing requirement is met (§5.6).
    """

    delay_ms: list[float]
    loss: float
    election_timeout_ms: list[float]
    heartbeat_ms: float
    has_fixed_timeouts: bool
    text: str
    alarming: bool


class LinksState(TypedDict):
    """The links between servers.

    Attributes:
        leader: The latest leader.
        links: The faulty directions.
        timing: The cluster's settings.
        distances: The one-way delay between each two regions, as text.
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
    """

    servers: list[ServerId]
    leader: ServerId | None
    links: list[LinkState]
    timing: TimingState
    distances: list[str]
    available_commands: list[str] | None
