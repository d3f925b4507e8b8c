"""Undo takes back one gesture and nothing else, wherever the run came from."""

from pathlib import Path

import pytest

from raftcore import Cluster, ControlError, Recording, Scenario, ServerNotFound
from raftcore.actions import Crash, Restart, SetLink
from raftcore.course import CHALLENGES
from raftcore.recipes import RECIPES
from widgets import Lab

PLAN = (Crash(300, "S3"), Crash(1_000, "S1"), Restart(1_200, "S1"))


def loaded() -> Cluster:
    cluster = Cluster.from_scenario(Scenario(size=3, seed=1, actions=PLAN))
    cluster.run_to(500)
    return cluster


def scheduled() -> Cluster:
    cluster = Cluster(size=3)
    for action in PLAN:
        cluster.act(action)
    cluster.run_to(500)
    return cluster


SOURCES = {
    "scenario": loaded,
    "link": lambda: Cluster.from_url(scheduled().to_url("https://example.org")),
    "fork": lambda: scheduled().fork(),
    "challenge": lambda: CHALLENGES["Fast failover"].start(1),
    **{name: recipe.cluster for name, recipe in RECIPES.items()},
}


@pytest.mark.parametrize("source", SOURCES)
def test_actions_that_are_undone_leave_the_run_as_it_was(source: str):
    cluster, untouched = SOURCES[source](), SOURCES[source]()
    with Lab(cluster, playing=False) as lab:
        cluster.isolate("S1")
        cluster.run_for(1)
        cluster.isolate("S2")
        lab.undo()
        lab.undo()
    for run in (cluster, untouched):
        run.run_for(1_000)
    assert cluster.scenario == untouched.scenario
    assert cluster.totals == untouched.totals


def test_undo_in_the_past_keeps_the_later_actions(tmp_path: Path, subtests: pytest.Subtests):
    by_hand = Cluster(size=3)
    for action in PLAN:
        by_hand.run_to(action.at_ms)
        by_hand.act(action)
    with pytest.raises(ControlError):
        by_hand.crash("S3")
    by_hand.recording.save(tmp_path / "run.parquet")
    link = Cluster.from_url(by_hand.to_url("https://example.org"))
    runs = {
        "file": Recording.load(tmp_path / "run.parquet"),
        "recording of a fork": by_hand.fork().recording,
        "link": link,
        "cluster": by_hand,
    }
    for case, run in runs.items():
        with subtests.test(case), Lab(run, playing=False) as lab:
            lab.shown_ms = 500
            lab.undo()
            branch = lab._player.playhead.main.branch
            name = branch.name
            lab.cluster.run_to(1_500)
            assert lab.cluster.scenario.actions == PLAN[1:]
            assert branch.name == name


def test_undo_restores_an_action_that_the_gesture_had_made_impossible():
    cluster = loaded()
    cluster.crash("S1")
    with pytest.raises(ControlError):
        cluster.run_to(1_100)
    with Lab(cluster, playing=False) as lab:
        lab.undo()
    cluster.run_to(1_500)
    assert cluster.scenario.actions == PLAN


def test_undo_takes_back_the_part_of_a_gesture_that_is_still_to_come():
    flap = (SetLink(100, "S1", "S2", up=False), SetLink(200, "S1", "S2", up=True))
    scenario = Scenario(size=3, seed=1, actions=(*flap, *PLAN), gestures=(0, 0, 1, 2, 3))
    cluster = Cluster.from_scenario(scenario)
    cluster.run_to(150)
    with Lab(cluster, playing=False) as lab:
        lab.undo()
    cluster.run_to(1_500)
    assert cluster.scenario.actions == PLAN


def test_a_fork_drops_the_rest_of_a_scenario():
    fork = loaded().fork()
    fork.run_to(1_500)
    assert fork.scenario.actions == PLAN[:1]


def test_a_later_action_that_needed_the_gesture_is_refused_at_its_time(
    tmp_path: Path, subtests: pytest.Subtests
):
    cluster = Cluster(size=3)
    cluster.run_to(100)
    cluster.create_server()
    cluster.run_to(300)
    cluster.crash("S4")
    cluster.crash("S3")
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (Recording.load(tmp_path / "run.parquet"), cluster):
        with subtests.test(type(run).__name__), Lab(run, playing=False) as lab:
            lab.shown_ms = 200
            lab.undo()
            with pytest.raises(ServerNotFound):
                lab.cluster.run_to(400)
            lab.cluster.run_to(400)
            assert lab.cluster.scenario.actions == (Crash(300, "S3"),)


def test_undo_does_not_repeat_the_random_numbers_of_the_writes_that_it_keeps():
    cluster = Cluster(size=3)
    client = cluster.client()
    cluster.run_to(100)
    cluster.crash("S3")
    cluster.run_to(500)
    ticket = client.random.random()
    client.set("ticket", ticket)
    with Lab(cluster, playing=False) as lab:
        lab.shown_ms = 200
        lab.undo()
    cluster.run_to(2_000)
    assert client.get("ticket") == ticket
    assert client.random.random() != ticket


@pytest.mark.parametrize("source", [loaded, scheduled])
def test_the_error_names_a_planned_action_that_has_become_impossible(source):
    cluster = source()
    cluster.crash("S1")
    with pytest.raises(ControlError, match=r"Crash.*1,?000"):
        cluster.run_to(1_500)
