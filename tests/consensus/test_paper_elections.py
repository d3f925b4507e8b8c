"""Terms and elections, as the paper describes them. Each test names its section.

test_election.py tests single rules; here all rules apply, with the default Config.
"""

import pytest
from helpers.raft_network import STANDARD_RULES, WITHOUT_SNAPSHOTS, RaftNetwork, network_led_by_s1
from hypothesis import given
from hypothesis import strategies as st

from raftcore.consensus.node_io import DeadlineReached
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason

VOTERS = Configuration(("S1", "S2", "S3"))

# ---- terms


@pytest.mark.parametrize(
    "stale",
    [
        AppendEntries(3, "S2", 0, 0, (), 0),
        RequestVote(3, "S2", 9, 9),
        InstallSnapshot(3, "S2", 9, 3, VOTERS, 0, b"", done=True),
    ],
)
def test_request_of_an_earlier_term_is_refused(stale: Message) -> None:
    """§5.1."""
    network = RaftNetwork(3, term=4)
    before = network.disks["S1"], network.state("S1").deadline_ms
    network.advance_ms(50)
    answer = network.request("S1", stale)

    assert isinstance(answer, AppendEntriesReply | RequestVoteReply | InstallSnapshotReply)
    assert answer.term == 4
    assert getattr(answer, "reason", Reason.STALE_TERM) is Reason.STALE_TERM
    assert (
        not getattr(answer, "success", False)
        | getattr(answer, "vote_granted", False)
        | getattr(answer, "installed", False)
    )
    assert (network.disks["S1"], network.state("S1").deadline_ms) == before
    assert network.state("S1").leader_id is None


@pytest.mark.parametrize(
    "answer",
    [
        AppendEntriesReply(5, "S2", False),
        RequestVoteReply(5, "S2", vote_granted=False),
        PreVoteReply(5, 2, "S2", vote_granted=False),
        InstallSnapshotReply(5, "S2", 1, 0, installed=False),
    ],
)
def test_leader_becomes_follower_after_a_reply_of_a_later_term(answer: Message) -> None:
    """§5.1: a candidate or leader that finds its term to be out of date at once
    becomes a follower.
    """
    network = network_led_by_s1()
    network.step("S1", answer)

    assert network.state("S1").role is FOLLOWER
    assert network.disks["S1"][0] == HardState(5, None)
    assert network.state("S1").deadline_ms == network.now_ms + 225
    assert network.state("S1").progress == {}


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 99), st.booleans()), max_size=40))
def test_at_most_one_candidate_wins_a_term(order: list[tuple[int, bool]]) -> None:
    """§5.2, Election Safety: whatever the order and number of messages."""
    network = RaftNetwork(5)
    for name in ("S1", "S2"):
        network.step(name, DeadlineReached())
    for choice, again in order:
        if not network.messages:
            break
        source, target, message = network.messages[choice % len(network.messages)]
        if not again:
            network.messages.remove((source, target, message))
        network.step(target, message)

    assert not (network.is_leader("S1") and network.is_leader("S2"))


def test_heartbeat_resets_the_election_timer() -> None:
    """§5.2."""
    network = network_led_by_s1()
    network.advance_ms(100)
    network.heartbeat("S1", heard_by="S2")

    assert network.state("S2").deadline_ms == network.now_ms + 225
    assert network.state("S3").deadline_ms == network.now_ms + 125


# ---- election restriction, for votes and pre-votes

ENDINGS = [
    ("1 2", (2, 2), True),  # the same log
    ("1 2", (1, 3), True),  # a later term wins, however short the log
    ("1 2", (9, 1), False),  # an earlier term loses, however long
    ("1 2", (3, 2), True),
    ("1 2", (1, 2), False),
    ("", (0, 0), True),
    ("", (1, 1), True),
    ("1", (0, 0), False),
    ("1 1", (2, 1), True),
]


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize("log, ending, granted", ENDINGS)
def test_candidate_needs_an_up_to_date_log(
    log: str, ending: tuple[int, int], granted: bool, pre_vote: bool
) -> None:
    """§5.4.1: compare the terms of the last entries, then the lengths."""
    network = RaftNetwork(3, logs={"S1": log}, term=4)
    answer = network.request("S1", (PreVote if pre_vote else RequestVote)(5, "S2", *ending))

    assert isinstance(answer, RequestVoteReply | PreVoteReply)
    assert answer.vote_granted is granted
    assert answer.reason is (None if granted else Reason.LOG_BEHIND)


