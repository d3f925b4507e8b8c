"""The files that 1.4.0 wrote still open. Never regenerate them.

That release added no field to its files. They come from the forms that it began to accept: one
number as a delay, logs with commas or in a list, and a list of servers to crash or restart.
"""

from pathlib import Path

import pytest

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.4.0"


def scripted_run() -> Cluster:
    """The calls behind the recording, the scenario, the link and the first answer."""
    cluster = Cluster(size=5, seed=7, delay_ms=5, logs={"S1": "1, 1, 2", "S2": [1, 1]})
    cluster.time_out("S1")
    cluster.crash(["S4", "S5"])
    cluster.client().set("city", "Tromsø")
    cluster.restart(["S4", "S5"])
    cluster.run_for(500)
    cluster.crash("S1")
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def test_the_recording_has_its_constant_delay_logs_and_crashes(run: Recording) -> None:
    assert run.scenario.config.delay_ms == (5, 5)
    assert list(run.entries["term"].head(3)) == [1, 1, 2]
    assert list(run.faults["servers"]) == ["S4", "S5", "S1"]


def test_the_same_seed_and_calls_give_the_recording_and_the_scenario(run: Recording) -> None:
    cluster = scripted_run()
    assert diff(cluster, run) is None
    assert Scenario.load(FILES / "scenario.json") == cluster.scenario == run.scenario


def test_the_link_repeats_the_run(run: Recording) -> None:
    link = (FILES / "link.txt").read_text(encoding="utf-8").strip()
    assert diff(Cluster.from_url(link), run) is None


def test_the_answers_keep_their_score_and_their_runs() -> None:
    assert score(FILES / "answers.json").right == 2
    scripted_answer, student_answer = load_answers(FILES / "answers.json")
    assert scripted_answer.scenario == scripted_run().scenario
    assert student_answer.digest == run_digest(student_answer.restore().run.trace)
