"""A follower that does not answer gets a snapshot about once, however small that is."""

from random import Random

import pytest
from helpers.samples import sample

from raftcore import Cluster


@pytest.mark.parametrize("seed", sample(range(30), every=4))
def test_a_silent_follower_costs_few_bytes_and_catches_up(seed):
    random = Random(seed)
    chunk_bytes = random.choice([3_000, 1 << 16, 1 << 24])
    cluster = Cluster(
        size=3, seed=seed, pre_vote=True, snapshot_every=20, snapshot_chunk_bytes=chunk_bytes
    )
    leader = cluster.run_until_elected()
    silent = cluster.followers[0]
    fault, repair = random.choice(
        [
            (cluster.crash, cluster.restart),
            (cluster.pause, cluster.resume),
            (cluster.isolate, lambda _: cluster.heal()),
            (lambda name: cluster.set_link(name, leader, up=False), lambda _: cluster.heal()),
        ]
    )
    fault(silent)
    for number in range(45):
        cluster.client().set(f"k{number % 10}", "v" * 1_000)
    cluster.run_for(500)
    start_ms = cluster.now_ms
    cluster.run_for(5_000)
    messages = cluster.recording.messages
    is_idle_traffic = (messages["target"] == silent) & (messages["sent_at_ms"] > start_ms)
    assert messages.loc[is_idle_traffic, "size_bytes"].sum() < 2 * 10_000
    cluster.set_config(loss=random.choice([0, 0.2]))
    repair(silent)
    cluster.run_for(3_000)
    assert cluster.servers[silent].kv_store == cluster.servers[leader].kv_store


def test_the_heartbeats_of_a_snapshot_in_one_chunk_are_ordinary_ones():
    """A user's rule for InstallSnapshot may take each such message for a whole snapshot."""
    cluster = Cluster(size=3, seed=1, snapshot_every=5)
    cluster.run_until_elected()
    dead = cluster.followers[0]
    cluster.crash(dead)
    for number in range(10):
        cluster.client().set("x", number)
    cluster.run_for(2_000)
    cluster.restart(dead)
    cluster.run_until_converged()
    assert len(cluster.recording.messages.query("kind == 'InstallSnapshot'")) == 2
