"""Compares two runs and finds the first event at which they differ.

Only behaviour is compared, as identity.py defines it. Printed lines and wording don't count.
"""

from collections.abc import Sequence
from itertools import islice

from msgspec import Struct

from raftcore._support.reprs import short_repr, summary
from raftcore.trace.identity import is_behaviour, is_same_event
from raftcore.trace.run import Run, require_run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.scalars import int_argument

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
def diff(run_a: Run, run_b: Run, since: int = 0) -> Difference | None:
    """Find the first event at which two runs differ, ignoring printed lines and wording.

    Args:
        run_a: A cluster or a recording.
        run_b: The run to compare it with.
        since: The number of initial events of `run_a` to skip, with their counterparts in `run_b`.

    Returns:
        The difference, with `position`, `at_ms`, `event_a` and `event_b`, or None if there is none.

    Raises:
        ConfigError: An argument is invalid.
    """
    require_run(run_a)
    require_run(run_b)
    start = int_argument("since", since)
    if start is None or start < 0:
        raise ConfigError(
            f"since={short_repr(since)} is not a number of events; give a whole number, 0 or more"
        )
    cursor_a = Cursor(run_a.trace, start)
    cursor_b = Cursor(run_b.trace, 0)
    skipped_events = islice(run_a.trace, min(start, len(run_a.trace)))
    printed_count = sum(not is_behaviour(event) for event in skipped_events)
    # The two runs may have printed different lines, so skip the same number of other events.
    cursor_b.skip(start - printed_count)
    return advance_to_difference(cursor_a, cursor_b)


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

    def skip(self, count: int) -> None:
        """Move past this many events, not counting printed lines."""
        for _ in range(count):
            if self.advance_to_behaviour() is None:
                return
            self.position += 1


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
