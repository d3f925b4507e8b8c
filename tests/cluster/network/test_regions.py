"""Servers and clients in regions: delays, errors, copies of a run, and advice on timers."""

import re
from ast import literal_eval
from importlib import import_module
from itertools import combinations
from pathlib import Path
from random import Random
from typing import Any

import pytest
from helpers.needs import needs_posix
from helpers.samples import sample
from solutions.plain_raft import PlainRaft

from raftcore import (
    PRODUCTION,
    Cluster,
    ConditionNotReached,
    Config,
    ConfigError,
    ControlError,
    Recording,
    Scenario,
    UnknownOutcomeError,
)
from raftcore.course.predictions.bank.recorded_runs import latency
from raftcore.explain import why_no_leader, why_pending
from raftcore.fuzz import hunt
from raftcore.study import under_load
from raftcore.vocabulary.regions import region_of
from widgets.views.settings.timing import timing_requirement_text

REGIONS = {"us": ["S1"], "eu": ["S2", "C1"], "asia": ["S3"]}
ROUND_TRIPS_MS = {("us", "eu"): 70, ("us", "asia"): 150, ("eu", "asia"): 210}
PLACES: dict[str, Any] = {"regions": REGIONS, "round_trips_ms": ROUND_TRIPS_MS}
PATIENT = Config(delay_ms=(0.5, 0.5), election_timeout_ms=(1_000, 2_000), client_retry_ms=2_000)


def led_by_s1(**settings: Any) -> Cluster:
    cluster = Cluster(config=PATIENT, **(PLACES | settings))
    cluster.time_out("S1")
    assert cluster.run_until_elected() == "S1"
    return cluster


def write_ms(cluster: Cluster, client: str = "C1") -> float:
    """How long a write takes once the client knows the leader."""
    cluster.client(client).set("warm", 1)
    start_ms = cluster.now_ms
    cluster.client(client).set("city", "Oslo")
    return cluster.now_ms - start_ms


def random_places(seed: int, longest_ms: float) -> dict[str, Any]:
    random = Random(seed)
    names = ["us", "eu", "asia", "africa"][: random.randint(2, 4)]
    regions: dict[str, list[str]] = {name: [] for name in names}
    servers = [f"S{number + 1}" for number in range(random.randint(3, 7))]
    for address in (*servers, "C1"):
        regions[random.choice(names)].append(address)
    times_ms = {pair: random.uniform(0.3, 1) * longest_ms for pair in combinations(names, 2)}
    return {"regions": regions, "round_trips_ms": times_ms}


