"""What lab 08 says about its clusters, after what it asks the student to do."""

import pytest
from helpers.notebooks import cluster_of

from raftcore.cluster.cluster import run_until_view
from raftcore.vocabulary.events import ConfigurationChanged

LAB = "08_membership.ipynb"


def test_a_new_server_is_a_learner_first():
    cluster = cluster_of(LAB, 1)
    begin = len(cluster.trace)
    cluster.add_server()
    cluster.run_for(300)
    seen = [
        it.configuration
        for it in cluster.trace[begin:]
        if isinstance(it, ConfigurationChanged) and it.server == cluster.leader
    ]
    assert ["S4" in one.learners for one in seen] == [True, False]
    assert "S4" in seen[1].voters


def test_four_servers_survive_one_crash():
    cluster = cluster_of(LAB, 1)
    cluster.add_server()
    cluster.run_for(300)
    first, second, _ = (name for name in cluster.server_ids if name != cluster.leader)
    cluster.crash(first)
    assert cluster.client("C1").set("x", 2)
    cluster.crash(second)
    cluster.submit("SET x 3")
    cluster.run_for(2_000)
    assert cluster.view.pending


@pytest.mark.parametrize("waited_ms", [0, 2_000])
def test_one_link_completes_the_joint_change(waited_ms: int):
    cluster = cluster_of(LAB, 2)
    cluster.run_for(waited_ms)
    assert cluster.view.configuration.is_joint
    assert {server.commit_index for server in cluster.view.servers.values()} <= {1, 2}
    cluster.mend("S1", "S4")
    cluster.run_for(2_000)
    assert (cluster.view.configuration.voters, cluster.view.configuration.is_joint) == (
        ("S3", "S4", "S5"),
        False,
    )


@pytest.mark.parametrize("side", ["S1 S2", "S1 S3", "S2 S3", "S1 S2 S3", "S1 S2 S4", "S1 S2 S5"])
def test_either_majority_shows_two_leaders_of_one_term(side: str):
    cluster = cluster_of(LAB, 3)
    assert cluster.violations == ()
    old_majority = set(side.split())
    cluster.partition(old_majority, set(cluster.server_ids) - old_majority)
    cluster.run_for(800)
    stops_ms = sorted({violation.at_ms for violation in cluster.violations})
    elected, committed, second_elected = (cluster.fork(at_ms).view for at_ms in stops_ms[:3])
    assert committed.leaders[0].commit_index > elected.leaders[0].commit_index
    leaders = second_elected.leaders
    assert sorted(leader.id in old_majority for leader in leaders) == [False, True]
    assert len({leader.current_term for leader in leaders}) == 1


def test_a_removed_server_disturbs_only_without_protection(capsys):
    cluster_of(LAB, 4)
    without, protected = (int(line.split()[-1]) for line in capsys.readouterr().out.splitlines())
    assert without > 5
    assert protected == 0


def test_a_removed_leader_completes_the_change():
    cluster = cluster_of(LAB, 1)
    removed = cluster.leader
    assert removed
    cluster.remove_server(removed)
    run_until_view(
        cluster,
        lambda view: (
            removed not in view.configuration.voters and view.leader not in (removed, None)
        ),
        limit_ms=1_000,
    )
    assert cluster.client("C1").set("x", 2)
