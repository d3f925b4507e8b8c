"""State invariants: wrong states and planted bugs violate them, correct states and Raft do not."""

from collections.abc import Callable
from math import inf

import pytest
from helpers.mentions import Mentions
from helpers.node_states import NOW_MS, THREE, compacted, follower, leader, leader_state
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.checks.state_invariants.cross_server import (
    LeaseExcludesElection,
    MatchIndexIsReplicated,
    RoundWasDelivered,
    SavedIndexIsDurable,
    TermAndVoteAreDurable,
)
from raftcore.checks.state_invariants.two_state import (
    Match,
    MonotonicRounds,
    OneLeaderPerTerm,
    ServerSummary,
    check_step,
    summarize_server,
)
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply

NAMES = {invariant.name for invariant in STATE_INVARIANTS}


# ---- a step of one server


def summary(**changes: object) -> ServerSummary:
    return summarize_server(leader())._replace(**changes)


def test_a_server_follows_one_leader_in_a_term() -> None:
    before = summarize_server(follower())._replace(voted_for="S2", leader="S2")
    assert not OneLeaderPerTerm.find_violation(before, before._replace(leader=None))
    assert not OneLeaderPerTerm.find_violation(
        before, before._replace(term=3, voted_for="S3", leader="S3")
    )
    for vote in "S3", None:
        assert not OneLeaderPerTerm.find_violation(before, before._replace(voted_for=vote))
    assert "first S2 and then S3 as the leader" in OneLeaderPerTerm.find_violation(
        before, before._replace(leader="S3")
    )


def test_rounds_increase_and_none_is_forgotten_before_a_quorum_answers() -> None:
    before = summary()
    assert not MonotonicRounds.find_violation(
        before,
        summary(round=4, answered={"S1": 4, "S2": 3}, quorum_round=3, oldest_pending_round=4),
    )
    assert not MonotonicRounds.find_violation(
        before, summary(term=3, round=1, answered={"S1": 1}, quorum_round=0, oldest_pending_round=1)
    )
    assert MonotonicRounds.find_violation(before, summary(round=2)) == Mentions(
        "back … round 3 … round 2"
    )
    assert MonotonicRounds.find_violation(before, summary(answered={"S1": 3, "S2": 1})) == Mentions(
        "lowered … answered … S2 … 2 to 1"
    )
    assert MonotonicRounds.find_violation(
        summary(answered={"S1": 3, "S2": 1}), summary(answered={"S1": 3})
    ) == Mentions("lowered … answered … S2 … 1 to 0")
    assert "forgot round 3" in MonotonicRounds.find_violation(
        before, summary(round=4, oldest_pending_round=4)
    )
    assert "forgot round 3" in MonotonicRounds.find_violation(
        before, summary(oldest_pending_round=0)
    )
    assert not MonotonicRounds.find_violation(
        before, summary(oldest_pending_round=0, configuration_index=2)
    )


def test_the_summary_of_a_leader() -> None:
    state = summarize_server(leader())
    assert (state.is_leader, state.round, state.quorum_round, state.oldest_pending_round) == (
        True,
        3,
        2,
        3,
    )
    assert state.matches == {"S2": Match("S2", 3, 2)}
    assert [
        violation.invariant for violation in check_step(state, state._replace(round=2, leader="S3"))
    ] == [
        OneLeaderPerTerm,
        MonotonicRounds,
    ]
    unheard = leader()
    leader_state(unheard).answered.clear()
    leader_state(unheard).sent.clear()
    unheard.log = compacted(THREE).log
    unheard.progress["S2"].match_index = 2
    state = summarize_server(unheard)
    assert (state.quorum_round, state.oldest_pending_round, state.matches) == (
        0,
        0,
        {"S2": Match("S2", 2, 1)},
    )


# ---- other servers and disks


