"""Partial partitions expose a leader that misjudges its quorum."""

from random import Random

import pytest

from raftcore import Cluster, Rules
from raftcore.consensus.extensions import reads
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.fuzz.runs.partial_partition import _random_quorum


def counts_learners(me):
    if not reads.has_lost_majority(me):
        return False
    state, members = me.leader_state, me.configuration
    oldest = state.round - me.max_timeout_ms // me.scaled_ms(me.config.heartbeat_ms)
    heard = {name for name in members.members if state.answered.get(name, -1) >= oldest}
    return heard.isdisjoint(members.learners) or len(heard) <= len(members.voters) // 2


@pytest.mark.slow
def test_a_leader_that_counts_learners_in_check_quorum_is_found():
    rules = Rules(has_lost_majority=counts_learners)
    verdicts = (run_seed(seed, rules, run_type=GuidedRun).verdict for seed in range(170, 300))
    assert "Answered" in verdicts


def test_the_quorum_that_stays_connected_usually_leaves_out_the_leader():
    cluster = Cluster(size=5, seed=1)
    leader = cluster.run_until_converged()
    quorums = [_random_quorum(cluster.view, Random(seed)) for seed in range(100)]
    assert all(len(set(quorum)) == 3 for quorum in quorums)
    assert 0 < sum(leader in quorum for quorum in quorums) < 30
