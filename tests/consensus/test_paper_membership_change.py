"""Cluster membership changes (§6, thesis ch. 4)."""

from random import Random

import pytest
from helpers.raft_network import (
    FOUNDERS,
    STANDARD_RULES,
    WITHOUT_SNAPSHOTS,
    RaftNetwork,
    objection,
    outcomes,
    three_of,
)

from raftcore.consensus.node_io import DeadlineReached, ProposeConfChange
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntriesReply, Entry, RequestVote, RequestVoteReply

JOINT = Configuration(("S1", "S2", "S3"), ("S3", "S4", "S5"))


def configurations(network: RaftNetwork, name: str = "S1") -> list[Configuration]:
    """The configurations in a server's log, in order."""
    return [
        entry.command
        for entry in network.state(name).log.entries
        if isinstance(entry.command, Configuration)
    ]


# ---- a configuration applies as soon as it is in the log


def test_server_uses_the_latest_configuration_in_its_log() -> None:
    """§6, thesis 4.1."""
    network = three_of(3)
    network.change_membership("S1", "S1 S2", heard_by="")
    assert (network.voters("S1"), network.voters("S2"), network.commit("S1")) == (
        "S1 S2",
        "S1 S2 S3",
        1,
    )
    network.heartbeat("S1", heard_by="S3")
    network.heartbeat("S1", heard_by="S3")

    assert network.voters("S3") == "S1 S2"
    assert network.commit("S1") == 1, "S3 votes no more"


def test_configuration_survives_a_crash() -> None:
    """§6: it is an entry like any other."""
    network = three_of(3)
    network.change_membership("S1", "S1 S2", heard_by="S2")
    for name in ("S1", "S2"):
        network.restart(name)
        assert network.voters(name) == "S1 S2"


def test_leader_sends_to_a_removed_server_until_the_removal_is_committed() -> None:
    network = three_of(3)
    network.change_membership("S1", "S1 S2")
    network.heartbeat("S1", heard_by="S2")
    assert network.commit("S1") == 2

    network.step("S1", DeadlineReached())
    assert [message.leader_commit for message in network.take_messages("S3")] == [2]
    network.step("S1", DeadlineReached())
    assert network.take_messages("S3") == []


# ---- one voter at a time


@pytest.mark.parametrize("wanted", ["S1 S2", "S1 S3", "S2 S3"])
def test_change_of_one_voter_takes_one_step(wanted: str) -> None:
    """Thesis 4.1: any majority of the old overlaps any of the new."""
    network = three_of(3)
    network.change_membership("S1", wanted, heard_by="S2 S3")

    (entry,) = [entry for entry in network.state("S1").log.entries if entry.command]
    assert entry == Entry(1, Configuration(tuple(wanted.split())), at_ms=network.now_ms)
    assert outcomes(network) == [""]


@pytest.mark.parametrize("wanted", ["S1 S4 S5", "S1", "S3 S4", "S2 S3 S4", "S1 S2 S3 S4 S5"])
def test_other_changes_use_a_joint_configuration(wanted: str) -> None:
    """§6, thesis 4.3."""
    network = three_of(5)
    network.change_membership("S1", wanted, heard_by=network.all)
    network.heartbeat("S1", heard_by=network.all)
    network.heartbeat("S1", heard_by=network.all)

    new = tuple(wanted.split())
    joint, last = configurations(network)[-2:]
    assert joint == Configuration(FOUNDERS.voters, new)
    assert last == Configuration(new)
    assert network.commit("S1") == network.state("S1").log.last_index
    assert outcomes(network) == [""]


@pytest.mark.parametrize(
    "heard_by, commits",
    [
        ("S2 S3", False),
        ("S4 S5", False),
        ("S2 S4", False),
        ("S3", False),
        ("S2 S3 S4", True),
        ("S2 S4 S5", True),
        ("S3 S4", True),
    ],
)
def test_joint_commitment_needs_both_majorities(heard_by: str, commits: bool) -> None:
    """§6: for commitment (S1 has its own copy)."""
    network = RaftNetwork(5, STANDARD_RULES, configuration=JOINT)
    network.campaign("S1")
    for voter in ("S2", "S3", "S4", "S5"):
        network.step("S1", RequestVoteReply(1, voter, vote_granted=True))
    network.heartbeat("S1", heard_by="")
    assert network.commit("S1") == 0
    network.heartbeat("S1", heard_by=heard_by)

    assert (network.commit("S1") > 0) is commits


