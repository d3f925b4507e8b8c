"""Compares two runs and finds the first event at which they differ.

Only behaviour is compared, as identity.py defines it. Printed lines and wording don't count.
"""

from collections.abc import Sequence

from msgspec import Struct

from raftcore._support.reprs import summary
from raftcore.arguments.public import public_function
from raftcore.trace.identity import is_behaviour, is_same_event
from raftcore.trace.run import Run, require_run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Event

BATCH_EVENTS = 4_096
"""Events are compared in batches, so that a long recording is never decoded all at once."""


class Difference(Struct, frozen=True):
    """The first event at which two runs differ, at `position` of the first run's trace.

    `at_ms` is the simulated time of the earlier event. An event is None if its run has ended.
    """

    position: int
    at_ms: float
    event_a: Event | None
    event_b: Event | None

    def __repr__(self) -> str:
        return summary(self, "position", "at_ms", "event_a", "event_b")


@public_function
def diff(run_a: Run, run_b: Run) -> Difference | None:
    """Find the first event at which two runs differ, ignoring printed lines and wording.

    Args:
        run_a: A cluster or a recording.
        run_b: The run to compare it with.

    Returns:
        The difference, with `position`, `at_ms`, `event_a` and `event_b`, or None if there is none.

    Raises:
        ConfigError: An argument is invalid.
    """
    require_run(run_a)
    require_run(run_b)
    return advance_to_difference(Cursor(run_a.trace, 0), Cursor(run_b.trace, 0))


class Cursor:
    """A position in one trace. Each trace needs its own, since only one may have printed lines."""

    def __init__(self, trace: Trace, position: int) -> None:
        self._trace = trace
        self.position = position

    def batch(self) -> Sequence[Event]:
        return self._trace[self.position : self.position + BATCH_EVENTS]

    def advance_to_behaviour(self) -> Event | None:
        """Move past printed lines, and return the event there; None at the end of the trace."""
        while self.position < len(self._trace):
            event = self._trace[self.position]
            if is_behaviour(event):
                return event
            self.position += 1
        return None


def advance_to_difference(cursor_a: Cursor, cursor_b: Cursor) -> Difference | None:
    """Move both cursors to the next difference and return it; None if both traces end first."""
    # Skip equal batches quickly, and then compare event by event.
    while (batch := cursor_a.batch()) and batch == cursor_b.batch():
        cursor_a.position += len(batch)
        cursor_b.position += len(batch)
    while True:
        event_a = cursor_a.advance_to_behaviour()
        event_b = cursor_b.advance_to_behaviour()
        if not is_same_event(event_a, event_b):
            at_ms = min(event.at_ms for event in (event_a, event_b) if event is not None)
            return Difference(cursor_a.position, at_ms, event_a, event_b)
        if event_a is None:
            return None
        cursor_a.position += 1
        cursor_b.position += 1
