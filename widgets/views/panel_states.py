"""The states of the panels Links, Messages and Space-time, which are sent to the browser.

`python -m widgets.js.write_types` writes them as types. Times are simulated milliseconds.
"""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Address, ServerId, Term
from widgets.views.cluster_states import LinkState


class TimingState(TypedDict):
    """What the dials show. loss: a share. text: whether the timing requirement is met (§5.6)."""

    delay_ms: list[float]
    loss: float
    election_timeout_ms: list[float]
    heartbeat_ms: float
    text: str
    alarming: bool


class LinksState(TypedDict):
    """The links between servers. links: the directions that are not healthy. leader: the latest one. timing: that of healthy links too."""

    servers: list[ServerId]
    leader: ServerId | None
    links: list[LinkState]
    timing: TimingState


class MessageState(TypedDict):
    """A message that has not arrived yet. text: its kind and fields. deliver_ms: None while it is held.

    folded: why it is listed only on request, or "".
    """

    id: int
    source: Address
    target: Address
    term: Term
    text: str
    deliver_ms: float | None
    folded: str


class MessagesState(TypedDict):
    """The messages on their way: held ones first, then by arrival, and the folded ones last.

    more: how many are not listed. delay_ms: that of the slowest link.
    """

    now_ms: float
    playing: bool
    messages: list[MessageState]
    more: int
    servers: list[ServerId]
    delay_ms: float
    healthy_delay_ms: list[float]


class SentMessageState(TypedDict):
    """A message as a line from sent_ms to end_ms. sent_at, ended_at: positions in the trace, None if unknown or in the future.

    way: the share of the distance that it covers until end_ms. lost: why it never arrives, or "".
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
    text: str


class EventPointState(TypedDict):
    """Events of one server at one time. position: that of the first one in the trace."""

    position: int
    at_ms: float
    place: Address
    text: str


class SpaceTimeState(TypedDict):
    """A window of the run around the moment shown. lanes: servers, then clients."""

    now_ms: float
    end_ms: float
    from_ms: float
    to_ms: float
    lanes: list[Address]
    messages: list[SentMessageState]
    points: list[EventPointState]


class LivePlotState(TypedDict):
    """figure: plotly's JSON. moment: the time shown, in words. problem: what went wrong in the user's function, or ""."""

    figure: str
    moment: str
    problem: str
