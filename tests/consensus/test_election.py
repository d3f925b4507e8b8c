"""Leader election (§5.2) and the election restriction (§5.4.1), rule by rule."""

from itertools import combinations

import pytest
from helpers.raft_network import RULES_WITHOUT_NO_OP, RaftNetwork
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.consensus.extensions import pre_vote, stickiness, transfer
from raftcore.consensus.node_io import DeadlineReached
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Role
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import VoteCounted
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply, TimeoutNow
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason


def granted(term: int, voter: str) -> RequestVoteReply:
    return RequestVoteReply(term, voter, vote_granted=True)


# ---- the candidate


@pytest.mark.parametrize(
    "size, granting, refusing, role",
    [
        (1, "", "", LEADER),
        (2, "", "S2", CANDIDATE),
        (2, "S2", "", LEADER),
        (3, "S2", "", LEADER),
        (3, "S3", "S2", LEADER),
        (3, "", "S2 S3", CANDIDATE),
        (4, "S2", "", CANDIDATE),
        (4, "S2 S3", "S4", LEADER),
        (5, "S2", "S3 S4", CANDIDATE),
        (5, "S2 S3", "S4 S5", LEADER),
        (5, "S2 S3 S4 S5", "", LEADER),
    ],
)
def test_majority_of_votes_wins(size: int, granting: str, refusing: str, role: Role) -> None:
    network = RaftNetwork(size)
    network.campaign("S1")
    for voter in refusing.split():
        network.step(
            "S1", RequestVoteReply(1, voter, vote_granted=False, reason=Reason.ALREADY_VOTED)
        )
    for voter in granting.split():
        network.step("S1", granted(1, voter))

    assert network.state("S1").role is role
    assert network.state("S1").current_term == 1


def test_candidate_starts_a_term_votes_for_itself_and_asks_all_voters() -> None:
    network = RaftNetwork(3, logs={"S1": "1 2"}, term=4)
    network.step("S1", DeadlineReached())
    request = RequestVote(term=5, candidate_id="S1", last_log_index=2, last_log_term=2)

    assert network.messages == [("S1", "S2", request), ("S1", "S3", request)]
    assert network.disks["S1"][0] == HardState(5, "S1")


def test_repeated_vote_counts_once() -> None:
    network = RaftNetwork(5)
    network.campaign("S1")
    for _ in range(4):
        network.step("S1", granted(1, "S2"))

    assert network.state("S1").role is CANDIDATE
    assert [event.voter for event in network.events_of(VoteCounted)] == ["S1", "S2"]


def test_vote_after_the_election_changes_nothing() -> None:
    network = RaftNetwork(3)
    network.elect("S1", heard_by="S2")
    ready = network.step("S1", granted(1, "S3"))
    assert [list(ready.save), list(ready.send), list(ready.events)] == [[], [], []]


# ---- the voter


def test_server_votes_once_in_each_term() -> None:
    network = RaftNetwork(3)
    assert network.request("S1", RequestVote(1, "S2", 0, 0)).vote_granted
    assert network.request("S1", RequestVote(1, "S3", 5, 1)) == RequestVoteReply(
        1, "S1", False, Reason.ALREADY_VOTED
    )
    assert network.request("S1", RequestVote(2, "S3", 0, 0)).vote_granted


def test_refused_vote_request_still_updates_the_term() -> None:
    network = RaftNetwork(3, logs={"S1": "1"}, term=1)
    assert network.request("S1", RequestVote(6, "S2", 0, 0)) == RequestVoteReply(
        6, "S1", False, Reason.LOG_BEHIND
    )
    assert network.disks["S1"][0] == HardState(6, None)


def test_only_a_granted_vote_resets_the_election_timer() -> None:
    """Otherwise a server that can't win would keep others from campaigning (§5.2)."""
    network = RaftNetwork(3, logs={"S1": "1"}, term=1)
    before = network.state("S1").deadline_ms
    network.now_ms = 100.0
    network.request("S1", RequestVote(6, "S2", 0, 0))
    assert network.state("S1").deadline_ms == before
    network.request("S1", RequestVote(6, "S3", 1, 1))
    assert network.state("S1").deadline_ms == 100 + 225


def test_new_leader_replicates_a_no_op() -> None:
    network = RaftNetwork(3, Rules(), {"S1": "1"}, term=1)
    network.advance_ms(300)
    network.campaign("S1")
    network.step("S1", granted(2, "S2"))
    no_op = network.state("S1").log.entries[-1]

    assert no_op == Entry(2, at_ms=300.0)
    expected = AppendEntries(2, "S1", 1, 1, (no_op,), 0, round=1)
    assert network.messages[-2:] == [("S1", "S2", expected), ("S1", "S3", expected)]
    assert network.request("S2", expected) == AppendEntriesReply(
        2, "S2", False, 0, 1, 0, 1, Reason.LOG_GAP, round=1
    )


def test_new_leader_sets_next_index_to_the_end_of_its_log() -> None:
    network = RaftNetwork(3, RULES_WITHOUT_NO_OP, {"S1": "1 1"}, term=1)
    network.elect("S1", heard_by="S2")
    assert {
        (progress.next_index, progress.match_index)
        for progress in network.state("S1").progress.values()
    } == {(3, 0)}


