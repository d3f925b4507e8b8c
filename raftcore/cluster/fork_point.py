"""Where a run was forked from another one, and the check that both have the same past."""

from collections.abc import Iterable
from typing import NamedTuple

from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Event, Printed


class ForkPoint(NamedTuple):
    """A fork's parent run, the time of the fork, and the number of actions that they share."""

    cluster: Run
    at_ms: float
    given: int

    def has_same_past(self, fork: Trace) -> bool:
        """Whether a fork has its origin's events before `at_ms`, apart from what nodes print."""
        origin = self.cluster.trace
        past = origin[: origin.position_before(self.at_ms)]
        if fork[: len(past)] == past:
            return True
        expected = _not_printed(past)
        return _not_printed(fork)[: len(expected)] == expected


def _not_printed(events: Iterable[Event]) -> list[Event]:
    return [event for event in events if type(event) is not Printed]
