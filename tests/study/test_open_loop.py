"""An open loop sends every command when it is due, so its figures describe Raft."""

import warnings
from itertools import permutations
from pathlib import Path
from random import Random

import pytest
from helpers.samples import sample

from raftcore import Cluster, ConfigError, Recording, Scenario
from raftcore.consensus import ClientReply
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
    if "read_share" not in load:  # Reads can keep the rate up while the writes starve.
        assert rate < 0.95 * limit or not caught


@pytest.mark.parametrize("seed", sample(range(20), every=5))
def test_busy_clients_that_also_read_are_near_the_limit_or_come_with_a_warning(seed: int) -> None:
    random = Random(seed)
    read_share = random.uniform(0.4, 0.5)
    # Two messages in flight, of one entry each, carry about 60 writes a second.
    settings = {"max_entries_per_message": 1, "max_messages_in_flight": 2}
    limit = 60 / (1 - read_share)
    load = {"always_busy": True, "clients": random.randint(16, 48), "read_share": read_share}
    cluster = under_load(seed, size=3, run_ms=3_000, trace=False, **load, **settings)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        rates = throughput(cluster)
    assert rates["answered_per_s"] > 0.6 * limit or caught


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(20), every=7))
def test_reads_that_crowd_out_writes_do_not_lower_the_throughput_silently(seed: int) -> None:
    random = Random(seed)
    load = {"commands_per_s": random.uniform(300, 500), "read_share": random.uniform(0.5, 0.8)}
    # On this link, 16 busy clients get about 100 answers a second.
    link = {"bandwidth_mbps": 1, "value_bytes": 800}
    cluster = under_load(seed, size=3, run_ms=3_000, trace=False, **load, **link)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        rate = throughput(cluster)["answered_per_s"]
    assert rate > 80 or caught


@pytest.mark.parametrize("seed", sample(range(30), every=5))
def test_a_latency_that_is_still_growing_shows_in_unanswered_or_a_warning(seed: int) -> None:
    random = Random(seed)
    # 1 Mbit/s carries two copies of 800 bytes, with their headers, about 70 times a second.
    is_overloaded = seed % 3 > 0
    rate = random.uniform(140, 250) if is_overloaded else random.uniform(10, 45)
    load = {"commands_per_s": rate, "value_bytes": 800, "run_ms": random.uniform(1_000, 2_000)}
    cluster = under_load(seed, size=3, bandwidth_mbps=1, **load)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        unanswered = client_latency(cluster)["unanswered"]
    assert (unanswered > 0.2 or bool(caught)) == is_overloaded
    assert all(warning.filename == __file__ for warning in caught)


@pytest.mark.parametrize("seed", sample(range(20), every=7))
def test_each_region_keeps_its_share_of_the_load_as_clients_are_added(seed: int) -> None:
    cluster = Cluster(size=3, seed=seed, **REGIONS)
    cluster.run_until_elected()
    cluster.start_workload(rate=Random(seed).uniform(100, 200), clients=2, open_loop=True)
    cluster.run_for(500)
    cluster.crash(*cluster.server_ids)
    cluster.run_for(500)
    operations = cluster.recording.operations
    assert (operations["client_region"] == "eu").mean() == pytest.approx(0.5, abs=0.15)
    # Every command of a region finds a client that is idle.
    assert (operations["called_at_ms"] == operations["submitted_at_ms"]).all()


@pytest.mark.parametrize("seed", sample(range(20), every=7))
def test_a_late_answer_does_not_send_commands_back_to_the_previous_leader(seed: int) -> None:
    random = Random(seed)
    cluster = under_load(seed, size=3, commands_per_s=100, run_ms=0, client_retry_ms=2_000)

    def replies() -> list[int]:
        sends = cluster.view.messages.items()
        return [number for number, send in sends if isinstance(send.message, ClientReply)]

    cluster.run_until(lambda _: bool(replies()))
    for number in replies():
        cluster.delay_message(number, random.uniform(600, 900))
    settled_ms = cluster.now_ms + 500
    cluster.transfer_leadership(random.choice(cluster.followers))
    cluster.run_for(1_200)
    operations = cluster.recording.operations
    assert operations["attempts"][operations["submitted_at_ms"] > settled_ms].max() == 1


def test_busy_clients_need_a_number() -> None:
    with pytest.raises(ConfigError, match="clients="):
        under_load(0, always_busy=True)
    with pytest.raises(ConfigError, match="clients="):
        Cluster().start_workload(always_busy=True)