def test_match_index_is_in_the_followers_log_and_on_its_disk() -> None:
    state, match, log = summarize_server(leader()), Match("S2", 3, 2), follower().log
    assert not MatchIndexIsReplicated.find_violation(state, match, log, disk_index=3)
    assert not MatchIndexIsReplicated.find_violation(
        state, match, compacted(THREE).log, disk_index=3
    )
    assert MatchIndexIsReplicated.find_violation(state, match, log, disk_index=2) == Mentions(
        "log … disk only … 2"
    )
    assert MatchIndexIsReplicated.find_violation(
        state, match._replace(term=1), log, disk_index=3
    ) == Mentions("term 2 … 1")
    assert "whose log ends at 3" in MatchIndexIsReplicated.find_violation(
        state, match._replace(match_index=4), log, disk_index=3
    )
    assert not MatchIndexIsReplicated.find_violation(
        state, match._replace(match_index=2), compacted(THREE).log, disk_index=0
    )
    assert not MatchIndexIsReplicated.find_violation(
        state, match._replace(term=None), log, disk_index=3
    )


def test_an_answered_round_was_delivered_in_the_leaders_term() -> None:
    state = summarize_server(leader())
    assert not RoundWasDelivered.find_violation(state, {("S2", "S1"): (2, 2)})
    assert not RoundWasDelivered.find_violation(state, {("S2", "S1"): (2, 9)})
    assert "received only round 1" in RoundWasDelivered.find_violation(
        state, {("S2", "S1"): (2, 1)}
    )
    assert "received no" in RoundWasDelivered.find_violation(state, {("S2", "S1"): (1, 7)})
    assert "received no" in RoundWasDelivered.find_violation(state, {})


def test_no_other_leader_is_elected_during_a_lease() -> None:
    me = leader()
    assert not LeaseExcludesElection.find_violation(me, NOW_MS, (2, "S1"))
    assert not LeaseExcludesElection.find_violation(me, NOW_MS, (2, "S3")), (
        "a case for Election Safety"
    )
    assert not LeaseExcludesElection.find_violation(me, NOW_MS + 100, (3, "S3")), (
        "the lease ends then"
    )
    assert "S3 was elected in term 3" in LeaseExcludesElection.find_violation(me, NOW_MS, (3, "S3"))
    leader_state(me).lease_until_ms = -inf
    assert not LeaseExcludesElection.find_violation(me, NOW_MS, (3, "S3"))
    leader_state(me).answered["S2"] = 3  # a quorum has answered a round, so it can extend the lease
    assert "has a lease until" in LeaseExcludesElection.find_violation(me, NOW_MS, (3, "S3"))
    leader_state(me).transferred = True
    assert not LeaseExcludesElection.find_violation(me, NOW_MS, (3, "S3"))


def test_the_synced_part_of_a_log_is_on_disk() -> None:
    state = summarize_server(follower())
    assert not SavedIndexIsDurable.find_violation(state, disk_index=3)
    assert SavedIndexIsDurable.find_violation(state, disk_index=2) == Mentions(
        "synced … 3 … disk … only … 2"
    )


def test_the_term_and_the_vote_of_a_message_are_on_disk() -> None:
    vote = RequestVoteReply(3, "S1", vote_granted=True)
    assert not TermAndVoteAreDurable.find_violation("S1", "S2", vote, 3, "S2")
    assert not TermAndVoteAreDurable.find_violation(
        "S1", "S2", replace(vote, vote_granted=False), 3, None
    )
    assert TermAndVoteAreDurable.find_violation("S1", "S2", vote, 3, None) == Mentions(
        "disk … vote … nobody"
    )
    assert TermAndVoteAreDurable.find_violation("S1", "S2", vote, 3, "S3") == Mentions(
        "disk … vote … S3"
    )
    assert TermAndVoteAreDurable.find_violation(
        "S1", "S2", RequestVote(3, "S1", 1, 1), 2, "S1"
    ) == Mentions("term 3 … disk … term 2")


# ---- in a cluster


