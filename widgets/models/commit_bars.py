"""The bars for leaders and faults above the lines of every commit plot."""

from collections.abc import Callable, Iterator, Sequence

from msgspec import Struct

from raftcore.trace.leaderships import Leadership
from raftcore.vocabulary.basic_types import ServerId, Term
from widgets.models.series import STOPS, TimelineSeries

SYMBOLS = {"crash": "✕", "halt": "✕", "pause": "‖"}
WARNING = "⚠\ufe0e"
LETTER_PX = 6.4
"""The average width of a label's letters at 11 pixels, in a wide font."""
INSET_PX = 3


class CommitBar(Struct, frozen=True):
    """The bar of a leadership or a fault.

    Attributes:
        end_ms: Infinite while it lasts.
        labels: Complete labels, longest first. A plot shows the first that fits.
        term: The leader's term; None for a fault.
        leader: The leader's name; None for a fault.
    """

    begin_ms: float
    end_ms: float
    labels: tuple[str, ...]
    term: Term | None = None
    leader: ServerId | None = None


def commit_bars(series: TimelineSeries, from_ms: float, to_ms: float) -> list[list[CommitBar]]:
    """The leaders and the faults in this span of time: two lists, each in the order of time."""
    faults = sorted(_faults(series), key=lambda bar: bar.begin_ms)
    return [
        [bar for bar in bars if bar.begin_ms <= to_ms and from_ms < bar.end_ms]
        for bars in (leader_bars(series), faults)
    ]


def leader_bars(series: TimelineSeries) -> list[CommitBar]:
    """A bar for each leadership, in the order in which they began."""
    bars = [
        _leader_bar(leadership)
        for server in series.servers.values()
        for leadership in server.leaderships
    ]
    return sorted(bars, key=lambda bar: bar.begin_ms)


def _leader_bar(leadership: Leadership) -> CommitBar:
    labels = (
        f"{leadership.leader} leads term {leadership.term}",
        f"{leadership.leader} leads",
        leadership.leader,
    )
    return CommitBar(
        leadership.from_ms, leadership.to_ms, labels, leadership.term, leadership.leader
    )


def _faults(series: TimelineSeries) -> Iterator[CommitBar]:
    """The bars of all faults. Servers that stopped and resumed together share a bar."""
    for fault in series.faults.bands:
        yield CommitBar(fault.begin_ms, fault.end_ms, (fault.label, fault.summary, WARNING))
    names_by_stop: dict[tuple[float, float, str], list[ServerId]] = {}
    for name, server in series.servers.items():
        for stop in server.stops:
            names_by_stop.setdefault((stop.from_ms, stop.to_ms, stop.kind), []).append(name)
    for (begin_ms, end_ms, kind), names in names_by_stop.items():
        server_names = " ".join(names)
        symbol = SYMBOLS[kind]
        yield CommitBar(
            begin_ms, end_ms, (f"{server_names} {STOPS[kind]}", f"{symbol} {server_names}", symbol)
        )


def place_labels(
    lane: Sequence[CommitBar], x: Callable[[float], float], now_ms: float
) -> Iterator[tuple[float, str]]:
    """Yield each bar's longest label that fits, with its x position, as plot_geometry.js does.

    A leader's label stays inside its bar. A fault's may use the free space on both sides, so that
    a short fault has a name too. `x` gives a moment's distance from the axis's start, in pixels.
    """
    # `free_x` is where the previous bar and its label end. A bar's limit is where the next begins.
    free_x = 0.0
    limits = [*(bar.begin_ms for bar in lane[1:]), now_ms]
    for bar, limit_ms in zip(lane, limits, strict=False):
        left = x(bar.begin_ms)
        right = x(min(bar.end_ms, now_ms))
        room_left, room_right = (left, right) if bar.leader else (free_x, x(limit_ms))
        label = next((text for text in bar.labels if _width(text) <= room_right - room_left), "")
        start = min(left, room_right - _width(label))
        free_x = max(right, start + _width(label))
        yield start + INSET_PX, label


def _width(label: str) -> float:
    return LETTER_PX * len(label) + 2 * INSET_PX


def in_lanes(periods: list[CommitBar]) -> tuple[tuple[CommitBar, ...], ...]:
    """Arrange sorted bars in lanes (rows). Each bar goes in the first lane that has room for it."""
    lanes: list[list[CommitBar]] = []
    for period in periods:
        free_lane = next((lane for lane in lanes if lane[-1].end_ms <= period.begin_ms), None)
        if free_lane is None:
            lanes.append([period])
        else:
            free_lane.append(period)
    return tuple(map(tuple, lanes))
