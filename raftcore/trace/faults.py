"""The definition of a fault, for the tables and for everything on the screen.

A fault affects parts of the cluster, such as a server's clock or the delay of a link, and lasts
until all of them are repaired or affected by another fault instead.
"""

from collections import Counter
from collections.abc import Iterable
from itertools import chain, product
from math import inf
from typing import Any, TypeAlias

from msgspec import Struct
from msgspec.structs import asdict, replace

from raftcore._support.natural_order import natural_sort_key
from raftcore.trace.selection import EventTypes
from raftcore.vocabulary import actions as act
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.fault_types import SERVER_FAULTS
from raftcore.vocabulary.link_state import Link

Part: TypeAlias = tuple[str, ...]
"""A part of the cluster that a fault can affect.

A part of a server is "process", "clock", "disk" or "data" and the server, as in ("clock", "S1").
A part of a link is a field of `Link`, the source and the target, as in ("up", "S1", "S2").
"""

FAULT_EVENTS: EventTypes = frozenset(
    {
        *SERVER_FAULTS,
        ev.Acted,
        ev.ConfigChanged,
        ev.Created,
        ev.LinkChanged,
        ev.Restarted,
        ev.Resumed,
    }
)
"""The types of events that begin or end a fault.

Acted is needed only to label cut links as a partition or an isolation. Without it, they become
faults of the kind "cut", which affect the same parts at the same times.
"""

_LINK_FAULTS = {
    "delay_ms": "delay",
    "loss": "loss",
    "duplication": "duplication",
    "reordering": "reordering",
}
"""Maps a field of `Link` to the kind of fault that an unhealthy value in it is."""

FAULT_KINDS = (
    *(fault.kind for fault in SERVER_FAULTS.values()),
    "partition",
    "isolate",
    "cut",
    *_LINK_FAULTS.values(),
)


class Fault(Struct):
    """A fault from `from_ms` to `to_ms`, which is infinite while it lasts.

    Attributes:
        kind: As in the table of faults, such as "crash" or "partition".
        detail: The groups of a partition, the changed settings, or the reason.
        setting: The faulty value of a link's field, a clock's rate or a disk's state.
        began: The position in the trace at which it began.
        ended: The position at which it ended; infinite while it lasts.
        names: The servers and clients that it affects.
        ends: The servers and clients in its parts; empty for a partition or an isolation.
        parts: The parts that it still affects. It ends when none is left.
        outsiders: For a partition or an isolation, the addresses that a new server can't reach.
    """

    kind: str
    detail: str | None
    setting: Any
    from_ms: float
    began: int
    to_ms: float = inf
    ended: float = inf
    names: set[Address] = set()
    ends: set[Address] = set()
    parts: set[Part] = set()
    outsiders: set[Address] = set()


