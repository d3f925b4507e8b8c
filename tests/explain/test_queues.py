"""Overload explains itself: Why? names a send queue when it is the cause, and only then."""

from collections.abc import Callable
from random import Random
from typing import Any

import pytest
from helpers.opaque_raft import OpaqueRaft
from helpers.samples import sample

from raftcore import PRODUCTION, Cluster, ConditionNotReached, UnknownOutcomeError
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.explain.answer import timeout_note
from raftcore.fuzz.liveness.liveness_after_heal import check_after_heal
from raftcore.recording import Recording
from raftcore.staging import led_by_s1
from raftcore.study import client_latency, commit_latency, throughput
from raftcore.trace.view import ClusterView

SETTING = "bandwidth_mbps"
PATIENT_TIMERS = {"election_timeout_ms": (3_000, 6_000), "client_retry_ms": 5_000}


def overloaded(seed: int, **settings: Any) -> Cluster:
    random = Random(seed)
    bandwidth_mbps = random.choice([0.5, 1, 2])
    config = PRODUCTION.replace(bandwidth_mbps=bandwidth_mbps, pre_vote=random.random() < 0.5)
    cluster = Cluster(random.choice([3, 5]), seed, config.replace(**settings))
    cluster.run_until_elected()
    value = "x" * int(bandwidth_mbps * random.randint(4_000, 6_000))
    cluster.start_workload(clients=8, rate=50, requests=[f"SET k {value}"])
    cluster.run_for(4_000)
    return cluster


def answers(view: ClusterView) -> list[str]:
    texts = [why_pending(view, operation) for operation in view.waiting]
    if view.leader is None:
        texts.append(why_no_leader(view))
    for server in view.servers.values():
        index = server.log.last_index
        if index > server.commit_index:
            texts.append(why_not_committed(view, index, server.id))
    return texts


def answers_under_load(cluster: Cluster) -> list[str]:
    views = [cluster.trace.view_at(cluster.now_ms - ago_ms) for ago_ms in range(0, 3_000, 200)]
    return [text for view in views for text in answers(view)]


@pytest.mark.parametrize("is_protected", [False, True])
@pytest.mark.parametrize("seed", sample(range(4), every=4))
def test_overload_is_named_and_is_not_a_violation(seed: int, is_protected: bool):
    cluster = overloaded(seed, overload_protection=is_protected)
    counts = [text.count(SETTING) for text in answers_under_load(cluster)]
    assert max(counts) == 1
    assert sum(counts) > len(counts) / 2  # queues drain between the elections
    assert not cluster.violations


def test_liveness_neither_fails_nor_passes():
    cluster = led_by_s1(3, PRODUCTION.replace(bandwidth_mbps=1))
    result = check_after_heal(cluster, ask_clients=False)
    assert (result.checked, result.not_live) == ((), None)


@pytest.mark.parametrize("cure", [PATIENT_TIMERS, {"overload_protection": True}])
@pytest.mark.parametrize("seed", sample(range(2), every=2, start=1))
@pytest.mark.filterwarnings("ignore:.* the clients' (own time|retries)")
def test_the_advice_helps_and_the_measures_show_it(seed: int, cure: dict[str, Any]):
    settings = {"overload_protection": False}
    before, after = overloaded(seed, **settings), overloaded(seed, **settings | cure)
    assert all(name in " ".join(answers_under_load(before)) for name in cure)
    assert after.totals.answered > before.totals.answered
    for measure in (throughput, client_latency, commit_latency):
        assert measure(before)["new_terms"] == throughput(before)["new_terms"] != 0
        assert measure(after)["new_terms"] == 0


@pytest.mark.parametrize("seed", sample(range(2), every=2))
def test_a_protected_cluster_is_not_told_to_change_its_timers(seed: int):
    text = " ".join(answers_under_load(overloaded(seed)))
    assert "commands" in text
    for name in (*PATIENT_TIMERS, "overload_protection", "client_limit_ms"):
        assert name not in text


