"""The part of a run that a timeline shows: the latest minute, or one around a past moment."""

from collections.abc import Iterator
from math import inf

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER
from raftcore.vocabulary.events import (
    ClockRateChanged,
    ConfigurationChanged,
    Crashed,
    DiskChanged,
    Event,
    Halted,
    LinkChanged,
    Paused,
    RoleChanged,
)
from widgets.view_data.series import (
    LIVE_RETENTION,
    WINDOW_MS,
    Band,
    Condition,
    OperationSpan,
    Retention,
    ServerSeries,
    TimelineSeries,
)

MARGIN_MS = 6_000.0
"""How far a window reaches on each side of its moment, at least."""


class Window:
    """The timeline series for the part of a run around `at_ms`.

    A window that reaches the end of the run follows it as it grows. Its cost depends on the events
    in the window, not on the length of the run.
    """

    def __init__(self, trace: Trace, at_ms: float, end_ms: float) -> None:
        # A window that follows the run begins at `latest_begin_ms`. If the moment is too early for
        # that, the window is centred on the moment instead, and has a fixed end.
        latest_begin_ms = max(0.0, end_ms - WINDOW_MS)
        is_near_end = max(0.0, at_ms - MARGIN_MS) >= latest_begin_ms
        self.begin_ms = latest_begin_ms if is_near_end else max(0.0, at_ms - WINDOW_MS / 2)
        self._until_ms = inf if is_near_end else self.begin_ms + WINDOW_MS
        """The window's end, which is infinite if the window follows the run."""
        self._trace = trace
        self._position = trace.position_before(self.begin_ms)
        self.series = series_from(trace, self.begin_ms, self._position)

    def covers(self, trace: Trace, at_ms: float, end_ms: float) -> bool:
        """Whether the window contains this moment of this trace, including the margins."""
        begin_ms = self.begin_ms
        if self._until_ms == inf:  # the window has moved on with the run
            begin_ms = max(begin_ms, end_ms - WINDOW_MS)
        return (
            trace is self._trace
            and begin_ms <= max(0.0, at_ms - MARGIN_MS)
            and at_ms + MARGIN_MS <= self._until_ms
        )

    def follow(self, end_ms: float) -> None:
        """Absorb the new events of the window, up to the run's end."""
        end = self._trace.position_at(min(self._until_ms, end_ms))
        self.series.absorb(*self._trace[self._position : end])
        self._position = max(self._position, end)


def series_from(
    trace: Trace, at_ms: float, position: int, retention: Retention = LIVE_RETENTION
) -> TimelineSeries:
    """A series that begins at this moment, before which `position` events had happened."""
    view = trace.view_after(position)
    series = TimelineSeries(view.servers, view.config, retention, begin_ms=at_ms)
    series.known = view.known
    if not position:
        return series
    for server in view.servers.values():
        series.servers[server.id] = server_series(server, at_ms, retention)
        for event in events_of_periods(server, at_ms):
            series.track_periods(event)
    for (source, target), link in sorted(view.links.items()):
        series.track_periods(LinkChanged(at_ms, source, target, link))
    for operation in view.waiting[: retention.bands]:
        span = OperationSpan(operation.invoked_at_ms, inf, operation.client, operation.command)
        series.pending[operation.client, operation.sequence_num] = span
    begin_memberships(series, view, at_ms)
    series.faults.set_configuration(series.memberships.open.configuration, at_ms)
    return series


def events_of_periods(server: ServerView, at_ms: float) -> Iterator[Event]:
    """Synthetic events that start a server's current leadership and faults at this moment."""
    if server.role is LEADER and server.alive:
        yield RoleChanged(at_ms, server.id, LEADER, server.current_term)
    if server.halted:
        yield Halted(at_ms, server.id, server.halted)
    elif not server.alive:
        yield Crashed(at_ms, server.id)
    elif server.paused:
        yield Paused(at_ms, server.id)
    if server.clock_rate != 1:
        yield ClockRateChanged(at_ms, server.id, server.clock_rate)
    if server.disk is not None:
        yield DiskChanged(at_ms, server.id, server.disk)


def server_series(server: ServerView, at_ms: float, retention: Retention) -> ServerSeries:
    """One server's series, which begins with its state at this moment."""
    series = ServerSeries(at_ms, retention, server.commit_index if server.alive else None)
    if not server.alive:
        condition = Condition.CRASHED
    elif server.paused:
        condition = Condition.PAUSED
    else:
        condition = Condition.RUNNING
    series.open = Band(at_ms, inf, server.role or FOLLOWER, server.current_term, condition)
    return series


def begin_memberships(series: TimelineSeries, view: ClusterView, at_ms: float) -> None:
    """Add each server's configuration at this moment to the series.

    The leader's comes last, since the cluster uses that one.
    """
    leader = view.leader
    for server in sorted(
        view.servers.values(), key=lambda server: (server.id == leader, server.configuration_index)
    ):
        event = ConfigurationChanged(
            at_ms, server.id, server.configuration_index, server.configuration
        )
        series.memberships.absorb(event, leads=server.id == leader)
