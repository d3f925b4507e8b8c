"""The definition of a leadership, for the tables and for everything on the screen.

A server leads from its election until it changes its role or stops. A pause does not end that.
It "steps down" if it gives up the role while it runs, for whatever reason.
"""

from collections.abc import Mapping
from math import inf
from typing import Literal, TypeAlias

from msgspec import Struct

from raftcore.trace.selection import EventTypes
from raftcore.vocabulary.basic_types import LEADER, ServerId, Term
from raftcore.vocabulary.events import Crashed, Event, Halted, RoleChanged

LEADERSHIP_EVENTS: EventTypes = frozenset({RoleChanged, Crashed, Halted})
"""The types of events that begin or end a leadership."""

Ending: TypeAlias = Literal["leads", "stepped down", "crashed", "halted"]

_ENDINGS: Mapping[type[Event], Ending] = {
    RoleChanged: "stepped down",
    Crashed: "crashed",
    Halted: "halted",
}


class Leadership(Struct):
    """A server led a term from `from_ms` to `to_ms`, which is infinite while it still leads.

    Attributes:
        began: The position in the trace at which it began.
        ended: The position at which it ended; infinite while it lasts.
        later_term: Whether it stepped down because of a later term, and not within its own.
    """

    leader: ServerId
    term: Term
    from_ms: float
    began: int
    to_ms: float = inf
    ended: float = inf
    ended_by: Ending = "leads"
    later_term: bool = False


class LeadershipTracker(Struct):
    """Finds the leaderships in a run's events, which it must absorb in order.

    It keeps only the current ones, so its size does not depend on the length of the run. The caller
    keeps the leaderships that it needs, and the tracker updates them when they end.

    Attributes:
        current: The leadership of each server that considers itself the leader.
    """

    current: dict[ServerId, Leadership] = {}

    def absorb(self, event: Event, position: int = 0) -> Leadership | None:
        """Read the next event, and return the leadership that it begins, if any.

        `position` is the event's place in the trace. It is needed only for `began` and `ended`.
        """
        if not isinstance(event, RoleChanged | Crashed | Halted):
            return None
        leadership = self.current.pop(event.server, None)
        if leadership is not None:
            leadership.to_ms = event.at_ms
            leadership.ended = position
            leadership.ended_by = _ENDINGS[type(event)]
            leadership.later_term = isinstance(event, RoleChanged) and event.term > leadership.term
        if isinstance(event, RoleChanged) and event.role is LEADER:
            self.current[event.server] = Leadership(event.server, event.term, event.at_ms, position)
        return self.current.get(event.server)
