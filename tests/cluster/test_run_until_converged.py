"""`run_until_converged` waits until the members agree, or says who is behind and why."""

import pytest
from helpers.opaque_raft import OpaqueRaft
from helpers.raft_network import RULES_WITHOUT_NO_OP

from raftcore import FIGURE_2, PRODUCTION, Cluster, ConditionNotReached, ConfigError, ControlError


def converged_cluster(**settings) -> Cluster:
    cluster = Cluster(**settings)
    cluster.run_until_converged()
    return cluster


def holders(cluster: Cluster, value: int) -> set[str]:
    servers = [server for server in cluster.servers.values() if server.role != "down"]
    return {server.id for server in servers if server.kv_store == {"x": value}}


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"size": 1},
        {"loss": 0.2},
        {"config": FIGURE_2},
        {"config": PRODUCTION},
        {"node": OpaqueRaft},
    ],
)
def test_every_server_follows_and_has_the_write(settings: dict, seed: int):
    cluster = converged_cluster(seed=seed, **settings)
    assert {cluster.leader, *cluster.followers} == set(cluster.server_ids)
    cluster.client().set("x", 1)
    assert cluster.run_until_converged() == cluster.leader
    assert holders(cluster, 1) == set(cluster.server_ids)
    converged_ms = cluster.now_ms
    cluster.run_until_converged()
    assert cluster.now_ms == converged_ms


@pytest.mark.parametrize("fault", ["crash", "remove_server"])
@pytest.mark.parametrize("hits_leader", [True, False])
def test_crashed_and_removed_servers_do_not_count(fault: str, hits_leader: bool):
    cluster = converged_cluster()
    victim = cluster.leader if hits_leader else cluster.followers[0]
    getattr(cluster, fault)(victim)
    assert cluster.run_until_converged() != victim
    cluster.client().set("x", 1)
    cluster.run_until_converged()
    assert holders(cluster, 1) == set(cluster.server_ids) - {victim}


def test_a_new_server_catches_up_and_gets_its_vote():
    cluster = converged_cluster(size=3)
    cluster.client().set("x", 1)
    name = cluster.add_server()
    cluster.run_until_converged()
    assert name in holders(cluster, 1)
    assert name in cluster.view.configuration.voters


@pytest.mark.parametrize("fault, cause", [("pause", "paused"), ("isolate", "cut off")])
def test_the_error_names_each_server_that_is_behind(fault: str, cause: str):
    cluster = converged_cluster()
    victims = cluster.leader, cluster.followers[0]
    for name in victims:
        getattr(cluster, fault)(name)
    cluster.client().set("x", 1)
    start_ms = cluster.now_ms
    with pytest.raises(ConditionNotReached) as caught:
        cluster.run_until_converged(1_000)
    for name in victims:
        caught.match(f"{name} [^.]*{cause}")
    assert cluster.now_ms == pytest.approx(start_ms + 1_000)


def test_a_learner_counts():
    cluster = converged_cluster(size=3)
    voter, learner = cluster.followers
    cluster.change_membership([cluster.leader, voter], [learner])
    cluster.run_until_converged()
    cluster.pause(learner)
    cluster.client().set("x", 1)
    with pytest.raises(ConditionNotReached, match=f"{learner} is paused"):
        cluster.run_until_converged(500)


def test_the_error_names_a_missing_majority():
    cluster = converged_cluster(size=3)
    cluster.crash(*cluster.followers)
    with pytest.raises(ConditionNotReached, match=r"majority.*crashed"):
        cluster.run_until_converged(1_000)


@pytest.mark.parametrize("settings", [{"rules": RULES_WITHOUT_NO_OP}, {"node": OpaqueRaft}])
def test_without_a_no_op_entries_of_earlier_terms_need_a_command(settings: dict):
    cluster = Cluster(**settings)
    cluster.client().set("x", 1)
    cluster.crash(cluster.leader)
    with pytest.raises(ConditionNotReached, match=r"§5\.4\.2"):
        cluster.run_until_converged(2_000)
    cluster.client().set("x", 2)
    cluster.run_until_converged()
    assert len(holders(cluster, 2)) == 4


def test_the_error_names_a_workload():
    cluster = converged_cluster(size=3)
    cluster.start_workload(rate=500, read_share=0)
    cluster.run_for(200)
    with pytest.raises(ConditionNotReached, match="stop_workload"):
        cluster.run_until_converged(100)
    cluster.stop_workload()
    cluster.run_until_converged()


def test_a_refused_wait_leaves_the_run_usable():
    cluster = Cluster(trace=False)
    with pytest.raises(ConfigError):
        cluster.run_until_converged(-1)
    with pytest.raises(ControlError, match="trace=False"):
        cluster.run_until_converged()
    assert cluster.now_ms == 0
    assert cluster.run_until_elected()
