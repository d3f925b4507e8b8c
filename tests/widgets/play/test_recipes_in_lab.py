"""A recipe in a lab: a run of its own, at the moment at which to start watching."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.recipes import RECIPES
from widgets import Lab
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.playback.playback_bar import PlaybackBar


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(900)
    return cluster


def open_recipe(lab: Lab, name: str) -> None:
    handle_command(lab._player, {"type": "OpenRecipe", "name": name})


def runs(lab: Lab) -> list[str]:
    return [branch.name for branch in lab._player.playhead.branches]


def test_a_recipe_is_shown_paused_and_continues_by_hand(cluster: Cluster) -> None:
    with Lab(cluster) as lab:
        open_recipe(lab, "Figure 8")
        assert (lab.notice, lab.playing) == ("", False)
        made = lab.cluster
        assert made is cluster
        assert made.trace.to_bytes() == RECIPES["Figure 8"].cluster().trace.to_bytes()
        handle_command(lab._player, {"type": "Restart", "server": "S1"})
        assert made.view.servers["S1"].alive
        handle_command(lab._player, {"type": "CopyRun", "what": "code"})
        assert "logs={'S1': '1 2 4'" in lab._player.clipboard.text
        assert "cluster.restart('S1')" in lab._player.clipboard.text


def test_the_run_before_can_be_selected_again_and_is_shown_alone_at_its_end(
    cluster: Cluster,
) -> None:
    with Lab(cluster, playing=False) as lab:
        ended_ms = cluster.now_ms
        player = Player.of(cluster)
        bar = PlaybackBar().follow(player)
        open_recipe(lab, "Split vote")
        player.publish()
        assert (runs(lab), bar.state["recipe"]) == (["run 1", "Split vote"], "Split vote")
        handle_command(player, {"type": "SelectRun", "run": 1})
        player.publish()
        assert (lab.cluster, player.playhead.shown_ms, player.playhead.is_comparing) == (
            cluster,
            ended_ms,
            False,
        )
        assert bar.state["recipe"] == ""
        handle_command(player, {"type": "SelectRun", "run": 2})
        handle_command(player, {"type": "DeleteRun", "run": 2})
        assert (lab.cluster, player.playhead.shown_ms) == (cluster, ended_ms)


def test_a_recipe_stays_when_the_next_is_opened(cluster: Cluster) -> None:
    with Lab(cluster) as lab:
        for name in ("Split vote", "Leader crash"):
            open_recipe(lab, name)
            lab.cluster.run_for(100)
        assert runs(lab) == ["run 1", "Split vote", "Leader crash"]


def test_an_unknown_recipe_is_refused(cluster: Cluster) -> None:
    with Lab(cluster) as lab:
        open_recipe(lab, "Figure 9")
        assert lab.notice == Mentions("'Figure 9' … Leader crash, Split vote")
        assert lab.cluster is cluster
