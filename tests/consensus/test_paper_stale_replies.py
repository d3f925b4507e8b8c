"""A reply counts only in the term of its request (§5.1).

S1 leads in term 1, S2 in term 2, and S1 again in term 3. Rounds, offsets and indexes start again
with each leadership.
"""

from copy import deepcopy
from typing import Any

import pytest
from helpers.raft_network import WITHOUT_SNAPSHOTS, RaftNetwork, network_led_by_s1

from raftcore.consensus.extensions.snapshots import switch_to_snapshot
from raftcore.consensus.node_io import DeadlineReached, SnapshotReady
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, SNAPSHOT
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVoteReply,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

VOTERS = Configuration(("S1", "S2", "S3"))
AT_ONCE = Config(snapshot_every=0, snapshot_chunk_bytes=4, check_quorum=True)
"""Whoever stands is voted for."""

OF_TERM_1 = [
    pytest.param(AppendEntries(1, "S1", 1, 1, (), 1, 50), id="heartbeat"),
    pytest.param(AppendEntries(1, "S1", 9, 1, (), 1, 50), id="append behind the log's end"),
    pytest.param(InstallSnapshot(1, "S1", 9, 1, VOTERS, 0, b"0123", False, 50), id="snapshot"),
]


def two_reigns(config: Config = AT_ONCE) -> RaftNetwork:
    """S1 leads for the second time; everybody has its no-op of term 3, and it has sent few rounds
    since.
    """
    network = network_led_by_s1(config=config)
    for _ in range(20):
        network.heartbeat("S1", heard_by="S2 S3")
    for leader in ("S2", "S1"):
        network.advance_ms(300)
        network.elect(leader, heard_by=network.all)
        network.heartbeat(leader, heard_by=network.all)
    assert (network.state("S1").current_term, network.commit("S1")) == (3, 3)
    network.take_messages()
    return network


def beliefs_of(network: RaftNetwork, name: str) -> Any:
    """The part of a server's state that a reply may change."""
    me = network.state(name)
    return deepcopy(
        (
            me.role,
            me.current_term,
            me.voted_for,
            me.votes,
            me.pre_votes,
            me.commit_index,
            me.progress,
            me.leader_state,
        )
    )


# ---- the follower


@pytest.mark.parametrize("late", OF_TERM_1)
def test_refusal_for_a_stale_term_carries_only_the_term(late: Message) -> None:
    network = two_reigns()
    refusals = {
        AppendEntries: AppendEntriesReply(3, "S2", success=False, reason=Reason.STALE_TERM),
        InstallSnapshot: InstallSnapshotReply(
            3, "S2", 0, 0, installed=False, reason=Reason.STALE_TERM
        ),
    }

    assert network.request("S2", late) == refusals[type(late)]


@pytest.mark.parametrize("late", OF_TERM_1)
def test_late_message_of_an_earlier_leadership_does_not_mislead_its_sender(late: Message) -> None:
    network = two_reigns()
    before = beliefs_of(network, "S1")
    network.step("S1", network.request("S2", late))

    assert beliefs_of(network, "S1") == before


# ---- the leader


FULL_REFUSALS = [
    AppendEntriesReply(3, "S2", False, 0, 3, 1, 1, Reason.STALE_TERM, 500),
    InstallSnapshotReply(3, "S2", 3, 2, installed=False, round=500, reason=Reason.STALE_TERM),
    InstallSnapshotReply(3, "S2", 9, 0, installed=True, round=500, reason=Reason.STALE_TERM),
]
OF_EARLIER_TERMS = [
    AppendEntriesReply(2, "S2", True, 9, round=500),
    AppendEntriesReply(1, "S2", False, 0, 3, 1, 1, Reason.LOG_CONFLICT, 500),
    InstallSnapshotReply(2, "S2", 9, 0, installed=True, round=500),
    RequestVoteReply(2, "S2", vote_granted=True),
    PreVoteReply(2, 3, "S2", vote_granted=True),
]


@pytest.mark.parametrize("reply", FULL_REFUSALS + OF_EARLIER_TERMS, ids=str)
def test_leader_ignores_replies_to_earlier_terms(reply: Message) -> None:
    network = two_reigns()
    before = beliefs_of(network, "S1")
    network.step("S1", reply)

    assert beliefs_of(network, "S1") == before


@pytest.mark.parametrize("reply", FULL_REFUSALS, ids=str)
def test_refusal_for_a_stale_term_deposes_the_old_leader(reply: Message) -> None:
    network = network_led_by_s1()
    network.step("S1", reply)

    assert (network.state("S1").role, network.state("S1").current_term) == (FOLLOWER, 3)


