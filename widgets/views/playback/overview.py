"""A compact summary of a run's terms and of who could commit, for the scrubber.

Each event is read once, and memory is bounded however long the run is.
"""

from bisect import bisect_right
from itertools import groupby
from math import inf

from msgspec import Struct
from msgspec.structs import replace

from raftcore.facts.reach import can_commit, may_commit_late
from raftcore.trace.fold import apply_event
from raftcore.trace.selection import EventTypes
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import ServerId, Term
from widgets.thinning import Values, thinned
from widgets.view_data.samples import Span

MAX_SPANS = 200
"""The maximum number of terms, and of periods with a leader that can commit."""

QUORUM_EVENTS: EventTypes = frozenset(
    {
        events.RoleChanged,
        events.ConfigurationChanged,
        events.Created,
        events.Started,
        events.Crashed,
        events.Halted,
        events.Restarted,
        events.Paused,
        events.Resumed,
        events.LinkChanged,
        events.ConfigChanged,
        events.ClockRateChanged,
    }
)
"""The events that can change the answer of `can_commit`."""


class CommitPeriod(Struct):
    """A leader could commit from `from_ms` to `to_ms`, which is infinite while it still can."""

    leader: ServerId
    term: Term
    from_ms: float
    to_ms: float = inf

    @property
    def span(self) -> Span:
        return self.from_ms, self.to_ms


class Overview:
    """The overview of one trace. Its lists are thinned out if they get too long.

    Attributes:
        terms: When the first server reached each term, and the term.
        periods: When a leader could commit, by the same test as in the lab's status line.
        omitted: The spans of time in which periods were left out.
    """

    def __init__(self) -> None:
        self.terms: list[tuple[float, Term]] = [(0.0, 0)]
        self.periods: list[CommitPeriod] = []
        self.omitted: list[Span] = []
        self._position = 0
        self._view: ClusterView | None = None
        """A view built from the QUORUM_EVENTS alone. The trace's views would apply every event."""

    def follow(self, trace: Trace, end_ms: float) -> None:
        """Read the new events of the trace, up to this time."""
        end = trace.position_at(end_ms)
        view = self._view or replace(trace.view_after(0), entry_history=None)
        new_events = trace.select(QUORUM_EVENTS, self._position, end)
        # One action may change many links, and only the state after all of them counts.
        for _, simultaneous_events in groupby(new_events, key=lambda event: event.at_ms):
            for event in simultaneous_events:
                view = apply_event(view, event)
            self._update_terms(view)
            self._update_periods(view)
        self._view = view
        self._position = max(self._position, end)

    def _update_terms(self, view: ClusterView) -> None:
        term = max(server.current_term for server in view.servers.values())
        _, latest_term = self.terms[-1]
        if term > latest_term:
            self.terms.append((view.at_ms, term))
        if len(self.terms) > MAX_SPANS:
            self.terms = thinned(self.terms, MAX_SPANS // 2, lambda start: start[0])

    def _update_periods(self, view: ClusterView) -> None:
        leaders = [
            server
            for server in view.leaders
            if can_commit(view, server) or may_commit_late(view, server)
        ]
        leader = max(leaders, key=lambda server: server.current_term, default=None)
        if self.periods and self.periods[-1].to_ms == inf:
            period = self.periods[-1]
            if leader and (leader.id, leader.current_term) == (period.leader, period.term):
                return
            period.to_ms = view.at_ms
        if leader:
            self.periods.append(CommitPeriod(leader.id, leader.current_term, view.at_ms))
        if len(self.periods) > MAX_SPANS:
            self._thin_out()

    def _thin_out(self) -> None:
        """Drop about half of the periods.

        In each interval of time, this keeps the longest and the shortest period, and the periods
        after the longest and the shortest time without one.
        """
        spans = {period.span for period in self.periods}
        gaps = gaps_before([*spans, *self.omitted])

        def measures(period: CommitPeriod) -> Values:
            return {"length": period.to_ms - period.from_ms, "gap": gaps[period.from_ms]}

        self.periods = thinned(
            self.periods, MAX_SPANS // 2, lambda period: period.from_ms, measures
        )
        self._omit(spans - {period.span for period in self.periods})

    def _omit(self, spans: set[Span]) -> None:
        """Add these spans to `omitted`.

        All omitted spans between the same two kept periods are merged, so that their number is
        bounded.
        """
        starts_ms = [period.from_ms for period in self.periods]
        all_spans = sorted([*self.omitted, *spans])
        self.omitted = []
        for _, group in groupby(all_spans, key=lambda span: bisect_right(starts_ms, span[0])):
            begins, ends = zip(*group, strict=True)
            self.omitted.append((min(begins), max(ends)))


def gaps_before(spans: list[Span]) -> dict[float, float]:
    """For the beginning of each span, the time since all earlier ones ended."""
    gaps: dict[float, float] = {}
    covered_ms = 0.0
    for begin_ms, end_ms in sorted(spans):
        gaps.setdefault(begin_ms, max(0.0, begin_ms - covered_ms))
        covered_ms = max(covered_ms, end_ms)
    return gaps
