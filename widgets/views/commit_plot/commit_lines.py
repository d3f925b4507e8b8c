"""The data of the commit plot.

commit_plot.js paints it in the lab and in an exported page, and commit_svg.py as a static picture.
"""

from bisect import bisect_left

from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.facts import Facts
from widgets.models.commit_bars import CommitBar, commit_bars, in_lanes
from widgets.models.series import ServerSeries, TimelineSeries
from widgets.models.timeline import ended
from widgets.views.commit_plot.state import CommitBarState, CommitLinesState, CommitLineState

SPAN_MS = 5_000.0
"""The longest time that the plot shows.

In a longer one, a follower's delay of one heartbeat would be less than a pixel.
"""


def commit_lines(series: TimelineSeries, begin_ms: float, end_ms: float) -> CommitLinesState:
    """The lines and the bars between two moments, in simulated milliseconds."""
    return {
        "span_ms": SPAN_MS,
        "has_commit_indexes": series.known >= Facts.FIGURE_2,
        "lines": [
            server_line(name, server, begin_ms, end_ms) for name, server in series.servers.items()
        ],
        "lanes": [
            [bar_state(bar) for bar in lane]
            for bars in commit_bars(series, begin_ms, end_ms)
            for lane in in_lanes(bars)
        ],
    }


def server_line(
    name: ServerId, server: ServerSeries, begin_ms: float, end_ms: float
) -> CommitLineState:
    """One server's commit index between two moments.

    A server forgets its commit index in a crash, and learns it again from the leader. Its line
    has a gap until then, since a spike from 0 would look like a loss of committed entries.
    """
    forgotten = set(server.restarts)
    commits = [
        (step[0], None) if step in forgotten else step
        for step in server.commits.between(begin_ms, end_ms)
    ]
    known = [(at_ms, index) for at_ms, index in commits if index is not None]
    # A restart within the window is marked at the first known step after it.
    places = {
        bisect_left(known, step) for step in forgotten if commits and step[0] >= commits[0][0]
    }
    restarts = [step for place, step in enumerate(known) if place in places]
    return {"server": name, "commits": commits, "restarts": restarts}


def bar_state(bar: CommitBar) -> CommitBarState:
    """A bar as JSON, which has no infinity."""
    return {
        "begin_ms": bar.begin_ms,
        "end_ms": ended(bar.end_ms),
        "parts": list(bar.parts),
        "term": bar.term,
    }
