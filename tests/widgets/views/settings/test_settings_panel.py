"""The settings panel: dials, switches, "what if" and a new run."""

from random import Random

import pytest
from helpers.waiting import wait_until

from raftcore import PRODUCTION, Cluster, Config, diff
from raftcore.course import CHALLENGES, ChallengeSpec, verify
from raftcore.narration import narrate
from raftcore.vocabulary.actions import EXTENSION_NAMES
from widgets import Lab, Replay
from widgets.course import Challenge
from widgets.views.settings.settings_panel import SettingsPanel
from widgets.views.settings.timing import timing_requirement_text


def click(lab, command):
    panel = SettingsPanel().follow(lab._player)
    panel._handle(command)
    wait_until(lambda: lab._player._forks.builder is None)
    return panel


def what_if(**settings):
    return {"type": "WhatIf", "change": {"type": "SetConfig", **settings}}


@pytest.mark.parametrize(
    "delay_ms, said, alarming",
    [
        ((10, 20), "as §5.6 requires", False),
        ((10, 40), "Expect unnecessary elections", True),
        ((80, 90), "Elections may fail", True),
    ],
)
def test_a_round_trip_must_be_much_shorter_than_the_election_timeout(delay_ms, said, alarming):
    text, warns = timing_requirement_text(Config(delay_ms=delay_ms))

    assert said in text
    assert warns == alarming


