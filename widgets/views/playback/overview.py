"""A compact summary of a run's terms and leaders, for the scrubber.

Each event is read once, and memory is bounded however long the run is.
"""

from bisect import bisect_right
from itertools import groupby

from msgspec import Struct

from raftcore.trace.leaderships import LEADERSHIP_EVENTS, Leadership, LeadershipTracker
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Term
from raftcore.vocabulary.events import RoleChanged
from widgets.models.samples import Span
from widgets.thinning import Values, thinned

MAX_TERMS = 200


class TermSpan(Struct):
    """A term and its leader.

    Attributes:
        begin_ms: When the first server reached the term.
        term: The term's number.
        leadership: That of the server that was elected in it, or None.
    """

    begin_ms: float
    term: Term
    leadership: Leadership | None = None


class Overview:
    """The overview of one trace.

    Attributes:
        terms: The terms, thinned out if there are too many.
        omitted: The spans of time in which leaders were left out.
    """

    def __init__(self) -> None:
        self.terms = [TermSpan(0.0, 0)]
        self.omitted: list[Span] = []
        self._position = 0
        self._tracker = LeadershipTracker()

    def follow(self, trace: Trace, end_ms: float) -> None:
        """Read the new events of the trace, up to this time."""
        end = trace.position_at(end_ms)
        for event in trace.select(LEADERSHIP_EVENTS, self._position, end):
            leadership = self._tracker.absorb(event)
            if type(event) is RoleChanged and event.term > self.terms[-1].term:
                self._add_term(event)
            if leadership is not None:
                self._add_leadership(leadership)
        self._position = max(self._position, end)

    def _add_term(self, event: RoleChanged) -> None:
        self.terms.append(TermSpan(event.at_ms, event.term))
        if len(self.terms) > MAX_TERMS:
            self._thin_out()

    def _add_leadership(self, leadership: Leadership) -> None:
        span = next((span for span in reversed(self.terms) if span.term == leadership.term), None)
        if span is not None:
            span.leadership = leadership

    def _thin_out(self) -> None:
        """Keep the extremes of the leaderships, and of the times without a leader before them."""
        before = leaderships(self.terms)
        waits = gaps_before([*before.values(), *self.omitted])

        def values(span: TermSpan) -> Values:
            if span.term not in before:
                return {"no leader": span.begin_ms}
            led_ms, until_ms = before[span.term]
            return {"led": until_ms - led_ms, "waited": waits[led_ms]}

        extremes = thinned(self.terms, MAX_TERMS // 2, lambda span: span.begin_ms, values)
        kept = {span.term for span in (*extremes, self.terms[-1])}
        kept |= {leadership.term for leadership in self._tracker.current.values()}
        self.terms = [span for span in self.terms if span.term in kept]
        self._omit([led for term, led in before.items() if term not in kept])

    def _omit(self, spans: list[Span]) -> None:
        """Add to `omitted`, and merge the spans between two kept leaders to bound their number."""
        elected = sorted(led_ms for led_ms, _ in leaderships(self.terms).values())
        ordered = sorted([*self.omitted, *spans])
        self.omitted = []
        for _, group in groupby(ordered, key=lambda span: bisect_right(elected, span[0])):
            begins, ends = zip(*group, strict=True)
            self.omitted.append((min(begins), max(ends)))


def leaderships(terms: list[TermSpan]) -> dict[Term, Span]:
    """When each term had a leader. The end is infinite while it leads."""
    return {
        span.term: (span.leadership.from_ms, span.leadership.to_ms)
        for span in terms
        if span.leadership is not None
    }


def gaps_before(spans: list[Span]) -> dict[float, float]:
    """For the beginning of each span, the time since all earlier ones ended."""
    gaps: dict[float, float] = {}
    covered_ms = 0.0
    for begin_ms, end_ms in sorted(spans):
        gaps.setdefault(begin_ms, max(0.0, begin_ms - covered_ms))
        covered_ms = max(covered_ms, end_ms)
    return gaps
