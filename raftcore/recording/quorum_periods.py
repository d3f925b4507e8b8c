"""The periods in which a leader had a quorum that could append, sync and answer in time.

By the paper's timing requirement (§5.6), a sync or a message that takes as long as an election
timeout is too slow, although entries may still be committed late. In detail:

- The timeout lasts longer if all clocks are slow. A fast clock does not shorten it here; if that
  clock makes its server depose the leader, the period ends anyway.
- `vocabulary/connection.py` decides which links are too slow, or lose too much. A link "carries"
  if messages can pass over it at all.
- A follower that receives a snapshot can't append until it has the whole snapshot (§7).
- A full disk counts from the write that fails, since the trace does not say how much room is left.
"""

from collections.abc import Mapping
from math import inf
from operator import itemgetter
from typing import Any

import numpy as np
from msgspec import Struct

from raftcore.recording.event_rows import EventRows
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, SNAPSHOT, Address, Role, ServerId, Term
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.connection import link_problem
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import distance_ms

_QUORUM_EVENTS = (
    ev.RoleChanged,
    ev.ConfigurationChanged,
    ev.Crashed,
    ev.Halted,
    ev.Restarted,
    ev.Paused,
    ev.Resumed,
    ev.LinkChanged,
    ev.Created,
    ev.DiskChanged,
    ev.ConfigChanged,
    ev.ClockRateChanged,
    ev.TransferStarted,
)

_CAUSE_AT_LEADER: Mapping[type, str] = {
    ev.Crashed: "leader crashed",
    ev.Halted: "leader halted",
    ev.Paused: "leader paused",
    ev.RoleChanged: "leader stepped down",
    ev.ConfigurationChanged: "membership changed",
    ev.DiskChanged: "leader's disk stuck",
    ev.ProgressChanged: "majority waits for a snapshot",
}
_CAUSE_ELSEWHERE: Mapping[type, str] = {
    ev.Crashed: "majority down",
    ev.Halted: "majority down",
    ev.Paused: "majority down",
    ev.RoleChanged: "majority in a later term",
    ev.LinkChanged: "links cut",
    ev.DiskChanged: "majority's disks stuck",
}


class Trigger(Struct, frozen=True):
    """A timeout that deposed a leader, at once or much later.

    Attributes:
        at_ms: When the timer ran out.
        suspects: Groups of servers whose faults could explain the timeout, the most likely group
            first; empty if no fault is to blame. (`QuorumPeriod.suspects` is a single group.)
    """

    at_ms: float
    suspects: tuple[set[ServerId], ...]


class QuorumPeriod(Struct):
    """A leader had a quorum from `from_ms` to `to_ms`, which is infinite while that lasts.

    Attributes:
        elected: The position in the trace at which the leader was elected.
        timeout_ms: The longest election timeout on the fastest clock. If it changes, a new period
            begins.
        config: The cluster's settings when the period ended, or else the latest ones.
        ended: The position at which the period ended; infinite while it lasts.
        cause: Why no leader had a quorum afterwards; None if another period follows at once.
        trigger: The timeout behind that cause, if the leader was deposed.
        suspects: Without a trigger, the servers whose faults could have taken the quorum away.
    """

    leader: ServerId
    elected: int
    timeout_ms: float
    from_ms: float
    config: Config
    to_ms: float = inf
    ended: float = inf
    cause: str | None = None
    trigger: Trigger | None = None
    suspects: set[ServerId] = set()


def find_quorum_periods(rows: EventRows, config: Config) -> list[QuorumPeriod]:
    """The periods in chronological order. They don't overlap."""
    cluster = _Cluster(config)
    periods: list[QuorumPeriod] = []
    period: QuorumPeriod | None = None
    for position, event in sorted(
        rows.events(*_QUORUM_EVENTS) + _snapshot_progress(rows), key=itemgetter(0)
    ):
        cluster.absorb(event, position)
        leader = cluster.leader_that_can_commit()
        if period is not None:
            period.config = cluster.config
            if leader == period.leader and cluster.timeout_ms() == period.timeout_ms:
                continue
            period.to_ms = event.at_ms
            period.ended = position
            if leader is None:
                period.cause = _cause(event, period.leader, cluster)
                period.trigger = cluster.trigger_of(event, period.leader)
                period.suspects = cluster.suspects_of(event, period.leader)
            period = None
        if leader is not None:
            election_position = cluster.servers[leader].elected
            period = QuorumPeriod(
                leader, election_position, cluster.timeout_ms(), event.at_ms, cluster.config
            )
            periods.append(period)
    return periods


