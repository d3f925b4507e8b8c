"""The data of a timeline about configurations, snapshots and leadership transfers."""

from collections import deque
from collections.abc import Iterator
from math import inf

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import (
    ConfigurationChanged,
    SnapshotInstalled,
    SnapshotTaken,
    TransferStarted,
)
from raftcore.vocabulary.membership import Configuration

MAX_KEPT = 400
"""The maximum number of configurations that a timeline keeps, and also of its markers."""


class Membership(Struct, frozen=True, gc=False):
    """A configuration from `begin_ms` to `end_ms`; the end is infinite while it is in use."""

    begin_ms: float
    end_ms: float
    configuration: Configuration


class Memberships:
    """The cluster's configurations over time: the leader's, or the latest that a server knows.

    Attributes:
        ended: The earlier configurations, oldest first.
        open: The current one. It has no voters until a server has reported one.
    """

    def __init__(self) -> None:
        self.ended: deque[Membership] = deque(maxlen=MAX_KEPT)
        self.open = Membership(0.0, inf, Configuration())
        self._index: Index = -1
        """The log index of the current configuration: 0 for the initial one, -1 before that."""
        self._latest_by_server: dict[ServerId, ConfigurationChanged] = {}

    def absorb(self, event: ConfigurationChanged, leads: bool) -> None:
        """Record a server's new configuration. `leads` says whether the server is the leader."""
        self._latest_by_server[event.server] = event
        if event.configuration.voters and (leads or event.index > self._index):
            self._use(event, event.at_ms)

    def set_leader(self, leader: ServerId, at_ms: float) -> None:
        """Use the new leader's configuration.

        This may go back to an older configuration, if the latest was never committed (§6).
        """
        if leader in self._latest_by_server:
            self._use(self._latest_by_server[leader], at_ms)

    def _use(self, event: ConfigurationChanged, at_ms: float) -> None:
        self._index = event.index
        if event.configuration == self.open.configuration:
            return
        if self.open.configuration.voters:
            self.ended.append(Membership(self.open.begin_ms, at_ms, self.open.configuration))
        self.open = Membership(at_ms, inf, event.configuration)

    @property
    def has_changed(self) -> bool:
        """Whether the cluster has ever used a configuration other than its initial one."""
        return self._index > 0 or bool(self.ended)

    def bands(self) -> Iterator[Membership]:
        """All configurations that are kept, the oldest first."""
        yield from self.ended
        if self.open.configuration.voters:
            yield self.open


class TimelineMarker(Struct, frozen=True, gc=False):
    """A server took or installed a snapshot, or began a leadership transfer.

    `glyph` is a key of timeline.GLYPHS.
    """

    at_ms: float
    server: ServerId
    glyph: str
    text: str


def marker_of(event: SnapshotTaken | SnapshotInstalled | TransferStarted) -> TimelineMarker:
    """The marker that shows this event in its server's lane."""
    match event:
        case SnapshotTaken():
            return TimelineMarker(
                event.at_ms,
                event.server,
                "square",
                f"took a snapshot up to {event.last_included_index:,} (§7)",
            )
        case SnapshotInstalled():
            text = f"installed the leader's snapshot up to {event.last_included_index:,} (§7)"
            return TimelineMarker(event.at_ms, event.server, "triangle-down", text)
        case TransferStarted():
            return TimelineMarker(
                event.at_ms,
                event.server,
                "triangle-right",
                f"began to transfer leadership to {event.target} (thesis 3.10)",
            )
