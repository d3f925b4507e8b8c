"""Every later 1.x reads the files that 1.1.0 wrote, and gives the same runs. Never regenerate them.

The recordings, scenarios, links and answers use the fields that 1.1.0 added.
"""

from pathlib import Path

import pytest

from raftcore import PRODUCTION, Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.1.0"


def scripted_run() -> Cluster:
    """The calls behind run.parquet, scenario.json and link.txt."""
    cluster = Cluster(size=3, seed=7, snapshot_every=8)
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
