"""The lab on a live cluster: real processes, in real time."""

from pathlib import Path

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.errors import ControlError
from raftcore.live import LiveCluster
from raftcore.recording import Recording
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Append
from widgets import Lab, PlaybackBar, Replay
from widgets.page.html_export import page_html
from widgets.play.player_commands import handle_command
from widgets.views.status.status_line import StatusLine


@pytest.mark.slow
def test_a_lab_drives_a_live_cluster_and_shows_its_past(cluster: LiveCluster):
    wait_until(lambda: cluster.leader)
    first = cluster.leader
    assert first
    with Lab(cluster) as lab:
        player = lab._player
        handle_command(player, {"type": "SubmitText", "client": "C1", "text": "SET lab 1"})
        wait_until(lambda: player.playhead.view.servers[first].encoded_store.get("lab") == "1")

        handle_command(player, {"type": "Crash", "server": first})
        assert not cluster.is_running(first)
        wait_until(lambda: player.playhead.view.leader not in (None, first))

        lab.pause()
        paused_ms = player.playhead.shown_ms
        status = StatusLine(cluster)
        assert status.state["past"]
        assert status.state["text"].startswith(f"Paused at {paused_ms:,.0f} ms: ")
        status.close()
        handle_command(player, {"type": "Restart", "server": first})
        assert cluster.is_running(first)
        assert player.playhead.shown_ms > paused_ms
        assert player.playhead.view.servers[first].alive

        bar = PlaybackBar(cluster)
        assert bar.state["is_real_time"]
        assert "delay" not in bar.state["settings"]  # The links are real.
        handle_command(player, {"type": "GoToTime", "at_ms": paused_ms})
        wait_until(lambda: not bar.state["is_real_time"])
        assert not bar.state["is_repeatable"]  # So Undo is disabled.
        bar.close()
        assert not player.playhead.view.servers[first].alive
        handle_command(player, {"type": "Crash", "server": first})
        assert "Back to now" in lab.notice
        assert cluster.is_running(first)

        handle_command(player, {"type": "GoToEnd"})
        handle_command(player, {"type": "TimeOut", "server": first})
        assert "needs a simulated cluster" in lab.notice
        with pytest.raises(ControlError, match="simulated"):
            cluster.wipe(first)
        for impossible in ("ForkRun", "Undo"):
            handle_command(player, {"type": impossible})
            assert "can't be repeated" in lab.notice
        lab.play()
        wait_until(lambda: player.playhead.view.leader)
        assert player.playhead.moments[0].branch.checker.first_violations == ()
        with pytest.raises(ControlError):
            assert lab.cluster


@pytest.mark.slow
def test_a_recording_keeps_what_clients_did_before_a_cluster_was_reopened(tmp_path: Path):
    for written in ("1", "11"):
        with LiveCluster(size=1, data=tmp_path / "data") as cluster:
            cluster.act_now(Submit(0.0, "C1", Append("x", "1")))
            wait_until(lambda written=written: cluster.servers["S1"].kv_store.get("x") == written)
    assert len(cluster.recording.operations) == 2

    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    with Replay(loaded) as lab:
        handle_command(lab._player, {"type": "ForkRun"})
        assert "can't be repeated" in lab.notice
    with pytest.raises(ControlError, match="can't be repeated"):
        Cluster.from_scenario(loaded.scenario)


@pytest.mark.slow
def test_the_page_of_a_live_run_does_not_claim_that_it_can_be_repeated(cluster: LiveCluster):
    page = page_html(cluster.recording)
    assert "<title>A live Raft run: 3 servers</title>" in page
    assert "<details hidden>" in page
