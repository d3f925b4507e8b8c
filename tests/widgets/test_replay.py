"""The lab on a recording."""

from pathlib import Path

import pytest
from helpers.mentions import Mentions
from helpers.waiting import wait_until

from raftcore import Cluster, Rules
from raftcore.errors import ConfigError, ControlError
from raftcore.recording import Recording
from widgets import Lab, Replay
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(1_000)
    cluster.crash("S1")
    cluster.run_for(1_000)
    return cluster


@pytest.fixture
def recording(cluster: Cluster, tmp_path: Path) -> Recording:
    path = tmp_path / "run.parquet"
    cluster.recording.save(path)
    return Recording.load(path)


def test_a_replay_plays_from_the_beginning_to_the_end_and_pauses(recording: Recording):
    with Replay(recording) as lab:
        head = lab._player.playhead
        assert head.shown_ms < 500
        lab.speed = 10
        wait_until(lambda: not lab.playing)
        assert (head.shown_ms, lab.notice) == (2_000, "")
        assert head.view.servers["S1"].alive is False


def test_each_moment_of_a_replay_equals_that_of_the_run(cluster: Cluster, recording: Recording):
    with Replay(recording) as lab:
        lab.pause()
        for at_ms in (1_500, 20, 999):
            handle_command(lab._player, {"type": "GoToTime", "at_ms": at_ms})
            assert lab._player.playhead.view == cluster.trace.view_at(at_ms)
        assert "999 ms" in lab.picture().data


def test_an_action_in_a_replay_is_taken_in_a_fork(recording: Recording):
    before = recording.trace.to_bytes()
    with Replay(recording) as lab:
        lab.pause()
        player = Player.of(recording)
        handle_command(player, {"type": "GoToEnd"})
        handle_command(player, {"type": "Restart", "server": "S1"})
        assert player.fork_prompt == Mentions("recording … 2,000 ms … Fork … restart S1")
        with pytest.raises(ControlError, match="this is a recording"):
            lab.cluster.restart("S1")
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: player.playhead.is_comparing and lab.cluster.view.servers["S1"].alive)
        assert list(lab.cluster.trace[: len(recording.trace)]) == list(recording.trace)
        lab.speed = 1
        lab.play()
        wait_until(lambda: lab.cluster.now_ms > 2_050)
    assert recording.trace.to_bytes() == before


def test_a_recording_with_rules_that_cannot_be_imported_can_be_replayed_and_not_forked(
    tmp_path: Path,
):
    def mine(me, request):
        return Rules().answer_request_vote(me, request)

    cluster = Cluster(size=3, seed=2, rules=Rules(answer_request_vote=mine))
    cluster.run_for(500)
    cluster.recording.save(tmp_path / "run.parquet")
    with Replay(Recording.load(tmp_path / "run.parquet")) as lab:
        handle_command(lab._player, {"type": "ForkRun"})
        assert "Cluster.from_scenario(scenario, rules=Rules(" in lab.notice
        assert lab.playing


def test_the_recording_of_a_cluster_can_be_replayed_while_its_lab_plays(cluster: Cluster):
    with Lab(cluster) as live, Replay(cluster) as replay:
        assert (live.run, replay.run) == (cluster, cluster.recording)
        assert replay._player.playhead.shown_ms < 1_000 < live._player.playhead.shown_ms
        assert live.playing


@pytest.mark.parametrize("what", [None, "run.parquet", 7, []])
def test_anything_but_a_run_is_refused(what: object):
    with pytest.raises(ConfigError, match=r"replayed.*recording.*cluster"):
        Replay(what)  # type: ignore[arg-type]  # wrong on purpose
