"""The data of the commit plot.

commit_plot.js paints it in the lab and in an exported page, and commit_svg.py as a static picture.

The plot has a line for each server's commit index. Above the lines are rows ("lanes") of bars,
which show who led and which faults were active.
"""

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.models.commit_bars import CommitBar, commit_bars, in_lanes
from widgets.models.commit_history import sampled_steps
from widgets.models.samples import Sample, Span
from widgets.models.series import ServerSeries, TimelineSeries
from widgets.models.timeline import finite_end
from widgets.views.commit_plot.state import CommitBarState, CommitLinesState, CommitLineState

SPAN_MS = 5_000.0
"""The longest span of time that the plot shows.

Over a longer span, a follower's delay of one heartbeat would be less than a pixel wide.
"""


def commit_lines(series: TimelineSeries, begin_ms: float, end_ms: float) -> CommitLinesState:
    """The lines and the bars between two moments, in simulated milliseconds."""
    return {
        "span_ms": SPAN_MS,
        "has_commit_indexes": series.has_commit_indexes,
        "lines": [
            server_line(name, server, begin_ms, end_ms) for name, server in series.servers.items()
        ],
        "lanes": lane_states(series, begin_ms, end_ms),
    }


def sampled_lines(
    samples: list[Sample], series: TimelineSeries, view: ClusterView, span: Span | None
) -> CommitLinesState:
    """The lines and the bars up to `view`, from samples of `commit_indexes`.

    The plot begins at the start of `span`. Without a span, it begins at the start of the run.
    """
    begin_ms = span[0] if span else 0.0
    return {
        "span_ms": max(view.at_ms - begin_ms, 1.0),
        "has_commit_indexes": view.reports_logs,
        "lines": [
            {"server": name, "commits": steps, "restarts": list(series.servers[name].restarts)}
            for name, steps in sampled_steps(samples, series).items()
        ],
        "lanes": lane_states(series, begin_ms, view.at_ms),
    }


def lane_states(
    series: TimelineSeries, begin_ms: float, end_ms: float
) -> list[list[CommitBarState]]:
    """The rows of bars above the plot. Bars of different kinds never share a row."""
    bars_by_kind = commit_bars(series, begin_ms, end_ms)
    return [[bar_state(bar) for bar in lane] for bars in bars_by_kind for lane in in_lanes(bars)]


def server_line(
    name: ServerId, server: ServerSeries, begin_ms: float, end_ms: float
) -> CommitLineState:
    """One server's commit index between two moments."""
    commits = server.with_extremes(server.commits.between(begin_ms, end_ms), end_ms)
    restarts = [step for step in server.restarts if begin_ms <= step[0] <= end_ms]
    return {"server": name, "commits": commits, "restarts": restarts}


def bar_state(bar: CommitBar) -> CommitBarState:
    """A bar as JSON, which has no infinity."""
    return {
        "begin_ms": bar.begin_ms,
        "end_ms": finite_end(bar.end_ms),
        "labels": list(bar.labels),
        "leader": bar.leader,
        "term": bar.term,
    }
