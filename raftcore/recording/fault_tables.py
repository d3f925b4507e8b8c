"""The table of faults, and the fault with which each outage began.

A fault affects parts of the cluster, such as a server's clock or the delay of a link, and lasts
until all of them are repaired or affected by another fault instead.
"""

from itertools import product
from math import inf
from typing import Any, TypeAlias

import numpy as np
import pandas as pd
from msgspec import Struct
from msgspec.structs import asdict

from raftcore._support.natural_order import natural_sort_key
from raftcore.recording.event_rows import Array, EventRows
from raftcore.recording.outage_tables import find_outages
from raftcore.recording.table_schemas import FAULTS, OUTAGES, intervals_to_frame
from raftcore.vocabulary import actions as act
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Address, ServerId, is_client_name
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.scenario import Scenario

Part: TypeAlias = tuple[str, ...]
"""What is affected, followed by its server or by the ends of its link.

For example, ("clock", "S1") is a clock, and ("up", "S1", "S2") is whether a link carries messages.
"""

_LINK_FAULTS = {
    "delay_ms": "delay",
    "loss": "loss",
    "duplication": "duplication",
    "reordering": "reordering",
}
_OF_PROCESSES = (ev.Crashed, ev.Halted, ev.Restarted, ev.Paused, ev.Resumed, ev.Created)
_OF_HARDWARE = (ev.LinkChanged, ev.DiskChanged, ev.DiskDamaged, ev.ClockRateChanged)


class _Fault(Struct):
    """A row of the table, while the events are read.

    Attributes:
        names: The servers and clients that it affects.
        leaders: The servers that were leaders when it began.
        began: The position in the trace at which it began.
        ended: The position at which it ended; infinite while it lasts.
        parts: The parts that it still affects. It ends when none is left.
    """

    kind: str
    detail: str | None
    names: set[Address]
    leaders: set[ServerId]
    from_ms: float
    began: int
    to_ms: float | None = None
    ended: float = inf
    parts: set[Part] = set()


def fault_frames(rows: EventRows, scenario: Scenario) -> dict[str, pd.DataFrame]:
    """The tables faults and outages."""
    finder = _Finder(scenario)
    for position, event in rows.events(
        ev.Acted, ev.RoleChanged, ev.ConfigChanged, *_OF_PROCESSES, *_OF_HARDWARE
    ):
        finder.absorb(position, event)
    numbered = list(enumerate(finder.faults, 1))
    found = find_outages(rows, scenario.config)
    for outage in found:
        active = (number for number, it in numbered if it.began <= outage["position"] < it.ended)
        outage["fault"] = max(active, default=None)
    outages = intervals_to_frame(OUTAGES, found, "from_ms", "to_ms", rows.now_ms)
    outage_ms = outages.groupby("fault")["duration_ms"].sum()
    commits_ms = _commit_times(rows)
    faults = []
    for number, fault in numbered:
        row = asdict(fault)
        row["fault"] = number
        row["servers"] = _join({name for name in fault.names if not is_client_name(name)})
        row["hit_leader"] = bool(fault.names & fault.leaders)
        row["outage_ms"] = outage_ms.get(number, 0.0)
        row["longest_commit_gap_ms"] = _longest_gap(commits_ms, fault, rows.now_ms)
        faults.append(row)
    return {
        "faults": intervals_to_frame(FAULTS, faults, "from_ms", "to_ms", rows.now_ms),
        "outages": outages,
    }


def _commit_times(rows: EventRows) -> Array:
    """The times at which the highest commit index of all servers rose."""
    at = rows.where(ev.Committed)
    highest = np.maximum.accumulate(rows.numbers("index")[at])
    rose = np.diff(highest, prepend=0) > 0
    return rows.numbers("at_ms")[at[rose]]


def _longest_gap(times_ms: Array, fault: _Fault, now_ms: float) -> float:
    """The longest part of the fault that contains none of these sorted times."""
    to_ms = now_ms if fault.to_ms is None else fault.to_ms
    first, last = times_ms.searchsorted([fault.from_ms, to_ms])
    return float(np.diff(times_ms[first:last], prepend=fault.from_ms, append=to_ms).max())


def _join(names: set[Address]) -> str:
    return " ".join(sorted(names, key=natural_sort_key))