VIOLATED_BY: dict[str, str] = {
    "2": "Term And Vote Are Durable",
    "4": "Term And Vote Are Durable",
    "5": "Match Index Is Replicated",
    "8": "Match Index Is Replicated",
    "12": "Progress In Order",
    "13": "Match Index Is Replicated",
    "16": "Match Index Is Replicated",
    "19": "Latest Configuration In Use",
    "31": "Round Was Delivered",
}


def violated(cluster: Cluster, bug: PlantedBug) -> set[str]:
    """The state invariants that the same run violates."""
    again = Cluster.from_scenario(cluster.scenario, bug.rules, checks="full")
    again.run_to(cluster.now_ms)
    return {violation.property for violation in again.violations} & NAMES


@pytest.mark.slow
@pytest.mark.parametrize("bug", PLANTED_BUGS.values(), ids=lambda bug: bug.number)
def test_planted_bugs_violate_state_invariants_and_raft_does_not(bug: PlantedBug) -> None:
    wanted = VIOLATED_BY.get(bug.number)
    found = violated(bug.reproduce(), bug)
    assert wanted is None or wanted in found
    fixed = bug.fixed()
    assert not violated(fixed.reproduce(), fixed)


def test_a_changed_vote_is_reported_as_vote_once() -> None:
    bug = PLANTED_BUGS["3"]
    run = bug.reproduce()
    cluster = Cluster.from_scenario(run.scenario, bug.rules, checks="full")
    cluster.run_to(run.now_ms)
    assert {violation.property for violation in cluster.violations} == {"Vote Once"}


def cluster_with(spoil: Callable[[NodeState], object]) -> Cluster:
    """A cluster some time after its leader's state was changed between two steps."""
    cluster = Cluster(3, checks="full")
    run_until_view(cluster, lambda view: view.leader and view.servers[view.leader].commit_index)
    assert not cluster.violations
    assert cluster.leader
    spoil(cluster._world.servers[cluster.leader].node.state)
    cluster.run_for(cluster.config.heartbeat_ms)
    return cluster


def test_a_cluster_reports_a_violation_once() -> None:
    cluster = cluster_with(lambda me: setattr(me, "voted_for", None))
    (first,) = [
        violation for violation in cluster.violations if violation.property == "Votes Match Role"
    ]
    assert first.servers == (cluster.leader,)
    assert Mentions(f"{cluster.leader} … leader … term 1 … voted … nobody") == first.sentence
    assert first.evidence[0] < len(cluster.trace)


def test_a_cluster_reports_entries_that_are_never_synced() -> None:
    def cut(me: NodeState) -> None:
        me.synced_index -= 1

    found = [
        violation
        for violation in cluster_with(cut).violations
        if violation.property == "Saved Index Is Durable"
    ]
    assert "and no sync is running" in found[0].sentence


def test_full_checks_do_not_change_a_run_and_are_kept_in_forks_and_code() -> None:
    run = RandomRun(7)
    run.run_faults(rounds=20)
    cluster = run.cluster
    plain = Cluster.from_scenario(cluster.scenario)
    plain.run_to(cluster.now_ms)
    assert plain.trace.to_bytes() == cluster.trace.to_bytes()
    assert cluster.fork(cluster.now_ms / 2).checks == "full"
    names: dict[str, Cluster] = {}
    exec(cluster.as_code(), names)
    assert names["cluster"].checks == "full"
    assert names["cluster"].trace.to_bytes() == cluster.trace.to_bytes()


def test_an_unknown_check_level_is_refused() -> None:
    with pytest.raises(ConfigError, match='"full"'):
        Cluster(3, checks="all")  # type: ignore[arg-type]


def test_every_state_invariant_has_a_name_and_a_description() -> None:
    assert len(NAMES) == len(STATE_INVARIANTS)
    for invariant in STATE_INVARIANTS:
        assert issubclass(invariant, StateInvariant)
        assert invariant.__doc__
