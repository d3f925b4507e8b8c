"""The bars for leaders and faults above the lines of every commit plot."""

from collections.abc import Iterator
from itertools import groupby
from typing import TypeVar

from msgspec import Struct

from raftcore.vocabulary.basic_types import Role, ServerId, Term
from widgets.models.series import Condition, TimelineSeries

SYMBOLS = {Condition.CRASHED: "✕", Condition.PAUSED: "‖"}
WARNING = "⚠\ufe0e"


class LeadershipPeriod(Struct, frozen=True):
    """A server led a term from `begin_ms` to `end_ms`; the end is infinite while it still leads."""

    begin_ms: float
    end_ms: float
    server: ServerId
    term: Term


class CommitBar(Struct, frozen=True):
    """A leader or a fault.

    Attributes:
        end_ms: Infinite while it lasts.
        parts: Its label. A plot shows as many parts as fit, starting with the first.
        term: The leader's term; None for a fault.
    """

    begin_ms: float
    end_ms: float
    parts: tuple[str, ...]
    term: Term | None = None


Period = TypeVar("Period", LeadershipPeriod, CommitBar)


def commit_bars(series: TimelineSeries, from_ms: float, to_ms: float) -> list[list[CommitBar]]:
    """The leaders and the faults in this span of time: two lists, each in the order of time."""
    leaders = [
        CommitBar(led.begin_ms, led.end_ms, (led.server, " leads", f" term {led.term}"), led.term)
        for led in leadership_periods(series)
    ]
    faults = sorted(_faults(series), key=lambda bar: bar.begin_ms)
    return [
        [bar for bar in bars if bar.begin_ms <= to_ms and from_ms < bar.end_ms]
        for bars in (leaders, faults)
    ]


def _faults(series: TimelineSeries) -> Iterator[CommitBar]:
    """The bars of all faults. Servers that stopped and continued together share one."""
    for fault in series.faults.bands:
        words = (f" {part}" for part in fault.label.split(" ", 1))
        yield CommitBar(fault.begin_ms, fault.end_ms, (WARNING, *words))
    stopped: dict[tuple[float, float, Condition], list[ServerId]] = {}
    for name, server in series.servers.items():
        for condition, group in groupby(server.bands, key=lambda band: band.condition):
            if condition is not Condition.RUNNING:
                bands = list(group)
                key = bands[0].begin_ms, bands[-1].end_ms, condition
                stopped.setdefault(key, []).append(name)
    for (begin_ms, end_ms, condition), names in stopped.items():
        parts = SYMBOLS[condition], f" {' '.join(names)}", f" {condition.value}"
        yield CommitBar(begin_ms, end_ms, parts)


def leadership_periods(series: TimelineSeries) -> list[LeadershipPeriod]:
    """One period for each server and term, in the order in which they began.

    A pause does not end a period, a crash does.
    """
    periods: dict[tuple[ServerId, Term], LeadershipPeriod] = {}
    for server, lane in series.servers.items():
        for band in lane.bands:
            if band.role is Role.LEADER and band.condition is not Condition.CRASHED:
                earlier = periods.get((server, band.term))
                begin_ms = earlier.begin_ms if earlier else band.begin_ms
                periods[server, band.term] = LeadershipPeriod(
                    begin_ms, band.end_ms, server, band.term
                )
    return sorted(periods.values(), key=lambda period: period.begin_ms)


def in_lanes(periods: list[Period]) -> tuple[tuple[Period, ...], ...]:
    """Distribute sorted periods over lanes, each to the first in which it overlaps no other."""
    lanes: list[list[Period]] = []
    for period in periods:
        free = next((lane for lane in lanes if lane[-1].end_ms <= period.begin_ms), None)
        if free is None:
            lanes.append([period])
        else:
            free.append(period)
    return tuple(map(tuple, lanes))
