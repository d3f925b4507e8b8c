"""The data of the commit plot.

commit_plot.js paints it in the lab and in an exported page, and commit_svg.py as a static picture.

The plot has a line for each server's commit index. It also has rows ("lanes") of bars,
which show who led and which faults were active.
"""

from math import inf

from raftcore.trace.selection import EventTypes
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Committed, NodeStarted, SnapshotInstalled
from widgets.models.commit_bars import CommitBar, commit_bars, in_lanes, label_px
from widgets.models.commit_history import sampled_steps
from widgets.models.commit_time import QUIET_MS, SPAN_MS, TimeAxis, quiet_periods
from widgets.models.samples import Sample
from widgets.models.series import (
    BAND_EVENTS,
    BANDS,
    STEP_MS,
    Retention,
    ServerSeries,
    TimelineSeries,
)
from widgets.models.timeline import finite_end
from widgets.models.window import series_from
from widgets.views.commit_plot.state import CommitBarState, CommitLinesState, CommitLineState

PLOT_EVENTS: EventTypes = BAND_EVENTS | {Committed, NodeStarted, SnapshotInstalled}
RETENTION = Retention(inf, BANDS, STEP_MS)
RENEWAL_MS = 30_000.0
"""How far a series follows a run before it is replaced, which bounds its size."""

SEARCH_LENGTH = 5_000
"""How many events at a time are searched for earlier commits."""


class RecentLines:
    """Reads the part of a run that the plot shows, however long ago its last commits were."""

    def __init__(self, trace: Trace, at_ms: float) -> None:
        self._trace = trace
        self._at_ms = at_ms
        self._renewal_ms = at_ms + RENEWAL_MS
        self._begin_ms = _earliest_shown_ms(trace, at_ms)
        self._position = trace.position_before(self._begin_ms)
        self._series = series_from(trace, self._begin_ms, self._position, RETENTION)
        self._absorb(at_ms)
        self.lines = self._current_lines()
        """A new object whenever the lines have changed."""

    def moved_to(self, trace: Trace, at_ms: float) -> "RecentLines":
        """This reader, advanced to the moment; or a new one if it can't continue to there."""
        if trace is not self._trace or not self._at_ms <= at_ms <= self._renewal_ms:
            return RecentLines(trace, at_ms)
        if self._absorb(at_ms):
            self.lines = self._current_lines()
        return self

    def _absorb(self, at_ms: float) -> int:
        """Read the events up to this moment, and return how many concern the plot."""
        end = self._trace.position_at(at_ms)
        events = self._trace.select(PLOT_EVENTS, self._position, end)
        self._series.absorb(*events)
        self._position = end
        self._at_ms = at_ms
        return len(events)

    def _current_lines(self) -> CommitLinesState:
        lines = commit_lines(self._series, self._begin_ms, self._at_ms)
        # Without the margin, a quiet period at the start of the axis would lose its beginning.
        axis = TimeAxis(lines["quiet"], self._at_ms, SPAN_MS + QUIET_MS)
        self._begin_ms = max(self._begin_ms, axis.begin_ms)
        return lines


def _earliest_shown_ms(trace: Trace, at_ms: float) -> float:
    """A moment from which the commits alone fill the axis that ends at `at_ms`, or 0."""
    shown_ms = 0.0
    for end in range(trace.position_at(at_ms), 0, -SEARCH_LENGTH):
        for event in reversed(trace.select(PLOT_EVENTS, max(0, end - SEARCH_LENGTH), end)):
            if type(event) is Committed:
                shown_ms += min(at_ms - event.at_ms, QUIET_MS)
                at_ms = event.at_ms
                if shown_ms > SPAN_MS + QUIET_MS:
                    return at_ms
    return 0.0


def commit_lines(series: TimelineSeries, begin_ms: float, end_ms: float) -> CommitLinesState:
    """The lines and the bars between two moments, in simulated milliseconds."""
    return {
        "span_ms": SPAN_MS,
        "quiet": quiet_periods(series, begin_ms, end_ms),
        "has_commit_indexes": series.has_commit_indexes,
        "lines": [
            server_line(name, server, begin_ms, end_ms) for name, server in series.servers.items()
        ],
        "lanes": lane_states(series, begin_ms, end_ms),
    }


def sampled_lines(
    samples: list[Sample], series: TimelineSeries, view: ClusterView
) -> CommitLinesState:
    """The whole run up to `view`, to scale, from samples of `commit_indexes`."""
    return {
        "span_ms": view.at_ms,
        "quiet": [],
        "has_commit_indexes": view.reports_logs,
        "lines": [
            {"server": name, "commits": steps, "restarts": list(series.servers[name].restarts)}
            for name, steps in sampled_steps(samples, series).items()
        ],
        "lanes": lane_states(series, 0.0, view.at_ms),
    }


def lane_states(
    series: TimelineSeries, begin_ms: float, end_ms: float
) -> list[list[CommitBarState]]:
    """The rows of bars. Bars of different kinds never share a row."""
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
        "title": bar.title,
        "labels": {label: label_px(label) for label in bar.labels},
        "leader": bar.leader,
        "term": bar.term,
    }
