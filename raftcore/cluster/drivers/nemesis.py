"""Faults that come and go while time passes, one at a time, as with Jepsen's nemesis.

Each fault and repair is an action that a person could take. These actions follow from the seed and
the state of the cluster, so a scenario records only the nemesis's start and stop. Below, `ends` is
one direction of a link, as (source, target).
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, TypeAlias, assert_never

from msgspec.structs import replace

from raftcore.cluster.state.world import SimWorld
from raftcore.server import Server
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.basic_types import Address, ServerId

LOSS = 0.5
"""The share of messages that a link loses during the fault "loss"."""

Repair: TypeAlias = Callable[[], None]
type Direction = tuple[Address, Address]


class Nemesis:
    """Injects a fault toward the end of each period, by calling `apply`."""

    __slots__ = ("_apply", "_is_stopped", "_random", "_repair", "_settings", "_world")

    def __init__(
        self, world: SimWorld, settings: act.StartNemesis, apply: Callable[[act.Action], object]
    ) -> None:
        self._world = world
        self._settings = settings
        self._apply = apply
        self._random = world.stream("nemesis")
        self._is_stopped = False
        self._repair: Repair | None = None
        self._begin_period(1)

    def stop(self) -> None:
        """Repair the current fault, and cause no more."""
        self._is_stopped = True
        self._end_fault()

    def _begin_period(self, number: int) -> None:
        if self._is_stopped:
            return
        self._end_fault()
        settings = self._settings
        clock = self._world.clock
        end_ms = settings.at_ms + number * settings.every_ms
        duration_ms = settings.duration_ms or settings.every_ms / 2
        fault_ms = max(clock.now_ms, end_ms - duration_ms)
        clock.call_at(fault_ms, self._begin_fault, self._random.choice(settings.kinds))
        clock.call_at(end_ms, self._begin_period, number + 1)

    def _begin_fault(self, kind: act.FaultKind) -> None:
        if self._is_stopped:
            return
        victim = self._choose_victim()
        if victim:
            self._repair = self._inject(kind, victim)

    def _end_fault(self) -> None:
        if self._repair:
            self._repair()
            self._repair = None

    def _choose_victim(self) -> Server | None:
        wants_leader = self._random.random() < self._settings.leader_share
        leader = self._world.leader
        candidates = [
            server
            for server in self._world.servers.values()
            if server.alive and not server.paused and (server.id == leader) == wants_leader
        ]
        return self._random.choice(candidates) if candidates else None

    def _inject(self, kind: act.FaultKind, victim: Server) -> Repair | None:
        """Cause a fault, and return the function that repairs it; None if it was skipped."""
        world = self._world
        other_servers = [name for name in world.server_ids if name != victim.id]
        match kind:
            case "crash":
                self._apply(act.Crash(world.now_ms, victim.id))
                return partial(self._restart, victim)
            case "pause":
                self._apply(act.Pause(world.now_ms, victim.id))
                return partial(self._resume, victim)
            case "partition":
                return self._partition(victim.id, other_servers) if other_servers else None
            case "loss":
                return self._degrade(victim.id, other_servers, "loss", LOSS)
            case "delay":
                return self._degrade(
                    victim.id, other_servers, "delay_ms", world.config.election_timeout_ms
                )
            case _:
                assert_never(kind)

    def _partition(self, victim: ServerId, other_servers: list[ServerId]) -> Repair | None:
        network = self._world.network
        if not all(network.link(*ends).up for ends in network.changed_links()):
            return None  # a new partition would reconnect what a person has cut
        # The victim gets so few companions that, with 3 or more servers, they are a minority.
        companion_count = self._random.randrange(max(1, len(other_servers) // 2))
        minority = sorted([victim, *self._random.sample(other_servers, companion_count)])
        self._apply(act.Partition(self._world.now_ms, (tuple(minority),)))
        return partial(self._reconnect, minority)

    def _degrade(
        self, victim: ServerId, other_servers: list[ServerId], field: str, value: Any
    ) -> Repair:
        """Set one field of all links between the victim and the others."""
        link = self._world.network.link
        original_values = {
            ends: getattr(link(*ends), field) for ends in _between([victim], other_servers)
        }
        for ends in original_values:
            self._apply(act.SetLink(self._world.now_ms, *ends, **{field: value}))
        return partial(self._restore, field, value, original_values)

    # ---- repairs, unless a person has already made them

    def _restart(self, victim: Server) -> None:
        # A restart creates a new Server, so the same object means that the victim is still down.
        if self._world.servers[victim.id] is victim:
            self._apply(act.Restart(self._world.now_ms, victim.id))

    def _resume(self, victim: Server) -> None:
        if victim.alive and victim.paused:
            self._apply(act.Resume(self._world.now_ms, victim.id))

    def _reconnect(self, minority: list[ServerId]) -> None:
        # The majority includes the servers that were created during the partition.
        majority = [name for name in self._world.server_ids if name not in minority]
        cuts = [*_between(minority, majority), *self._world.region_cuts]
        self._restore("up", False, dict.fromkeys(cuts, True))

    def _restore(
        self, field: str, faulty_value: object, original_values: dict[Direction, Any]
    ) -> None:
        """Give one field of some links its original value, where it still has the faulty value.

        If that leaves every link healthy, a single Heal replaces the SetLink actions.
        """
        network = self._world.network
        now_ms = self._world.now_ms
        changes = {
            ends: {field: value}
            for ends, value in original_values.items()
            if getattr(network.link(*ends), field) == faulty_value
        }
        heals_all = all(
            replace(network.link(*ends), **changes.get(ends, {})) == network.healthy
            for ends in (*network.changed_links(), *changes)
        )
        if changes and heals_all:
            self._apply(act.Heal(now_ms))
            return
        for ends, change in changes.items():
            self._apply(act.SetLink(now_ms, *ends, **change))


def _between(group: Iterable[ServerId], other_group: list[ServerId]) -> list[Direction]:
    """Both directions of each link between the two groups."""
    directions: list[Direction] = []
    for server in group:
        for peer in other_group:
            directions += [(server, peer), (peer, server)]
    return directions
