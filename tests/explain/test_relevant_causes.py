"""An answer or an error names what a wait depends on, once, and nothing else."""

import pytest
from helpers.mentions import Mentions

from raftcore import FIGURE_2, Cluster, ConditionNotReached, Config, Rules, UnknownOutcomeError
from raftcore.checks import why_not_committed, why_pending
from raftcore.staging import led_by_s1


def test_a_wait_for_convergence_names_a_halted_member() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("shop", "open")
    leader = cluster.run_until_converged()
    wiped, behind = cluster.followers
    cluster.crash(behind)
    for number in range(3):
        cluster.client().set(f"order{number}", "paid")
    cluster.take_snapshot(leader)
    cluster.run_for(50)
    cluster.isolate(leader)
    cluster.crash(wiped)
    cluster.wipe(wiped)
    cluster.restart(wiped, behind)
    cluster.run_until_elected()
    cluster.heal()
    cluster.run_for(500)
    with pytest.raises(ConditionNotReached, match=f"{leader} has halted"):
        cluster.run_until_converged(2_000)


@pytest.mark.parametrize("seed", range(3))
def test_the_timeout_of_a_large_read_names_the_send_queue_once(seed: int) -> None:
    cluster = Cluster(size=3, seed=seed, bandwidth_mbps=1)
    cluster.client().set("x", "x" * 100_000)
    cluster.run_for(37 * seed)
    reads = [cluster.submit("GET x", client=f"C{number}") for number in range(1, 17)]
    counts = set()
    for read in reads:
        try:
            read.result()
        except UnknownOutcomeError as error:
            counts.add(" ".join(error.__notes__).count("send queue"))
    assert counts == {1}


def test_a_client_in_the_minority_is_told_of_the_partition_first() -> None:
    cluster = Cluster(seed=2)
    cluster.client("C1").set("city", "Paris")
    cluster.partition({"S1", "S2", "C1"}, {"S3", "S4", "S5"})
    cluster.run_for(600)
    write = cluster.submit("SET city Berlin", client="C1", through="S2")
    cluster.run_for(100)
    cause, _, rest = why_pending(cluster.view, write).partition(". ")
    assert "S1 and S2" in cause
    assert "majority" in cause
    assert "will answer" not in rest


def test_a_disk_that_a_read_does_not_use_is_not_blamed() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    leader = cluster.run_until_converged()
    cluster.run_for(100)
    cluster.set_disk(leader, sync_ms=2_000)
    read = cluster.submit("GET x", through=leader)
    cluster.run_for(25)
    assert "disk" not in why_pending(cluster.view, read)


def test_without_a_no_op_an_old_entry_waits_for_the_next_write() -> None:
    rules = Rules(start_leading=lambda me: me.become_leader())
    cluster = Cluster(config=FIGURE_2, logs={"S1": "1", "S2": "1", "S3": "1"}, rules=rules)
    cluster.run_for(2_000)
    text = why_not_committed(cluster.view, 1)
    assert "next write" in text
    assert "not synced" not in text
    assert "not stored" not in text


def test_an_entry_that_the_next_leader_commits_is_not_said_to_need_a_repair() -> None:
    cluster = led_by_s1(3, Config(client_sessions=False))
    operation = cluster.submit("SET x 1", through="S1")
    cluster.run_until(lambda: cluster.view.servers["S2"].synced_index == 2)
    cluster.isolate("S1")
    text = why_not_committed(cluster.view, 2, "S1")
    assert text == Mentions("S1 … cut off … safe … reconnect S1 … heal")
    assert operation.result()


@pytest.mark.parametrize("check_quorum", [False, True])
def test_an_election_is_promised_only_if_the_heartbeats_will_stop(check_quorum: bool) -> None:
    cluster = led_by_s1(3, Config(check_quorum=check_quorum))
    for name in ("S2", "S3"):
        cluster.set_link(name, "S1", up=False)
    operation = cluster.submit("SET x 1")
    text = why_pending(cluster.view, operation)
    cluster.run_for(3_000)
    assert ("heal" in text) == bool(cluster.view.pending) == (not check_quorum)


def test_the_loss_of_the_whole_network_is_named() -> None:
    cluster = Cluster(size=3, loss=0.6)
    operation = cluster.submit("SET x 1")
    assert "60%" in why_pending(cluster.view, operation)


def test_one_restart_is_enough_for_a_stale_read() -> None:
    cluster = led_by_s1(3, Config(reads="stale"))
    cluster.crash("S1", "S2", "S3")
    operation = cluster.submit("GET x")
    assert why_pending(cluster.view, operation) == Mentions("restart one")


def test_a_wiped_server_is_the_last_resort() -> None:
    cluster = led_by_s1(3, Config())
    cluster.crash("S2", "S3")
    cluster.wipe("S2")
    operation = cluster.submit("SET x 1")
    assert why_pending(cluster.view, operation) == Mentions("restart S3")


def test_a_halt_does_not_hide_a_crash_that_also_prevents_convergence() -> None:
    cluster = led_by_s1(3, Config())
    cluster.set_disk("S3", sync_fails=True)
    cluster.crash("S2")
    cluster.submit("SET x 1")
    cluster.run_for(200)
    with pytest.raises(ConditionNotReached) as caught:
        cluster.run_until_converged(100)
    assert str(caught.value) == Mentions("S3 … halted … S2 … crashed … restart S2")


def test_the_link_of_a_client_is_not_a_reason_for_a_missing_majority() -> None:
    cluster = led_by_s1(3, Config())
    cluster.crash("S1", "S2")
    cluster.cut("C1", "S3")
    operation = cluster.submit("SET x 1")
    assert why_pending(cluster.view, operation) == Mentions("crashed … majority … C1 … cut … S3")


def test_an_old_commit_is_told_from_a_server_that_knows_it() -> None:
    cluster = led_by_s1(3, Config())
    cluster.crash("S1", "S2")
    text = why_not_committed(cluster.view, 1)
    assert text == Mentions("committed … S3")
    assert "S1" not in text
