"""Compares two runs and finds the first event at which they differ."""

from collections.abc import Sequence
from itertools import zip_longest

from msgspec import Struct

from raftcore._support.reprs import short_repr, summary
from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.scalars import as_int

BATCH_EVENTS = 4_096
"""Events are compared in batches, so that a long recording is never decoded all at once."""


class Difference(Struct, frozen=True):
    """The first event at which two runs differ, at `position` of each trace.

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
    """Find the first event at which two runs differ.

    Args:
        run_a: A cluster or a recording.
        run_b: The run to compare it with.
        since: The number of initial events to skip.

    Returns:
        The difference, with `position`, `at_ms`, `event_a` and `event_b`, or None if there is none.

    Raises:
        ConfigError: An argument is invalid.
    """
    require_run(run_a)
    require_run(run_b)
    first = as_int(since)
    if first is None or first < 0:
        raise ConfigError(
            f"since={short_repr(since)} is not a number of events; give a whole number, 0 or more"
        )
    longest = max(len(run_a.trace), len(run_b.trace))
    for start in range(first, longest, BATCH_EVENTS):
        batch_a = run_a.trace[start : start + BATCH_EVENTS]
        batch_b = run_b.trace[start : start + BATCH_EVENTS]
        if batch_a != batch_b:
            return _first_difference(start, batch_a, batch_b)
    return None


def _first_difference(
    start: int, batch_a: Sequence[Event], batch_b: Sequence[Event]
) -> Difference | None:
    for position, (event_a, event_b) in enumerate(zip_longest(batch_a, batch_b), start):
        if event_a != event_b:
            at_ms = min(event.at_ms for event in (event_a, event_b) if event is not None)
            return Difference(position, at_ms, event_a, event_b)
    return None
