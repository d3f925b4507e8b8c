"""An open loop sends every command when it is due, so its figures describe Raft."""

import warnings
from itertools import permutations
from pathlib import Path
from random import Random

import pytest
from helpers.samples import sample

from raftcore import Cluster, ConfigError, Recording, Scenario
from raftcore.study import client_latency, throughput, under_load

REGIONS = {"regions": {"us": ["S1", "S2"], "eu": ["S3"]}, "round_trips_ms": {("us", "eu"): 40}}
SETTINGS = [{}, REGIONS, {"session_timeout_ms": 1_000}, {"client_sessions": False}, {"loss": 0.1}]


def faulty_run(seed: int) -> Cluster:
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, **SETTINGS[seed % len(SETTINGS)])
    cluster.run_for(random.choice([0, 500]))
    cluster.start_workload(rate=60, clients=2, open_loop=True)
    cluster.start_nemesis(every_ms=400, duration_ms=300)
    cluster.run_for(500)
    cluster.crash(*random.sample([name for name, s in cluster.servers.items() if s.alive], 1))
    cluster.run_for(1_000)
    return cluster


@pytest.mark.parametrize("seed", sample(range(40), every=7))
def test_no_command_waits_for_a_client_whatever_the_faults(seed: int) -> None:
    operations = faulty_run(seed).recording.operations
    assert operations["client"].nunique() > 2
    assert (operations["called_at_ms"] == operations["submitted_at_ms"]).all()


@pytest.mark.parametrize("seed", sample(range(40), every=7))
def test_files_links_and_forks_repeat_the_run(seed: int, tmp_path: Path) -> None:
    cluster = faulty_run(seed)
    cluster.recording.save(tmp_path / "run.parquet")
    copies = [
        Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json())),
        Cluster.from_scenario(Recording.load(tmp_path / "run.parquet").scenario),
        Cluster.from_url(cluster.to_url("https://example.org")),
        cluster.fork(),
    ]
    end_ms = cluster.now_ms + 300
    cluster.run_to(end_ms)
    for copy in copies:
        copy.run_to(end_ms)
        assert list(copy.trace) == list(cluster.trace)


@pytest.mark.parametrize("seed", sample(range(3), every=3))
def test_a_backlog_does_not_outlast_an_outage(seed: int) -> None:
    cluster = under_load(seed, size=3, run_ms=0)
    followers = cluster.followers
    cluster.crash(*followers)
    cluster.run_for(4_000)
    cluster.restart(*followers)
    cluster.run_for(4_000)
    run = cluster.recording
    since_outage_ms = run.operations["submitted_at_ms"] - run.outages["to_ms"].max()
    assert run.operations["latency_ms"][since_outage_ms.between(500, 1_500)].median() < 100


def test_latency_on_slowed_links_is_the_sum_of_two_round_trips() -> None:
    cluster = under_load(0, run_ms=0, election_timeout_ms=(1_000, 2_000))
    for source, target in permutations(cluster.servers, 2):
        cluster.set_link(source, target, delay_ms=100)
    cluster.run_for(5_000)
    latency = client_latency(cluster)
    assert latency["latency_p50_ms"] == pytest.approx(30 + 200, rel=0.2)
    assert latency["latency_p99_ms"] < 400
    assert latency["unanswered"] == 0


@pytest.mark.parametrize("client_limit_ms", [250, 5_000])
def test_only_commands_that_are_sent_to_a_crashed_leader_wait_for_it(client_limit_ms: int) -> None:
    cluster = under_load(1, size=3, run_ms=0, client_limit_ms=client_limit_ms)
    cluster.crash(cluster.leader)
    crash_ms = cluster.now_ms
    cluster.run_for(3_000)
    operations = cluster.recording.operations
    since_crash_ms = operations["submitted_at_ms"] - crash_ms
    assert (operations["latency_ms"][since_crash_ms.between(1_500, 2_500)] < 200).all()
    assert operations["latency_ms"][since_crash_ms > 0].iloc[:5].fillna(300).min() >= 300


@pytest.mark.parametrize(
    "load",
    [
        {"commands_per_s": 300},
        {"commands_per_s": 500},
        {"commands_per_s": 800, "read_share": 0.5},
        {"always_busy": True, "clients": 32},
        {"always_busy": True, "clients": 128},
    ],
)
def test_an_overloaded_throughput_is_the_limit_or_comes_with_a_warning(load: dict) -> None:
    # Eight messages in flight, of one entry each, carry about 240 writes a second.
    limit = 240 / (1 - load.get("read_share", 0))
    cluster = under_load(0, size=3, max_entries_per_message=1, run_ms=4_000, trace=False, **load)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        rate = throughput(cluster)["answered_per_s"]
    assert rate > 0.8 * limit or any("retries" in str(warning.message) for warning in caught)
    assert rate < 0.95 * limit or not caught


def test_busy_clients_need_a_number() -> None:
    with pytest.raises(ConfigError, match="clients="):
        under_load(0, always_busy=True)
    with pytest.raises(ConfigError, match="clients="):
        Cluster().start_workload(always_busy=True)
