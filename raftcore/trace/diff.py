"""Compares two runs and finds the first event at which they differ."""

from collections.abc import Sequence

from msgspec import Struct

from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_int

PORTION = 4_096


class Difference(Struct, frozen=True):
    """The first event at which two runs differ, at `position` of each trace.

    `at_ms` is the simulated time of the earlier event. An event is None if its run has ended.
    """

    position: int
    at_ms: float
    event_a: Event | None
    event_b: Event | None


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
    a = run_a.trace
    b = run_b.trace
    for start in range(first, max(len(a), len(b)), PORTION):
        ours = a[start : start + PORTION]
        theirs = b[start : start + PORTION]
        if ours != theirs:
            return _difference(start, ours, theirs)
    return None


def _difference(start: int, ours: Sequence[Event], theirs: Sequence[Event]) -> Difference:
    same = next(
        (
            count
            for count, (one, other) in enumerate(zip(ours, theirs, strict=False))
            if one != other
        ),
        min(len(ours), len(theirs)),
    )
    event_a = ours[same] if same < len(ours) else None
    event_b = theirs[same] if same < len(theirs) else None
    return Difference(
        start + same,
        min(event.at_ms for event in (event_a, event_b) if event is not None),
        event_a,
        event_b,
    )