# ---- pre-vote


def test_pre_vote_changes_no_term_and_no_vote() -> None:
    """Thesis 9.6."""
    network = RaftNetwork(3, STANDARD_RULES, term=4, config=WITHOUT_SNAPSHOTS)
    network.advance_ms(300)
    timers = [network.state(name).deadline_ms for name in ("S2", "S3")]
    network.step("S1", DeadlineReached())
    for name in ("S2", "S3"):
        (message,) = network.take_messages(name)
        network.step(name, message)

    assert all(network.disks[name][0] == HardState(4) for name in network.members)
    assert [network.state(name).deadline_ms for name in ("S2", "S3")] == timers


def test_pre_vote_does_not_bind_the_voter() -> None:
    """Thesis 9.6: a server may grant many pre-votes and then one vote."""
    network = RaftNetwork(3, term=4)
    for candidate in ("S1", "S2", "S1"):
        reply = network.request("S3", PreVote(5, candidate, 0, 0))
        assert isinstance(reply, PreVoteReply)
        assert reply.vote_granted
    assert [granted_by(network, "S3", candidate) for candidate in ("S2", "S1")] == [True, False]


def granted_by(network: RaftNetwork, voter: str, candidate: str) -> bool:
    reply = network.request(voter, RequestVote(5, candidate, 0, 0))
    assert isinstance(reply, RequestVoteReply)
    return reply.vote_granted


@pytest.mark.parametrize(
    "message, reason",
    [
        (PreVote(3, "S2", 9, 9), Reason.STALE_TERM),
        (PreVote(4, "S2", 9, 9), Reason.ALREADY_VOTED),
        (PreVote(4, "S3", 9, 9), None),
        (PreVote(5, "S2", 0, 0), Reason.LOG_BEHIND),
        (PreVote(5, "S2", 9, 9), None),
    ],
)
def test_pre_vote_is_granted_exactly_if_a_vote_would_be(
    message: PreVote, reason: Reason | None
) -> None:
    """Thesis 9.6."""
    network = RaftNetwork(3, logs={"S1": "1"}, term=3)
    network.request("S1", RequestVote(4, "S3", 1, 1))
    answer = network.request("S1", message)

    assert answer == PreVoteReply(4, message.next_term, "S1", reason is None, reason)


def test_pre_votes_count_once_for_each_voter_and_only_for_the_requested_term() -> None:
    """Thesis 9.6 with §5.2."""
    network = RaftNetwork(5, config=WITHOUT_SNAPSHOTS)
    network.step("S1", DeadlineReached())
    for reply in [PreVoteReply(0, 1, "S2", True)] * 3 + [
        PreVoteReply(0, 2, "S3", True),
        PreVoteReply(0, 1, "S4", False),
    ]:
        network.step("S1", reply)
    assert network.state("S1").role is FOLLOWER
    network.step("S1", PreVoteReply(0, 1, "S5", True))

    assert network.state("S1").role is CANDIDATE


@pytest.mark.parametrize("guard", [False, True])
def test_without_leader_stickiness_pre_vote_ignores_a_live_leader(guard: bool) -> None:
    """Thesis 9.6 with 4.2.3: the condition that voters have not heard from a leader belongs to
    leader stickiness.
    """
    network = network_led_by_s1(
        config=Config(snapshot_every=0, leader_guard=guard, pre_vote=True, check_quorum=True)
    )
    network.campaign("S3", heard_by="S1 S2")

    assert network.is_leader("S3") is not guard
    assert network.state("S1").current_term == (1 if guard else 2)


