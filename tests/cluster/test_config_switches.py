"""Each switch of Config prevents a problem that occurs without it."""

import pytest
from helpers.answers import answer_to
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.vocabulary.basic_types import LEADER, ServerId
from raftcore.vocabulary.commands import Append, Get, ReadMode
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import SnapshotInstalled

off_and_on = pytest.mark.parametrize("on", [False, True], ids=["off", "on"])


def led(config: Config, seed: int = 7) -> tuple[Cluster, ServerId, list[ServerId]]:
    """A cluster of three with x = 1 everywhere, its leader, and its followers."""
    cluster = Cluster(3, seed, config)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    leader = cluster.leader
    assert leader
    return cluster, leader, [name for name in cluster.server_ids if name != leader]


def term(cluster: Cluster, server: ServerId) -> int:
    return cluster.view.servers[server].current_term


def another_leads(cluster: Cluster, than: ServerId) -> ServerId:
    """Run until there is another leader."""
    cluster.run_until(lambda cluster: cluster.leader not in (None, than))
    leader = cluster.leader
    assert leader
    return leader


@off_and_on
def test_pre_vote_keeps_a_returning_server_from_deposing_the_leader(on: bool) -> None:
    cluster, leader, followers = led(Config(pre_vote=on, check_quorum=True, leader_guard=True))
    before = term(cluster, leader)
    cluster.isolate(followers[0])
    cluster.run_for(3_000)
    cluster.heal()
    cluster.run_for(1_000)

    assert (cluster.leader == leader and term(cluster, leader) == before) is on


@off_and_on
def test_check_quorum_makes_a_leader_without_a_quorum_step_down(on: bool) -> None:
    cluster, leader, _ = led(Config(check_quorum=on, pre_vote=True, leader_guard=True))
    cluster.isolate(leader)
    another_leads(cluster, leader)
    cluster.run_for(1_000)

    assert (cluster.view.servers[leader].role is not LEADER) is on


@off_and_on
def test_the_leader_guard_keeps_a_server_that_hears_no_leader_from_deposing_it(on: bool) -> None:
    cluster, leader, (deaf, _) = led(Config(leader_guard=on, check_quorum=True))
    before = term(cluster, leader)
    cluster.set_link(leader, deaf, up=False)
    cluster.run_for(3_000)

    assert term(cluster, deaf) > before
    assert (cluster.leader == leader and term(cluster, leader) == before) is on


@off_and_on
def test_sessions_keep_a_retry_from_being_applied_again(on: bool) -> None:
    cluster, leader, _ = led(Config(client_sessions=on))
    cluster.set_link(leader, "C1", up=False)
    cluster.submit(Append("x", "+"), client="C1", through=leader)
    cluster.run_for(100)
    cluster.set_link(leader, "C1", up=True)
    cluster.run_for(3_000)

    assert cluster.client("C2").get("x") == ("1+" if on else "1++")


@off_and_on
def test_snapshots_keep_the_log_short_and_replace_entries_for_a_slow_follower(on: bool) -> None:
    cluster, leader, (laggard, _) = led(Config(snapshot_every=10 if on else 0))
    cluster.crash(laggard)
    for number in range(60):
        cluster.client("C1").set("x", number)
    longest = max(
        len(cluster._world.servers[name].node.state.log.entries)
        for name in cluster.server_ids
        if name != laggard
    )
    cluster.restart(laggard)
    cluster.run_for(1_000)

    assert (longest < 30) is on
    assert any(type(event) is SnapshotInstalled for event in cluster.trace) is on
    assert cluster.view.servers[laggard].encoded_store["x"] == "59"
    assert cluster.leader == leader


# ---- reads: x becomes 2 behind the back of a leader that was cut off, and then it is asked

CASES = [
    # how it reads, how fast its clock runs, and whether the old value comes back
    (ReadMode.STALE, 1.0, True),
    (ReadMode.LEASE, 1.0, False),
    (ReadMode.LEASE, 0.95, False),
    (ReadMode.LEASE, 0.1, True),  # ten times slower, where a tenth is allowed for
    (ReadMode.READ_INDEX, 1.0, False),
    (ReadMode.READ_INDEX, 0.1, False),
    (ReadMode.LOG, 1.0, False),
    (ReadMode.LOG, 0.1, False),
]


@pytest.mark.parametrize("mode, rate, old_value", CASES)
def test_a_stale_read_or_a_lease_with_a_slow_clock_misses_a_write(
    mode: ReadMode, rate: float, old_value: bool
) -> None:
    cluster, old, _ = led(replace(PRODUCTION, reads=mode))
    cluster.set_clock_rate(old, rate)
    cluster.run_for(110)  # a heartbeat more, by which the lease is counted
    assert cluster.leader == old
    cluster.isolate(old)
    new = another_leads(cluster, old)
    assert answer_to(cluster, Append("x", "+"), "C2", new).ok
    answer = answer_to(cluster, Get("x"), "C1", old)

    assert answer.value == ("1" if old_value else "1+")


# ---- the disk


@off_and_on
def test_a_disk_that_syncs_keeps_acknowledged_writes(on: bool) -> None:
    """Without it, a crash of all servers loses a write that was acknowledged."""
    cluster, _, _ = led(Config())
    for name in cluster.server_ids:
        cluster.set_disk(name, loses_writes=not on)
    assert cluster.client("C1").set("x", 2)
    for name in cluster.server_ids:
        cluster.crash(name)
    for name in cluster.server_ids:
        cluster.set_disk(name, loses_writes=False)
        cluster.restart(name)
    answer = answer_to(cluster, "GET x LOG", "C2")

    assert answer.ok
    assert (answer.value == "2") is on