def _snapshot_progress(rows: EventRows) -> list[tuple[int, Any]]:
    """The ProgressChanged events with which sending a snapshot begins or ends, and their positions.

    There are too many others to decode them all.
    """
    # A column of strings is encoded: `words` lists its distinct strings, and `codes` has each row's
    # index into that list. The column "what" has the follower's new state.
    states = rows.words("what")
    if SNAPSHOT.value not in states:
        return []
    positions = rows.where(ev.ProgressChanged)
    # Sort the events by leader and then by follower. Those of one pair stay in order of time.
    positions = positions[
        np.lexsort((rows.codes("peer")[positions], rows.codes("server")[positions]))
    ]
    is_sending = rows.codes("what")[positions] == states.index(SNAPSHOT.value)
    # Keep each event with the state SNAPSHOT, and the event after it, which ends the sending.
    # np.roll shifts the flags by one place, also from one pair to the next, and from the last event
    # to the first. That may also keep a pair's first event, which is harmless.
    follows_sending = np.roll(is_sending, 1)
    positions = np.sort(positions[is_sending | follows_sending])
    return list(
        zip(
            positions.tolist(),
            rows.events_at(ev.ProgressChanged, positions),
            strict=True,
        )
    )


def _cause(event: Any, leader: ServerId, cluster: "_Cluster") -> str:
    if type(event) is ev.ConfigChanged and not event.config.healthy_link.carries:
        return "links cut"
    if type(event) in (ev.ConfigChanged, ev.ClockRateChanged):
        return cluster.what_is_too_slow(leader)
    if type(event) is ev.LinkChanged and event.link.carries:
        return "links too slow"
    is_at_leader = getattr(event, "server", None) == leader
    causes = _CAUSE_AT_LEADER if is_at_leader else _CAUSE_ELSEWHERE
    return causes[type(event)]


class _Server(Struct):
    """A server's state as it affects quorums.

    Attributes:
        clock_rate: The speed of its clock, capped at 1.
        elected: The position in the trace at which it last became the leader.
        led_term: The term that it won then.
        transfer: The latest transfer of leadership to this server.
    """

    alive: bool = True
    paused: bool = False
    disk: DiskState | None = None
    clock_rate: float = 1.0
    role: Role = Role.FOLLOWER
    term: Term = 0
    elected: int = 0
    led_term: Term = 0
    transfer: ev.TransferStarted | None = None
    configuration: Configuration = Configuration()
    sends_snapshot_to: set[ServerId] = set()


