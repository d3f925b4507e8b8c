"""Every later release reads the files that 2.0.0 wrote. Never regenerate them.

They use what 2.0.0 added: a leader that goes back one entry at a time, a workload with
`shares_keys` and `sticky_reads`, and one that leaves the number of its clients open.
"""

from itertools import pairwise
from pathlib import Path

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers

FILES = Path(__file__).parent / "written_by_2.0.0"


def scripted_run() -> Cluster:
    """The calls behind the recording, the scenario, the link and the answer."""
    logs = {"S1": [1, 1, 1, 1], "S2": [1, 2, 2, 2], "S3": [1, 2, 2, 2]}
    cluster = Cluster(logs=logs, seed=7, fast_backtracking=False, reads="stale")
    cluster.run_until_elected()
    cluster.run_for(400)
    cluster.client().set("order:1", "paid")
    cluster.start_workload(rate=40, keys=1, shares_keys=True, sticky_reads=True)
    cluster.run_for(600)
    return cluster


def test_the_same_seed_and_calls_give_the_recording_the_scenario_and_the_link() -> None:
    cluster = scripted_run()
    run = Recording.load(FILES / "run.parquet")
    link = (FILES / "link.txt").read_text(encoding="utf-8").strip()
    assert diff(cluster, run) is None
    assert diff(cluster, Cluster.from_url(link)) is None
    assert Scenario.load(FILES / "scenario.json") == cluster.scenario == run.scenario


def test_the_leader_goes_back_one_entry_for_each_refusal() -> None:
    progress = Recording.load(FILES / "run.parquet").progress
    next_indexes = progress.query("follower == 'S1'")["next_index"]
    assert [before - after for before, after in pairwise(next_indexes) if after < before] == [1] * 3


def test_the_workload_shares_the_key_of_the_client() -> None:
    run = Recording.load(FILES / "run.parquet")
    assert set(run.operations["key"].dropna()) == {"order:1"}
    assert run.parameters["workload_shares_keys"]
    assert run.parameters["workload_sticky_reads"]


def test_the_answer_keeps_its_score_and_its_scenario() -> None:
    assert score(FILES / "answers.json").right == 1
    (answer,) = load_answers(FILES / "answers.json")
    assert answer.scenario == scripted_run().scenario
