"""A view alone in a cell follows its run while it is open, and then holds neither
thread nor run.
"""

import gc
import weakref
from unittest.mock import Mock

import pytest

from raftcore import Cluster
from widgets import Lab, LogGrid, Ring
from widgets.jupyter import cell_outputs
from widgets.play.player import Player, _players
from widgets.views.base import View
from widgets.views.playback.playback_bar import PlaybackBar


def led(seed: int) -> Cluster:
    cluster = Cluster(size=3, seed=seed)
    cluster.run_for(1_000)
    return cluster


def opens(part: Ring) -> None:
    part._handle_custom_msg({"type": "OpenView"}, [])


def closes(part: Ring) -> None:
    part._handle_custom_msg({"type": "CloseView"}, [])


@pytest.fixture
def executing(monkeypatch: pytest.MonkeyPatch):
    """Makes the following code an execution of a cell."""

    def execute(cell: str | None, execution: str) -> None:
        monkeypatch.setattr(cell_outputs, "current_execution", lambda: (cell, execution))

    monkeypatch.setattr(cell_outputs, "has_kernel", lambda: True)
    return execute


@pytest.mark.slow
def test_outside_a_notebook_a_view_of_another_run_releases_the_previous_one():
    runs, players = [], []
    for seed in range(4):
        cluster = led(seed)
        runs.append(weakref.ref(cluster))
        parts = [Ring(cluster), LogGrid(cluster)]
        players.append(Player.of(cluster))
        assert all(part._player is Player.of(cluster) for part in parts)
        del cluster, parts
    gc.collect()
    assert [run() is not None for run in runs] == [False] * 3 + [True]
    assert [player.is_running for player in players] == [False] * 3 + [True]


def test_running_a_cell_again_releases_only_its_own_views(executing):
    first, second, other = led(1), led(2), led(3)
    executing("cell 1", "execution 1")
    old, beside = Ring(first), LogGrid(second)
    executing("cell 2", "execution 2")
    elsewhere = Ring(other)
    assert {first, second, other} <= _players.keys()
    executing("cell 1", "execution 3")
    Ring(led(4))
    assert (old._player, beside._player) == (None, None)
    assert elsewhere._player is Player.of(other)
    assert not {first, second} & _players.keys()
    assert old.state["servers"], "the last picture stays"
    old._handle_custom_msg({"type": "Crash", "server": "S1"}, [])
    assert first.scenario.actions == ()


@pytest.mark.parametrize("shown_in, stays", [("cell 1", False), ("cell 2", True)])
def test_running_a_cell_again_ends_the_widgets_of_its_lab_unless_another_cell_shows_them(
    executing, shown_in: str, stays: bool
):
    executing("cell 1", "execution 1")
    old = Lab(led(1))
    executing(shown_in, "execution 2")
    old._ipython_display_()
    parts = [
        old,
        old.layout,
        *old.children,
        *(part for row in old.children for part in row.children),
    ]
    executing("cell 1", "execution 3")
    with Lab(led(2)):
        assert not old.playing
        assert {part.comm is not None for part in parts} == {stays}


def test_views_have_no_layout_since_jupyterlab_would_keep_the_closed_views_of_a_shared_one():
    with Lab(led(1)) as lab:
        views = [view for row in lab.children for view in row.children if isinstance(view, View)]
        assert len(views) > 10
        assert {view.get_state()["layout"] for view in views} == {None}


def test_a_new_view_of_the_same_run_replaces_the_previous_one(executing):
    cluster = led(1)
    executing("cell 1", "execution 1")
    Ring(cluster)
    player = Player.of(cluster)
    for number in range(2, 12):
        executing("cell 1", f"execution {number}")
        latest = Ring(cluster)
    assert Player.of(cluster) is player
    assert player.playhead.main.observers == [latest]


def test_nothing_is_released_when_the_cell_is_unknown(executing):
    executing(None, "execution 1")
    one, other = Ring(led(1)), Ring(led(2))
    assert one._player
    assert other._player


def test_the_player_ends_with_the_last_open_view_and_starts_with_the_next(executing):
    executing("cell 1", "execution 1")
    cluster = led(1)
    ring, bar = Ring(cluster), PlaybackBar(cluster)
    player = Player.of(cluster)
    for part in (ring, bar):
        opens(part)
    closes(ring)
    assert player.is_running, "the bar is still seen"
    closes(bar)
    assert not player.is_running
    assert cluster not in _players

    cluster.crash("S1")
    opens(ring)
    assert [server["alive"] for server in ring.state["servers"]] == [False, True, True]
    ring._handle_custom_msg({"type": "Restart", "server": "S1"}, [])
    assert cluster.view.servers["S1"].alive

    closes(ring)
    known = weakref.ref(cluster)
    del cluster
    gc.collect()
    assert known() is None
    opens(ring)
    assert ring.state["servers"], "the last picture stays"


def test_a_closed_view_gets_no_frames():
    cluster = led(1)
    ring = Ring(cluster)
    player = Player.of(cluster)
    ring.close()
    ring.close()
    assert not player.is_running


@pytest.mark.parametrize(
    "content", [{"type": "ConfirmFrame", "frame": 1}, {"type": "OpenView"}, {"type": "PauseRun"}]
)
def test_a_message_of_the_browser_fires_no_hooks_of_cells(
    content: dict[str, object], monkeypatch: pytest.MonkeyPatch
):
    """From these hooks, matplotlib shows and closes the figures of the cell that is running."""
    shell, received, bar = Mock(), [], PlaybackBar()
    monkeypatch.setattr("IPython.get_ipython", lambda: shell)
    bar.on_msg(lambda _bar, message, _buffers: received.append(message))
    bar.comm.handle_msg(
        {"content": {"data": {"method": "custom", "content": content}}, "buffers": []}
    )
    assert received == [content]
    shell.events.trigger.assert_not_called()
    bar.close()