@pytest.mark.parametrize(
    "granting, wins",
    [("S2 S3", False), ("S4 S5", False), ("S2 S4", False), ("S2 S4 S5", True), ("S3 S4", True)],
)
def test_joint_election_needs_both_majorities(granting: str, wins: bool) -> None:
    """§6: for elections (S1 votes for itself)."""
    network = RaftNetwork(5, STANDARD_RULES, configuration=JOINT)
    network.campaign("S1")
    for voter in granting.split():
        network.step("S1", RequestVoteReply(1, voter, vote_granted=True))

    assert network.is_leader("S1") is wins


@pytest.mark.parametrize("pre_vote", [False, True])
def test_candidate_asks_all_voters_of_both_configurations(pre_vote: bool) -> None:
    """§6: it needs a majority of each. Learners and outsiders are not asked."""
    names = [f"S{number}" for number in range(1, 10)]
    request_type = PreVote if pre_vote else RequestVote
    for seed in range(50):
        random = Random(seed)
        learner, *others = random.sample(names, len(names))
        old_voters = tuple(random.sample(others, random.randint(2, 5)))
        new_voters = tuple(random.sample(others, random.randint(1, 5)))
        joint = Configuration(old_voters, new_voters, learners=(learner,))
        voters = {*old_voters, *new_voters}
        for candidate in sorted(voters):
            network = RaftNetwork(
                len(names),
                config=Config(pre_vote=pre_vote, leader_guard=False),
                configuration=joint,
            )
            network.step(candidate, DeadlineReached())

            requests = [(target, type(message)) for _, target, message in network.messages]
            assert sorted(requests) == [
                (voter, request_type) for voter in sorted(voters - {candidate})
            ], joint


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize("candidate", ["S2", "S3", "S4", "S5", "S6"])
def test_any_voter_can_succeed_a_leader_that_is_lost_while_all_servers_are_replaced(
    candidate: str, pre_vote: bool
) -> None:
    """§6: any server from either configuration may serve as leader."""
    config = Config(pre_vote=pre_vote, leader_guard=False)
    network = RaftNetwork(6, STANDARD_RULES, config=config, configuration=FOUNDERS)
    network.elect("S1", heard_by="S2 S3")
    network.change_membership("S1", "S4 S5 S6")
    network.step("S1", DeadlineReached())
    while network.voters("S1") == "S1 S2 S3":  # The new servers catch up first.
        _, target, message = network.messages.pop(0)
        network.step(target, message)
    survivors = "S2 S3 S4 S5 S6"
    network.step("S1", DeadlineReached())
    for name in survivors.split():
        for message in network.take_messages(name):
            network.step(name, message)
        assert network.voters(name) == "S1 S2 S3 | S4 S5 S6"
    for name in survivors.split():
        for message in network.take_messages(name):
            network.step(name, message)
        assert network.voters(name) == "S1 S2 S3 | S4 S5 S6"
    network.campaign(candidate, heard_by=survivors)

    assert network.state(candidate).current_term == 2
    assert network.voters(candidate) == "S4 S5 S6"


def test_demoted_voter_votes_until_the_joint_phase_ends() -> None:
    """§6, thesis 4.3: etcd also keeps such voters apart from the learners."""
    network = three_of(4)
    network.change_membership("S1", "S1 S3 S4", learners="S2", heard_by="S4")  # S4 learns first
    network.heartbeat("S1", heard_by="S2 S4")
    phase = Configuration(("S1", "S2", "S3"), ("S1", "S3", "S4"), learners_next=("S2",))

    assert phase in configurations(network)
    assert "S2" not in phase.learners
    for _ in range(3):
        network.heartbeat("S1", heard_by=network.all)
    assert network.state("S1").configuration == Configuration(("S1", "S3", "S4"), learners=("S2",))
    assert outcomes(network) == [""]


def test_new_leader_completes_the_joint_phase_with_its_learners() -> None:
    """§6."""
    phase = Configuration(("S1", "S2", "S3"), ("S1", "S3"), learners=("S4",), learners_next=("S2",))
    network = RaftNetwork(4, STANDARD_RULES, config=WITHOUT_SNAPSHOTS, configuration=phase)
    network.advance_ms(300)
    network.elect("S1", heard_by=network.all)
    for _ in range(3):
        network.heartbeat("S1", heard_by=network.all)

    assert network.state("S1").configuration == Configuration(("S1", "S3"), learners=("S2", "S4"))


# ---- when a change may start


