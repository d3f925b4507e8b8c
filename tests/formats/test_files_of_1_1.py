"""The files that 1.1.0 wrote still open, and give the same runs. Never regenerate them.

The recordings, scenarios, links and answers use the fields that 1.1.0 added.
"""

from pathlib import Path
from typing import Any

import pytest

from raftcore import PRODUCTION, Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.1.0"


def scripted_run() -> Cluster:
    """The calls behind run.parquet, scenario.json and link.txt."""
    cluster = Cluster(size=3, seed=7, snapshot_every=8, overload_protection=False)
    first_leader = cluster.run_until_elected()
    cluster.client().set("city", "Tromsø")
    cluster.set_config(heartbeat_ms=40)
    cluster.crash(first_leader)
    cluster.start_workload(clients=2, always_busy=True, value_bytes=20)
    cluster.run_for(1_000)
    cluster.stop_workload()
    cluster.restart(first_leader)
    cluster.add_server()
    cluster.run_for(500)
    return cluster


def random_run() -> Cluster:
    """The calls behind random_link.txt, whose commands, faults and losses follow from the seed."""
    cluster = Cluster(seed=11, config=PRODUCTION, loss=0.05)
    cluster.start_workload()
    cluster.start_nemesis(every_ms=500)
    cluster.run_for(5_000)
    return cluster


def limited_run(**settings: Any) -> Cluster:
    """The calls behind the files whose names begin with "limited"."""
    cluster = Cluster(size=3, seed=7, bandwidth_mbps=0.1, snapshot_every=8, **settings)
    cluster.run_until_elected()
    cluster.set_config(heartbeat_ms=40)
    cluster.start_workload(clients=4, always_busy=True, read_share=0, value_bytes=500)
    cluster.run_for(1_500)
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def open_link(name: str) -> Cluster:
    """Replay a link. This warns if the trace does not match the link's digest."""
    return Cluster.from_url((FILES / name).read_text(encoding="utf-8").strip())


def test_the_recording_has_its_values_and_parameters(run: Recording):
    stores = run.stores_at()
    assert list(stores[stores["key"] == "city"]["value"]) == ["Tromsø"] * 4
    assert run.faults[["kind", "servers"]].values.tolist() == [["crash", "S1"]]
    assert run.parameters["workload_always_busy"]
    assert run.parameters["workload_value_bytes"] == 20


def test_the_scenario_repeats_the_recording(run: Recording):
    scenario = Scenario.load(FILES / "scenario.json")
    assert scenario == run.scenario
    cluster = Cluster.from_scenario(scenario)
    cluster.run_to(run.now_ms)
    assert diff(cluster, run) is None


def test_the_links_repeat_their_runs(run: Recording):
    assert diff(open_link("link.txt"), run) is None
    assert diff(open_link("random_link.txt"), random_run()) is None


def test_the_same_seed_and_calls_give_the_recording(run: Recording):
    cluster = scripted_run()
    assert diff(cluster, run) is None
    assert cluster.scenario == run.scenario


def test_the_answers_keep_their_score():
    answers = score(FILES / "answers.json").answers
    assert [answer.is_right for answer in answers] == [True, False, True, True, True]
    assert [answer.problem for answer in answers] == [""] * 5
    assert score(FILES / "answers.json", student="ada").right == 3


def test_the_answers_keep_their_digests_and_verdicts():
    for answer in load_answers(FILES / "answers.json"):
        prediction = answer.restore()
        assert answer.digest == run_digest(prediction.run.trace)
        assert answer.was_right == prediction.is_right


def test_a_limited_recording_has_no_overload_protection(tmp_path: Path):
    cluster = limited_run(overload_protection=False)
    original = Recording.load(FILES / "limited_run.parquet")
    original.save(tmp_path / "copy.parquet")
    for run in (original, Recording.load(tmp_path / "copy.parquet")):
        assert list(run.trace) == list(cluster.trace)
        assert run.scenario == cluster.scenario
        assert not run.parameters["overload_protection"]
        assert not run.view.config.overload_protection
    assert diff(limited_run(), original) is not None


def test_limited_scenarios_links_and_answers_have_no_overload_protection():
    cluster = limited_run(overload_protection=False)
    assert Scenario.load(FILES / "limited_scenario.json") == cluster.scenario
    assert diff(open_link("limited_link.txt"), cluster) is None
    [answer] = load_answers(FILES / "limited_answers.json")
    assert not answer.scenario.config.overload_protection
    assert answer.restore().is_right


@pytest.mark.parametrize("is_protected", [False, True])
def test_new_files_are_not_mistaken_for_those_of_1_1(is_protected: bool, tmp_path: Path):
    cluster = limited_run(overload_protection=is_protected)
    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    assert run.scenario == cluster.scenario
    assert run.view.config == cluster.config
    assert Scenario.from_json(cluster.scenario.to_json()) == cluster.scenario
    assert Cluster.from_url(cluster.to_url("https://example.org")).config == cluster.config


def test_a_handwritten_scenario_gets_the_default_protection():
    text = """{"format": "raftlab scenario", "version": 3,
        "scenario": {"size": 3, "seed": 1, "config": {"bandwidth_mbps": 1}}}"""
    assert Scenario.from_json(text).config.overload_protection
