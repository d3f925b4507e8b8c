"""With only a bandwidth set, a cluster does what arithmetic predicts."""

from collections import Counter
from collections.abc import Callable
from statistics import mean
from typing import Any

import pytest
from helpers.limited_clusters import (
    LimitedCluster,
    agrees_after_faults,
    catches_up_after_restart,
    is_fast_when_busy,
    stores_agree,
)
from helpers.samples import sample
from helpers.seeds import seeds
from solutions.exercises import solutions
from solutions.plain_raft import PlainRaft

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.course.grading import EXERCISES
from raftcore.fuzz import hunt
from raftcore.study import etcd


def delivered_bytes(cluster: Cluster, target: str, since_ms: float) -> int:
    messages = cluster.recording.messages
    is_delivered = (messages["target"] == target) & (messages["outcome"] == "delivered")
    return int(messages["size_bytes"][is_delivered & (messages["sent_at_ms"] >= since_ms)].sum())


def write(cluster: Cluster, count: int, value_bytes: int) -> None:
    for number in range(count):
        cluster.client().set(f"key{number}", "x" * value_bytes)


def crash_follower(cluster: Cluster) -> str:
    cluster.run_until_elected()
    cluster.run_for(200)
    follower = cluster.followers[0]
    cluster.crash(follower)
    return follower


def agrees_in_the_end(cluster: Cluster) -> bool:
    if cluster.view.workload:
        cluster.stop_workload()
    for _ in range(240):
        if stores_agree(cluster, cluster.totals.commit_index):
            return True
        cluster.run_for(500)
    return False


@pytest.mark.slow
@pytest.mark.parametrize(
    "is_fast", [is_fast_when_busy, catches_up_after_restart, agrees_after_faults]
)
def test_all_random_clusters_agree_and_95_percent_are_fast(
    is_fast: Callable[[LimitedCluster], bool],
):
    chosen_seeds = sample(seeds(20, weekly=200), every=5)
    slow_seeds = []
    for seed in chosen_seeds:
        limited = LimitedCluster(seed)
        if not is_fast(limited):
            slow_seeds.append(seed)
        assert agrees_in_the_end(limited.cluster), seed
        assert not limited.cluster.violations, seed
    assert len(slow_seeds) <= 0.05 * len(chosen_seeds), slow_seeds


def test_a_busy_cluster_collapses_only_without_protection():
    assert is_fast_when_busy(LimitedCluster(1))
    assert not is_fast_when_busy(LimitedCluster(1, overload_protection=False))


def test_a_follower_that_restarts_under_light_load_causes_no_election():
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=8)
    follower = crash_follower(cluster)
    term = cluster.totals.term
    cluster.start_workload(rate=30, read_share=0, value_bytes=4_000)
    cluster.run_for(3_000)
    commit_index = cluster.totals.commit_index
    cluster.restart(follower)
    cluster.run_for(2_000)
    assert cluster.servers[follower].last_applied >= commit_index
    assert cluster.totals.term == term


def test_a_slow_write_is_appended_once():
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=1)
    write(cluster, 1, 200_000)
    keys = Counter(entry.key for entry in cluster.servers[cluster.leader].log)
    assert keys["key0"] == 1


@pytest.mark.parametrize("size", [1, 3])
def test_slow_reads_are_not_answered_again_and_again(size: int):
    cluster = Cluster(size=size, seed=1, bandwidth_mbps=2)
    write(cluster, 1, 20_000)
    cluster.start_workload(clients=32, always_busy=True, requests=["GET key0"])
    cluster.run_for(8_000)
    answered = cluster.totals.answered
    cluster.run_for(10_000)
    assert cluster.totals.answered - answered >= 0.8 * 10 * 250_000 / 20_000


@pytest.mark.parametrize("settings", [{}, etcd.SETTINGS])
@pytest.mark.parametrize("value_bytes", [2_000, 5_000, 30_000])
def test_a_snapshot_is_sent_about_once(value_bytes: int, settings: dict[str, Any]):
    cluster = Cluster(size=3, seed=1, **settings | {"bandwidth_mbps": 1})
    follower = crash_follower(cluster)
    write(cluster, 10, value_bytes)
    cluster.take_snapshot(cluster.leader)
    cluster.run_for(100)
    restart_ms = cluster.now_ms
    cluster.restart(follower)
    cluster.run_for(8_000)
    assert len(cluster.servers[follower].kv_store) == 10
    assert delivered_bytes(cluster, follower, restart_ms) < 1.5 * 10 * value_bytes


def test_new_snapshots_do_not_restart_a_slow_transfer():
    cluster = Cluster(3, 1, PRODUCTION, bandwidth_mbps=1, snapshot_every=10)
    follower = crash_follower(cluster)
    write(cluster, 30, 10_000)
    cluster.start_workload(rate=50, read_share=0)
    cluster.restart(follower)
    cluster.run_for(6_000)
    assert "key29" in cluster.servers[follower].kv_store


