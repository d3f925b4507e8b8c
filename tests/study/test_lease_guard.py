"""LeaseGuard's rules give linearizable reads, and each of them is needed for that."""

import pytest
from msgspec.structs import replace

from raftcore import Cluster, ReadMode, Rules
from raftcore.checks import Verdict, check, history
from raftcore.cluster.control.scripting import run_until_view
from raftcore.study import lease_guard
from raftcore.study.lease_guard import LEASE_GUARD, LEASE_MS, METHODS
from raftcore.vocabulary.commands import Get

CONFIG, _ = METHODS["LeaseGuard"]

SEEDS = range(5)
"""The situations are staged, so they must come about with any seed."""

LEASE_READ = Get("x", ReadMode.LEASE)


def cluster_with_lease(seed: int, rules: Rules) -> tuple[Cluster, str]:
    """A cluster in which all servers know that x = 1 is committed, and its leader."""
    cluster = Cluster(3, seed, replace(CONFIG, check_quorum=False), rules)
    leader = cluster.run_until_elected()
    assert cluster.client("C1").set("x", 1)
    cluster.run_for(2 * CONFIG.heartbeat_ms)
    return cluster, leader


def elect_successor(cluster: Cluster, former: str) -> str:
    cluster.isolate(former)
    run_until_view(cluster, lambda view: len(view.leaders) == 2)
    (successor,) = (server.id for server in cluster.view.leaders if server.id != former)
    return successor


def read_from_former_leader_after_a_new_write(seed: int, rules: Rules) -> Verdict:
    cluster, former = cluster_with_lease(seed, rules)
    successor = elect_successor(cluster, former)
    cluster.submit("SET x 2", client="C1", through=successor)
    cluster.run_for(200)
    read = cluster.submit(LEASE_READ, client="C2", through=former)
    cluster.run_for(50)
    assert read.done(), "the former leader still has its lease"
    assert read.result() == 1
    return check(history(cluster)).verdict


@pytest.mark.parametrize("seed", SEEDS)
def test_a_new_leader_must_wait_before_it_commits(seed: int):
    assert read_from_former_leader_after_a_new_write(seed, LEASE_GUARD) is Verdict.LINEARIZABLE
    hasty = replace(LEASE_GUARD, advance_commit_index=Rules().advance_commit_index)
    assert read_from_former_leader_after_a_new_write(seed, hasty) is Verdict.NOT_LINEARIZABLE


def read_from_successor_that_missed_a_commit(seed: int) -> Verdict:
    cluster, former = cluster_with_lease(seed, LEASE_GUARD)
    followers = [name for name in cluster.server_ids if name != former]
    index = cluster.view.servers[former].log.last_index + 1
    write = cluster.submit("SET x 2", client="C1", through=former)
    run_until_view(
        cluster, lambda view: any(view.servers[name].log.last_index == index for name in followers)
    )
    # The leader still gets the acknowledgement, but can't tell anyone that it has committed.
    for name in followers:
        cluster.set_link(former, name, up=False)
    cluster.run_for(100)
    assert write.done()

    successor = elect_successor(cluster, former)
    assert cluster.view.servers[successor].commit_index < index
    other_read = cluster.submit(Get("y", ReadMode.LEASE), client="C2", through=successor)
    cluster.submit(LEASE_READ, client="C3", through=successor)
    cluster.run_for(100)
    assert other_read.done(), "the successor has inherited the lease"
    return check(history(cluster)).verdict


@pytest.mark.parametrize("seed", SEEDS)
def test_a_new_leader_answers_no_read_of_a_key_whose_latest_change_it_does_not_know(
    seed: int, monkeypatch: pytest.MonkeyPatch
):
    assert read_from_successor_that_missed_a_commit(seed) is Verdict.LINEARIZABLE
    monkeypatch.setattr(lease_guard, "may_have_changed", lambda *_: False)
    assert read_from_successor_that_missed_a_commit(seed) is Verdict.NOT_LINEARIZABLE


def test_a_leader_answers_alone_while_its_latest_commit_is_recent():
    cluster = Cluster(3, 1, replace(CONFIG, check_quorum=False), LEASE_GUARD)
    leader = cluster.run_until_elected()
    cluster.client("C1").set("x", 1)
    cluster.isolate(leader)
    read = Get("x", ReadMode.LEASE)
    at_once = cluster.submit(read, through=leader)
    cluster.run_for(100)
    assert at_once.done()
    assert at_once.result() == 1
    cluster.run_for(LEASE_MS)
    late = cluster.submit(read, through=leader)
    cluster.run_for(100)
    assert not late.done()


def test_a_new_leader_waits_as_long_after_a_change_of_the_timeouts():
    cluster = Cluster(3, 1, replace(CONFIG, check_quorum=False), LEASE_GUARD)
    former = cluster.run_until_elected()
    assert cluster.client("C1").set("x", 1)
    cluster.isolate(former)
    run_until_view(cluster, lambda view: len(view.leaders) == 2)
    cluster.set_config(election_timeout_ms=(1_500, 3_000))
    (successor,) = (server.id for server in cluster.view.leaders if server.id != former)
    write = cluster.submit("SET x 2", through=successor)
    cluster.run_for(LEASE_MS / 2)
    assert not write.done(), f"{former} may still answer that x is 1"
    cluster.run_for(LEASE_MS)
    assert write.done()


@pytest.mark.slow
def test_reads_that_wait_behind_a_write_count_as_unanswered():
    shares = lease_guard.answered(lease_guard.lose_leader(1, METHODS["LeaseGuard"]))
    assert 0.3 < shares["reads"] < 0.5
