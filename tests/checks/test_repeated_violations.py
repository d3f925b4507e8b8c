"""One mistake is one violation, however many messages show it."""

import pytest
from helpers.trace_builder import TraceBuilder

from raftcore import AppendEntries, AppendEntriesReply, Cluster, RequestVote, RequestVoteReply
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import Message


@pytest.mark.parametrize("size", [3, 5])
def test_a_wiped_voter_that_campaigns_in_the_same_term_votes_twice_once(size: int) -> None:
    cluster = Cluster(size=size, seed=1)
    cluster.time_out("S1")
    cluster.run_until_converged()
    cluster.crash("S1", "S2")
    cluster.wipe("S2")
    cluster.restart("S2")
    cluster.run_for(0)
    cluster.time_out("S2")
    cluster.run_for(5)
    assert [violation.property for violation in cluster.violations].count("Vote Once") == 1


def test_each_further_vote_counts_once_although_it_is_saved_sent_and_repeated() -> None:
    trace = TraceBuilder(size=5)
    for extra_count, candidate in enumerate(["S1", "S2", "S3"]):
        trace.become_candidate(candidate, 1)
        trace.vote("S5", candidate, 1)
        trace.vote("S5", candidate, 1)
        assert len(trace.found("Vote Once")) == extra_count


@pytest.mark.parametrize(
    "name, message",
    [
        ("Vote Once", RequestVote(1, "S1", 0, 0)),
        ("Vote Once", RequestVoteReply(1, "S1", True)),
        ("Terms Ordered", AppendEntries(2, "S1", 0, 0, (), 0)),
        ("Committed Is Durable", AppendEntriesReply(1, "S1", True, 4)),
    ],
)
def test_a_repeated_message_is_not_another_violation(name: str, message: Message) -> None:
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.save("S1")
    for _ in range(3):
        trace.send("S1", "S2", message)
    assert len(trace.found(name)) == 1


def test_a_broadcast_without_earlier_evidence_is_one_violation() -> None:
    trace = TraceBuilder()
    request = RequestVote(1, "S1", 0, 0)
    trace.monitor.absorb(
        ev.MessageSent(1.0, number, "S1", f"S{number}", request, 9.0) for number in (2, 3)
    )
    assert len(trace.found("Vote Once")) == len(trace.found("Terms Ordered")) == 1


def test_making_a_mistake_again_is_another_violation() -> None:
    trace = TraceBuilder()
    for term in (2, 1, 2, 1):
        trace.follow(term, "S1")
    assert len(trace.found("Monotonic Term")) == 2
