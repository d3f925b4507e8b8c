"""Which candidates are blamed when a later term makes the leader step down."""

import pytest

from raftcore import Cluster
from raftcore.checks import why_no_leader


@pytest.mark.parametrize("bystander_hears", [False, True])
def test_a_candidate_that_can_not_reach_the_leader_is_not_blamed(*, bystander_hears: bool) -> None:
    cluster = Cluster(size=5, seed=1)
    leader = cluster.run_until_converged()
    culprit, bystander = cluster.followers[:2]
    for name in (culprit, bystander):
        cluster.isolate(name)
        cluster.time_out(name)
    cluster.run_for(20)
    if bystander_hears:
        cluster.set_link(leader, bystander, up=True)
    cluster.mend(culprit, leader)
    cluster.run_until(lambda: cluster.servers[leader].role != "leader")

    assert cluster.servers[bystander].role == "candidate"
    assert cluster.servers[bystander].term == cluster.servers[leader].term
    assert cluster.view.deposed_by == (culprit,)
    answer = why_no_leader(cluster.view)
    (blame,) = (sentence for sentence in answer.split(". ") if "step down" in sentence)
    assert culprit in blame
    assert bystander not in blame
