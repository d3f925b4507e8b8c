"""A fork of a recording says so if this release gives the run a different past."""

import pytest
from helpers.mentions import Mentions
from helpers.paths import ROOT
from helpers.waiting import wait_until

from raftcore import Cluster, Recording, diff
from widgets import Replay
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


def notice_after_fork(recording: Recording) -> str:
    with Replay(recording) as lab:
        lab.pause()
        player = Player.of(recording)
        handle_command(player, {"type": "GoToEnd"})
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: len(lab.runs) == 2)
        player.flush()
        fork = lab.cluster
        fork.crash("S1")
        difference = player.playhead.first_difference(player.playhead.moments)
        if lab.notice:
            assert difference.at_ms == diff(recording, fork).at_ms < recording.now_ms
        return lab.notice


def test_a_fork_of_a_run_that_was_corrected_has_a_notice():
    with pytest.warns(UserWarning, match="workloads"):
        recording = Recording.load(ROOT / "tests/formats/written_by_0.5.0/workload.parquet")
    assert notice_after_fork(recording) == Mentions("recording … version … differ")


def test_a_fork_of_an_unchanged_run_has_no_notice(tmp_path):
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    cluster.recording.save(tmp_path / "run.parquet")
    assert notice_after_fork(Recording.load(tmp_path / "run.parquet")) == ""