@pytest.mark.parametrize("has_snapshot", [False, True])
@pytest.mark.parametrize("loses_first_data", [False, True])
def test_a_new_server_gets_its_vote_after_a_long_transfer(
    has_snapshot: bool, loses_first_data: bool
):
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=1)
    write(cluster, 30, 20_000)
    if has_snapshot:
        cluster.take_snapshot(cluster.leader)
    name = cluster.add_server()
    if loses_first_data:
        cluster.run_for(200)
        cluster.set_link(cluster.leader, name, loss=0.3)
        cluster.run_for(12_000)
        cluster.heal()
    cluster.run_for(12_000)
    assert name in cluster.view.configuration.voters
    assert loses_first_data or delivered_bytes(cluster, name, 0) < 1.2 * 30 * 20_000


def test_a_leader_still_gives_up_on_a_silent_new_server():
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=1)
    write(cluster, 10, 20_000)
    name = cluster.add_server()
    cluster.run_for(500)
    cluster.crash(name)
    cluster.run_for(4_000)
    cluster.restart(name)
    cluster.run_for(5_000)
    assert name in cluster.view.configuration.learners
    assert len(cluster.servers[name].kv_store) == 10


def test_lost_messages_do_not_make_a_client_wait_longer():
    def duration_ms(**settings: Any) -> float:
        cluster = Cluster(3, 1, PRODUCTION, bandwidth_mbps=100, loss=0.2, **settings)
        write(cluster, 200, 1)
        return cluster.now_ms

    assert duration_ms() < 1.3 * duration_ms(overload_protection=False)


def failover_ms(seed: int, **settings: Any) -> float:
    cluster = Cluster(size=5, seed=seed, bandwidth_mbps=8, **settings)
    write(cluster, 2, 20_000)
    cluster.run_for(500)
    crash_ms = cluster.now_ms
    cluster.crash(cluster.leader)
    cluster.client().set("city", "Oslo")
    return cluster.now_ms - crash_ms


def test_a_failover_is_no_slower():
    protected_ms = mean(failover_ms(seed) for seed in range(60))
    unprotected_ms = mean(failover_ms(seed, overload_protection=False) for seed in range(60))
    assert protected_ms <= 1.1 * unprotected_ms  # The two draw different timeouts.


@pytest.mark.slow
@pytest.mark.parametrize(
    "number, snapshot_every",
    [(number, 0) for number in sample(EXERCISES, every=3)] + [(number, 8) for number in EXERCISES],
)
def test_right_solutions_repair_a_follower_under_a_new_leader(number: str, snapshot_every: int):
    for name, solution in solutions(number, "RIGHT"):
        rules = Rules(**{EXERCISES[number].rule: solution})
        cluster = Cluster(3, 1, rules=rules, bandwidth_mbps=2, snapshot_every=snapshot_every)
        follower = crash_follower(cluster)
        write(cluster, 20, 10_000)
        cluster.crash(cluster.leader)
        cluster.restart(follower)
        cluster.run_for(5_000)
        assert len(cluster.servers[follower].kv_store) == 20, name
        assert cluster.client().get("key19") == "x" * 10_000, name
        assert not cluster.violations, name


@pytest.mark.slow
@pytest.mark.parametrize("number", ["04", "05"])
def test_right_solutions_of_replication_are_as_fast_as_arithmetic_predicts(number: str):
    for name, solution in sample(solutions(number, "RIGHT"), every=3):
        rules = Rules(**{EXERCISES[number].rule: solution})
        assert is_fast_when_busy(LimitedCluster(1, rules=rules)), name
        assert catches_up_after_restart(LimitedCluster(1, rules=rules)), name


@pytest.mark.parametrize("snapshot_every", [0, 8])
def test_another_raft_follows_a_protected_leader(snapshot_every: int):
    cluster = Cluster(3, 1, node={"S3": PlainRaft}, bandwidth_mbps=2, snapshot_every=snapshot_every)
    cluster.crash("S3")
    write(cluster, 20, 10_000)
    term = cluster.totals.term
    cluster.restart("S3")
    cluster.run_for(3_000)
    assert len(cluster.servers["S3"].kv_store) == 20
    assert cluster.totals.term == term
    assert not cluster.violations


class RepliesLater(PlainRaft):
    def on_start(self, saved):
        self.inbox = []
        super().on_start(saved)

    def on_message(self, source, message):
        if not self.inbox:
            self.set_timer("inbox", 2)
        self.inbox.append((source, message))

    def on_timer(self, name):
        if name != "inbox":
            super().on_timer(name)
        while self.inbox:
            super().on_message(*self.inbox.pop(0))


@pytest.mark.parametrize("snapshot_every", [0, 8])
def test_a_raft_that_replies_in_a_later_step_gets_lost_data_again(snapshot_every: int):
    nodes = {"S3": RepliesLater}
    cluster = Cluster(3, 1, node=nodes, bandwidth_mbps=8, snapshot_every=snapshot_every)
    cluster.crash("S3")
    write(cluster, 20, 100)
    cluster.restart("S3")
    cluster.run_for(3_000)
    assert len(cluster.servers["S3"].kv_store) == 20


@pytest.mark.slow
@pytest.mark.parametrize("config", [Config(), PRODUCTION.replace(reads="lease")])
def test_overtaking_heartbeats_are_safe(config: Config):
    config = config.replace(bandwidth_mbps=0.1, snapshot_every=10, snapshot_chunk_bytes=200)
    assert hunt(config=config, seeds=seeds(10, weekly=200), cores=1) is None
