"""The files that 1.5.0 wrote still open. Never regenerate them.

They use what 1.5.0 added: the setting `no_op`, and more than nine servers.
"""

from pathlib import Path

import pytest

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.5.0"


def scripted_run() -> Cluster:
    """The calls behind the recording, the scenario, the link and the first answer."""
    cluster = Cluster(size=11, seed=7, no_op=False, client_sessions=False)
    cluster.time_out("S10")
    cluster.client().set("city", "Tromsø")
    cluster.run_for(100)
    cluster.crash("S10")
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def test_the_recording_has_eleven_servers_and_only_the_write(run: Recording) -> None:
    assert len(run.server_ids) == 11
    assert list(run.entries["key"]) == ["city"]
    assert list(run.faults["servers"]) == ["S10"]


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