def test_refusal_for_a_stale_term_confirms_no_read() -> None:
    """Thesis 6.4."""
    network = two_reigns()
    network.advance_ms(10)
    network.read("S1")
    network.take_messages()
    for refusal in FULL_REFUSALS:
        network.step("S1", refusal)

    assert network.served_reads == []


def test_refusal_for_a_stale_term_extends_no_lease() -> None:
    """Thesis 6.4.1: the lease from the last answered round ends after 150 / 1.1 ms."""
    network = two_reigns(WITHOUT_SNAPSHOTS)
    network.advance_ms(100)
    network.step("S1", DeadlineReached())
    for refusal in FULL_REFUSALS:
        network.step("S1", refusal)
    network.advance_ms(50)
    network.read("S1", ReadMode.LEASE)

    assert network.served_reads == []


def test_refusal_for_a_stale_term_does_not_satisfy_check_quorum() -> None:
    """Thesis 6.2: a leader without answers from a majority steps down after an election timeout."""
    network = two_reigns()
    for _ in range(4):
        network.advance_ms(100)
        network.step("S1", DeadlineReached())
        for refusal in FULL_REFUSALS:
            network.step("S1", refusal)

    assert not network.is_leader("S1")


def test_votes_of_another_election_do_not_count() -> None:
    """§5.2: neither those of an earlier term, nor a refusal in this one."""
    network = RaftNetwork(3)
    network.campaign("S1")
    network.campaign("S1")
    for name in ("S2", "S3"):
        network.step("S1", RequestVoteReply(1, name, vote_granted=True))
        network.step("S1", RequestVoteReply(2, name, vote_granted=False, reason=Reason.STALE_TERM))

    assert (network.state("S1").role, network.state("S1").votes) == (CANDIDATE, {"S1"})


# ---- pre-votes: several attempts in one term


def asked_of_s2(network: RaftNetwork) -> Message:
    """S3 has sent a PreVote that nobody has received yet."""
    network.advance_ms(200)
    network.step("S3", DeadlineReached())
    (ask,) = network.take_messages("S2")
    return ask


@pytest.mark.parametrize("restarts", [False, True])
def test_pre_vote_for_an_earlier_attempt_does_not_count(restarts: bool) -> None:
    """Thesis 9.6: S2 granted it when it heard no leader, and hears one again at S3's second
    attempt.
    """
    network = network_led_by_s1()
    late = network.request("S2", asked_of_s2(network))
    assert isinstance(late, PreVoteReply)
    assert late.vote_granted
    network.heartbeat("S1", heard_by="S2 S3")
    if restarts:
        network.restart("S3")
    asked_of_s2(network)
    network.step("S3", late)
    network.heartbeat("S1", heard_by="S2 S3")

    assert (network.state("S3").role, network.state("S3").current_term) == (FOLLOWER, 1)
    assert network.is_leader("S1")


def test_pre_vote_for_the_current_attempt_counts() -> None:
    """Thesis 9.6."""
    network = network_led_by_s1()
    asked_of_s2(network)
    network.step("S3", network.request("S2", asked_of_s2(network)))

    assert (network.state("S3").role, network.state("S3").current_term) == (CANDIDATE, 2)


# ---- snapshots


def chunk(term: int, leader: str, offset: int, data: bytes, done: bool = False) -> InstallSnapshot:
    return InstallSnapshot(term, leader, 9, 1, VOTERS, offset, data, done, round=1)


def test_chunks_of_two_leaders_are_not_combined() -> None:
    """Figure 13: an offset refers to the leader's own data."""
    network = RaftNetwork(3, config=AT_ONCE)
    network.step("S3", chunk(1, "S1", 0, b"old "))
    reply = network.request("S3", chunk(2, "S2", 4, b"new", done=True))

    assert reply == InstallSnapshotReply(2, "S3", 9, 0, installed=False, round=1)
    assert network.snapshots["S3"] is None


def test_late_refusal_does_not_restart_a_snapshot_of_a_later_leadership() -> None:
    """Figure 13 with §5.1: the follower already holds the first chunk."""
    network = two_reigns()
    network.step("S1", SnapshotReady(3, b"0123456789"))
    progress = network.state("S1").progress["S2"]
    snapshot = network.state("S1").snapshot
    assert snapshot
    switch_to_snapshot(progress, snapshot, 0.0)
    network.step("S1", InstallSnapshotReply(3, "S2", 3, 4, installed=False, round=1))
    network.take_messages()
    network.step(
        "S1",
        InstallSnapshotReply(3, "S2", 3, 0, installed=False, round=9, reason=Reason.STALE_TERM),
    )

    assert (progress.state, progress.offset, network.take_messages("S2")) == (SNAPSHOT, 4, [])
