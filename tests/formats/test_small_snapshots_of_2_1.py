"""Up to 2.1.0, every heartbeat repeated a small snapshot. Its files still give their runs."""

from pathlib import Path

import pytest

from raftcore import Cluster, Config, Recording, Scenario, diff
from raftcore.course import score, verify
from raftcore.course.challenges.verify import continued_run, find_challenge
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.course.student_seed import student_seed
from raftcore.trace.identity import run_digest
from raftcore.vocabulary.commands import Cas

FILES = Path(__file__).with_name("written_by_2.1.0") / "snapshots"
RUNS = ["on_request", "every_5", "workload", "large_chunks"]
"""In each, a follower is down while the leader takes a snapshot, and then restarts."""


@pytest.mark.parametrize("name", RUNS)
def test_the_scenario_the_link_and_the_recording_repeat_the_run(name):
    run = Recording.load(FILES / f"{name}.parquet")
    assert "InstallSnapshot" in set(run.messages["kind"])
    for scenario in (Scenario.load(FILES / f"{name}.json"), run.scenario):
        saved_again = Scenario.from_json(scenario.to_json())
        cluster = Cluster.from_scenario(saved_again)
        cluster.run_to(run.now_ms)
        assert diff(cluster, run) is None
    link = (FILES / f"{name}.txt").read_text(encoding="utf-8")
    assert diff(Cluster.from_url(link), run) is None


@pytest.mark.parametrize("name", RUNS)
def test_the_same_actions_send_fewer_snapshots_today(name):
    old_run = Recording.load(FILES / f"{name}.parquet")
    scenario = old_run.scenario
    cluster = Cluster(3, scenario.seed, scenario.config.replace(overload_protection=True))
    for action in scenario.actions:
        cluster.act(action)
    cluster.run_to(old_run.now_ms)
    for run in (cluster, Cluster.from_url(cluster.to_url("https://example.org"))):
        assert run.config.overload_protection
        assert snapshot_bytes(run.recording) < snapshot_bytes(old_run)


def snapshot_bytes(run):
    return run.messages.query("kind == 'InstallSnapshot'")["size_bytes"].sum()


def test_a_file_without_snapshots_keeps_its_settings():
    config = Config(pre_vote=True, client_limit_ms=400)
    assert Scenario.load(FILES.with_name("scenario.json")).config == config
    assert Recording.load(FILES.with_name("run.parquet")).config == config


def test_right_answers_keep_their_points_and_wrong_ones_stay_final():
    answers = score(FILES / "answers.json").answers
    assert [answer.problem for answer in answers] == [""] * len(answers)
    saved_answers = load_answers(FILES / "answers.json")
    assert [answer.is_right for answer in answers] == [saved.was_right for saved in saved_answers]
    for saved in saved_answers:
        if not saved.was_right:
            assert run_digest(saved.restore().run.trace) == saved.digest


@pytest.mark.parametrize("name", ["Too far behind", "Interrupted snapshot"])
def test_a_solved_challenge_keeps_its_points_and_continues(name):
    run = Recording.load(FILES / f"{name.replace(' ', '_').lower()}.parquet")
    judgement = verify(run, name, student_seed("ada", name))
    assert (judgement.solved, judgement.points, judgement.differs) == (True, 10, False)
    assert diff(continued_run(run, find_challenge(name)), run) is None


def many_commands(cluster):
    for _ in range(1_000):
        cluster.submit("SET x 1")
    cluster.run_for(10_000)


def many_elections(cluster):
    for _ in range(1_000):
        cluster.time_out(cluster.followers[0])
        cluster.run_for(20)


def large_values(cluster):
    for _ in range(9):
        cluster.submit(Cas("x", "a" * 1_000_000, "b" * 1_000_000))


def retried_commands(cluster):
    leader = cluster.leader
    for follower in cluster.followers:
        cluster.set_link(follower, leader, up=False)
    for number in range(1, 41):
        cluster.submit("SET x 1", client=f"C{number}", through=leader)
    cluster.run_for(9_000)
    cluster.heal()


@pytest.mark.parametrize("act", [many_commands, many_elections, large_values, retried_commands])
def test_a_scenario_that_reaches_a_snapshot_by_default_keeps_the_former_way(act):
    cluster = Cluster(size=3, seed=1, delay_ms=1, client_sessions=False, checks=False)
    cluster.run_until_converged()
    act(cluster)
    cluster.run_for(1_000)
    assert any(server.snapshot_index for server in cluster.servers.values())
    old_text = cluster.scenario.to_json().replace('"version": 7', '"version": 6')
    assert not Scenario.from_json(old_text).config.overload_protection
