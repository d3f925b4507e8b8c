"""The definition of an outage: a time in which no command could be committed in time (§5.6).

Either no leader had a quorum (`quorum_periods.py`), or the leader stalled: it had an entry to
commit, and nothing was committed for an election timeout or until it was deposed.
Each outage belongs to at most one fault. docs/use/reference/tables.md states the limits.
"""

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from math import inf
from typing import Any

import numpy as np
from msgspec import Struct
from msgspec.structs import asdict

from raftcore.recording.event_rows import Array, EventRows
from raftcore.recording.quorum_periods import LATER_TERM, QuorumPeriod, Trigger, find_quorum_periods
from raftcore.trace.faults import Fault
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config

_GRADUAL = ("delay", "loss", "reordering", "disk")
"""The kinds of faults that can delay commits at any time, although the leader has a quorum."""


class _Outage(Struct, kw_only=True):
    """A row of the table. `to_ms` is infinite while the outage lasts."""

    from_ms: float
    to_ms: float
    cause: str
    leader: ServerId | None = None
    next_leader: ServerId | None = None
    fault: int | None = None
    ends_with_commit: bool = False


class Commits:
    """When entries were committed, and how long leaders waited for that.

    Attributes:
        times_ms: The times at which the highest commit index of all servers rose.
    """

    def __init__(self, rows: EventRows) -> None:
        self._rows = rows
        self._appends = rows.where(ev.EntriesAppended)
        positions = rows.where(ev.Committed)
        highest = np.maximum.accumulate(rows.numbers("index")[positions])
        rose = np.diff(highest, prepend=0) > 0
        self.times_ms = rows.numbers("at_ms")[positions[rose]]
        self._index_before = np.append(0, highest[rose])

    def latest_until(self, at_ms: float) -> float:
        """The time of the last commit up to this moment; minus infinity if there is none."""
        count = self.times_ms.searchsorted(at_ms, side="right")
        return float(self.times_ms[count - 1]) if count else -inf

    def waits(self, period: QuorumPeriod) -> tuple[Array, Array]:
        """The starts and ends of the times without a commit in which the leader waited for one."""
        to_ms = min(period.to_ms, self._rows.now_ms)
        first, last = self.times_ms.searchsorted([period.from_ms, to_ms], side="right")
        bounds_ms = np.concatenate([[period.from_ms], self.times_ms[first:last], [to_ms]])
        appends = self._appends_of_leader(period)
        indexes = self._rows.numbers("index")[appends]
        oldest_uncommitted = indexes.searchsorted(self._index_before[first : last + 1], "right")
        appended_ms = np.append(self._rows.numbers("at_ms")[appends], inf)
        starts_ms = np.maximum(bounds_ms[:-1], appended_ms[oldest_uncommitted])
        has_waited = starts_ms < bounds_ms[1:]
        return starts_ms[has_waited], bounds_ms[1:][has_waited]

    def _appends_of_leader(self, period: QuorumPeriod) -> Array:
        """The positions at which the leader appended, from its election until the period's end."""
        ended = int(min(period.ended, len(self._rows)))
        first, last = self._appends.searchsorted([period.elected, ended])
        appends = self._appends[first:last]
        servers = self._rows.codes("server")
        own: Array = appends[servers[appends] == servers[period.elected]]
        return own


def find_outages(
    rows: EventRows, config: Config, commits: Commits, faults: Sequence[Fault]
) -> list[dict[str, Any]]:
    """The rows of the table in chronological order. `faults` are numbered from 1."""
    if not len(rows):
        return []
    periods = find_quorum_periods(rows, config)
    _extend_to_late_commits(periods, commits)
    blame = _Blame(faults)
    outages = [_Outage(from_ms=0.0, to_ms=inf, cause="start")]
    for period in periods:
        if outages[-1].to_ms == inf:
            outages[-1].to_ms = period.from_ms
            outages[-1].next_leader = period.leader
        outages += _outages_of(period, commits, blame, rows.now_ms)
    return [
        asdict(outage) | {"to_ms": outage.to_ms if outage.to_ms < inf else None}
        for outage in _joined(outages)
    ]


def _extend_to_late_commits(periods: list[QuorumPeriod], commits: Commits) -> None:
    """A leader whose majority is in a later term still commits with the replies on their way."""
    for period, following in zip_longest(periods, periods[1:]):
        if period.cause != LATER_TERM:
            continue
        limit_ms = period.to_ms + period.timeout_ms
        if following is not None:
            limit_ms = min(limit_ms, following.from_ms)
        period.to_ms = max(period.to_ms, commits.latest_until(limit_ms))


