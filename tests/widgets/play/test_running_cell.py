"""While a cell runs, no click points the user's cluster at another run."""

from collections.abc import Callable
from pathlib import Path
from typing import get_args

import pytest
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.trace.handle import fixed_run
from widgets import Lab, Step, Story
from widgets.course import Challenge, predict
from widgets.jupyter import cell_outputs
from widgets.play import player as player_module
from widgets.play.commands import PlayerCommand, UiCommand
from widgets.play.pacer import start_pacer
from widgets.play.player_commands import handle_command
from widgets.play.playhead import Playhead
from widgets.views.shared_models import heartbeat

ARGUMENTS = {
    "SetSpeed": [{"speed": 1}],
    "GoToTime": [{"at_ms": 100}],
    "GoToEvent": [{"position": 3}],
    "CopyRun": [{"what": "code"}],
    "SelectRun": [{"run": 1}, {"run": 2}, {"run": 3}],
    "AskToDelete": [{"run": 2}],
    "DeleteRun": [{"run": 2}, {"run": 3}],
    "OpenRecipe": [{"name": "Figure 8"}],
    "GoToStep": [{"index": 0, "play": False}],
    "AskAboutEntry": [{"server": "S1", "index": 1}],
    "AskAboutEvent": [{"position": 3}],
    "AskAboutClient": [{"client": "C1"}],
}
CLICKS = [
    {"type": kind.__name__, **arguments}
    for kind in get_args(PlayerCommand)
    for arguments in ARGUMENTS.get(kind.__name__, [{}])
]
REFUSAL = Mentions("can't … cell is running")


@pytest.fixture(autouse=True)
def _the_test_makes_the_ticks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))


def start_cell(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cell_outputs, "is_cell_running", lambda: True)


def finish_cell(monkeypatch: pytest.MonkeyPatch) -> None:
    count = cell_outputs.execution_count()
    monkeypatch.setattr(cell_outputs, "execution_count", lambda: count + 1)


def begin_cell_at_the_switch(monkeypatch: pytest.MonkeyPatch, begin_cell=start_cell) -> None:
    """Let a cell begin as late as possible: after the click has prepared the new run."""
    control = Playhead._control

    def control_late(playhead: Playhead, branch) -> None:
        begin_cell(monkeypatch)
        control(playhead, branch)

    monkeypatch.setattr(Playhead, "_control", control_late)


def state_of(lab: Lab) -> tuple[object, ...]:
    """All that a refused click must leave as it is."""
    player = lab._player
    moments = player.playhead.moments
    lab_state = replace(player.lab_state(moments), notice="")
    return fixed_run(lab.cluster), moments, lab_state


def switches_run(lab: Lab, click: UiCommand) -> bool:
    run_before = fixed_run(lab.cluster)
    handle_command(lab._player, click)
    while lab._player._forks.builder:
        lab._player.tick(woken=False)
    return fixed_run(lab.cluster) is not run_before


def lab_with_three_runs(selected_run: int) -> Lab:
    """Run 1 is a story, and runs 2 and 3 are its forks."""
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    lab = Story("A write", cluster, [Step(cluster.now_ms, "It is done.")]).lab()
    lab.shown_ms = cluster.now_ms
    for next_run in (1, selected_run):
        assert switches_run(lab, {"type": "ForkRun"})
        handle_command(lab._player, {"type": "SelectRun", "run": next_run})
    return lab


def offer_a_fork(lab: Lab) -> None:
    """Play the past, and ask for an action there."""
    lab.shown_ms = lab.cluster.now_ms - 1
    lab.play()
    lab._player.speed = 0.0  # so that a tick does not change the moment
    handle_command(lab._player, {"type": "Crash", "server": "S1"})
    assert lab._player.fork_prompt


CELLS: dict[str, Callable[[pytest.MonkeyPatch], None]] = {
    "made the click wait": lambda _: None,
    "is running": start_cell,
    "starts at the switch": begin_cell_at_the_switch,
    "has run by the switch": lambda monkeypatch: begin_cell_at_the_switch(monkeypatch, finish_cell),
}


