"""The data of the commit plot.

commit_plot.js paints it in the lab and in an exported page, and commit_svg.py as a static picture.
"""

from collections.abc import Iterator
from math import inf

from widgets.commit_plot.state import CommitLinesState, FaultState
from widgets.timeline.drawing import ended
from widgets.timeline.series import Condition, TimelineSeries

SPAN_MS = 5_000.0
"""The longest time that the plot shows.

In a longer one, a follower's delay of one heartbeat would be less than a pixel.
"""


def commit_lines(series: TimelineSeries, begin_ms: float, end_ms: float) -> CommitLinesState:
    """The lines and the faults between two moments, in simulated milliseconds."""
    return {
        "span_ms": SPAN_MS,
        "lines": [
            {
                "server": name,
                "commits": it.commits.between(begin_ms, end_ms),
                "log_ends": it.log_ends.between(begin_ms, end_ms),
            }
            for name, it in series.servers.items()
        ],
        "faults": sorted(
            (
                it
                for it in faults(series)
                if it["begin_ms"] <= end_ms
                and begin_ms <= (inf if it["end_ms"] is None else it["end_ms"])
            ),
            key=lambda it: it["begin_ms"],
        ),
    }


def faults(series: TimelineSeries) -> Iterator[FaultState]:
    """The faults of the network, of clocks and of disks, and the times in which a server was
    crashed or paused.
    """
    for fault in series.faults.bands:
        yield {"begin_ms": fault.begin_ms, "end_ms": ended(fault.end_ms), "label": fault.label}
    for name, server in series.servers.items():
        for band in server.bands:
            if band.condition is not Condition.RUNNING:
                yield {
                    "begin_ms": band.begin_ms,
                    "end_ms": ended(band.end_ms),
                    "label": f"{name} {band.condition.value}",
                }
