"""The status line says "can't" only of what then does not happen, whatever the rules are."""

from random import Random

import pytest

from raftcore import Cluster, Rules
from raftcore.consensus import election
from raftcore.vocabulary.config import FIGURE_2
from widgets.text.cluster_status import cluster_status


def commit_everything(me):
    me.commit_to(me.log.last_index)


def lead_at_once(me):
    election.start_election(me)
    election.start_leading(me)


@pytest.mark.parametrize("seed", range(6))
def test_a_leader_that_commits_alone_is_not_said_to_be_unable_to(seed: int):
    cluster = Cluster(
        5, seed, FIGURE_2, Rules(advance_commit_index=commit_everything), checks=False
    )
    cluster.run_until_elected()
    leader = cluster.leader
    cluster.partition({leader, *Random(seed).sample(cluster.followers, seed % 2)})
    for wait_ms in (10, 1_000):
        cluster.run_for(wait_ms)
        text = cluster_status(cluster.view).text
        commit_index = cluster.view.servers[leader].commit_index
        cluster.submit("SET x 1", client=f"C{wait_ms}", through=leader)
        cluster.run_for(60)
        assert cluster.view.servers[leader].commit_index > commit_index
        assert "can't commit" not in text
        assert "no majority" in text


@pytest.mark.parametrize("seed", range(6))
def test_no_leader_is_called_impossible_before_one_is_elected(seed: int):
    cluster = Cluster(5, seed, FIGURE_2, Rules(start_election=lead_at_once), checks=False)
    cluster.crash(*Random(seed).sample(cluster.server_ids, 3))
    text = cluster_status(cluster.view).text
    cluster.run_for(400)
    assert cluster.view.leaders
    assert "possible" not in text
    assert "only 2 of 5 servers are running" in text