class _Finder:
    """Collects the faults of a run from its events."""

    def __init__(self, scenario: Scenario) -> None:
        self.config = scenario.config
        self.servers = {f"S{number + 1}" for number in range(scenario.size)}
        self.leaders: set[ServerId] = set()
        self.faults: list[_Fault] = []
        self.active: dict[Part, list[_Fault]] = {}
        self.position = 0
        self.at_ms = 0.0

    def absorb(self, position: int, event: Any) -> None:
        self.position = position
        self.at_ms = event.at_ms
        match event:
            case ev.Acted(action=act.Partition(groups=groups)):
                self._partition([set(group) for group in groups])
            case ev.Acted(action=act.Isolate(server=server)):
                self._split("isolate", None, {server}, [{server}, self.servers - {server}])
            case ev.ConfigChanged():
                self.config = event.config
            case ev.LinkChanged():
                self._change_link(event)
            case ev.RoleChanged() if event.role is LEADER:
                self.leaders.add(event.server)
            case ev.RoleChanged():
                self.leaders.discard(event.server)
            case ev.ServerEvent():
                self._change_server(event, event.server)

    def _change_server(self, event: ev.ServerEvent, server: ServerId) -> None:
        match event:
            case ev.Crashed():
                self._set(("process", server), "crash", f"power_loss={event.power_loss}")
                self.leaders.discard(server)
            case ev.Halted():
                self._set(("process", server), "halt", event.reason)
                self.leaders.discard(server)
            case ev.Paused():
                self._begin("pause", None, {server}, {("process", server)})
            case ev.Restarted() | ev.Resumed():
                self._repair(("process", server))
            case ev.Created():
                self.servers.add(server)
                self._repair(("process", server), ("clock", server), ("disk", server))
            case ev.ClockRateChanged():
                self._set(("clock", server), "clock", f"rate={event.rate}", event.rate != 1)
            case ev.DiskChanged():
                changed = (
                    asdict(event.disk).items() - asdict(DiskState(self.config.sync_ms)).items()
                )
                detail = ", ".join(f"{name}={value}" for name, value in sorted(changed))
                self._set(("disk", server), "disk", detail, bool(changed))
            case ev.DiskDamaged():
                self._set(("data", server), "bit flip", event.what)
                self._repair(("data", server))

    def _change_link(self, event: ev.LinkChanged) -> None:
        ends = event.source, event.target
        if event.link.up:
            self._repair(("up", *ends))
        elif ("up", *ends) not in self.active:
            self._set(("up", *ends), "cut", None)
        for field, kind in _LINK_FAULTS.items():
            value = getattr(event.link, field)
            healthy = getattr(self.config.healthy_link, field)
            self._set((field, *ends), kind, f"{field}={value}", value != healthy)

    def _partition(self, groups: list[set[Address]]) -> None:
        """A partition connects or cuts every link, so it replaces all earlier cuts."""
        self._repair(*(part for part in self.active if part[0] == "up"))
        unnamed = self.servers.difference(*groups)
        groups = [group for group in (*groups, unnamed) if group]
        # The fault affects the servers outside the largest group; of equal ones, the last counts.
        largest = max(reversed(groups), key=lambda group: len(group & self.servers))
        self._split("partition", " | ".join(map(_join, groups)), self.servers - largest, groups)

    def _split(
        self, kind: str, detail: str | None, names: set[Address], groups: list[set[Address]]
    ) -> None:
        """Start a fault for the links between these groups, unless all of them are already cut."""
        everyone: set[Address] = set().union(*groups)
        parts: set[Part] = set()
        for group in groups:
            for source, target in product(group, everyone - group):
                if source in self.servers or target in self.servers:
                    parts.add(("up", source, target))
        if parts - self.active.keys():
            self._begin(kind, detail, names, parts)

    def _set(self, part: Part, kind: str, detail: str | None, is_faulty: bool = True) -> None:
        """Record the new state of a part: its earlier fault ends, and another may begin."""
        if is_faulty and any(fault.detail == detail for fault in self.active.get(part, ())):
            return
        self._repair(part)
        if is_faulty:
            self._begin(kind, detail, set(), {part})

    def _begin(self, kind: str, detail: str | None, names: set[Address], parts: set[Part]) -> None:
        """Start a fault. `names` defaults to the servers that its parts share, or else all."""
        fault = self._simultaneous_link_fault(kind, detail)
        if fault is None:
            fault = _Fault(kind, detail, set(), set(self.leaders), self.at_ms, self.position)
            self.faults.append(fault)
        fault.parts |= parts
        ends = [set(part[1:]) for part in fault.parts]
        fault.names = names or set.intersection(*ends) or set.union(*ends)
        for part in parts:
            self.active.setdefault(part, []).append(fault)

    def _simultaneous_link_fault(self, kind: str, detail: str | None) -> _Fault | None:
        """Equal changes of several links at one moment, as in both directions, are one fault."""
        if kind not in ("cut", *_LINK_FAULTS.values()):
            return None
        for faults in self.active.values():
            for fault in faults:
                if fault.kind == kind and fault.detail == detail and fault.from_ms == self.at_ms:
                    return fault
        return None

    def _repair(self, *parts: Part) -> None:
        for part in parts:
            for fault in self.active.pop(part, ()):
                fault.parts.remove(part)
                if not fault.parts:
                    fault.to_ms = self.at_ms
                    fault.ended = self.position
