"""The data of a timeline: roles and terms, commit indexes, faults and client operations.

It is updated event by event, in O(1) for each. Memory is bounded however long the run is: whatever
ended before the retained period is dropped, and each list has a maximum length.

A band is a period in which a server's state, or the set of faults, stays the same. The open band is
the current one, which has not ended yet.
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum
from itertools import islice
from math import inf
from operator import itemgetter
from typing import Any, TypeAlias

from msgspec import Struct
from msgspec.structs import replace

from raftcore.facts.reach import connected_groups
from raftcore.texts.commands import command_text, outcome_text
from raftcore.texts.faults import CUT, disk_fault_texts, link_fault_texts
from raftcore.trace.faults import FAULT_EVENTS, Fault, FaultTracker
from raftcore.trace.leaderships import LEADERSHIP_EVENTS, Leadership, LeadershipTracker
from raftcore.trace.run import Run, require_run
from raftcore.trace.selection import EventTypes
from raftcore.vocabulary.basic_types import ClientId, Index, Role, ServerId, Term
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    Acted,
    Committed,
    Completed,
    ConfigurationChanged,
    Crashed,
    Created,
    Event,
    Halted,
    Invoked,
    NodeStarted,
    Paused,
    Restarted,
    Resumed,
    RoleChanged,
    SnapshotInstalled,
    SnapshotTaken,
    Started,
    TransferStarted,
    Wiped,
)
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from widgets.thinning import thinned
from widgets.view_data.memberships import MAX_KEPT, Memberships, TimelineMarker, marker_of
from widgets.view_data.server_faults import Direction, ServerFault, server_faults

Step: TypeAlias = tuple[float, Index | None]
"""A simulated time and the index from then on; None while the server is down."""

# The limits of a live timeline, which follows a run (see Retention).
WINDOW_MS = 60_000.0
BANDS = 200
STEP_MS = 10.0

# The limits of a timeline of a whole run, as in a figure.
FULL_BANDS = 1_000
FULL_STEPS = 2_000

BAND_EVENTS: EventTypes = (
    LEADERSHIP_EVENTS | FAULT_EVENTS | {Started} | {ConfigurationChanged}
) - {Acted}
"""The events that determine the bands of servers and faults.

Actions are left out because a busy run has many. They are not needed, since a partition can be
recognised from the links that it cuts.
"""

STOPS = {"crash": "crashed", "halt": "halted", "pause": "paused"}
"""The kinds of faults that stop a server, each with the word for such a server."""

LABEL_PARTS = 3
"""The maximum number of simultaneous faults that a label names."""


class Retention(Struct, frozen=True):
    """The limits of a timeline: its duration, the number of bands, and its time resolution."""

    window_ms: float
    bands: int
    step_ms: float


LIVE_RETENTION = Retention(WINDOW_MS, BANDS, STEP_MS)


class Condition(Enum):
    """Whether a server is running, paused or crashed."""

    RUNNING = "running"
    PAUSED = "paused"
    CRASHED = "crashed"


class Band(Struct, frozen=True, gc=False):
    """A server's state from `begin_ms` to `end_ms`; the end is infinite while it lasts."""

    begin_ms: float
    end_ms: float
    role: Role
    term: Term
    condition: Condition


class FaultBand(Struct, frozen=True, gc=False):
    """A period with the same faults. Its end is infinite while they last.

    Attributes:
        summaries: Ever shorter texts, for where `label` does not fit. They name no server.
        server_faults: The same faults, for each server that has them.
    """

    begin_ms: float
    end_ms: float
    label: str
    summaries: tuple[str, ...]
    server_faults: frozenset[ServerFault]


class OperationSpan(Struct, frozen=True, gc=False):
    """A client's command. The end is infinite while the client waits."""

    begin_ms: float
    end_ms: float
    client: ClientId
    command: Command
    completed: Completed | None = None

    @property
    def ok(self) -> bool | None:
        """None while the outcome is unknown."""
        return self.completed.ok if self.completed is not None else None

    @property
    def text(self) -> str:
        """The command and its outcome, computed lazily since few operations are drawn."""
        if self.completed is not None:
            return outcome_text(self.completed)
        return f"{self.client} {command_text(self.command)} → waiting"