@pytest.mark.parametrize("is_protected", [False, True])
def test_an_idle_cluster_gets_no_advice_about_clients(is_protected: bool):
    cluster = led_by_s1(3, PRODUCTION.replace(bandwidth_mbps=1, overload_protection=is_protected))
    cluster.crash("S3")
    for number in range(30):
        cluster.client().set(f"k{number}", "x" * 4_000)
    cluster.restart("S3")
    cluster.run_for(400)
    text = timeout_note(cluster.view, ["S3"])
    advice = text[text.index("queue") :]
    assert "S3" in text
    assert "commands" not in advice
    assert "client" not in advice
    assert ("election_timeout_ms" in advice) != is_protected


def test_a_read_is_not_said_to_wait_for_data_that_its_heartbeats_overtake():
    cluster = large_write()
    cluster.submit("GET other", client="C2", through="S1")
    cluster.run_until(lambda: bool(cluster.view.servers["S1"].reads))
    (read,) = (operation for operation in cluster.view.waiting if operation.client == "C2")
    assert SETTING not in why_pending(cluster.view, read)


def test_the_heartbeats_of_another_raft_are_not_protected():
    cluster = Cluster(size=3, seed=1, node=OpaqueRaft, bandwidth_mbps=0.5)
    cluster.client().set("k", "small")
    cluster.submit("SET k " + "x" * 50_000)
    cluster.run_for(100)
    text = why_pending(cluster.view, cluster.view.pending["C1"])
    assert "election_timeout_ms" in text
    assert "overload_protection" not in text


def repair_slow_links(cluster: Cluster) -> None:
    cluster.set_link("S1", "S2", delay_ms=(900, 900))
    cluster.run_for(100)
    cluster.heal()


@pytest.mark.parametrize(
    "fault",
    [
        lambda cluster: cluster.crash("S1"),
        lambda cluster: cluster.pause("S2"),
        lambda cluster: cluster.isolate("S1"),
        lambda cluster: cluster.set_disk("S2", sync_ms=900),
        lambda cluster: cluster.set_link("S1", "S2", delay_ms=(300, 900)),
        lambda cluster: cluster.set_link("S1", "S2", loss=0.8),
        repair_slow_links,
    ],
)
def test_the_queue_is_not_blamed_for_a_fault(fault: Callable[[Cluster], None]):
    cluster = led_by_s1(3, PRODUCTION.replace(bandwidth_mbps=2))
    cluster.crash("S3")
    cluster.start_workload(rate=10)
    fault(cluster)
    cluster.run_for(3_000)
    texts = answers_under_load(cluster)
    assert texts
    assert SETTING not in " ".join(texts)


def large_write() -> Cluster:
    cluster = led_by_s1(3, PRODUCTION.replace(bandwidth_mbps=0.5))
    cluster.submit("SET k " + "x" * 50_000, through="S1")
    cluster.run_for(200)
    return cluster


def test_a_saved_recording_gives_the_same_answers(tmp_path):
    cluster = large_write()
    cluster.recording.save(tmp_path / "run.parquet")
    texts = answers(Recording.load(tmp_path / "run.parquet").view)
    assert texts == answers(cluster.view)
    assert SETTING in texts[0]


def test_a_wait_that_runs_out_names_the_queue():
    with pytest.raises(ConditionNotReached, match=SETTING):
        large_write().run_until(lambda _: False, limit_ms=10)


@pytest.mark.parametrize("seed", range(3))
def test_a_client_that_gives_up_names_the_queue_and_its_limit(seed: int):
    cluster = Cluster(size=5, seed=seed, bandwidth_mbps=2, delay_ms=(20, 30), client_limit_ms=1_000)
    with pytest.raises(UnknownOutcomeError, match=f"{SETTING}.*client_limit_ms"):
        cluster.client().set("book", "x" * 100_000)
    with pytest.raises(UnknownOutcomeError, match=SETTING):
        cluster.submit("SET book " + "x" * 100_000).result()