def predicted_write_ms(cluster: Cluster, places: dict[str, Any]) -> float:
    homes = {name: region for region, names in places["regions"].items() for name in names}
    times_ms = {frozenset(pair): time_ms for pair, time_ms in places["round_trips_ms"].items()}

    def to_leader_ms(name: str) -> float:
        return float(times_ms.get(frozenset({homes[name], homes[cluster.leader]}), 0))

    trips_ms = sorted(
        to_leader_ms(name) for name in cluster.server_ids if cluster.servers[name].alive
    )
    return to_leader_ms("C1") + trips_ms[len(cluster.server_ids) // 2]


@pytest.mark.parametrize("settings", [{}, {"bandwidth_mbps": 100}, {"reply_delays_ms": (0.5, 0.5)}])
def test_regions_stay_apart_after_healing(settings: dict[str, Any]):
    cluster = led_by_s1(**settings)
    assert write_ms(cluster) == pytest.approx(140, abs=6)
    cluster.isolate("S3")
    cluster.run_for(500)
    cluster.heal()
    assert write_ms(cluster) == pytest.approx(140, abs=6)
    assert len(cluster.recording.faults) == 1


@pytest.mark.parametrize("seed", sample(range(20), every=3))
def test_a_write_goes_to_the_leader_and_its_nearest_majority(seed: int):
    places = random_places(seed, 300)
    cluster = Cluster(seed=seed, config=PATIENT, **places)

    def check_write() -> None:
        cluster.run_for(3_000)
        cluster.run_until(lambda: cluster.leader)
        assert write_ms(cluster) == pytest.approx(predicted_write_ms(cluster, places) + 4, abs=1.5)

    check_write()
    leader = cluster.leader
    cluster.crash(leader)
    check_write()
    cluster.restart(leader)
    cluster.start_nemesis(every_ms=500)
    cluster.run_for(3_000)
    cluster.stop_nemesis()
    cluster.heal()
    check_write()


def test_a_changed_delay_comes_on_top_of_the_distance():
    cluster = led_by_s1()
    cluster.set_config(delay_ms=(5, 5))
    assert write_ms(cluster) == pytest.approx(160, abs=3)
    cluster.set_link("C1", "S1", delay_ms=(25, 25))
    assert write_ms(cluster) == pytest.approx(180, abs=3)


def test_another_raft_has_the_same_distances():
    cluster = Cluster(config=PATIENT, node=PlainRaft, **PLACES)
    expected_ms = {"S1": 140, "S2": 70, "S3": 360}[cluster.run_until_elected()]
    assert write_ms(cluster) == pytest.approx(expected_ms, abs=6)


def test_later_servers_and_clients_can_be_placed():
    cluster = led_by_s1(size=3, regions=REGIONS | {"asia": ["S3", "S4", "C101"]})
    assert write_ms(cluster, "C101") == pytest.approx(150 + 70, abs=6)
    assert write_ms(cluster, "C102") == pytest.approx(70 + 70, abs=6)
    assert write_ms(cluster, "C2") == pytest.approx(70, abs=6)
    for majority_ms in (150, 70):  # S4 is in Asia, and S5 in the first region
        cluster.add_server()
        cluster.run_for(3_000)
        assert write_ms(cluster) == pytest.approx(70 + majority_ms, abs=6)


def test_an_unlisted_server_does_not_join_a_region_of_clients():
    config = PATIENT.replace(regions={"home": [], "eu": ["S1"]}, round_trips_ms={("eu", "home"): 9})
    assert region_of(config, "S2") == "eu"
    assert region_of(config, "C2") == "home"


@pytest.mark.parametrize(
    "settings, advice",
    [
        ({"regions": REGIONS | {"us": ["s1"]}}, "'s1'.*S1"),
        ({"regions": REGIONS | {"us": ["S1", "client"]}}, "'client'.*C1"),
        ({"regions": REGIONS | {"us": ["S11"]}}, "S11.*S1, S2, S3"),
        ({"regions": REGIONS | {"us": ["S1", "S9"]}}, "S9.*S1, S2, S3"),
        ({"regions": REGIONS | {"us": ["S1", "S2"]}}, "S2.*'us'.*'eu'"),
        ({"regions": REGIONS | {"us": "S1"}}, "list"),
        ({"regions": REGIONS | {"asia": []}}, "S3"),
        ({"regions": {"S1": "us"}}, "keys"),
        ({"regions": {1: ["S1"]}}, "name"),
        ({"regions": ["us", "eu"]}, "dict"),
        ({"regions": {}}, "needs regions"),
        ({"round_trips_ms": {("us", "eu"): 70, ("asia", "us"): 150}}, "'eu', 'asia'"),
        ({"round_trips_ms": {("us", "asai"): 70}}, "'asai'.*asia"),
        ({"round_trips_ms": {("us", "us"): 1}}, "delay_ms"),
        ({"round_trips_ms": {"us-eu": 70}}, "two regions"),
        ({"round_trips_ms": {("us", "eu"): -1}}, "from 0"),
        ({"round_trips_ms": ROUND_TRIPS_MS | {("eu", "us"): 80}}, "both directions"),
    ],
)
def test_an_error_says_what_would_be_right(settings: dict[str, Any], advice: str):
    with pytest.raises(ConfigError, match=advice):
        Cluster(size=3, **(PLACES | settings))


def test_the_places_are_fixed_for_a_run():
    cluster = led_by_s1()
    scenario = cluster.scenario
    with pytest.raises(ConfigError, match="round_trips_ms"):
        cluster.set_config(round_trips_ms=ROUND_TRIPS_MS)
    assert cluster.scenario == scenario


@needs_posix("real servers")
@pytest.mark.parametrize("settings", [PLACES, {"config": Config(**PLACES)}])
def test_a_live_cluster_refuses_regions(settings: dict[str, Any], tmp_path: Path):
    with pytest.raises(ConfigError, match=r"regions.*simulated"):
        import_module("raftcore.live").LiveCluster(data=tmp_path / "data", **settings)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("bandwidth_mbps", [0, 10])
def test_every_copy_of_a_run_keeps_the_places(bandwidth_mbps: float, tmp_path: Path):
    cluster = led_by_s1(bandwidth_mbps=bandwidth_mbps)
    cluster.set_config(heartbeat_ms=100)
    write_ms(cluster)
    cluster.run_for(100)
    cluster.recording.save(tmp_path / "run.parquet")
    recording = Recording.load(tmp_path / "run.parquet")
    assert recording.view.config == cluster.config
    variables: dict[str, Any] = {}
    exec(cluster.as_code(), variables)
    for copy in (
        cluster.fork(),
        Cluster.from_url(cluster.to_url("https://example.org")),
        Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json())),
        Cluster.from_scenario(recording.scenario),
        variables["cluster"],
    ):
        copy.run_to(cluster.now_ms)
        assert list(copy.trace) == list(cluster.trace)