class _Cluster:
    """The part of the run's state that decides whether a leader can commit."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.servers: dict[ServerId, _Server] = {}
        self.links: dict[tuple[Address, Address], Link] = {}
        self.candidacies: dict[Term, dict[ServerId, float]] = {}
        """The servers that started each term by themselves, and when they did."""

    def timeout_ms(self) -> float:
        """The longest election timeout, on the fastest clock."""
        return self.config.election_timeout_ms[1] / self._fastest_clock_rate()

    def _fastest_clock_rate(self) -> float:
        """The rate of the fastest running clock.

        It sets the cluster's pace, since a follower's slow clock may have no effect at all.
        """
        rates = [server.clock_rate for server in self.servers.values() if server.alive]
        return max(rates, default=1.0)

    def _has_slow_disk(self, server: _Server) -> bool:
        shortest_ms, longest_ms = self.config.election_timeout_ms
        # With check-quorum, the limit is stricter, since a leader steps down without answers.
        limit_ms = shortest_ms if self.config.check_quorum else longest_ms
        disk = server.disk or DiskState(self.config.sync_ms)
        return disk.sync_fails or disk.sync_ms * self._fastest_clock_rate() >= limit_ms

    def _answers_in_time(self, server: _Server) -> bool:
        """Whether a server stores entries and answers in time."""
        return server.alive and not (server.paused or self._has_slow_disk(server))

    def absorb(self, event: Any, position: int) -> None:
        if type(event) is ev.LinkChanged:
            self.links[event.source, event.target] = event.link
            return
        if type(event) is ev.ConfigChanged:
            # Forget the links without a fault, so that they follow the new Config.
            self.links = {
                ends: link for ends, link in self.links.items() if link != self.config.healthy_link
            }
            self.config = event.config
            return
        server = self._server(event.server)
        match event:
            case ev.RoleChanged():
                self._change_role(server, event, position)
            case ev.ProgressChanged() if event.state is SNAPSHOT:
                server.sends_snapshot_to.add(event.follower)
            case ev.ProgressChanged():
                server.sends_snapshot_to.discard(event.follower)
            case ev.ConfigurationChanged():
                server.configuration = event.configuration
            case ev.Crashed() | ev.Halted():
                server.alive = False
                server.paused = False
                server.role = Role.FOLLOWER
            case ev.Created():
                self.servers[event.server] = _Server()
            case ev.Restarted():
                server.alive = True
                server.term = event.current_term
            case ev.Paused() | ev.Resumed():
                server.paused = type(event) is ev.Paused
            case ev.TransferStarted():
                self._server(event.target).transfer = event
            case ev.DiskChanged():
                server.disk = event.disk
            case ev.ClockRateChanged():
                server.clock_rate = min(event.rate, 1.0)

    def _change_role(self, server: _Server, event: ev.RoleChanged, position: int) -> None:
        server.role = event.role
        server.term = event.term
        server.sends_snapshot_to = set()
        if event.role is LEADER:
            server.elected = position
            server.led_term = event.term
        # Some other Raft implementations report only terms, not candidates. So the first server
        # that is seen in a term also counts as a candidate of that term.
        is_first_in_term = event.term not in self.candidacies
        if event.role is Role.CANDIDATE or is_first_in_term:
            self.candidacies.setdefault(event.term, {})[event.server] = event.at_ms

    def leader_that_can_commit(self) -> ServerId | None:
        """The leader of the highest term that can exchange messages with a majority, or None."""
        leaders = [
            name
            for name, server in self.servers.items()
            if server.role is LEADER and self._answers_in_time(server)
        ]
        return max(
            filter(self._reaches_majority, leaders),
            key=lambda name: self.servers[name].term,
            default=None,
        )

    def _reaches_majority(self, leader: ServerId) -> bool:
        configuration = self.servers[leader].configuration
        return is_quorum(
            configuration,
            {name for name in configuration.all_voters if self._can_replicate_to(leader, name)},
        )

    def _can_replicate_to(self, leader: ServerId, name: ServerId) -> bool:
        if name == leader:
            return True
        server = self._server(name)
        leader_state = self.servers[leader]
        can_append = server.term <= leader_state.term and name not in leader_state.sends_snapshot_to
        return can_append and self._is_connected(leader, name) and self._answers_in_time(server)

    def trigger_of(self, event: ev.Event, leader: ServerId) -> Trigger | None:
        """The timeout that led to this event, if it is a change of role or term."""
        if not isinstance(event, ev.RoleChanged):
            return None
        if event.server == leader and event.term == self.servers[leader].led_term:
            return self._trigger_of_stepping_down(leader, event.at_ms)
        candidacies = self.candidacies[event.term]
        # Blame the latest candidate of this term, preferring those that can reach this server: one
        # that is still cut off can't have told it of the term.
        candidate = max(
            candidacies, key=lambda name: (self._carries(name, event.server), candidacies[name])
        )
        at_ms = candidacies[candidate]
        transfer = self._server(candidate).transfer
        if (
            transfer
            and transfer.server == leader
            and transfer.at_ms <= at_ms <= transfer.deadline_ms
        ):
            return Trigger(at_ms, suspects=())  # the leader asked for this election
        # The candidate timed out because of a fault of its own, or else one of the leader.
        suspect_groups = ({candidate}, {leader})
        return Trigger(at_ms, suspects=suspect_groups)

    def suspects_of(self, event: ev.Event, leader: ServerId) -> set[ServerId]:
        """The servers whose faults could explain that the leader has no quorum after this event."""
        if isinstance(event, ev.ConfigChanged):
            return set()
        if isinstance(event, ev.LinkChanged):
            return {event.source, event.target}
        voters = self.servers[leader].configuration.all_voters
        return {name for name in voters if not self._can_replicate_to(leader, name)}

    def _trigger_of_stepping_down(self, leader: ServerId, at_ms: float) -> Trigger:
        """A leader steps down in its own term if it misses a quorum, or has been removed."""
        voters = set(self.servers[leader].configuration.all_voters)
        if leader not in voters:  # it was removed, so no fault is to blame
            return Trigger(at_ms, suspects=())
        suspect_groups = ({leader}, voters)
        return Trigger(at_ms, suspects=suspect_groups)

    def _carries(self, source: ServerId, target: ServerId) -> bool:
        return self.links.get((source, target), self.config.healthy_link).carries

    def what_is_too_slow(self, leader: ServerId) -> str:
        """What keeps this leader from committing after timeouts, clocks or delays have changed."""
        if not self._answers_in_time(self.servers[leader]):
            return "leader's disk stuck"
        configuration = self.servers[leader].configuration
        connected_voters = {
            name
            for name in configuration.all_voters
            if name == leader or self._is_connected(leader, name)
        }
        if is_quorum(configuration, connected_voters):
            return "majority's disks stuck"
        return "links too slow"

    def _is_connected(self, leader: ServerId, follower: ServerId) -> bool:
        problem = link_problem(
            self.config,
            self.links.get((leader, follower)),
            self.links.get((follower, leader)),
            self._server(leader).clock_rate,
            self._server(follower).clock_rate,
            distance_ms(self.config, leader, follower),
        )
        return problem is None

    def _server(self, name: ServerId) -> _Server:
        return self.servers.setdefault(name, _Server())
