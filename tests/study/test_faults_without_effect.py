"""A fault or a setting that has no effect on the service changes no measure."""

from collections.abc import Callable
from functools import cache
from typing import Any

import pytest
from helpers.samples import sample

from raftcore import Cluster, study
from raftcore.study import measures
from raftcore.trace.faults import FAULT_KINDS

MEASURES = [getattr(study, name) for name in study.__all__ if name in vars(measures)]

Change = Callable[[Cluster, str, str], object]
"""Gets the cluster, its leader, and a bystander: a follower that is paused for good."""


def on_link(**fault: Any) -> Change:
    return lambda cluster, leader, bystander: cluster.set_link(bystander, leader, **fault)


def halt(cluster: Cluster, leader: str, bystander: str) -> None:
    cluster.crash(bystander)
    cluster.set_disk(bystander, reads_fail=True)
    cluster.restart(bystander)


def wipe(cluster: Cluster, leader: str, bystander: str) -> None:
    cluster.crash(bystander)
    cluster.wipe(bystander)


def pause_for_no_time(cluster: Cluster, leader: str, bystander: str) -> None:
    cluster.pause(leader)
    cluster.resume(leader)


def slow_all_clocks_for_no_time(cluster: Cluster, leader: str, bystander: str) -> None:
    for rate in (0.5, 1):
        for server in cluster.server_ids:
            cluster.set_clock_rate(server, rate)


def lose_everything_for_no_time(cluster: Cluster, leader: str, bystander: str) -> None:
    cluster.set_config(loss=1)
    cluster.set_config(loss=0)


CHANGES: dict[str, Change] = {
    "crash": lambda cluster, _, bystander: cluster.crash(bystander),
    "halt": halt,
    "pause": pause_for_no_time,
    "clock": lambda cluster, _, bystander: cluster.set_clock_rate(bystander, 0.2),
    "disk": lambda cluster, leader, _: cluster.set_disk(leader, capacity_bytes=10**9),
    "bit flip": lambda cluster, leader, _: cluster.flip_bit(leader),
    "wipe": wipe,
    "partition": lambda cluster, _, bystander: cluster.partition({bystander}),
    "isolate": lambda cluster, _, bystander: cluster.isolate(bystander),
    "cut": on_link(up=False),
    "delay": on_link(delay_ms=(900, 900)),
    "loss": on_link(loss=0.99),
    "duplication": on_link(duplication=0.5),
    "reordering": on_link(reordering=0.5),
    "all clocks": slow_all_clocks_for_no_time,
    "config": lose_everything_for_no_time,
}


def troubled_run(trouble: str, seed: int, change: Change | None = None) -> Cluster:
    """A run in which the change comes while the leader waits for a commit."""
    cluster = Cluster(size=5, seed=seed)
    leader = cluster.run_until_elected()
    cluster.start_workload(rate=40, read_share=0)
    cluster.run_for(300)
    bystander, *followers = cluster.followers
    cluster.pause(bystander)
    for follower in followers:
        ends = (follower, leader) if trouble == "stall" else (leader, follower)
        cluster.set_link(*ends, delay_ms=(295, 295))
    cluster.run_for(120)
    if change:
        change(cluster, leader, bystander)
    cluster.run_for(500)
    return cluster


def all_measures(cluster: Cluster) -> dict[str, object]:
    return {measure.__name__: measure(cluster) for measure in MEASURES}


baseline_measures = cache(all_measures)


def check_that_measures_agree(cluster: Cluster, baseline: Cluster) -> None:
    run, expected_run = cluster.recording, baseline.recording
    assert run.entries["committed_at_ms"].equals(expected_run.entries["committed_at_ms"])
    assert study.availability(baseline)["availability"] < 1
    assert all_measures(cluster) == baseline_measures(baseline)
    assert run.outages.drop(columns="fault").equals(expected_run.outages.drop(columns="fault"))


baseline_run = cache(troubled_run)


@pytest.mark.parametrize(
    "trouble, seed, kind",
    [
        (trouble, seed, kind)
        for turn, (trouble, seed) in enumerate([("stall", 1), ("election", 2)])
        for kind in sample(sorted({*FAULT_KINDS, *CHANGES}), every=2, start=turn)
    ],
)
def test_a_change_without_effect_changes_no_measure(kind: str, trouble: str, seed: int) -> None:
    cluster = troubled_run(trouble, seed, CHANGES[kind])
    if kind in FAULT_KINDS:
        assert cluster.recording.faults["kind"].iloc[-1] == kind
    check_that_measures_agree(cluster, baseline_run(trouble, seed))


@cache
def with_slow_followers(count: int, trouble: str) -> Cluster:
    cluster = Cluster(size=5, seed=1)
    leader = cluster.run_until_elected()
    cluster.start_workload(rate=50, read_share=0)
    cluster.run_for(300)
    for follower in cluster.followers[:count]:
        cluster.set_clock_rate(follower, 0.2)
    for follower in cluster.followers:
        if trouble == "loss":
            cluster.set_link(follower, leader, loss=0.88)
        else:
            cluster.set_disk(follower, sync_ms=400)
    cluster.run_for(2_000)
    return cluster


@pytest.mark.parametrize("trouble", ["loss", "disks"])
@pytest.mark.parametrize("count", [1, 4])
@pytest.mark.filterwarnings("ignore:answered_per_s may not be")  # the loss causes retries
def test_slow_clocks_of_followers_hide_no_outage(count: int, trouble: str) -> None:
    check_that_measures_agree(with_slow_followers(count, trouble), with_slow_followers(0, trouble))
