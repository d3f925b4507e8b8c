"""The data of the commit plot.

commit_plot.js paints it in the lab and in an exported page, and commit_svg.py as a static picture.
"""

import re
from collections.abc import Iterator
from math import inf

from raftcore.vocabulary.basic_types import ServerId
from widgets.models.series import Condition, ServerSeries, TimelineSeries
from widgets.models.timeline import ended
from widgets.text.faults import CUT
from widgets.views.commit_plot.state import CommitLinesState, CommitLineState, FaultState

SPAN_MS = 5_000.0
"""The longest time that the plot shows.

In a longer one, a follower's delay of one heartbeat would be less than a pixel.
"""
SYMBOLS = {Condition.CRASHED: "✕", Condition.PAUSED: "‖"}
CUT_SYMBOL, OTHER_SYMBOL = "✂", "!"


def commit_lines(series: TimelineSeries, begin_ms: float, end_ms: float) -> CommitLinesState:
    """The lines and the faults between two moments, in simulated milliseconds."""
    return {
        "span_ms": SPAN_MS,
        "is_opaque": series.is_opaque,
        "lines": [
            server_line(name, server, begin_ms, end_ms) for name, server in series.servers.items()
        ],
        "faults": sorted(
            (
                fault
                for fault in faults(series)
                if fault["begin_ms"] <= end_ms
                and begin_ms <= (inf if fault["end_ms"] is None else fault["end_ms"])
            ),
            key=lambda fault: fault["begin_ms"],
        ),
    }


def server_line(
    name: ServerId, server: ServerSeries, begin_ms: float, end_ms: float
) -> CommitLineState:
    """A server forgets its commit index in a crash, and learns it again from the leader. Its line
    has a gap until then, since a spike from 0 would look like a loss of committed entries.
    """
    forgotten = {(at_ms, commit) for at_ms, commit, _ in server.restarts}
    return {
        "server": name,
        "commits": [
            (step[0], None) if step in forgotten else step
            for step in server.commits.between(begin_ms, end_ms)
        ],
        "log_ends": server.log_ends.between(begin_ms, end_ms),
        "restarts": [
            (at_ms, log_end) for at_ms, _, log_end in server.restarts if begin_ms <= at_ms <= end_ms
        ],
    }


def shorter_labels(label: str) -> list[str]:
    """What can stand for the label of faults of the network, of clocks and of disks.

    >>> [shorter_labels(label) for label in ("S1 isolated", "S1 → S2 cut", "S1 clock 2×")]
    [['✂S1', '✂'], ['✂'], ['!']]
    """
    if label.startswith("partition"):
        return ["partition", CUT_SYMBOL]
    if alone := re.fullmatch(r"(\S+) isolated", label):
        return [CUT_SYMBOL + alone[1], CUT_SYMBOL]
    return [CUT_SYMBOL if "isolated" in label or CUT in label else OTHER_SYMBOL]


def faults(series: TimelineSeries) -> Iterator[FaultState]:
    """The faults of the network, of clocks and of disks, and the times in which a server was
    crashed or paused.
    """
    for fault in series.faults.bands:
        yield {
            "begin_ms": fault.begin_ms,
            "end_ms": ended(fault.end_ms),
            "label": fault.label,
            "shorter": shorter_labels(fault.label),
        }
    for name, server in series.servers.items():
        for band in server.bands:
            if band.condition is not Condition.RUNNING:
                yield {
                    "begin_ms": band.begin_ms,
                    "end_ms": ended(band.end_ms),
                    "label": f"{name} {band.condition.value}",
                    "shorter": [SYMBOLS[band.condition] + name, SYMBOLS[band.condition]],
                }
