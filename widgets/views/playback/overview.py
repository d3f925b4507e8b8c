"""A compact summary of a run's terms and leaders, for the scrubber.

Each event is read once, and memory is bounded however long the run is.
"""

from collections.abc import Sequence
from itertools import pairwise
from operator import attrgetter

from msgspec import Struct

from raftcore.trace.selection import EventTypes
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.events import Crashed, Halted, RoleChanged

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
    """The overview of one trace. If there are too many terms, the shortest are dropped."""

    def __init__(self) -> None:
        self.terms = [TermSpan(0.0, 0)]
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
                self.terms = longest(self.terms, MAX_TERMS // 2)
        if event.role is not Role.LEADER:
            return
        led_term = next((span for span in reversed(self.terms) if span.term == event.term), None)
        if led_term is not None:
            led_term.leader = event.server
            led_term.led_ms = event.at_ms
            led_term.until_ms = None
            self._leading[event.server] = led_term


def longest(terms: Sequence[TermSpan], count: int) -> list[TermSpan]:
    """The latest term and the `count - 1` longest of the others, in order of time."""
    lasted = {span.term: after.begin_ms - span.begin_ms for span, after in pairwise(terms)}
    kept = sorted(terms[:-1], key=lambda span: lasted[span.term])[1 - count :]
    return [*sorted(kept, key=attrgetter("begin_ms")), terms[-1]]
