"""Chooses the moment at which the replay of a failure opens."""

from collections.abc import Iterable

from raftcore.checks.causes import NO_LEADER, STUCK, Diagnosis
from raftcore.texts.message_meaning import is_about_votes, is_reply
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Event, MessageDelivered, SnapshotInstalled


def opening_ms(trace: Trace, failure: Diagnosis) -> float:
    """The moment that explains a failure.

    This is the faulty step, if one is known. A stuck run looks healthy at its last progress, so it
    opens after the next attempt: an election, or an election timeout's worth of replication. But if
    a server has applied nothing since a snapshot, it opens at that snapshot.
    """
    cause = failure.cause
    violation = failure.violation
    # A cause that names servers is a faulty step. Otherwise it marks the run's last progress.
    if cause is None or cause.servers or violation.property not in STUCK:
        return failure.begin.at_ms
    last_progress = trace[trace.position_before(cause.at_ms) : trace.position_at(cause.at_ms)]
    if SnapshotInstalled in map(type, last_progress):
        return cause.at_ms
    view = trace.view_at(violation.at_ms)
    shortest_ms, longest_ms = view.config.election_timeout_ms
    if violation.property == NO_LEADER or not view.leaders:
        later_events = trace[trace.position_at(cause.at_ms) : trace.position_at(violation.at_ms)]
        end_ms = _end_of_election_ms(later_events, shortest_ms)
        if end_ms:
            return end_ms
    return min(cause.at_ms + longest_ms, violation.at_ms)


def _end_of_election_ms(events: Iterable[Event], timeout_ms: float) -> float | None:
    """When the first candidate that reaches a voter gets its last reply; None if there is none."""
    request = None
    end_ms = None
    for event in events:
        if type(event) is not MessageDelivered:
            continue
        message = event.message
        if request is None:
            if is_about_votes(message) and not is_reply(message):
                request = event
                end_ms = event.at_ms
        elif event.at_ms > request.at_ms + timeout_ms:
            break
        elif event.target == request.source and is_about_votes(message) and is_reply(message):
            end_ms = event.at_ms
    return end_ms