def _outages_of(
    period: QuorumPeriod, commits: Commits, blame: "_Blame", now_ms: float
) -> Iterator[_Outage]:
    """The stalls in a period, and then the outage that follows it, whose end is not known yet."""
    leader = period.leader
    starts_ms, ends_ms = commits.waits(period)
    is_stall = ends_ms - starts_ms >= period.timeout_ms
    for from_ms, to_ms in zip(starts_ms[is_stall], ends_ms[is_stall], strict=True):
        fault = blame.for_stall(period, from_ms)
        is_open = to_ms == now_ms and period.to_ms == inf
        yield _Outage(
            from_ms=blame.not_before(fault, from_ms),
            to_ms=inf if is_open else to_ms,
            cause="commits stalled",
            leader=leader,
            next_leader=None if is_open else leader,
            fault=fault,
            ends_with_commit=commits.latest_until(to_ms) == to_ms,
        )
    if period.cause is None:
        return
    from_ms = period.to_ms
    if period.trigger is None:
        fault = blame.for_event(period)
    else:
        fault = blame.for_timeout(period, period.trigger)
        waited_in_vain = len(ends_ms) and commits.latest_until(period.to_ms) < ends_ms[-1]
        if waited_in_vain and not is_stall[-1]:
            from_ms = blame.not_before(fault, starts_ms[-1])
    yield _Outage(from_ms=from_ms, to_ms=inf, cause=period.cause, leader=leader, fault=fault)


def _joined(outages: list[_Outage]) -> list[_Outage]:
    """Leave out empty outages, and join those that continue the one before."""
    joined: list[_Outage] = []
    for outage in outages:
        if outage.from_ms == outage.to_ms:
            continue
        if joined and _continues(outage, joined[-1]):
            joined[-1].to_ms = outage.to_ms
            joined[-1].next_leader = outage.next_leader
        else:
            joined.append(outage)
    return joined


def _continues(outage: _Outage, earlier: _Outage) -> bool:
    is_adjacent = earlier.to_ms == outage.from_ms and not earlier.ends_with_commit
    return is_adjacent and outage.fault in (None, earlier.fault)


class _Blame:
    """Finds the number of the fault that caused an outage; None if no fault did."""

    def __init__(self, faults: Sequence[Fault]) -> None:
        self._faults = dict(enumerate(faults, 1))

    def for_event(self, period: QuorumPeriod) -> int | None:
        """The fault that began with the period's end, or else the latest one of a suspect."""
        active = []
        for number, fault in self._faults.items():
            if fault.began == period.ended:
                return number
            if fault.began < period.ended < fault.ended and _can_harm(fault, period.config):
                active.append(number)
        return self._latest_of(period.suspects, active)

    def for_timeout(self, period: QuorumPeriod, trigger: Trigger) -> int | None:
        """The latest fault of a suspect while the timer ran. It may be over by now (thesis 9.6)."""
        from_ms = trigger.at_ms - period.timeout_ms
        recent = self._harmful_between(from_ms, trigger.at_ms, period.config)
        for servers in trigger.suspects:
            if fault := self._latest_of(servers, recent):
                return fault
        return None

    def for_stall(self, period: QuorumPeriod, from_ms: float) -> int | None:
        """The latest fault that can explain a stall, preferably one of the leader."""
        window = from_ms - period.timeout_ms, from_ms + period.timeout_ms
        near = [
            number
            for number in self._harmful_between(*window, period.config)
            if _can_stall(self._faults[number], *window)
        ]
        return self._latest_of({period.leader}, near) or max(near, default=None)

    def not_before(self, fault: int | None, at_ms: float) -> float:
        """This time, or the fault's start if that is later: until then, the wait was normal."""
        return at_ms if fault is None else max(at_ms, self._faults[fault].from_ms)

    def _harmful_between(self, from_ms: float, to_ms: float, config: Config) -> list[int]:
        return [
            number
            for number, fault in self._faults.items()
            if fault.from_ms <= to_ms and from_ms <= fault.to_ms and _can_harm(fault, config)
        ]

    def _latest_of(self, servers: set[ServerId], numbers: list[int]) -> int | None:
        return max((it for it in numbers if self._faults[it].names & servers), default=None)


def _can_harm(fault: Fault, config: Config) -> bool:
    """Duplicates can't, nor can a clock with which two heartbeats still fit into every timeout."""
    if fault.kind == "clock":
        skew: float = max(fault.setting, 1 / fault.setting)
        return 2 * config.heartbeat_ms * skew >= config.election_timeout_ms[0]
    return fault.kind != "duplication"


def _can_stall(fault: Fault, from_ms: float, to_ms: float) -> bool:
    """A fault such as a crash delays commits only when it begins or ends: others must catch up."""
    if fault.kind in _GRADUAL:
        return True
    return from_ms <= fault.from_ms <= to_ms or from_ms <= fault.to_ms <= to_ms