class Steps:
    """An index over time, as a step function.

    Only the last step within each `step_ms` is kept, so a step may be shown late, but never early.
    """

    def __init__(self, first: Step, retention: Retention) -> None:
        self._retention = retention
        self.steps: deque[Step] = deque([first])

    def add(self, at_ms: float, index: Index | None) -> None:
        steps = self.steps
        step_ms = self._retention.step_ms
        last_ms, last_index = steps[-1]
        if index == last_index:
            return
        if len(steps) > 1 and last_ms // step_ms == at_ms // step_ms:
            steps.pop()
        steps.append((at_ms, index))
        # Keep one step before the window, since it gives the index at the window's start.
        while len(steps) > 1 and steps[1][0] < at_ms - self._retention.window_ms:
            steps.popleft()

    def between(self, begin_ms: float, end_ms: float) -> list[Step]:
        """The steps in this span of time, and the last one before it."""
        first = max(bisect_right(self.steps, begin_ms, key=itemgetter(0)) - 1, 0)
        end = bisect_right(self.steps, end_ms, key=itemgetter(0))
        return list(islice(self.steps, first, end))


class ServerSeries:
    """The timeline of one server.

    Attributes:
        ended: Its earlier states, oldest first.
        open: Its current state.
        commits: Its commit index over time.
        restarts: When it started again, and with which commit index.
        leaderships: Its leaderships, oldest first.
        stops: Its crashes, halts and pauses, oldest first.
    """

    def __init__(self, begin_ms: float, retention: Retention, commit: Index | None = 0) -> None:
        self._retention = retention
        self.ended: deque[Band] = deque(maxlen=retention.bands)
        self.open = Band(begin_ms, inf, Role.FOLLOWER, 0, Condition.RUNNING)
        self.commits = Steps((begin_ms, commit), retention)
        self.restarts: deque[tuple[float, Index]] = deque(maxlen=retention.bands)
        self.leaderships: deque[Leadership] = deque(maxlen=retention.bands)
        self.stops: deque[Fault] = deque(maxlen=retention.bands)
        self.wipes_ms: deque[float] = deque(maxlen=retention.bands)
        self._discontinuities: deque[tuple[float, Index | None, Index | None]] = deque(
            maxlen=2 * retention.bands
        )
        """The time of each crash and restart, and the commit index before and after it."""

    @property
    def bands(self) -> Iterator[Band]:
        yield from self.ended
        yield self.open

    def set_state(self, at_ms: float, role: Role, term: Term, condition: Condition) -> None:
        """End the open band and begin another, unless the state is the same."""
        previous = self.open
        if (role, term, condition) == (previous.role, previous.term, previous.condition):
            return
        if at_ms > previous.begin_ms:
            self.ended.append(replace(previous, end_ms=at_ms))
        self.open = Band(at_ms, inf, role, term, condition)
        begin_ms = at_ms - self._retention.window_ms
        forget_before(begin_ms, self.ended)
        for periods in (self.leaderships, self.stops):
            while periods and periods[0].to_ms < begin_ms:
                periods.popleft()

    def crash(self, at_ms: float) -> None:
        self.set_state(at_ms, self.open.role, self.open.term, Condition.CRASHED)
        self._discontinuities.append((at_ms, self.commits.steps[-1][1], None))
        self.commits.add(at_ms, None)

    def restart(self, at_ms: float, term: Term, commit: Index) -> None:
        self.set_state(at_ms, Role.FOLLOWER, term, Condition.RUNNING)
        self.commits.add(at_ms, commit)
        self.restarts.append((at_ms, commit))
        self._discontinuities.append((at_ms, None, commit))

    def with_extremes(self, steps: Sequence[Step], end_ms: float) -> list[Step]:
        """Add each crash and restart up to `end_ms` to these samples of the commit index.

        The commit index falls only at a crash. So crashes and restarts are the line's peaks and
        troughs, which the samples may have missed.
        """
        extremes: list[Step] = []
        for at_ms, index_before, index_after in self._discontinuities:
            if steps and steps[0][0] < at_ms <= end_ms:
                extremes.append((at_ms, index_before))
                extremes.append((at_ms, index_after))
        return sorted([*extremes, *steps], key=itemgetter(0))