def test_pre_vote_is_ignored_after_a_leader_was_heard() -> None:
    """Thesis 9.6."""
    network = network_led_by_s1(5)
    network.advance_ms(200)
    network.campaign("S3")
    network.heartbeat("S1", heard_by="S3")
    for voter in ("S2", "S4", "S5"):
        network.step(
            "S3",
            PreVoteReply(1, 2, voter, vote_granted=True, asked_ms=network.state("S3").asked_ms),
        )

    assert network.state("S3").role is FOLLOWER
    assert network.state("S3").current_term == 1


# ---- leader stickiness


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize(
    "silence_ms, rate, guarded",
    [(0, 1, True), (149, 1, True), (150, 1, False), (75, 2, False), (150, 0.5, True)],
)
def test_server_that_heard_a_leader_grants_no_vote(
    silence_ms: float, rate: float, guarded: bool, pre_vote: bool
) -> None:
    """Thesis 4.2.3: it neither votes nor enters the term. The time is measured by its own clock."""
    network = network_led_by_s1()
    network.state("S2").clock_rate = rate
    network.advance_ms(silence_ms)
    answer = network.request("S2", (PreVote if pre_vote else RequestVote)(9, "S3", 9, 9))

    assert isinstance(answer, RequestVoteReply | PreVoteReply)
    assert answer.reason is (Reason.LEADER_HEARD if guarded else None)
    assert network.state("S2").current_term == (1 if guarded or pre_vote else 9)


def test_server_that_heard_a_leader_grants_no_vote_in_a_later_term_either() -> None:
    """Thesis 4.2.3, 6.4.1: a late reply lets it enter the term, but it must still protect the
    leader's lease.
    """
    network = network_led_by_s1()
    network.step("S2", PreVoteReply(9, 2, "S3", vote_granted=False))
    assert network.state("S2").current_term == 9
    answer = network.request("S2", RequestVote(9, "S3", 9, 9))
    assert answer == RequestVoteReply(9, "S2", vote_granted=False, reason=Reason.LEADER_HEARD)
    network.advance_ms(150)
    answer = network.request("S2", RequestVote(9, "S3", 9, 9))

    assert answer == RequestVoteReply(9, "S2", vote_granted=True)


def test_leader_with_a_majority_grants_no_vote() -> None:
    """Thesis 4.2.3 with 6.2. The answers to its latest heartbeat count."""
    network = network_led_by_s1()
    network.advance_ms(100)
    network.heartbeat("S1", heard_by="S2 S3")
    network.advance_ms(149)
    network.step("S1", RequestVote(9, "S3", 9, 9))
    assert network.is_leader("S1")
    network.advance_ms(1)
    network.step("S1", RequestVote(9, "S3", 9, 9))

    assert not network.is_leader("S1")


def test_restarted_server_grants_no_vote_for_an_election_timeout() -> None:
    """Thesis 4.2.3, 6.4.1: otherwise a crash would break a lease."""
    network = network_led_by_s1()
    network.restart("S2")
    network.advance_ms(149)
    answer = network.request("S2", RequestVote(9, "S3", 9, 9))

    assert answer == RequestVoteReply(1, "S2", vote_granted=False, reason=Reason.LEADER_HEARD)


# ---- check-quorum


def test_check_quorum_lets_an_isolated_leader_step_down() -> None:
    """Thesis 6.2: after the longest election timeout, when others would campaign."""
    network = network_led_by_s1()
    network.advance_ms(299)
    network.heartbeat("S1", heard_by="")
    assert network.is_leader("S1")
    network.advance_ms(1)
    network.heartbeat("S1", heard_by="")

    assert network.state("S1").role is FOLLOWER
    assert network.disks["S1"][0] == HardState(1, "S1")
    assert network.state("S1").deadline_ms == network.now_ms + 225


def test_without_check_quorum_an_isolated_leader_stays_leader() -> None:
    """§5.2: in the paper only a later term ends a leadership."""
    network = network_led_by_s1(config=Config(snapshot_every=0, pre_vote=True, leader_guard=True))
    for _ in range(10):
        network.advance_ms(300)
        network.heartbeat("S1", heard_by="")

    assert network.is_leader("S1")
