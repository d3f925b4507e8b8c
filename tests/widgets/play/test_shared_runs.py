"""Several labs and views may show one cluster, but only one player lets its time pass: the one that
was started last.
"""

from collections.abc import Callable

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from widgets import Lab
from widgets.play.player import PLAYED_ELSEWHERE, Player
from widgets.play.player_commands import handle_command
from widgets.views.playback.playback_bar import PlaybackBar


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(size=3, seed=1)


@pytest.fixture
def first(cluster: Cluster) -> Lab:
    """It plays the cluster, although it was opened with another one."""
    lab = Lab(Cluster(size=3, seed=2))
    lab.show(cluster, 0)
    return lab


def showing(cluster: Cluster) -> Player:
    lab = Lab(Cluster(size=3, seed=3), playing=False)
    lab.show(cluster, cluster.now_ms + 1_000, playing=False)
    return lab._player


def comparing(cluster: Cluster) -> Player:
    lab = Lab(Cluster(size=3, seed=3), playing=False)
    lab.compare(cluster)
    return lab._player


def bar(cluster: Cluster) -> Player:
    return PlaybackBar(cluster)._player


WAYS = pytest.mark.parametrize("way", [showing, comparing, bar])


@WAYS
def test_play_pauses_the_other_player_of_the_cluster(
    cluster: Cluster, first: Lab, way: Callable[[Cluster], Player]
):
    second = way(cluster)
    first.play()
    second.play()
    assert (first.playing, first.notice, second.playing) == (False, PLAYED_ELSEWHERE, True)
    first.play()
    assert (first.playing, first.notice, second.playing) == (True, "", False)


@WAYS
def test_a_pause_stops_time_whichever_player_lets_it_pass(
    cluster: Cluster, first: Lab, way: Callable[[Cluster], Player]
):
    second = way(cluster)
    first.play()
    second.pause()
    assert not first.playing


def test_showing_a_cluster_paused_stops_its_time(cluster: Cluster, first: Lab):
    showing(cluster)
    assert not first.playing


@pytest.mark.parametrize("way", [comparing, bar])
def test_looking_at_a_cluster_leaves_it_to_its_player(
    cluster: Cluster, first: Lab, way: Callable[[Cluster], Player]
):
    way(cluster)
    began_ms = cluster.now_ms
    wait_until(lambda: cluster.now_ms > began_ms)
    assert first.playing


def test_of_two_playing_labs_that_come_to_one_cluster_the_later_one_goes_on(
    cluster: Cluster, first: Lab
):
    second = Lab(Cluster(size=3, seed=3))
    second.compare(cluster)
    wait_until(lambda: not first.playing)
    assert second.playing
    handle_command(second._player, {"type": "StopComparing"})
    first.play()
    assert second.playing
    handle_command(second._player, {"type": "SelectRun", "run": 2})
    wait_until(lambda: not second.playing)
    assert first.playing


def test_a_lab_that_is_docked_again_leaves_its_cluster_to_the_lab_that_plays_it_by_now(
    cluster: Cluster, first: Lab
):
    first._watch(watched=False)
    second = showing(cluster)
    second.play()
    first.dock()._watch(watched=True)
    wait_until(lambda: not first.playing)
    assert second.playing


def test_two_labs_may_play_one_recording(cluster: Cluster):
    cluster.run_for(60_000)
    recording, labs = cluster.recording, [Lab(Cluster(size=3)), Lab(Cluster(size=3))]
    for lab in labs:
        lab.show(recording, 0)
    assert all(lab.playing for lab in labs)


def test_a_lab_that_opens_paused_stops_the_bar_that_plays_its_cluster(cluster: Cluster):
    bar(cluster).play()
    assert not Lab(cluster, playing=False).playing


def test_a_lab_opens_on_its_run_although_a_bar_of_that_run_has_selected_another_one(
    cluster: Cluster,
):
    handle_command(bar(cluster), {"type": "OpenRecipe", "name": "Figure 8"})
    assert Lab(cluster).cluster is cluster