@pytest.mark.parametrize("seed", range(4))
def test_a_dial_keeps_what_was_set_for_one_link(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    slow, lossy = random.sample([("S1", "S2"), ("S2", "S1"), ("C1", "S3"), ("S3", "S2")], 2)
    cluster.set_link(*slow, delay_ms=120)
    cluster.set_link(*lossy, loss=0.5)
    with Lab(cluster, playing=False) as lab:
        cluster.run_for(10)
        panel = SettingsPanel().follow(lab._player)
        for change in random.sample([{"delay_ms": [30, 40]}, {"loss": 0.1}], 2):
            panel._handle({"type": "SetConfig", **change})
            text = narrate(cluster.trace, len(cluster.trace)).text
            assert text.startswith("From now on: ")
            assert "of its own keeps it" in text
        links = cluster.view.links
        assert (links[slow].delay_ms, links[slow].loss) == ((120, 120), 0.1)
        assert (links[lossy].delay_ms, links[lossy].loss) == ((30, 40), 0.5)
        lab.undo()
        assert cluster.view.links[slow].delay_ms == (120, 120)
        assert (cluster.view.config.delay_ms == (30, 40)) != (cluster.view.config.loss == 0.1)


@pytest.mark.parametrize("name", EXTENSION_NAMES)
def test_each_switch_is_shown_told_and_undone_by_itself(name):
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(500)
    first_config = cluster.config
    was_on = getattr(first_config, name)
    with Lab(cluster, playing=False) as lab:
        for is_on in (not was_on, was_on):
            panel = click(lab, {"type": "SetConfig", name: is_on})
            lab._player.flush()
            assert panel.state["extensions"][name] is is_on
            assert cluster.config == first_config.replace(**{name: is_on})
            text = narrate(cluster.trace, len(cluster.trace)).text
            assert f"{EXTENSION_NAMES[name]} {'on' if is_on else 'off'}" in text
        lab.undo()
        assert getattr(cluster.config, name) is not was_on


@pytest.mark.parametrize("at_ms", [300, 600])
@pytest.mark.parametrize("is_recording", [False, True])
def test_what_if_changes_only_a_fork_at_the_moment_shown_and_plays_both(at_ms, is_recording):
    cluster = Cluster(size=3, seed=1)
    cluster.set_link("S1", "S2", delay_ms=40)
    cluster.run_for(600)
    with Replay(cluster.recording) if is_recording else Lab(cluster, playing=False) as lab:
        lab.show(lab.run, at_ms, playing=False)
        lab.speed = 1
        click(lab, what_if(pre_vote=True) if at_ms == 300 else what_if(delay_ms=[1, 2]))
        wait_until(lambda: lab.playing and lab.shown_ms > 700)
        lab.pause()
        original, fork = lab.runs
        assert fork is lab.run
        assert lab._player.playhead.is_comparing
        assert original.config == Config()
        assert fork.config == (Config(pre_vote=True) if at_ms == 300 else Config(delay_ms=(1, 2)))
        assert fork.view.links["S1", "S2"].delay_ms == (40, 40)
        assert diff(original, fork).at_ms == at_ms
        assert is_recording or original.now_ms > 700


@pytest.mark.parametrize("is_recording", [False, True])
def test_the_two_runs_of_a_what_if_in_the_past_differ_only_in_the_setting(is_recording):
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(600)
    cluster.crash("S1")
    cluster.run_for(100)
    with Replay(cluster.recording) if is_recording else Lab(cluster, playing=False) as lab:
        lab.show(lab.run, 500, playing=False)
        lab.speed = 1
        click(lab, what_if(check_quorum=True))
        wait_until(lambda: lab.playing and lab.shown_ms > 700)
        lab.pause()
        left, right = (moment.view for moment in lab._player.playhead.moments)
        assert (left.config, right.config) == (Config(check_quorum=True), Config())
        assert left.servers["S1"].alive
        assert right.servers["S1"].alive
        assert not lab.runs[0].view.servers["S1"].alive


def put(store, key, value):
    store[key] = value


def test_a_new_run_has_the_settings_and_the_commands_of_the_present_one():
    cluster = Cluster(size=5, seed=3, commands=[put])
    cluster.run_for(500)
    cluster.set_config(check_quorum=True, loss=0.01)
    with Lab(cluster, playing=False) as lab:
        click(lab, {"type": "NewRun", "size": 3})
        assert lab.playing
        lab.pause()
        assert [len(run.server_ids) for run in lab.runs] == [5, 3]
        assert cluster.scenario.config == Config(check_quorum=True, loss=0.01)
        cluster.submit("PUT x 1").result()
        click(lab, {"type": "NewRun", "size": 10})
        assert "9" in lab.notice
        assert len(lab.runs) == 2


def test_the_guard_of_lease_reads_is_fixed_with_its_reason():
    for settings, is_fixed in (({"reads": "lease"}, True), ({"config": PRODUCTION}, False)):
        with Lab(Cluster(size=3, **settings), playing=False) as lab:
            panel = SettingsPanel().follow(lab._player)
            assert ("lease" in panel.state["guard_refusal"]) is is_fixed
            lab.cluster.start_workload(requests=["GET x lease"])
            lab._player.flush()
            assert "lease" in panel.state["guard_refusal"]
            lab.cluster.stop_workload()
            lab._player.flush()
            assert ("lease" in panel.state["guard_refusal"]) is is_fixed


OWN_CHALLENGE = ChallengeSpec(
    start=lambda seed: Cluster(size=3, seed=seed),
    goal="Wait for a leader.",
    solved=lambda view: view.leader is not None,
)


@pytest.mark.parametrize("spec", [CHALLENGES["Fast failover"], OWN_CHALLENGE])
@pytest.mark.parametrize("change", [{"check_quorum": False}, {"snapshot_every": 5, "loss": 0.0}])
def test_a_challenge_that_allows_the_timing_allows_no_switch(spec, change):
    with Challenge(spec) as lab:
        assert SettingsPanel().follow(lab._player).state["is_challenge"]
        lab.cluster.set_config(heartbeat_ms=40)
        assert "Not allowed" not in verify(lab.cluster, spec).text
        lab.cluster.set_config(**change)
        lab.cluster.run_for(1_000)
        shown = lab._panel.is_solved(lab._player.playhead.moments[0])
        judgement = verify(lab.cluster, spec)
        assert not shown
        assert not judgement.solved
        assert "Not allowed here: switch" in judgement.text
