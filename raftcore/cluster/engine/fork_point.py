"""Where a run was forked from another one, and the check that both have the same past."""

from collections.abc import Callable

from raftcore._support.reprs import summary
from raftcore.trace.diff import Cursor, advance_to_difference
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace


class ForkPoint:
    """Where a fork left its parent run.

    Attributes:
        at_ms: The time of the fork.
        given: The number of requested actions that the fork inherited from its parent.
    """

    def __init__(self, find_parent: Callable[[], Run | None], at_ms: float, given: int) -> None:
        self._find_parent = find_parent
        self.at_ms = at_ms
        self.given = given

    def __repr__(self) -> str:
        return summary(self, "cluster", "at_ms", "given")

    @property
    def cluster(self) -> Run | None:
        """The parent run, or None once it has been freed: a fork does not keep it in memory."""
        return self._find_parent()


def has_same_past(fork: Trace, origin: Trace, at_ms: float) -> bool:
    """Whether a fork has its origin's events before `at_ms`, apart from printed lines."""
    start = fork.inherited
    difference = advance_to_difference(Cursor(fork, start), Cursor(origin, start))
    return difference is None or difference.at_ms >= at_ms