# ---- pre-vote (thesis 9.6)


def test_concurrent_pre_vote_withdraws_for_the_lower_name() -> None:
    network = RaftNetwork(3, Rules(), config=PRODUCTION)
    network.step("S1", DeadlineReached())
    network.step("S2", DeadlineReached())
    network.now_ms = 200.0  # leader stickiness after the start has ended
    network.deliver_between("S1", "S2")
    assert [network.is_leader(name) for name in network.members] == [True, False, False]
    assert network.state("S2").current_term == 1


def test_pre_vote_is_withdrawn_once_in_a_term() -> None:
    """The other server may reach no majority, and this one may be the only server that does."""
    network = RaftNetwork(3, Rules(), config=PRODUCTION)
    network.now_ms = 200.0  # leader stickiness after the start has ended
    network.step("S3", DeadlineReached())
    assert network.request("S3", PreVote(1, "S1", 0, 0)) == PreVoteReply(
        0, 1, "S3", vote_granted=True
    )
    assert network.state("S3").pre_votes == set()
    network.step("S3", DeadlineReached())
    for candidate in ("S1", "S2"):
        assert network.request("S3", PreVote(1, candidate, 0, 0)) == PreVoteReply(
            0, 1, "S3", vote_granted=True
        )
    network.step("S3", PreVoteReply(0, 1, "S2", vote_granted=True, asked_ms=200.0))

    assert (network.state("S3").role, network.state("S3").current_term) == (CANDIDATE, 1)


def test_pre_vote_can_be_withdrawn_again_in_a_later_term() -> None:
    network = RaftNetwork(3, Rules(), config=PRODUCTION)
    network.now_ms = 200.0  # leader stickiness after the start has ended
    for term in range(3):
        network.step("S3", RequestVote(term, "S2", 0, 0))
        network.take_messages()
        network.advance_ms(300)
        network.request("S3", PreVote(term + 1, "S1", 0, 0))
        network.step("S3", DeadlineReached())
        assert network.state("S3").pre_votes == {"S3"}
        network.request("S3", PreVote(term + 1, "S1", 0, 0))
        assert network.state("S3").pre_votes == set()


@pytest.mark.slow
@pytest.mark.parametrize("centre", ["S1", "S3", "S5"])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_only_server_with_a_majority_is_elected_whatever_its_name(centre: str, seed: int) -> None:
    """A star topology (jgroups-raft#211): a pre-vote takes one election timeout, and the second one
    succeeds.
    """
    cluster = Cluster(5, seed=seed, config=replace(PRODUCTION, delay_ms=(30.0, 50.0)))
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(500)
    others = [name for name in cluster.server_ids if name != centre]
    for one, other in combinations(others, 2):
        cluster.cut(one, other)

    cluster.run_until(lambda cluster: cluster.leader == centre, limit_ms=2_000)
    cluster.run_for(5_000)
    assert cluster.leader == centre
    assert not cluster.violations


def test_pre_vote_event_names_the_requested_term() -> None:
    me = NodeState("S1", Configuration(("S1", "S2", "S3")), PRODUCTION, lambda: 0.5, HardState(2))
    pre_vote.start_pre_vote(me)
    pre_vote.handle_pre_vote_reply(me, PreVoteReply(2, 3, "S2", vote_granted=True))

    counted = [
        (event.voter, event.term, event.pre_vote)
        for event in me.events
        if isinstance(event, VoteCounted)
    ]
    assert counted == [("S1", 3, True), ("S2", 3, True)]


def test_follow_without_a_round_keeps_the_latest_round() -> None:
    me = NodeState("S1", Configuration(("S1", "S2", "S3")), Config(), lambda: 0.5, HardState(2))
    me.follow("S2")
    assert (me.leader_id, me.leader_round) == ("S2", 0)


def test_election_that_the_leader_asked_for_ends_leader_stickiness() -> None:
    """Thesis 3.10, 4.2.3: if the target loses, it may vote for another server at once."""
    me = NodeState("S1", Configuration(("S1", "S2", "S3")), PRODUCTION, lambda: 0.5, HardState(2))
    me.follow("S2", heard_round=1)
    assert stickiness.hears_leader(me, RequestVote(3, "S3", 0, 0))
    assert transfer.answer_timeout_now(me, TimeoutNow(2, "S2", round=1, answered=1))
    transfer.mark_as_transferred(me)
    assert not stickiness.hears_leader(me, RequestVote(4, "S3", 0, 0))


def test_own_start_election_is_used_for_a_transfer_too() -> None:
    """Thesis 3.10: a custom rule need not know who asked for the election."""

    def start_election(me: NodeState) -> None:
        me.become_candidate()
        me.send("S3", RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term))

    network = RaftNetwork(3, Rules(start_election=start_election))
    network.request("S1", AppendEntries(1, "S2", 0, 0, (), 1, round=1))
    network.step("S1", TimeoutNow(1, "S2", round=1, answered=1))
    assert network.take_messages() == [RequestVote(2, "S1", 0, 0, transferred=True)]