class FaultSeries:
    """The faults of the network, clocks and disks over time.

    Simultaneous faults share a band and its label, so bands never overlap.
    """

    def __init__(self, servers: Sequence[ServerId], config: Config, retention: Retention) -> None:
        self._retention = retention
        self._ended: deque[FaultBand] = deque(maxlen=retention.bands)
        self._open: FaultBand | None = None
        self._servers = list(servers)
        self._tracker = FaultTracker(servers, config)
        self._configuration = Configuration()
        self._changed_ms: float | None = None
        """The time of the changes that have no band yet, or None.

        A partition changes many links at one moment, and only the result needs a label.
        """

    @property
    def ended(self) -> deque[FaultBand]:
        """The earlier bands, oldest first."""
        self._update_bands()
        return self._ended

    @property
    def bands(self) -> Iterator[FaultBand]:
        yield from self.ended
        if self._open:
            yield self._open

    def absorb(self, event: Event) -> list[Fault]:
        """Read an event of FAULT_EVENTS, and return the faults that it begins."""
        self._begin_change(event.at_ms)
        if type(event) is Created and event.server not in self._servers:
            self._servers.append(event.server)
        return self._tracker.absorb(event)

    def set_configuration(self, configuration: Configuration, at_ms: float) -> None:
        """Use these voters to decide which side of a partition is cut off."""
        if configuration != self._configuration:
            self._begin_change(at_ms)
            self._configuration = configuration

    def _begin_change(self, at_ms: float) -> None:
        if at_ms != self._changed_ms:
            self._update_bands()
        self._changed_ms = at_ms

    def _update_bands(self) -> None:
        if self._changed_ms is not None:
            self._set_label(self._changed_ms)
            self._changed_ms = None

    def _set_label(self, at_ms: float) -> None:
        links = self._link_faults()
        groups = connected_groups(
            self._servers, {link for link, faults in links.items() if CUT in faults}
        )
        texts = [*partition_texts(groups), *self._server_texts(), *link_texts(links, groups)]
        label = _joined(texts)
        faults = frozenset(server_faults(self._tracker, groups, self._configuration))
        if self._open and (self._open.label, self._open.server_faults) == (label, faults):
            return
        if self._open and at_ms > self._open.begin_ms:
            self._ended.append(replace(self._open, end_ms=at_ms))
        summaries = _summaries(faults, len(texts))
        self._open = FaultBand(at_ms, inf, label, summaries, faults) if label else None
        forget_before(at_ms - self._retention.window_ms, self._ended)

    def _link_faults(self) -> dict[Direction, list[str]]:
        """The faults of each direction of a link that has any, in words."""
        healthy = self._tracker.config.healthy_link
        links = self._tracker.faulty_links()
        has_regions = bool(self._tracker.config.regions)
        return {
            direction: link_fault_texts(link, healthy, has_regions)
            for direction, link in links.items()
        }

    def _server_texts(self) -> Iterator[str]:
        """The label of each faulty clock and disk."""
        # A key begins with the faulty part and its server. The value's first element is the fault.
        for (part, server, *_), (fault, *_) in self._tracker.active.items():
            if part == "clock":
                yield f"{server} clock {fault.setting:g}×"
            elif part == "disk":
                words = disk_fault_texts(fault.setting, self._tracker.config.sync_ms)
                yield f"{server} disk {', '.join(words)}"


def _summaries(faults: Iterable[ServerFault], count: int) -> tuple[str, ...]:
    """The kinds of `count` simultaneous faults, named as in the commit plot; then their number."""
    names = {"partition" if fault.kind == "cut" else fault.labels[-1] for fault in faults}
    kinds = sorted(name for name in names if f"{name}s" not in names)  # The plural covers both.
    if len(kinds) == 1:
        return (kinds[0],)
    return _joined(kinds), f"{max(count, len(kinds))} faults"


def _joined(parts: list[str]) -> str:
    """The label of simultaneous faults."""
    label = " · ".join(parts[:LABEL_PARTS])
    omitted_count = len(parts) - LABEL_PARTS
    return f"{label} · {omitted_count} more" if omitted_count > 0 else label


def link_texts(links: dict[Direction, list[str]], groups: list[list[ServerId]]) -> Iterator[str]:
    """Describe each faulty link once, leaving out the cuts between these groups."""
    group_of = {server: number for number, group in enumerate(groups) for server in group}
    directions: dict[str, list[Direction]] = {}
    for (source, target), faults in links.items():
        is_within_group = group_of.get(source) == group_of.get(target)
        visible_faults = [fault for fault in faults if fault != CUT or is_within_group]
        if visible_faults:
            directions.setdefault(", ".join(visible_faults), []).append((source, target))
    for fault, faulty_directions in directions.items():
        yield f"{links_text(faulty_directions)} {fault}"


def links_text(directions: list[Direction]) -> str:
    """Name one link by both of its ends, and several links by the end that they share, if any.

    >>> links_text([("S2", "S1"), ("S1", "S2")]), links_text([("S1", "S2"), ("S3", "S2")])
    ('S1 ↔ S2', '2 links to S2')
    """
    links = {frozenset(direction) for direction in directions}
    if len(links) == 1:
        arrow = " → " if len(directions) == 1 else " ↔ "
        source, target = min(directions)
        return f"{source}{arrow}{target}"
    ends = {
        "to": {target for _, target in directions},
        "from": {source for source, _ in directions},
        "of": set(directions[0]).intersection(*links),
    }
    for preposition, names in ends.items():
        if len(names) == 1:
            return f"{len(links)} links {preposition} {min(names)}"
    return f"{len(links)} links"


