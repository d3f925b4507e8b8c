"""Forks are made in portions, while the lab continues."""

import sys

import pytest
from helpers.in_memory_source import InMemorySource
from helpers.mentions import Mentions
from helpers.playheads import forked
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.cluster.engine import run_progress
from raftcore.errors import ControlError
from raftcore.recording import Recording
from raftcore.vocabulary.actions import Crash, Restart
from widgets import Lab
from widgets.play import schedule
from widgets.play.branch import Branch
from widgets.play.forks import ForkBuilder, Forks
from widgets.play.frame import Frame, LabState
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.status.status_line import status_state


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(900)
    cluster.crash("S1")
    cluster.run_for(1_100)
    return cluster


@pytest.mark.parametrize("at_ms", [0.0, 50.0, 900.0, 2_000.0])
def test_a_fork_made_in_portions_has_the_same_trace_to_the_byte(
    cluster: Cluster, at_ms: float, subtests: pytest.Subtests
):
    for run in (cluster, Recording(InMemorySource(cluster.trace, cluster.scenario))):
        with subtests.test(type(run).__name__):
            fork, portions = ForkBuilder(Branch(1, run), at_ms), 1
            while not fork.advance(0.0):
                portions += 1
            assert portions == max(1, at_ms // 100 + (at_ms % 100 > 0))
            assert fork.cluster.trace.to_bytes() == cluster.fork(at_ms).trace.to_bytes()
            assert fork.cluster.now_ms == at_ms


def test_the_progress_of_a_fork_has_a_text(cluster: Cluster):
    fork = ForkBuilder(Branch(1, cluster), 2_000.0)
    for _ in range(5):
        assert not fork.advance(0.0)
    assert (fork.progress.done, fork.progress.text) == (0.25, Mentions("2,000 ms … 25 %"))


def test_undo_in_a_cell_shows_the_progress_of_the_whole_replay(monkeypatch, capsys):
    cluster = Cluster(size=3, seed=2, checks="full")
    cluster.start_workload(rate=40)
    cluster.run_for(7_000)
    cluster.crash("S1")
    monkeypatch.setattr(run_progress, "QUIET_S", 0.0)
    monkeypatch.setattr(sys, "ps1", ">>> ", raising=False)
    with Lab(cluster, playing=False) as lab:
        lab.undo()
    assert "of 7.0 s" in capsys.readouterr().out


def fork_done(player: Player) -> float:
    """The share of the past that the fork under way has executed."""
    progress = player.lab_state(player.playhead.moments).fork_progress
    return progress.done if progress else 0.0


@pytest.fixture
def slow(monkeypatch):
    """The fork of a very long run: it is never complete."""
    real = ForkBuilder.advance
    monkeypatch.setattr(ForkBuilder, "advance", lambda fork, _real_s: real(fork, 0.0) and False)


def test_the_lab_continues_while_a_fork_is_made_and_the_fork_can_be_cancelled(
    cluster: Cluster, slow
):
    with Lab(cluster) as lab:
        lab.speed = 1
        player = Player.of(cluster)
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: fork_done(player) > 0.9)
        began_ms = cluster.now_ms
        wait_until(lambda: cluster.now_ms > began_ms)
        handle_command(player, {"type": "ForkRun"})
        assert player.notice == Mentions("fork … wait")
        handle_command(player, {"type": "CancelFork"})
        assert player.lab_state(player.playhead.moments).fork_progress is None
        handle_command(player, {"type": "PauseRun"})
        handle_command(player, {"type": "GoToTime", "at_ms": 500})
        assert (len(player.playhead.branches), player.notice) == (1, "")


def test_an_error_while_a_fork_is_made_becomes_the_notice_and_ends_the_fork(
    cluster: Cluster, monkeypatch
):
    def fails(_fork, _real_s):
        raise ZeroDivisionError("once")

    monkeypatch.setattr(ForkBuilder, "advance", fails)
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: "ZeroDivisionError: once" in lab.notice)
        assert player.lab_state(player.playhead.moments).fork_progress is None
        assert player.playhead.runs == (cluster,)


def test_a_pending_action_is_taken_in_the_fork(cluster: Cluster, monkeypatch):
    monkeypatch.setattr(schedule, "FRAME_INTERVAL_S", 0.001)
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToTime", "at_ms": 500})
        handle_command(player, {"type": "Isolate", "server": "S2"})
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: player.playhead.is_comparing and lab.cluster.scenario.actions)
        assert [type(action).__name__ for action in lab.cluster.scenario.actions] == ["Isolate"]
        assert lab.cluster.scenario.actions[0].at_ms == 500


def test_the_status_line_shows_the_progress_of_a_fork(cluster: Cluster):
    fork = ForkBuilder(Branch(1, cluster), 2_000.0)
    state = status_state(Frame(view=cluster.view, lab=LabState(fork_progress=fork.progress)))
    assert state["forking"] == {"share": 0.0, "text": fork.progress.text}
    assert status_state(Frame(view=cluster.view))["forking"] is None


def branches(lab: Lab) -> list[str]:
    return [branch.name for branch in lab._player.playhead.branches]


