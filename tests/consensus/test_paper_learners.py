"""Servers that catch up as learners before they vote (thesis 4.2.1)."""

from helpers.raft_network import NO_GUARD, network_led_by_s1, objection, outcomes, three_of

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.extensions.membership import MAX_CATCH_UP_ROUNDS, MAX_TIMEOUTS_PER_ROUND
from raftcore.consensus.node_io import DeadlineReached
from raftcore.vocabulary.basic_types import FOLLOWER
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)

# ---- learners


def test_learner_never_campaigns() -> None:
    """Thesis 4.2.1."""
    network = network_led_by_s1(4, NO_GUARD, Configuration(("S1", "S2", "S3"), learners=("S4",)))
    for _ in range(3):
        network.step("S4", DeadlineReached())

    assert (
        network.state("S4").role,
        network.state("S4").current_term,
        network.take_messages(),
    ) == (FOLLOWER, 1, [])
    assert network.state("S4").deadline_ms > network.now_ms


def test_learner_answers_a_vote_request() -> None:
    """§6: the candidate may know a later configuration in which this server votes."""
    network = network_led_by_s1(4, NO_GUARD, Configuration(("S1", "S2", "S3"), learners=("S4",)))

    assert network.request("S4", RequestVote(2, "S2", 1, 1)) == RequestVoteReply(
        2, "S4", vote_granted=True
    )


def test_server_without_configuration_accepts_rpcs() -> None:
    """§6: servers accept RPCs from servers that are not in their configuration."""
    network = three_of(4)
    network.step("S4", AppendEntries(1, "S1", 0, 0, (Entry(1),), 1))

    assert network.commit("S4") == 1
    assert network.state("S4").leader_id == "S1"


# ---- new servers


def test_slow_catch_up_round_starts_another_one() -> None:
    """Thesis 4.2.1: otherwise the new server would delay commits."""
    network = three_of(4)
    network.change_membership("S1", "S1 S2 S3 S4", heard_by="S2 S3")
    for _ in range(4):
        network.advance_ms(100)
        network.heartbeat("S1", heard_by="S2 S3")
    network.heartbeat("S1", heard_by="S2 S3 S4")
    assert network.state("S1").progress["S4"].match_index == network.state("S1").log.last_index
    assert network.voters("S1") == "S1 S2 S3", "S4 took more than 300 ms"
    network.heartbeat("S1", heard_by="S2 S3 S4")

    assert network.voters("S1") == "S1 S2 S3 S4", (
        "there was nothing to learn in the second round, and so it was quick"
    )


def test_catch_up_round_may_take_a_whole_election_timeout() -> None:
    """Thesis 4.2.1."""
    network = three_of(4)
    network.change_membership("S1", "S1 S2 S3 S4", heard_by="S2 S3")
    for heard_by in ("S2 S3", "S2 S3", "S2 S3 S4"):
        network.advance_ms(100)
        network.heartbeat("S1", heard_by)

    assert network.voters("S1") == "S1 S2 S3 S4"


def test_membership_change_fails_if_one_of_the_new_servers_is_down() -> None:
    """Thesis 4.2.1: the leader reports the failure, and the cluster continues as before."""
    network = three_of(5)
    network.change_membership("S1", "S1 S2 S3 S4 S5", heard_by="S2 S3 S5")
    for _ in range(MAX_TIMEOUTS_PER_ROUND * 3 + 1):
        assert outcomes(network) == []
        network.advance_ms(100)
        network.heartbeat("S1", heard_by="S2 S3 S5")

    assert outcomes(network) == ["S4 did not catch up in time, so no new server gets a vote"]
    assert network.voters("S1") == "S1 S2 S3"
    assert network.state("S1").configuration.learners == ("S4", "S5")
    assert objection(network, "S1 S2 S3 S4 S5") == ""


