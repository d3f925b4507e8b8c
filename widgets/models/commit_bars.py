"""The bars for leaders and faults above the lines of every commit plot."""

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby
from typing import TypeVar

from msgspec import Struct

from raftcore.vocabulary.basic_types import Role, ServerId, Term
from widgets.models.series import Condition, TimelineSeries

SYMBOLS = {Condition.CRASHED: "✕", Condition.PAUSED: "‖"}
WARNING = "⚠\ufe0e"
LETTER_PX = 6.4
"""The average width of a label's letters at 11 pixels, in a wide font."""
INSET_PX = 3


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
        labels: Complete labels, longest first. A plot shows the first that fits.
        term: The leader's term; None for a fault.
        leader: Its name; None for a fault.
    """

    begin_ms: float
    end_ms: float
    labels: tuple[str, ...]
    term: Term | None = None
    leader: ServerId | None = None


Period = TypeVar("Period", LeadershipPeriod, CommitBar)


def commit_bars(series: TimelineSeries, from_ms: float, to_ms: float) -> list[list[CommitBar]]:
    """The leaders and the faults in this span of time: two lists, each in the order of time."""
    leaders = [_leader_bar(period) for period in leadership_periods(series)]
    faults = sorted(_faults(series), key=lambda bar: bar.begin_ms)
    return [
        [bar for bar in bars if bar.begin_ms <= to_ms and from_ms < bar.end_ms]
        for bars in (leaders, faults)
    ]


def _leader_bar(led: LeadershipPeriod) -> CommitBar:
    labels = f"{led.server} leads term {led.term}", f"{led.server} leads", led.server
    return CommitBar(led.begin_ms, led.end_ms, labels, led.term, led.server)


def _faults(series: TimelineSeries) -> Iterator[CommitBar]:
    """The bars of all faults. Servers that stopped and continued together share one."""
    for fault in series.faults.bands:
        yield CommitBar(fault.begin_ms, fault.end_ms, (fault.label, fault.summary, WARNING))
    stopped: dict[tuple[float, float, Condition], list[ServerId]] = {}
    for name, server in series.servers.items():
        for condition, group in groupby(server.bands, key=lambda band: band.condition):
            if condition is not Condition.RUNNING:
                bands = list(group)
                key = bands[0].begin_ms, bands[-1].end_ms, condition
                stopped.setdefault(key, []).append(name)
    for (begin_ms, end_ms, condition), names in stopped.items():
        who = " ".join(names)
        symbol = SYMBOLS[condition]
        yield CommitBar(begin_ms, end_ms, (f"{who} {condition.value}", f"{symbol} {who}", symbol))


def place_labels(
    lane: Sequence[CommitBar], x: Callable[[float], float], now_ms: float
) -> Iterator[tuple[float, str]]:
    """For each bar, where its label begins and the longest that fits, as in plot_geometry.js.

    A leader's label stays inside its bar. A fault's may use the free space on both sides, so that
    a short fault has a name too. `x` gives a moment's distance from the axis's start, in pixels.
    """
    free = 0.0
    limits = [*(bar.begin_ms for bar in lane[1:]), now_ms]
    for bar, limit_ms in zip(lane, limits, strict=False):
        left = x(bar.begin_ms)
        right = x(min(bar.end_ms, now_ms))
        first, last = (left, right) if bar.leader else (free, x(limit_ms))
        label = next((it for it in bar.labels if _width(it) <= last - first), "")
        start = min(left, last - _width(label))
        free = max(right, start + _width(label))
        yield start + INSET_PX, label


def _width(label: str) -> float:
    return LETTER_PX * len(label) + 2 * INSET_PX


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