def test_each_run_has_its_own_actions_of_the_instant_of_the_fork(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        fork = cluster.fork()
        handle_command(lab._player, {"type": "Isolate", "server": "S2"})
        fork.crash("S3")
        lab.compare(fork)
        assert branches(lab) == ["run 1", "S3 crashed at 2,000 ms"]


def test_undo_takes_back_one_action_after_the_other(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        cluster.cut("S2", "S3")
        handle_command(
            lab._player,
            {
                "type": "TakeActions",
                "what": "stop S2",
                "actions": [{"type": "Isolate", "server": "S2"}, {"type": "Pause", "server": "S2"}],
            },
        )
        ended_ms, links = cluster.now_ms, cluster.view.links
        lab.undo()
        assert lab.cluster.now_ms == ended_ms
        assert not lab.cluster.view.servers["S2"].paused
        assert branches(lab) == ["run 1", "without: stop S2"]
        assert lab._player.confirmation == Mentions("Taken back … stop S2 … run 1")
        lab.undo()
        assert not lab.cluster.view.links
        assert not lab.cluster.view.servers["S1"].alive
        lab.undo()
        assert (lab.cluster.now_ms, lab.cluster.view.servers["S1"].alive) == (900, True)
        assert branches(lab) == ["run 1", "without: crash S1"]
        with pytest.raises(ControlError, match="nothing has been done"):
            lab.undo()
        lab.cluster.crash("S2")
        lab.cluster.run_for(50)
        assert branches(lab) == ["run 1", "S2 crashed at 900 ms"]
        assert lab.runs[0].view.links == links


def test_undo_takes_back_a_command_whose_actions_are_spread_over_time(cluster: Cluster):
    """But not what was scheduled before it."""
    cluster.act(Restart(2_400.0, "S1"))
    down = {"type": "SetLink", "source": "S2", "target": "S3", "up": False}
    with Lab(cluster, playing=False) as lab:
        handle_command(
            lab._player,
            {
                "type": "TakeActions",
                "what": "flap",
                "actions": [down, {**down, "at_ms": 100, "up": True}, {**down, "at_ms": 200}],
            },
        )
        cluster.run_for(150)
        lab.undo()
        assert (branches(lab), lab.cluster.now_ms) == (["run 1", "without: flap"], 2_000)
        lab.cluster.run_for(500)
        assert [type(action) for action in lab.cluster.scenario.actions] == [Crash, Restart]
        assert branches(lab) == ["run 1", "without: flap"]


def test_undo_takes_back_what_was_done_before_a_refusal(cluster: Cluster):
    cut = [{"type": "Isolate", "server": "S2"}, {"type": "Pause", "server": "S3"}]
    with Lab(cluster, playing=False) as lab:
        handle_command(
            lab._player,
            {
                "type": "TakeActions",
                "what": "stop all",
                "actions": [*cut, {"type": "Crash", "server": "S1"}],
            },
        )
        assert "S1" in lab.notice
        lab.undo()
        assert [type(action) for action in lab.cluster.scenario.actions] == [Crash]


def test_undo_does_not_name_a_client_that_did_not_send_the_command(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        for text in ("SET city Rome", "SET town Oslo"):
            handle_command(player, {"type": "SubmitText", "client": "C1", "text": text})
        assert "C2" in cluster.view.pending
        lab.undo()
        assert "SET town Oslo" in player.confirmation
        assert "C1" not in player.confirmation


def test_undo_from_the_browser_continues_the_run_without_the_action(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "Undo"})
        wait_until(lambda: "Taken back: crash S1" in player.confirmation)
        assert lab.cluster.scenario.actions == ()
        assert not player.playhead.is_comparing


def test_a_deleted_run_leaves_without_its_forks(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        head = lab._player.playhead
        for at_ms in (1_500, 1_200):
            head.go_to(at_ms)
            forked(head)
        assert [branch.number for branch in head.branches] == [1, 2, 3]
        handle_command(lab._player, {"type": "DeleteRun", "run": 2})
        assert ([branch.number for branch in head.branches], lab.run, head.is_comparing) == (
            [1, 3],
            cluster,
            False,
        )
        head.go_to(1_200)
        forked(head)
        assert [branch.number for branch in head.branches] == [1, 3, 4]
        handle_command(lab._player, {"type": "DeleteRun", "run": 1})
        assert lab.notice == Mentions("run 1 … can't be deleted")
        handle_command(lab._player, {"type": "DeleteRun", "run": 9})
        assert "choose from 1, 3, 4" in lab.notice


@pytest.mark.parametrize("is_undone", [False, True])
def test_an_action_that_waits_for_a_fork_leaves_with_its_run(cluster: Cluster, is_undone: bool):
    cluster.crash("S2")
    with Lab(cluster, playing=False) as lab:
        player = lab._player
        lab.undo()
        handle_command(player, {"type": "GoToTime", "at_ms": 1_000})
        handle_command(player, {"type": "Crash", "server": "S3"})
        assert player.fork_prompt
        if is_undone:  # the run without both crashes replaces the run without the second
            lab.undo()
        else:
            handle_command(player, {"type": "DeleteRun", "run": 2})
        assert 2 not in [branch.number for branch in player.playhead.branches]
        assert player.fork_prompt == ""


def test_undo_in_a_cell_is_refused_while_a_fork_is_made(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    """It could remove the run that is being forked."""
    monkeypatch.setattr(Forks, "advance", lambda *_: None)
    with Lab(cluster, playing=False) as lab:
        lab._player.fork()
        with pytest.raises(ControlError, match=r"fork .*wait"):
            lab.undo()
