"""A setting that the user gave stays as it is. One that they left out suits the others."""

import copy
import pickle
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, Config, Scenario


def far_apart(round_trip_ms: float) -> dict:
    return {
        "regions": {"a": ["S1"], "b": ["S2"], "c": ["S3"]},
        "round_trips_ms": dict.fromkeys([("a", "b"), ("a", "c"), ("b", "c")], round_trip_ms),
    }


def random_changes(random: Random) -> list[dict]:
    """Changes of different settings. Many of the values equal a default."""
    choices = [
        far_apart(random.choice([20, 320, 6_000])),
        {"delay_ms": random.choice([(10, 20), (0.1, 0.5), (10, 21)])},
        {"election_timeout_ms": random.choice([(150, 300), (900, 1_900)])},
        {"client_retry_ms": random.choice([300, 50])},
        {"client_limit_ms": 10_000},
        {"session_timeout_ms": 60_000},
        {"reads": random.choice(["lease", "lease", "stale"])},
        {"leader_guard": random.choice([False, True])},
        {"heartbeat_ms": random.choice([20, 140])},
        {"sync_ms": 30},
    ]
    return random.sample(choices, random.randint(1, 6))


@pytest.mark.parametrize("seed", seeds(150, weekly=2_000))
def test_given_settings_stay_and_their_order_does_not_matter(seed: int):
    random = Random(seed)
    changes = random_changes(random)
    settings = {name: value for change in changes for name, value in change.items()}
    config = Config()
    for change in changes:
        config = config.replace(**change)
        config = random.choice([config, copy.copy(config), pickle.loads(pickle.dumps(config))])

    assert config == Config(**settings)
    for name in settings.keys() - {"regions", "round_trips_ms"}:
        assert getattr(config, name) == settings[name], name
    if "leader_guard" not in settings:
        assert config.leader_guard == (settings.get("reads") == "lease")


@pytest.mark.filterwarnings("ignore:Some timers are too short")
@pytest.mark.parametrize("seed", seeds(60, weekly=500))
def test_code_and_files_give_the_same_config(seed: int):
    changes = random_changes(Random(seed))
    settings = {name: value for change in changes for name, value in change.items()}
    cluster = Cluster(**settings)
    namespace: dict = {}
    exec(cluster.as_code(), namespace)
    assert namespace["cluster"].config == cluster.config
    assert Scenario.from_json(cluster.scenario.to_json()).config == cluster.config
    assert Cluster.from_url(cluster.to_url("https://example.org")).config == cluster.config


@pytest.mark.parametrize("round_trip_ms", [100, 160, 320, 2_000, 9_000])
def test_default_timers_elect_a_leader_and_answer_a_client_at_any_distance(round_trip_ms: float):
    cluster = Cluster(**far_apart(round_trip_ms))  # warnings are errors
    assert cluster.client().set("x", 1)


def test_defaults_return_when_their_cause_is_gone():
    config = Config(reads="lease", **far_apart(320))
    assert config.replace(reads="read index", regions={}, round_trips_ms={}) == Config()


def test_a_longer_heartbeat_keeps_the_timeout_that_allows_it():
    config = Config(**far_apart(320))
    assert config.replace(heartbeat_ms=200).election_timeout_ms == config.election_timeout_ms


def test_a_handwritten_scenario_gets_the_same_defaults():
    text = """{"format": "raftlab scenario", "version": 4, "scenario": {"size": 1, "seed": 1,
        "config": {"reads": "lease", "regions": [["a", ["S1"]]]}}}"""
    assert Scenario.from_json(text).config == Config(reads="lease", regions={"a": ["S1"]})