def test_membership_change_fails_though_nobody_answers_the_leader() -> None:
    """Thesis 4.2.1. With check-quorum, the leader would step down."""
    network = three_of(4, Config(snapshot_every=0, pre_vote=True, leader_guard=True))
    network.change_membership("S1", "S1 S2 S3 S4", heard_by="S2 S3")
    network.advance_ms(MAX_TIMEOUTS_PER_ROUND * 300 + 1)
    network.heartbeat("S1", heard_by="")
    assert "did not catch up" in outcomes(network)[0]


def test_membership_change_fails_after_ten_slow_rounds() -> None:
    """Thesis 4.2.1."""
    network = three_of(4)
    network.change_membership("S1", "S1 S2 S3 S4", heard_by="S2 S3")
    for number in range(MAX_CATCH_UP_ROUNDS):
        assert outcomes(network) == []
        for _ in range(4):  # more than a timeout for each round
            network.advance_ms(100)
            network.heartbeat("S1", heard_by="S2 S3")
        learned = network.state("S1").log.last_index
        # so that there is more to learn in the next round
        network.propose("S1", str(number), heard_by="S2 S3")
        network.step("S1", AppendEntriesReply(1, "S4", True, learned))

    assert "did not catch up" in outcomes(network)[0]
    assert network.voters("S1") == "S1 S2 S3"


def test_demoted_voter_no_longer_counts() -> None:
    """Thesis 4.2.1."""
    network = three_of(3)
    network.change_membership("S1", "S1 S2", learners="S3", heard_by="S2 S3")
    at = network.commit("S1")
    network.propose("S1", "new", heard_by="S3")
    assert network.commit("S1") == at
    network.heartbeat("S1", heard_by="S2")

    assert network.commit("S1") == at + 1


def test_learners_do_not_satisfy_check_quorum() -> None:
    """Thesis 6.2 with 4.2.1."""
    network = network_led_by_s1(
        5, configuration=Configuration(("S1", "S2", "S3"), learners=("S4", "S5"))
    )
    for _ in range(3):
        network.advance_ms(100)
        network.heartbeat("S1", heard_by="S4 S5")

    assert network.state("S1").role is FOLLOWER


def test_snapshot_of_a_new_server_contains_the_initial_configuration() -> None:
    """§7: a snapshot includes the latest configuration up to its last entry, even if it is the
    initial one.
    """
    network = network_led_by_s1(4, configuration=Configuration(("S1", "S2", "S3")))
    network.step("S4", AppendEntries(1, "S1", 0, 0, tuple(network.state("S1").log.entries), 1))
    network.take_messages()
    network.compact("S4")
    snapshot = network.snapshots["S4"]
    assert snapshot
    assert snapshot.configuration == Configuration(("S1", "S2", "S3"))
    network.restart("S4")

    assert network.voters("S4") == "S1 S2 S3"
    assert not network.state("S4").can_campaign


def test_created_server_keeps_its_configuration_after_a_restart() -> None:
    """§7: the initial configuration is in no log, so a server that is created later
    must be told.
    """
    cluster = Cluster(
        3,
        1,
        Config(snapshot_every=0, max_entries_per_message=4, max_messages_in_flight=1),
    )
    cluster.run_until(lambda cluster: cluster.leader)
    for number in range(40):
        cluster.submit(f"SET x {number}")
        cluster.run_for(50)
    cluster.create_server("S4")
    cluster.change_membership(("S1", "S2", "S3"), learners=("S4",))
    run_until_view(cluster, lambda view: view.servers["S4"].last_applied >= 20)
    assert cluster.view.servers["S4"].configuration_index == 0
    cluster.take_snapshot("S4")
    cluster.run_for(5)
    cluster.crash("S4")
    cluster.isolate("S4")
    cluster.restart("S4")
    view = cluster.view.servers["S4"]
    assert view.log.base_index > 0
    assert view.configuration.voters == ("S1", "S2", "S3")
    assert not cluster.violations
