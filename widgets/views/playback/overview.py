"""A compact summary of a run's terms and leaders, for the scrubber.

Each event is read once, and memory is bounded however long the run is.
"""

from bisect import bisect_right
from itertools import groupby
from math import inf

from msgspec import Struct

from raftcore.trace.selection import EventTypes
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.events import Crashed, Halted, RoleChanged
from widgets.models.samples import Span
from widgets.thinning import Values, thinned

MAX_TERMS = 200
ROLE_EVENTS: EventTypes = frozenset({RoleChanged, Crashed, Halted})


class TermSpan(Struct):
    """A term and its leader.

    Attributes:
        begin_ms: When the first server reached the term.
        term: The term's number.
        leader: The server that was elected in it, or "".
        led_ms: When it was elected, or None.
        until_ms: When it stopped leading; None until then.
    """

    begin_ms: float
    term: Term
    leader: ServerId = ""
    led_ms: float | None = None
    until_ms: float | None = None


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
        self._leading: dict[ServerId, TermSpan] = {}

    def follow(self, trace: Trace, end_ms: float) -> None:
        """Read the new events of the trace, up to this time."""
        end = trace.position_at(end_ms)
        for event in trace.select(ROLE_EVENTS, self._position, end):
            if type(event) is RoleChanged:
                self._end_leadership(event)
                self._begin_role(event)
            elif type(event) is Crashed or type(event) is Halted:
                self._end_leadership(event)
        self._position = max(self._position, end)

    def _end_leadership(self, event: RoleChanged | Crashed | Halted) -> None:
        led_term = self._leading.pop(event.server, None)
        if led_term is not None:
            led_term.until_ms = event.at_ms

    def _begin_role(self, event: RoleChanged) -> None:
        if event.term > self.terms[-1].term:
            self.terms.append(TermSpan(event.at_ms, event.term))
            if len(self.terms) > MAX_TERMS:
                self._thin_out()
        if event.role is not Role.LEADER:
            return
        led_term = next((span for span in reversed(self.terms) if span.term == event.term), None)
        if led_term is not None:
            led_term.leader = event.server
            led_term.led_ms = event.at_ms
            led_term.until_ms = None
            self._leading[event.server] = led_term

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
        kept = {span.term for span in (*extremes, *self._leading.values(), self.terms[-1])}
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
        span.term: (span.led_ms, inf if span.until_ms is None else span.until_ms)
        for span in terms
        if span.led_ms is not None
    }


def gaps_before(spans: list[Span]) -> dict[float, float]:
    """For the beginning of each span, the time since all earlier ones ended."""
    gaps: dict[float, float] = {}
    covered_ms = 0.0
    for begin_ms, end_ms in sorted(spans):
        gaps.setdefault(begin_ms, max(0.0, begin_ms - covered_ms))
        covered_ms = max(covered_ms, end_ms)
    return gaps
