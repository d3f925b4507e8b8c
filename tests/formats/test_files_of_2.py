"""Every later release reads the files that 2.0.0 and its successors wrote. Never regenerate them.

Each release has a function with the calls behind its recording, scenario, link and answer.
"""

from itertools import pairwise
from pathlib import Path

import pytest

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.cluster.api.shared_run import SharedRun
from raftcore.course import score, verify
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.course.student_seed import student_seed
from raftcore.formats.migrations.scenarios import with_former_snapshots


def run_of_2_0() -> Cluster:
    """A leader that goes back one entry at a time, and a workload with its new settings."""
    logs = {"S1": [1, 1, 1, 1], "S2": [1, 2, 2, 2], "S3": [1, 2, 2, 2]}
    cluster = Cluster(logs=logs, seed=7, fast_backtracking=False, reads="stale")
    cluster.run_until_elected()
    cluster.run_for(400)
    cluster.client().set("order:1", "paid")
    cluster.start_workload(rate=40, keys=1, shares_keys=True, sticky_reads=True)
    cluster.run_for(600)
    return cluster


def run_of_2_1() -> Cluster:
    """The guard that comes with pre-vote, an unsent command, and links and messages by name."""
    cluster = Cluster(size=3, seed=7, pre_vote=True, client_limit_ms=400)
    cluster.set_link("S3", delay_ms=30)
    leader = cluster.run_until_converged()
    follower = cluster.followers[0]
    cluster.cut(leader, follower)
    cluster.partition(["C1"], cluster.server_ids)
    cluster.submit("SET city Oslo", client="C1")
    cluster.run_for(700)
    cluster.heal()
    cluster.run_until(lambda: is_in_flight(cluster, leader, follower))
    cluster.release_message(leader, follower)
    cluster.client("C2").set("city", "Bern")
    cluster.run_for(200)
    return cluster


def run_of_2_2() -> Cluster:
    """Every extension is switched, and a snapshot goes to a follower that does not answer."""
    cluster = Cluster(size=3, seed=7)
    cluster.client().set("city", "Oslo")
    follower = cluster.followers[0]
    cluster.set_config(pre_vote=True, check_quorum=True, fast_backtracking=False, snapshot_every=4)
    cluster.isolate(follower)
    for number in range(10):
        cluster.client().set("stock", number)
    cluster.run_for(600)
    cluster.set_config(leader_guard=False)
    cluster.heal()
    cluster.run_until_converged()
    return cluster


def is_in_flight(cluster: Cluster, source: str, target: str) -> bool:
    messages = cluster.view.messages.values()
    return any((message.source, message.target) == (source, target) for message in messages)


SCRIPTED_RUNS = {"2.0.0": run_of_2_0, "2.1.0": run_of_2_1, "2.2.0": run_of_2_2}
every_release = pytest.mark.parametrize("release", SCRIPTED_RUNS)


def file_of(release: str, name: str) -> Path:
    return Path(__file__).with_name(f"written_by_{release}") / name


def as_opened(release: str, scenario: Scenario) -> Scenario:
    return with_former_snapshots(scenario) if release in ("2.0.0", "2.1.0") else scenario


@every_release
def test_the_same_seed_and_calls_give_the_recording_the_scenario_and_the_link(release: str) -> None:
    cluster = SCRIPTED_RUNS[release]()
    run = Recording.load(file_of(release, "run.parquet"))
    link = file_of(release, "link.txt").read_text(encoding="utf-8").strip()
    assert diff(cluster, run) is None
    assert diff(cluster, Cluster.from_url(link)) is None
    assert cluster.scenario == run.scenario
    assert Scenario.load(file_of(release, "scenario.json")) == as_opened(release, run.scenario)


@every_release
def test_the_answer_keeps_its_score_and_its_scenario(release: str) -> None:
    file = file_of(release, "answers.json")
    assert score(file).right == 1
    (answer,) = load_answers(file)
    assert answer.scenario == as_opened(release, SCRIPTED_RUNS[release]().scenario)


def test_the_leader_goes_back_one_entry_for_each_refusal() -> None:
    progress = Recording.load(file_of("2.0.0", "run.parquet")).progress
    next_indexes = progress.query("follower == 'S1'")["next_index"]
    assert [before - after for before, after in pairwise(next_indexes) if after < before] == [1] * 3


def test_the_workload_shares_the_key_of_the_client() -> None:
    run = Recording.load(file_of("2.0.0", "run.parquet"))
    assert set(run.operations["key"].dropna()) == {"order:1"}
    assert run.parameters["workload_shares_keys"]
    assert run.parameters["workload_sticky_reads"]


def test_the_command_of_a_client_that_was_cut_off_is_unsent() -> None:
    operations = Recording.load(file_of("2.1.0", "run.parquet")).operations
    assert dict(operations[["client", "outcome"]].values) == {"C1": "unsent", "C2": "ok"}


def test_the_switches_and_the_hidden_fates_are_kept() -> None:
    link = file_of("2.2.0", "link.txt").read_text(encoding="utf-8").strip()
    assert SharedRun.read(link).hide_fates
    config = Cluster.from_url(link).config
    assert (config.pre_vote, config.check_quorum, config.overload_protection) == (True, True, True)
    assert (config.leader_guard, config.fast_backtracking) == (False, False)
    assert config.snapshot_every == 4
    messages = Recording.load(file_of("2.2.0", "run.parquet")).messages
    assert {"InstallSnapshot", "PreVote"} <= set(messages["kind"])


def test_a_solved_challenge_keeps_its_points_and_is_not_overwritten(tmp_path: Path) -> None:
    file = file_of("2.1.0", "challenge.parquet").copy_into(tmp_path)
    with pytest.raises(FileExistsError):
        Cluster().recording.save(file)
    judgement = verify(Recording.load(file), "Two leaders", student_seed("ada", "Two leaders"))
    assert (judgement.solved, judgement.points, judgement.differs) == (True, 10, False)
