"""What a player's frames say about its runs, and when its ticks come."""

from collections.abc import Iterator
from contextlib import closing
from types import SimpleNamespace

import pytest
from helpers.frame_list import FrameList

from raftcore import Cluster
from raftcore.staging import cluster_with_leader
from widgets.play import player as player_module
from widgets.play import schedule
from widgets.play.forks import ForkBuilder
from widgets.play.frame import Frame
from widgets.play.pacer import start_pacer
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> SimpleNamespace:
    """The real time, which only the test advances."""
    clock = SimpleNamespace(now_s=0.0)
    monkeypatch.setattr(schedule, "time", SimpleNamespace(monotonic=lambda: clock.now_s))
    return clock


@pytest.fixture
def cluster() -> Cluster:
    return cluster_with_leader(1)


@pytest.fixture
def player(
    cluster: Cluster, clock: SimpleNamespace, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Player]:
    """A paused player that ticks only when the test tells it to."""
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))
    with closing(Player.of(cluster)) as player:
        player.attach(FrameList())
        yield player


def next_frame(player: Player) -> Frame:
    player.publish()
    [observer] = player.playhead.main.observers
    return observer.frames[-1]


def test_selecting_another_run_is_a_jump_and_the_frame_names_that_run(
    player: Player, cluster: Cluster
):
    player.compare(cluster.fork())
    before = next_frame(player)
    handle_command(player, {"type": "SelectRun", "run": 2})
    frame = next_frame(player)
    assert (frame.run, frame.lab.selected_run) == (2, 2)
    assert frame.position == before.position
    assert frame.discontinuity > before.discontinuity


def test_a_frame_says_where_compared_runs_first_differ(player: Player, cluster: Cluster):
    fork = cluster.fork()
    crash_ms = cluster.now_ms
    cluster.crash("S1")
    cluster.run_for(100)
    fork.run_for(100)
    player.compare(fork)
    handle_command(player, {"type": "GoToEnd"})
    assert next_frame(player).lab.first_difference.at_ms == crash_ms


def test_a_frame_without_new_events_remembers_the_latest_pause(player: Player, cluster: Cluster):
    cluster.crash("S1")
    paused = next_frame(player)
    assert paused.is_paused_at_event
    player.play()
    assert next_frame(player).paused_position == paused.position


def test_a_paused_player_rests_between_its_ticks(player: Player, clock: SimpleNamespace):
    player.set_speed(1)
    clock.now_s += 1
    assert player.tick(woken=False) == pytest.approx(schedule.PAUSED_INTERVAL_S)


def test_a_player_does_not_rest_while_it_makes_a_fork(
    player: Player, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(ForkBuilder, "advance", lambda _fork, _real_s: False)
    player.fork()
    assert player.tick(woken=False) == 0


def test_the_history_is_checked_only_while_paused(player: Player, cluster: Cluster):
    cluster.client().set("city", "Oslo")
    assert next_frame(player).check_report.operation_count == 1
    player.play()
    assert next_frame(player).check_report.operation_count == 0