def test_second_change_is_refused_while_one_is_pending() -> None:
    """Thesis 4.1."""
    network = three_of(4)
    network.change_membership("S1", "S1 S2")
    assert "another membership change" in objection(network, "S1 S3")
    network.step("S1", ProposeConfChange(Configuration(("S1", "S3"))))
    assert network.voters("S1") == "S1 S2"
    network.heartbeat("S1", heard_by="S2")
    network.heartbeat("S1", heard_by="S2")

    assert objection(network, "S1 S2 S4") == ""


def test_new_leader_refuses_changes_until_the_joint_phase_is_over() -> None:
    """§6: a change is pending, although nobody asked this leader for it."""
    network = RaftNetwork(5, STANDARD_RULES, configuration=JOINT)
    network.campaign("S1")
    for voter in ("S3", "S4"):
        network.step("S1", RequestVoteReply(1, voter, vote_granted=True))
    for name in ("S3", "S4"):
        network.step("S1", AppendEntriesReply(1, name, True, 1))
    assert (network.commit("S1"), network.voters("S1")) == (1, "S3 S4 S5")

    assert "another membership change" in objection(network, "S3 S4")


def test_second_change_is_refused_while_new_servers_catch_up() -> None:
    """Thesis 4.2.1."""
    network = three_of(4)
    network.change_membership("S1", "S1 S2 S3 S4", heard_by="S2 S3")

    assert network.state("S1").log.configuration_index == network.commit("S1")
    assert "another membership change" in objection(network, "S1 S2")


def test_change_needs_a_committed_entry_of_the_leaders_term() -> None:
    """The correction of 2015 to thesis 4.1: otherwise the changes of two leaders could each have a
    majority.
    """
    network = RaftNetwork(
        4, STANDARD_RULES, logs=dict.fromkeys(("S1", "S2", "S3", "S4"), "1"), term=1
    )
    network.campaign("S1", heard_by="")
    for voter in ("S2", "S3"):
        network.step("S1", RequestVoteReply(2, voter, vote_granted=True))
    assert network.is_leader("S1")
    assert "its own term" in objection(network, "S1 S2 S3")
    network.heartbeat("S1", heard_by="S2 S3")

    assert objection(network, "S1 S2 S3") == ""


@pytest.mark.parametrize(
    "voters, learners, why",
    [("", "", "without voters"), ("S1 S2", "S2", "at once"), ("S1 S2 S3", "", "already")],
)
def test_impossible_change_is_refused(voters: str, learners: str, why: str) -> None:
    """§6."""
    assert why in objection(three_of(3), voters, learners)


def test_only_a_leader_can_change_the_membership() -> None:
    """§6."""
    network = three_of(3)
    network.step("S2", ProposeConfChange(Configuration(("S1", "S2"))))

    assert network.voters("S2") == "S1 S2 S3"
    assert network.state("S2").log.last_index == 1


# ---- removed servers


def test_removed_server_gets_a_last_heartbeat() -> None:
    """§6, thesis 4.2.3: so it need not campaign."""
    network = three_of(3)
    network.change_membership("S1", "S1 S2", heard_by="S2 S3")
    network.heartbeat("S1", heard_by="S2 S3")
    assert (network.voters("S3"), network.commit("S3")) == ("S1 S2", 2)
    network.step("S1", DeadlineReached())

    assert network.take_messages("S3") == []
    assert "S3" not in network.state("S1").progress


def test_removed_leader_steps_down_with_a_last_heartbeat() -> None:
    """Thesis 4.2.2. The others learn from it that the new configuration is committed."""
    network = three_of(3)
    network.change_membership("S1", "S2 S3", heard_by="S2 S3")
    assert (network.is_leader("S1"), network.commit("S2")) == (True, 1)
    network.heartbeat("S1", heard_by="S2 S3")

    assert (network.is_leader("S1"), network.commit("S2")) == (False, 2)


def test_removed_server_can_be_added_again() -> None:
    """§6."""
    network = three_of(3)
    network.change_membership("S1", "S1 S2", heard_by="S2 S3")
    network.heartbeat("S1", heard_by="S2 S3")
    network.propose("S1", "while S3 was away", heard_by="S2")
    network.change_membership("S1", "S1 S2 S3", heard_by="S2 S3")
    network.heartbeat("S1", heard_by="S2 S3")
    network.heartbeat("S1", heard_by="S2 S3")

    assert network.voters("S3") == "S1 S2 S3"
    assert network.commit("S3") == network.commit("S1") == network.state("S1").log.last_index