class FaultTracker:
    """Finds the faults in a run's events, which it must absorb in order.

    It keeps only the active ones, so its size does not depend on the length of the run. The caller
    keeps the faults that it needs, and the tracker updates them when they end.

    Attributes:
        config: The current configuration, which says what is healthy.
        active: The faults of each part that has any. Only cuts can overlap.
    """

    __slots__ = (
        "_at_ms",
        "_is_link_action",
        "_new_faults",
        "_new_server",
        "_position",
        "_servers",
        "active",
        "config",
    )

    def __init__(self, servers: Iterable[ServerId], config: Config) -> None:
        self.config = config
        self.active: dict[Part, list[Fault]] = {}
        self._servers = set(servers)
        self._position = 0
        self._at_ms = 0.0
        self._new_faults: list[Fault] = []
        self._is_link_action = False
        """Whether the latest action is a SetLink."""
        self._new_server: ServerId | None = None
        """The server that the latest action has created, if any."""

    def absorb(self, event: ev.Event, position: int = 0) -> list[Fault]:
        """Read the next event, and return the faults that it begins.

        `position` is the event's place in the trace. It is needed only for `began` and `ended`.
        """
        self._position = position
        self._at_ms = event.at_ms
        self._new_faults = []
        if isinstance(event, ev.Acted):
            self._new_server = None
            self._is_link_action = isinstance(event.action, act.SetLink)
        match event:
            case ev.Acted(action=act.Partition() as partition):
                self._partition(all_groups(partition, self._servers))
            case ev.Acted(action=act.Isolate(server=server)):
                self._split("isolate", None, {server}, [{server}, self._servers - {server}])
            case ev.ConfigChanged():
                self.config = event.config
            case ev.LinkChanged():
                self._change_link(event)
            case ev.ServerEvent():
                self._change_server(event, event.server)
        return self._new_faults

    def faulty_links(self) -> dict[tuple[Address, Address], Link]:
        """The state of each direction of a link that has a fault, by source and target."""
        changes: dict[tuple[Address, Address], dict[str, Any]] = {}
        for (field, *ends), faults in self.active.items():
            if field in Link.__struct_fields__:
                source, target = ends
                setting = False if field == "up" else faults[0].setting
                changes.setdefault((source, target), {})[field] = setting
        healthy = self.config.healthy_link
        return {ends: replace(healthy, **fields) for ends, fields in changes.items()}

    def _change_server(self, event: ev.ServerEvent, server: ServerId) -> None:
        match event:
            case ev.Restarted() | ev.Resumed():
                self._repair(("process", server))
            case ev.Created():
                self._servers.add(server)
                self._new_server = server
                self._repair(("process", server), ("clock", server), ("disk", server))
            case ev.ClockRateChanged(rate=1):
                self._repair(("clock", server))
            case ev.ClockRateChanged(rate=rate):
                self._begin_server_fault(event, rate)
            case ev.DiskChanged():
                self._change_disk(server, event.disk)
            case _ if type(event) in SERVER_FAULTS:
                self._begin_server_fault(event)

    def _begin_server_fault(self, event: ev.ServerEvent, setting: Any = None) -> None:
        fault = SERVER_FAULTS[type(event)]
        part = (fault.part, event.server)
        self._set_fault(part, fault.kind, fault.detail(event), setting)
        if fault.part == "data":
            self._repair(part)

    def _change_disk(self, server: ServerId, disk: DiskState) -> None:
        faulty_settings = asdict(disk).items() - asdict(DiskState(self.config.sync_ms)).items()
        if faulty_settings:
            detail = ", ".join(f"{name}={value}" for name, value in sorted(faulty_settings))
            self._set_fault(("disk", server), "disk", detail, disk)
        else:
            self._repair(("disk", server))

    def _change_link(self, event: ev.LinkChanged) -> None:
        ends = event.source, event.target
        if self._new_server in ends and not event.link.up:
            self._extend_splits(*ends)
        if self.config.regions and not event.link.up and not self._is_link_action:
            self._extend_partition(("up", *ends))
        # A link that a partition or an isolation has cut already has its fault.
        if event.link.up:
            self._repair(("up", *ends))
        elif ("up", *ends) not in self.active:
            self._set_fault(("up", *ends), "cut")
        healthy = self.config.healthy_link
        for field, kind in _LINK_FAULTS.items():
            value = getattr(event.link, field)
            if value == getattr(healthy, field):
                self._repair((field, *ends))
            else:
                self._set_fault((field, *ends), kind, f"{field}={value}", value)

    def _partition(self, groups: list[set[Address]]) -> None:
        """A partition connects or cuts every link, so it replaces all earlier cuts."""
        self._repair(*(part for part in self.active if part[0] == "up"))
        outsiders = set(chain(*groups)) - largest_group(groups, self._servers)
        detail = " | ".join(map(join_names, groups))
        self._split("partition", detail, outsiders, groups)

    def _split(
        self, kind: str, detail: str | None, outsiders: set[Address], groups: list[set[Address]]
    ) -> None:
        """Start a fault for the links between these groups, unless all of them are already cut."""
        addresses: set[Address] = set().union(*groups)
        parts: set[Part] = set()
        for group in groups:
            for source, target in product(group, addresses - group):
                if source in self._servers or target in self._servers:
                    parts.add(("up", source, target))
        if parts - self.active.keys():
            fault = self._begin(kind, detail)
            fault.outsiders = outsiders
            self._affect(fault, parts, outsiders & self._servers)

    def _extend_splits(self, source: Address, target: Address) -> None:
        """Add a new server's cut link to the partition and the isolations that cause the cut."""
        part = ("up", source, target)
        for fault in list(chain(*self.active.values())):
            if fault.outsiders & {source, target} and part not in fault.parts:
                self._affect(fault, {part}, fault.names)

    def _extend_partition(self, part: Part) -> None:
        """Add the link of a client that was cut off with its region."""
        for fault in list(chain(*self.active.values())):
            if fault.kind == "partition" and part not in self.active:
                self._affect(fault, {part}, fault.names)

    def _set_fault(
        self, part: Part, kind: str, detail: str | None = None, setting: Any = None
    ) -> None:
        """Give a part this fault instead of its earlier one, unless they are the same."""
        if any((fault.kind, fault.detail) == (kind, detail) for fault in self.active.get(part, ())):
            return
        self._repair(part)
        fault = self._simultaneous_link_fault(kind, detail) or self._begin(kind, detail, setting)
        self._affect(fault, {part}, set())
        fault.ends.update(part[1:])

    def _begin(self, kind: str, detail: str | None, setting: Any = None) -> Fault:
        fault = Fault(kind, detail, setting, self._at_ms, self._position)
        self._new_faults.append(fault)
        return fault

    def _affect(self, fault: Fault, parts: set[Part], names: set[Address]) -> None:
        """Add parts to a fault, and set the servers and clients that it affects.

        These are `names`, unless that is empty. Then they are the ones that occur in every part:
        cuts from S1 to S2 and from S1 to S3 affect S1. Otherwise they are the servers
        whose links to all others are affected, if those account for every part; or else all ends.
        """
        fault.parts |= parts
        ends = [set(part[1:]) for part in fault.parts]
        fault.names = names or set.intersection(*ends) or self._hubs(ends) or set.union(*ends)
        for part in parts:
            self.active.setdefault(part, []).append(fault)

    def _hubs(self, ends: list[set[Address]]) -> set[Address]:
        link_counts = Counter(chain(*{frozenset(pair) for pair in ends if pair <= self._servers}))
        hubs = {name for name, count in link_counts.items() if count == len(self._servers) - 1}
        return hubs if all(pair & hubs for pair in ends) else set()

    def _simultaneous_link_fault(self, kind: str, detail: str | None) -> Fault | None:
        """An equal link fault that began at this moment. Such changes count as one fault."""
        if kind not in ("cut", *_LINK_FAULTS.values()):
            return None
        for faults in self.active.values():
            for fault in faults:
                if fault.kind == kind and fault.detail == detail and fault.from_ms == self._at_ms:
                    return fault
        return None

    def _repair(self, *parts: Part) -> None:
        for part in parts:
            for fault in self.active.pop(part, ()):
                fault.parts.remove(part)
                if not fault.parts:
                    fault.to_ms = self._at_ms
                    fault.ended = self._position


def all_groups(partition: act.Partition, servers: set[ServerId]) -> list[set[Address]]:
    """A partition's groups that are not empty. The servers that it omits form the last one."""
    other_servers = servers.difference(*partition.groups)
    return [set(group) for group in (*partition.groups, other_servers) if group]


def largest_group(groups: list[set[Address]], servers: set[ServerId]) -> set[Address]:
    """The group with the most servers; in a tie, the last of them."""
    return max(reversed(groups), key=lambda group: len(group & servers))


def join_names(names: Iterable[Address]) -> str:
    """The names in their natural order, with spaces between them."""
    return " ".join(sorted(names, key=natural_sort_key))
