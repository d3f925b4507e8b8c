"""A lab and a playback bar have traits that users observe and link."""

from threading import Event

import pytest
from helpers.waiting import wait_until
from ipywidgets import Checkbox, FloatSlider, FloatText, Layout, interactive, link
from traitlets import TraitError

from raftcore import Cluster, ConfigError
from widgets import Lab, PlaybackBar, Ring
from widgets.jupyter import cell_outputs
from widgets.play.player_commands import handle_command


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    return cluster


@pytest.fixture(params=["Lab", "PlaybackBar"])
def lab(request, cluster: Cluster):
    widget = Lab(cluster, playing=False) if request.param == "Lab" else PlaybackBar(cluster)
    yield widget
    widget.close()


def test_observers_hear_at_once_of_what_code_sets(lab):
    changes = []
    lab.observe(lambda change: changes.append((change.name, change.new)), ["speed", "playing"])
    lab.speed = 0.5
    lab.playing = True
    wait_until(lambda: len(changes) == 2)
    assert changes == [("speed", 0.5), ("playing", True)]


def test_code_reaches_the_run_on_display_after_undo(lab, cluster: Cluster):
    assert lab.cluster is cluster
    cluster.crash("S1")
    handle_command(lab._player, {"type": "Undo"})
    wait_until(lambda: cluster.servers["S1"].alive)
    cluster.crash("S2")
    wait_until(lambda: [it.alive for it in lab.servers.values()] == [True, False, True])


def test_servers_follow_the_moment_shown_but_a_change_keeps_its_moments(lab, cluster: Cluster):
    leader = lab.servers[cluster.leader]
    changes = []
    lab.observe(changes.append, "servers")
    lab.shown_ms = 0
    wait_until(lambda: changes)
    assert (leader.role, cluster.servers[leader].role) == ("follower", "leader")
    assert (changes[0].old[leader].role, changes[0].new[leader].role) == ("leader", "follower")


def test_links_work_in_both_directions(lab):
    playing, speed, moment = Checkbox(), FloatText(), FloatSlider(max=1e6)
    for name, control in {"playing": playing, "speed": speed, "shown_ms": moment}.items():
        link((lab, name), (control, "value"))
    assert moment.value == 1_000

    speed.value, moment.value = 2, 300
    assert (lab.speed, lab.shown_ms) == (2, 300)
    assert lab.servers == lab.cluster.fork(300).servers

    handle_command(lab._player, {"type": "SetSpeed", "speed": 4})
    handle_command(lab._player, {"type": "PlayRun"})
    wait_until(lambda: playing.value and speed.value == 4 and moment.value > 2_000)
    assert lab.playing, "a linked slider that only follows does not pause"
    assert lab._player.notice == ""


def test_an_observer_that_passes_the_moment_back_does_not_pause(lab):
    moment = FloatText()
    lab.observe(lambda change: setattr(moment, "value", change.new), "shown_ms")
    moment.observe(lambda change: setattr(lab, "shown_ms", change.new), "value")
    lab.speed, lab.playing = 10, True
    wait_until(lambda: moment.value > 3_000)


def test_an_observer_can_pause_and_play_again(lab):
    def restart(_change):
        lab.playing = False
        lab.playing = True

    lab.observe(restart, "playing")
    lab.playing = True
    wait_until(lambda: lab.playing)


def test_a_callback_follows_the_leader_and_the_commits(lab, cluster: Cluster):
    seen = {}
    lab.observe(lambda change: seen.update({change.name: change.new}), ["leader", "commit_index"])
    old = cluster.leader
    cluster.crash(old)
    cluster.client("C1").set("x", 1)
    committed = cluster.view.servers[cluster.leader].commit_index
    wait_until(lambda: seen == {"leader": cluster.leader, "commit_index": committed})
    assert seen["leader"] not in (old, None)


def test_a_callback_that_blocks_delays_neither_time_nor_the_controls(lab, cluster: Cluster):
    called, released = Event(), Event()
    lab.speed, lab.playing = 10, True
    lab.observe(lambda _: (called.set(), released.wait(60)), "shown_ms")
    try:
        wait_until(called.is_set)
        began_ms = cluster.now_ms
        wait_until(lambda: cluster.now_ms > began_ms + 2_000)
        lab.playing = False
        assert not lab.playing
    finally:
        released.set()


def test_an_error_of_a_callback_is_reported_and_the_lab_continues(lab, caplog):
    speeds = []
    lab.observe(lambda _: 1 / 0, "playing")
    lab.observe(lambda change: speeds.append(change.new), "speed")
    lab.playing, lab.speed = True, 1
    wait_until(lambda: speeds == [1])
    assert lab.playing
    assert "ZeroDivisionError" in lab._player.notice
    assert "ZeroDivisionError" in caplog.text


def test_bad_values_are_refused_and_change_nothing(lab, subtests: pytest.Subtests):
    lab.playing = True
    for name in ("playing", "speed", "shown_ms"):
        with subtests.test(name), pytest.raises(ConfigError, match="soon"):
            setattr(lab, name, "soon")
    with pytest.raises(TraitError, match="read-only"):
        lab.leader = "S1"
    assert lab.playing


def test_only_an_observed_lab_has_a_thread_for_callbacks_and_it_ends_with_the_lab(lab):
    assert lab._observer_pacer is None
    lab.observe(lambda _: None)
    assert lab._observer_pacer.is_running
    lab.close()
    wait_until(lambda: not lab._observer_pacer.is_running)


def test_a_widget_closes_its_own_layout_but_not_the_users(cluster: Cluster):
    shared = Layout(width="50%")
    one, other = Ring(cluster, layout=shared), Ring(cluster, layout={"width": "1px"})
    assert (one.layout, other.layout.width) == (shared, "1px")
    one.close()
    other.close()
    assert shared.comm is not None
    assert other.layout.comm is None
    with pytest.raises(ConfigError, match="layout='wide'"):
        Ring(cluster, layout="wide")


def test_each_call_of_interact_closes_the_lab_of_the_call_before(monkeypatch):
    labs = []
    monkeypatch.setattr(cell_outputs, "_current_message", lambda: {"header": {"msg_id": message}})
    message = "first"
    control = interactive(lambda seed: labs.append(Lab(Cluster(seed=seed))), seed=(0, 9))
    control.update()
    message = "second"
    control.children[0].value = 1
    with labs[-1]:
        assert [lab.is_closed for lab in labs] == [True] * (len(labs) - 1) + [False]
    assert len(labs) > 1
