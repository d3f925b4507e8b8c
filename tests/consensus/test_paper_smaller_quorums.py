"""A configuration applies when it is appended (§6), so entries and reads that waited for more
servers proceed at once.
"""

from helpers.raft_network import RaftNetwork, network_led_by_s1

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.node_io import ProposeConfChange
from raftcore.vocabulary.events import Committed, ConfigurationChanged
from raftcore.vocabulary.membership import Configuration


def commits_at_once(network: RaftNetwork, wanted: Configuration) -> int:
    """The commit index of S1 after it has appended this configuration and saved nothing yet."""
    network.nodes["S1"].step(ProposeConfChange(wanted), network.now_ms)
    assert network.state("S1").configuration == wanted
    return network.commit("S1")


def test_smaller_quorum_commits_when_the_configuration_is_appended() -> None:
    """§6: a server uses the latest configuration in its log, even before that is saved."""
    network = network_led_by_s1(4)
    network.propose("S1", "on two of four", heard_by="S2")
    assert network.commit("S1") == 1

    assert commits_at_once(network, Configuration(("S1", "S2", "S3"))) == 2


def test_entries_without_the_new_quorum_are_not_committed() -> None:
    """§6."""
    network = network_led_by_s1(5)
    network.propose("S1", "on two of five", heard_by="S2")

    assert commits_at_once(network, Configuration(("S1", "S3", "S4", "S5"))) == 1


def test_sole_remaining_voter_commits_all_it_has_saved() -> None:
    """§6."""
    network = network_led_by_s1(2)
    network.propose("S1", "mine")
    network.propose("S1", "mine too")

    assert commits_at_once(network, Configuration(("S1",))) == 3


def test_smaller_quorum_confirms_a_waiting_read_at_once() -> None:
    """§6, thesis 6.4."""
    network = network_led_by_s1(4)
    number = network.read("S1")
    network.deliver_between("S1", "S2")
    assert network.served_reads == []
    ready = network.nodes["S1"].step(
        ProposeConfChange(Configuration(("S1", "S2", "S3"))), network.now_ms
    )

    assert [request.sequence_num for request in ready.reads] == [number]


def test_promoted_learner_commits_an_entry_at_once() -> None:
    """§6: the learner's reply leads to its promotion, and it has the entry that the crashed voter
    lacks.
    """
    cluster = Cluster(3, seed=1, checks="full")
    leader = cluster.run_until_elected()
    cluster.run_for(300)
    voter, learner = (name for name in cluster.server_ids if name != leader)
    cluster.change_membership([leader, voter], [learner])
    cluster.client("C1").set("x", 0)
    cluster.run_for(300)
    cluster.crash(voter)
    cluster.submit("SET x 1", through=leader)
    run_until_view(
        cluster,
        lambda view: view.servers[leader].log.last_index > view.servers[leader].commit_index,
    )
    cluster.run_for(2)  # the leader has saved the entry, and the learner has not answered yet
    cluster.set_disk(leader, sync_ms=100)
    start = len(cluster.trace)
    cluster.change_membership([leader, voter, learner])
    cluster.run_for(300)

    promoted, committed = (
        next(it for it in cluster.trace[start:] if type(it) is kind)
        for kind in (ConfigurationChanged, Committed)
    )
    assert (committed.server, committed.at_ms) == (leader, promoted.at_ms)
    assert not cluster.violations
