"""LeaseGuard's rules give linearizable reads, and each of them is needed for that."""

import pytest
from msgspec.structs import replace

from raftcore import Cluster, ReadMode, Rules
from raftcore.cluster.cluster import run_until_view
from raftcore.fuzz.runner import run_seed
from raftcore.study import lease_guard
from raftcore.study.lease_guard import LEASE_GUARD, LEASE_MS, METHODS
from raftcore.vocabulary.commands import Get

CONFIG, _ = METHODS["LeaseGuard"]


def verdict(seed: int, rules: Rules) -> str:
    return run_seed(seed, rules, wanted="Linearizability", config=CONFIG).verdict


def test_a_new_leader_must_wait_before_it_commits():
    assert verdict(5, LEASE_GUARD) == "no violation"
    assert (
        verdict(5, replace(LEASE_GUARD, advance_commit_index=Rules().advance_commit_index))
        == "Linearizability"
    )


def test_a_new_leader_answers_no_read_of_a_key_whose_latest_change_it_does_not_know(
    monkeypatch: pytest.MonkeyPatch,
):
    assert verdict(34, LEASE_GUARD) == "no violation"
    monkeypatch.setattr(lease_guard, "may_have_changed", lambda *_: False)
    assert verdict(34, LEASE_GUARD) == "Linearizability"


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