def partition_texts(groups: list[list[ServerId]]) -> list[str]:
    """The labels of a partition into these groups; none for a single group.

    >>> partition_texts([["S1", "S2"], ["S3", "S4"]]), partition_texts([["S1"], ["S2", "S3"]])
    (['partition S1 S2 | S3 S4'], ['S1 cut off'])
    """
    isolated_servers = [group[0] for group in groups if len(group) == 1]
    if len(isolated_servers) == len(groups) - 1:
        return [f"{server} cut off" for server in isolated_servers]
    return ["partition " + " | ".join(map(" ".join, groups))] if len(groups) > 1 else []


class TimelineSeries:
    """The data of a run's timeline.

    It must absorb every event, in order. If only the bands are needed, BAND_EVENTS are enough.

    Attributes:
        servers: The timeline of each server that has existed.
        completed: The finished operations. If there are too many, each stretch of time keeps only
            its longest and its shortest operation of each outcome.
        pending: The operations in progress, by client and sequence number.
        markers: The snapshots and leadership transfers, thinned out if there are too many.
        begin_ms: The time at which the series starts.
        latest_ms: The time of the last event that it has absorbed.
        changes: A count that grows whenever the timeline may have changed.
        known: How much the servers report about their state: the lowest level among them.
    """

    def __init__(
        self,
        servers: Iterable[ServerId],
        config: Config,
        retention: Retention = LIVE_RETENTION,
        begin_ms: float = 0.0,
    ) -> None:
        self.retention = retention
        self.servers = {server: ServerSeries(begin_ms, retention) for server in servers}
        self.faults = FaultSeries(tuple(self.servers), config, retention)
        self._leaderships = LeadershipTracker()
        self.completed: deque[OperationSpan] = deque()
        self.pending: dict[tuple[ClientId, int], OperationSpan] = {}
        self.memberships = Memberships()
        self.markers: list[TimelineMarker] = []
        self.begin_ms = begin_ms
        self.latest_ms = begin_ms
        self.changes = 0
        self.known = Known.ALL
        self._handlers: dict[type[Event], Callable[[Any], None]] = {
            RoleChanged: self._role_changed,
            Committed: self._committed,
            NodeStarted: self._node_started,
            Created: self._created,
            Crashed: self._crashed,
            Halted: self._crashed,
            Wiped: self._wiped,
            ConfigurationChanged: self._configuration_changed,
            SnapshotTaken: self._mark,
            TransferStarted: self._mark,
            SnapshotInstalled: self._snapshot_installed,
            Started: self._started,
            Restarted: self._restarted,
            Paused: self._paused,
            Resumed: self._resumed,
            Invoked: self._invoked,
            Completed: self._completed,
        }
        self._relevant_types = BAND_EVENTS.union(self._handlers)

    def absorb(self, *events: Event) -> None:
        # Most events are messages and timers, which change nothing here.
        for event in [event for event in events if type(event) in self._relevant_types]:
            if type(event) in self._handlers:
                self._handlers[type(event)](event)
            if type(event) in BAND_EVENTS:
                self.track_periods(event)
            self.changes += 1
        if events:
            self.latest_ms = events[-1].at_ms

    def track_periods(self, event: Event) -> None:
        """Record the leaderships and faults that this event begins or ends."""
        leadership = self._leaderships.absorb(event)
        if leadership:
            self.servers[leadership.leader].leaderships.append(leadership)
        if type(event) not in FAULT_EVENTS:
            return
        for fault in self.faults.absorb(event):
            if fault.kind in STOPS:
                (server,) = fault.names
                self.servers[server].stops.append(fault)

    @property
    def since_ms(self) -> float:
        """The time from which all bands are kept, in simulated milliseconds."""
        lanes: list[deque[Any]] = [
            *(server.ended for server in self.servers.values()),
            self.faults.ended,
        ]
        # A full lane may have dropped its oldest bands.
        full_lanes = [lane for lane in lanes if len(lane) == self.retention.bands]
        return max(
            (lane[0].begin_ms for lane in full_lanes),
            default=max(self.begin_ms, self.latest_ms - self.retention.window_ms),
        )

    def operations(self) -> Iterator[OperationSpan]:
        yield from self.completed
        yield from self.pending.values()

    @property
    def reports_roles(self) -> bool:
        """Whether the bands can tell a follower from a candidate."""
        return self.known >= Known.FIGURE_2

    @property
    def has_commit_indexes(self) -> bool:
        """Whether the servers report commit indexes. If not, last applied indexes are used."""
        return self.known >= Known.FIGURE_2

    def _node_started(self, event: NodeStarted) -> None:
        self.known = min(self.known, event.known)

    def _role_changed(self, event: RoleChanged) -> None:
        server = self.servers[event.server]
        server.set_state(event.at_ms, event.role, event.term, server.open.condition)
        if event.role is Role.LEADER:
            self.memberships.set_leader(event.server, event.at_ms)
            self.faults.set_configuration(self.memberships.open.configuration, event.at_ms)

    def _configuration_changed(self, event: ConfigurationChanged) -> None:
        self.memberships.absorb(event, leads=self.servers[event.server].open.role is Role.LEADER)
        self.faults.set_configuration(self.memberships.open.configuration, event.at_ms)

    def _mark(self, event: SnapshotTaken | SnapshotInstalled | TransferStarted) -> None:
        if len(self.markers) >= MAX_KEPT:
            begin_ms = event.at_ms - self.retention.window_ms
            self.markers = thinned(
                [marker for marker in self.markers if marker.at_ms >= begin_ms],
                MAX_KEPT // 2,
                lambda marker: marker.at_ms,
                lambda marker: {(marker.server, marker.glyph): marker.at_ms},
            )
        self.markers.append(marker_of(event))

    def _committed(self, event: Committed) -> None:
        self.servers[event.server].commits.add(event.at_ms, event.index)

    def _created(self, event: Created) -> None:
        server = self.servers.get(event.server)
        if server is None:
            self.servers[event.server] = ServerSeries(event.at_ms, self.retention)
            return
        # The new server continues in the lane of the one that it replaces.
        server.restart(event.at_ms, 0, 0)

    def _snapshot_installed(self, event: SnapshotInstalled) -> None:
        server = self.servers[event.server]
        server.commits.add(event.at_ms, event.last_included_index)
        self._mark(event)

    def _crashed(self, event: Crashed | Halted) -> None:
        self.servers[event.server].crash(event.at_ms)

    def _wiped(self, event: Wiped) -> None:
        self.servers[event.server].wipes_ms.append(event.at_ms)

    def _started(self, event: Started) -> None:
        server = self.servers[event.server]
        server.set_state(event.at_ms, Role.FOLLOWER, event.current_term, Condition.RUNNING)

    def _restarted(self, event: Restarted) -> None:
        # The commit index is volatile (Figure 2), so it starts again at the snapshot.
        self.servers[event.server].restart(event.at_ms, event.current_term, event.snapshot_index)

    def _paused(self, event: Paused) -> None:
        server = self.servers[event.server]
        server.set_state(event.at_ms, server.open.role, server.open.term, Condition.PAUSED)

    def _resumed(self, event: Resumed) -> None:
        server = self.servers[event.server]
        server.set_state(event.at_ms, server.open.role, server.open.term, Condition.RUNNING)

    def _invoked(self, event: Invoked) -> None:
        if len(self.pending) >= self.retention.bands:
            self.pending.popitem()  # drop the newest, so that the longest waits stay visible
        self.pending[event.client, event.sequence_num] = OperationSpan(
            event.at_ms, inf, event.client, event.command
        )

    def _completed(self, event: Completed) -> None:
        self.pending.pop((event.client, event.sequence_num), None)
        if len(self.completed) >= self.retention.bands:
            thinned_spans = thinned(
                list(self.completed),
                self.retention.bands // 2,
                lambda span: span.end_ms,
                lambda span: {span.ok: span.end_ms - span.begin_ms},
            )
            self.completed = deque(thinned_spans)
        self.completed.append(
            OperationSpan(
                event.at_ms - event.latency_ms, event.at_ms, event.client, event.command, event
            )
        )
        forget_before(event.at_ms - self.retention.window_ms, self.completed)


def series_of(run: Run, most_steps: int = FULL_STEPS) -> TimelineSeries:
    """The data of a whole run's timeline, with at most this many steps of each index.

    Raises ConfigError if the argument is not a run.
    """
    require_run(run)
    retention = Retention(inf, FULL_BANDS, max(STEP_MS, run.now_ms / most_steps))
    series = TimelineSeries(run.trace.server_ids, run.scenario.config, retention)
    series.absorb(*run.trace)
    return series


def forget_before(begin_ms: float, periods: deque[Any]) -> None:
    """Drop the periods that ended before this moment. They must be sorted, oldest first."""
    while periods and periods[0].end_ms < begin_ms:
        periods.popleft()


def finite_end(end_ms: float) -> float | None:
    """The end, or None if it is infinite, which JSON can't express."""
    return end_ms if end_ms < inf else None