def test_a_workload_gets_enough_clients_for_the_distances():
    cluster = led_by_s1()
    cluster.start_workload(rate=200)
    cluster.run_for(3_000)
    assert cluster.totals.answered > 500


def test_a_hunt_uses_the_listed_servers_and_does_not_blame_distance():
    assert hunt(config=PATIENT.replace(**PLACES), seeds=6, cores=1, on_progress=str) is None


def test_a_question_that_quotes_the_delay_refuses_regions():
    with pytest.raises(ControlError, match="regions"):
        latency(led_by_s1())


USUAL_TIMERS = {
    "election_timeout_ms": (150, 300),
    "client_retry_ms": 300,
    "client_limit_ms": 10_000,
    "session_timeout_ms": 60_000,
}


def advised_timers(text: str) -> dict[str, Any]:
    keywords = re.findall(r"(\w+_ms)=(\d+|\(.*?\))", text)
    return {name: literal_eval(value) for name, value in keywords}


@pytest.mark.parametrize("longest_ms", [600, 6_000])
@pytest.mark.parametrize("seed", range(6))
def test_the_advised_timers_keep_a_leader_and_survive_its_crash(seed: int, longest_ms: float):
    places = random_places(seed, longest_ms)
    config = (PRODUCTION if seed % 2 else Config()).replace(**places, **USUAL_TIMERS)
    with pytest.warns(UserWarning, match="timers") as caught:
        Cluster(config=config)
    assert [warning.filename for warning in caught] == [__file__]
    timers = advised_timers(str(caught[0].message))
    cluster = Cluster(seed=seed, config=config, trace=False, **timers)  # it must not warn again
    write_ms(cluster)
    term = cluster.totals.term
    for _ in range(3):
        assert write_ms(cluster) < cluster.config.client_retry_ms
    assert cluster.totals.term == term
    cluster.crash(cluster.leader)
    assert cluster.client().get("city") == "Oslo"


def test_a_distant_client_needs_no_longer_election_timeout():
    config = Config(regions={"us": ["S1", "S2"], "eu": ["C1"]}, round_trips_ms={("us", "eu"): 400})
    assert config.election_timeout_ms == Config().election_timeout_ms
    assert config.client_retry_ms > 400


def test_errors_explanations_and_the_lab_give_the_same_advice():
    round_trips_ms = dict.fromkeys(ROUND_TRIPS_MS, 900)
    with pytest.warns(UserWarning, match="election_timeout_ms") as caught:
        cluster = Cluster(regions=REGIONS, round_trips_ms=round_trips_ms, **USUAL_TIMERS)
    advice = str(caught[0].message)
    with pytest.raises(ConditionNotReached, match=re.escape(advice)):
        cluster.run_until_elected(2_000)
    cause_then_remedy = ".*".join(map(re.escape, advice.split(". ")))
    with pytest.raises(UnknownOutcomeError, match=cause_then_remedy):
        cluster.client().set("x", 1)
    operation = cluster.submit("SET x 2")
    assert re.search(cause_then_remedy, why_pending(cluster.view, operation))
    assert re.search(cause_then_remedy, why_no_leader(cluster.view))
    assert timing_requirement_text(cluster.config) == (advice, True)


def test_a_trial_warns_of_short_timers():
    with pytest.warns(UserWarning, match="election_timeout_ms"):
        under_load(seed=1, size=3, run_ms=10, **PLACES, **USUAL_TIMERS)
