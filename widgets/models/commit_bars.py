"""The bars of every commit plot: leaders above the lines, and faults behind them."""

from collections.abc import Collection, Iterator, Sequence

from msgspec import Struct

from raftcore.trace.leaderships import Leadership
from raftcore.vocabulary.basic_types import ServerId, Term
from widgets.models.series import STOPS, FaultBand, TimelineSeries

LETTER_PX = (
    dict.fromkeys(" ,.·|fijlt", 3.7)
    | {"r": 4.6, "c": 6.0, "s": 6.0}
    | dict.fromkeys("mw%×→↔", 10.0)
)
"""The widths of letters at 11 pixels in a wide font. The others are about as wide as a digit."""


class CommitBar(Struct, frozen=True):
    """The bar of a leadership or a fault.

    Attributes:
        end_ms: Infinite while it lasts.
        title: The full description, which is shown on hover.
        labels: Complete labels, longest first. A plot shows the first that fits.
        term: The leader's term; None for a fault.
        leader: The leader's name; None for a fault.
    """

    begin_ms: float
    end_ms: float
    title: str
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
        f"{leadership.leader}, term {leadership.term}",
        leadership.leader,
    )
    return CommitBar(
        leadership.from_ms, leadership.to_ms, labels[0], labels, leadership.term, leadership.leader
    )


def _faults(series: TimelineSeries) -> Iterator[CommitBar]:
    """The bars of all faults. Servers that stopped and resumed together share a bar."""
    for fault in series.faults.bands:
        labels = _fault_labels(fault, series.servers)
        yield CommitBar(fault.begin_ms, fault.end_ms, fault.label, labels)
    names_by_stop: dict[tuple[float, float, str], list[ServerId]] = {}
    for name, server in series.servers.items():
        for stop in server.stops:
            names_by_stop.setdefault((stop.from_ms, stop.to_ms, stop.kind), []).append(name)
    for (begin_ms, end_ms, kind), names in names_by_stop.items():
        server_names = " ".join(names)
        title = f"{server_names} {STOPS[kind]}"
        state = "down" if kind == "crash" else STOPS[kind]
        yield CommitBar(begin_ms, end_ms, title, _named_labels(server_names, state))


def _fault_labels(fault: FaultBand, servers: Collection[ServerId]) -> tuple[str, ...]:
    words = fault.brief.split()
    names = " ".join(name for name in servers if name in words)
    # An even split singles out no server, and a label that ends in "2 more" may lack some names.
    if not names or "|" in words or "more" in words:
        return fault.brief, fault.summary
    if "·" in words:  # These are several faults.
        return fault.brief, names
    state = "cut off" if fault.summary == "partition" else fault.summary
    return fault.brief, *_named_labels(names, state)


def _named_labels(names: str, state: str) -> tuple[str, ...]:
    return f"{names} {state}", f"{names}\n{state}", names, names.replace(" ", "\n", 1)


def label_px(label: str) -> float:
    """The width that a label needs in a wide font, with a gap on both sides."""
    return 2 + max(sum(LETTER_PX.get(letter, 7.0) for letter in row) for row in label.split("\n"))


def fitting_label(labels: Sequence[str], width_px: float) -> str:
    """The first label that fits in one row of a bar of this width, or ""."""
    rows = (label for label in labels if "\n" not in label)
    return next((row for row in rows if label_px(row) <= width_px), "")


def fault_opacity(lane_count: int) -> float:
    """The opacity of a fault's band. Overlapping bands add up, and must not hide the lines."""
    return 0.2 / max(2, lane_count)


def restart_legend(servers: Collection[ServerId]) -> str:
    """What the rings on the lines of these servers mean."""
    if len(servers) == 1:
        return f"○ {min(servers)} restarts"
    return "○ restarts" if servers else ""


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
