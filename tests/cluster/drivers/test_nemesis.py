"""A nemesis repairs its own faults, and leaves those of a person."""

import pytest

from raftcore import PRODUCTION, Cluster
from raftcore.fuzz import why_not_live, why_not_live_after_heal
from raftcore.vocabulary.actions import FAULT_KINDS


def faulty(cluster):
    view = cluster.view
    servers = {name for name, server in view.servers.items() if server.paused or not server.alive}
    return servers | {ends for ends, link in view.links.items() if link != view.config.healthy_link}


@pytest.mark.parametrize("kind", FAULT_KINDS)
def test_each_period_ends_with_a_fault_and_stopping_repairs_it(kind):
    cluster = Cluster(checks="full")
    cluster.start_workload(rate=5)
    cluster.start_nemesis(kind, every_ms=1_000, duration_ms=300)
    for at_ms, has_fault in {699: False, 700: True, 999: True, 1_000: False, 1_700: True}.items():
        cluster.run_to(at_ms)
        assert bool(faulty(cluster)) == has_fault
    cluster.stop_nemesis()
    assert not faulty(cluster)
    cluster.run_to(2_800)
    assert not faulty(cluster)
    assert not cluster.violations


@pytest.mark.parametrize("share", [0, 1])
def test_leader_share_decides_who_is_hit(share):
    cluster = Cluster(3)
    leader = cluster.run_until_elected()
    cluster.start_nemesis("crash", leader_share=share)
    cluster.run_for(1_500)
    [victim] = faulty(cluster)
    assert (victim == leader) == share


@pytest.mark.parametrize("change", [{"loss": 0.1}, {"up": False}])
def test_the_faults_of_a_person_stay(change):
    cluster = Cluster()
    cluster.crash("S5")
    cluster.set_link("S1", "S2", **change)
    link = cluster.view.links["S1", "S2"]
    cluster.start_nemesis(FAULT_KINDS, every_ms=200)
    cluster.run_for(8_000)
    assert faulty(cluster) == {"S5", ("S1", "S2")}
    assert cluster.view.links["S1", "S2"] == link


@pytest.mark.parametrize("size", [1, 2, 5])
def test_a_person_may_repair_first(size):
    cluster = Cluster(size)
    cluster.start_nemesis(FAULT_KINDS, every_ms=200)
    for period in range(30):
        cluster.run_to(200 * period + 150)
        cluster.heal()
        for name in faulty(cluster):
            (cluster.resume if cluster.view.servers[name].alive else cluster.restart)(name)
        cluster.run_for(50)
        assert not faulty(cluster)


@pytest.mark.parametrize("why_not", [why_not_live, why_not_live_after_heal])
def test_liveness_is_checked_without_further_load_and_faults(why_not):
    cluster = Cluster(3, seed=1, config=PRODUCTION)
    cluster.start_workload(rate=100)
    cluster.start_nemesis(FAULT_KINDS, every_ms=400, duration_ms=390)
    cluster.run_for(1_500)
    assert why_not(cluster) is None