@pytest.mark.parametrize("selected_run", [1, 2])
@pytest.mark.parametrize("click", CLICKS, ids=str)
def test_exactly_the_clicks_that_would_switch_the_run_are_refused(
    click: UiCommand, selected_run: int, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, subtests
):
    monkeypatch.chdir(tmp_path)  # for SaveRun
    with lab_with_three_runs(selected_run) as lab:
        offer_a_fork(lab)
        would_switch = switches_run(lab, click)
        run_numbers = [branch.number for branch in lab._player.playhead.branches]

    cells = list(CELLS) if would_switch else ["made the click wait", "is running"]
    for cell in cells:
        with subtests.test(cell), lab_with_three_runs(selected_run) as lab:
            offer_a_fork(lab)
            state_before = state_of(lab)
            mark = {"waited_for_cell": True} if cell == "made the click wait" else {}
            with monkeypatch.context() as cell_patch:
                CELLS[cell](cell_patch)
                assert not switches_run(lab, {**click, **mark})
            assert (lab.notice == REFUSAL) == would_switch
            if would_switch:
                assert state_of(lab) == state_before
                assert switches_run(lab, click)
                assert [branch.number for branch in lab._player.playhead.branches] == run_numbers


@pytest.mark.parametrize("begin_cell", [start_cell, finish_cell])
@pytest.mark.parametrize("click", ["ForkRun", "Undo"])
def test_a_fork_is_given_up_if_a_cell_starts_before_it_is_complete(
    click: str, begin_cell, monkeypatch: pytest.MonkeyPatch
):
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    with Lab(cluster, playing=False) as lab:
        handle_command(lab._player, {"type": click})
        begin_cell(monkeypatch)
        cluster.client().set("color", "green")
        lab._player.tick(woken=False)
        assert (lab.notice, len(lab.runs)) == (REFUSAL, 1)
    assert cluster.client().get("color") == "green"


def test_an_action_that_has_waited_is_taken_and_the_cell_can_undo_it(
    monkeypatch: pytest.MonkeyPatch,
):
    cluster = Cluster(size=3)
    with Lab(cluster, playing=False) as lab:
        handle_command(lab._player, {"type": "Crash", "server": "S1", "waited_for_cell": True})
        assert not cluster.servers["S1"].alive
        start_cell(monkeypatch)
        lab.undo()
        assert cluster.servers["S1"].alive


def test_a_refused_fork_does_not_keep_the_cell_from_undoing(monkeypatch: pytest.MonkeyPatch):
    cluster = Cluster(size=3)
    with Lab(cluster, playing=False) as lab:
        start_cell(monkeypatch)
        cluster.crash("S1")
        handle_command(lab._player, {"type": "ForkRun"})
        lab.undo()
        assert cluster.servers["S1"].alive


@pytest.mark.parametrize("begin_cell", [start_cell, begin_cell_at_the_switch])
def test_a_challenge_does_not_start_again(begin_cell, monkeypatch: pytest.MonkeyPatch):
    with Challenge("Fast failover") as lab:
        lab.play()
        state_before = state_of(lab)
        begin_cell(monkeypatch)
        lab._panel._on_message(None, {"type": "RestartChallenge"}, [])
        assert (lab.notice, state_of(lab)) == (REFUSAL, state_before)


def test_a_prediction_shows_its_continuation_without_switching_the_lab(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    monkeypatch.chdir(tmp_path)
    cluster = Cluster(size=3)
    cluster.crash(cluster.run_until_elected())
    with Lab(cluster, playing=False) as lab:
        widget = predict("Who can win the election?", cluster)
        state_before = state_of(lab)
        start_cell(monkeypatch)
        widget._view._on_message(None, {"type": "ShowContinuation"}, [])
        assert (widget._view.notice, state_of(lab)) == ("", state_before)
        assert isinstance(widget.children[-1], Lab)
        widget.close()


def test_an_action_in_the_past_stays_on_offer_until_the_cell_has_ended(
    monkeypatch: pytest.MonkeyPatch,
):
    with lab_with_three_runs(1) as lab:
        lab.shown_ms = 10
        with monkeypatch.context() as cell_patch:
            start_cell(cell_patch)
            handle_command(lab._player, {"type": "Crash", "server": "S1"})
            assert not switches_run(lab, {"type": "ForkRun"})
        assert switches_run(lab, {"type": "ForkRun"})
        assert not lab.cluster.servers["S1"].alive


def test_a_heartbeat_reports_the_end_of_a_cell_that_jupyterlite_has_not_announced():
    heartbeat().running_cell = "rl-execution-1"
    heartbeat().beat()
    assert not heartbeat().running_cell


def test_a_refused_undo_does_not_advise_a_click_that_would_undo_the_cells_write(monkeypatch):
    with Lab(Cluster(size=3), playing=False) as lab:
        start_cell(monkeypatch)
        handle_command(lab._player, {"type": "Crash", "server": "S1"})
        assert not switches_run(lab, {"type": "Undo"})
        assert lab.notice == Mentions("latest action … the cell's … Restart")
        assert "again" not in lab.notice
