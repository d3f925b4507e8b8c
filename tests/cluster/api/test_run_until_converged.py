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
    with pytest.raises(ConditionNotReached, match=r"crashed.*majority"):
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


@pytest.mark.parametrize("config", [FIGURE_2, PRODUCTION])
@pytest.mark.parametrize("is_target_down", [False, True])
def test_a_transfer_must_succeed_or_be_cancelled(config, is_target_down: bool):
    cluster = converged_cluster(size=3, config=config)
    leader, target = cluster.leader, cluster.followers[0]
    cluster.transfer_leadership(target)
    if is_target_down:
        cluster.crash(target)
        with pytest.raises(ConditionNotReached, match=f"{target} has crashed.*transfer"):
            cluster.run_until_converged(50)
    assert cluster.run_until_converged() == (leader if is_target_down else target)
    assert not cluster.view.servers[cluster.leader].transfer


def wipe(cluster: Cluster, name: str) -> None:
    cluster.crash(name)
    cluster.wipe(name)
    cluster.restart(name)


def lost_writes(keys: str, takes_snapshot: bool = False) -> Cluster:
    """Only the old leader, which is isolated, still has these keys."""
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    leader = cluster.run_until_converged()
    wiped, behind = cluster.followers
    cluster.crash(behind)
    for key in keys:
        cluster.client().set(key, 1)
    if takes_snapshot:
        cluster.take_snapshot(leader)
    cluster.isolate(leader)
    wipe(cluster, wiped)
    cluster.restart(behind)
    cluster.run_until_elected()
    return cluster


def overtaken_snapshot() -> Cluster:
    cluster = lost_writes("a", takes_snapshot=True)
    for key in "bcd":
        cluster.client("C2").set(key, 2)
    return cluster


def snapshot_ahead_of_the_leader() -> Cluster:
    """After its restart, the old leader has no spare entries to overwrite, so it does not halt."""
    cluster = lost_writes("abc", takes_snapshot=True)
    [old_leader] = (server for server in cluster.servers.values() if server.snapshot_index)
    cluster.crash(old_leader)
    cluster.restart(old_leader)
    return cluster


def two_leaders_in_one_term() -> Cluster:
    cluster = Cluster(size=3, seed=1)
    cluster.crash("S3")
    cluster.time_out("S1")
    cluster.client().set("x", "A")
    cluster.run_for(100)
    cluster.partition(["S1", "C1"], ["S2", "S3", "C2"])
    wipe(cluster, "S2")
    cluster.restart("S3")
    cluster.time_out("S3")
    cluster.client("C2").set("x", "B")
    return cluster


@pytest.mark.parametrize(
    "stage",
    [
        lambda: lost_writes("a"),
        snapshot_ahead_of_the_leader,
        overtaken_snapshot,
        two_leaders_in_one_term,
    ],
)
def test_stores_that_never_agree_are_reported(stage):
    cluster = stage()
    cluster.heal()
    with pytest.raises(ConditionNotReached, match=r"diverged.*wipe") as caught:
        cluster.run_until_converged(2_000)
    assert "limit_ms" not in str(caught.value)
    cluster.run_for(2_000)
    first, *others = (dict(server.kv_store) for server in cluster.servers.values())
    assert any(store != first for store in others)


def test_a_pending_write_can_make_diverged_stores_equal():
    cluster = lost_writes("a")
    cluster.heal()
    cluster.run_for(500)
    cluster.submit("SET a 2")
    cluster.run_until_converged()
    assert [server.kv_store["a"] for server in cluster.servers.values()] == [2, 2, 2]
