"""What a leader has for the reads that bypass the log: its lease, and the answers to a round."""

from raftcore.facts.tallies import Tally, tally
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import LEADER


def lease_span(server: ServerView) -> tuple[float, float] | None:
    """The beginning and end of a leader's lease, which may have run out (thesis 6.4.1)."""
    if not server.alive or server.role is not LEADER or server.is_lease_void:
        return None
    if server.quorum_heard_ms is None or server.lease_until_ms is None:
        return None
    return server.quorum_heard_ms, server.lease_until_ms


def round_answers(leader: ServerView, round_number: int) -> Tally:
    """The voters that have answered this round of heartbeats or a later one, and the leader."""
    names = {name for name, number in leader.answered.items() if number >= round_number}
    return tally(leader.configuration, {leader.id, *names})
