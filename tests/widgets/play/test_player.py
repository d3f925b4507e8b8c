"""The player and the lab, without a browser."""

import gc
import time
import weakref

import numpy as np
import pytest
from helpers.frame_list import FrameList
from helpers.mentions import Mentions
from helpers.waiting import wait_until

from raftcore import Cluster, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.errors import ConfigError, ControlError, ServerNotFound
from widgets import Lab
from widgets.play.branch import Branch
from widgets.play.frame import LabState
from widgets.play.frame_source import FrameObserver, FrameSource
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.schedule import SLICE_MS
from widgets.text.error_text import violation_text
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(size=3, seed=2)


def test_a_lab_plays_without_a_browser(cluster: Cluster):
    with Lab(cluster) as lab:
        lab.speed = 5
        wait_until(lambda: cluster.leader is not None)


def test_no_time_passes_in_a_paused_lab(cluster: Cluster):
    with Lab(cluster) as lab:
        lab.pause()
        stopped = cluster.now_ms
        time.sleep(0.2)
        assert cluster.now_ms == stopped


def test_a_second_lab_on_a_cluster_closes_the_first(cluster: Cluster):
    first, second = Lab(cluster), Lab(cluster)
    assert (first.playing, second.playing) == (False, True)

    first.close()
    assert second.playing
    second.close()
    assert not second.playing


def test_a_wrong_command_becomes_the_notice_and_the_lab_plays_on(cluster: Cluster):
    with Lab(cluster) as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "Crash", "server": "S9"})
        assert "S9" in lab.notice
        handle_command(player, {"type": "SubmitText", "client": "C1", "text": "SET x"})
        assert "SET x 1" in lab.notice
        handle_command(player, {"type": "Submit", "client": "C1", "command": ["conjure", "x"]})
        assert "conjure" in lab.notice
        handle_command(player, {"type": "SetLink", "source": "S1", "target": "S2", "delay_ms": 7})
        assert lab.notice
        handle_command(player, {"type": "Dance"})
        assert "Dance" in lab.notice
        assert lab.playing
        handle_command(player, {"type": "Dismiss"})
        assert lab.notice == ""


def test_a_run_that_is_not_linearizable_opens_paused():
    bug = PLANTED_BUGS["28"]
    # or an invariant would report it first
    stale = Cluster(bug.size, bug.seed, bug.config, bug.rules, checks=False)
    bug.trigger(stale)
    with Lab(stale) as lab:
        assert not lab.playing
        assert lab.notice.startswith("Linearizable is violated: ")


@pytest.mark.parametrize("number", ["1", "21", "25", "29"])
def test_a_planted_bug_opens_at_its_first_violation_unless_it_was_continued(number: str):
    broken = PLANTED_BUGS[number].reproduce()
    with Lab(broken) as lab:
        assert lab.shown_ms == broken.violations[0].at_ms
    broken.heal()
    with Lab(broken) as lab:
        assert lab.shown_ms == broken.now_ms


def test_a_run_with_a_violation_opens_paused_and_names_it():
    broken = PLANTED_BUGS["1"].reproduce()
    now_ms, first = broken.now_ms, broken.violations[0]
    with Lab(broken) as lab:
        assert not lab.playing
        assert lab.notice == violation_text(first)
        assert broken.now_ms == now_ms
        lab.play()
        assert lab.playing


def test_the_actions_of_the_browser_reach_the_cluster(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        for command in (
            {"type": "Crash", "server": "S1"},
            {"type": "Restart", "server": "S1"},
            {"type": "Pause", "server": "S2"},
            {"type": "Resume", "server": "S2"},
            {"type": "TimeOut", "server": "S3"},
            {"type": "Isolate", "server": "S3"},
            {"type": "Partition", "groups": [["S1"], ["S2", "S3"]]},
            {"type": "Heal"},
            {"type": "SetLink", "source": "S1", "target": "S2", "loss": 0.5, "delay_ms": [1, 2]},
            {"type": "Submit", "client": "C1", "command": ["set", "x", "1"], "through": "S1"},
        ):
            handle_command(player, command)
            assert lab.notice == "", command
        names = [type(action).__name__ for action in cluster.scenario.actions]
        assert names == [
            "Crash",
            "Restart",
            "Pause",
            "Resume",
            "TimeOut",
            "Isolate",
            "Partition",
            "Heal",
            "SetLink",
            "Submit",
        ]
        handle_command(player, {"type": "StepForward"})
        handle_command(player, {"type": "SetSpeed", "speed": 1_000})
        assert lab.speed == 10


def test_an_error_of_a_rule_pauses_the_lab_and_becomes_the_notice():
    def mine(me, request):
        raise ValueError("a student's mistake")

    cluster = Cluster(size=3, seed=2, rules=Rules(answer_request_vote=mine))
    with Lab(cluster) as lab:
        lab.speed = 10
        wait_until(lambda: "a student's mistake" in lab.notice)
        assert lab.notice == Mentions(
            "answer_request_vote (mine) … ValueError: a student's mistake … line"
        )
        assert not lab.playing


def test_after_a_rule_returned_none_the_run_can_be_viewed_and_forked_but_not_continued(
    cluster: Cluster,
):
    def mine(me, request):
        me.vote_for(request.candidate_id)

    cluster = Cluster(size=3, seed=2, rules=Rules(answer_request_vote=mine))
    with Lab(cluster) as lab:
        lab.speed = 10
        wait_until(lambda: bool(lab.notice))
        assert lab.notice == Mentions(
            "answer_request_vote … mine … None … RequestVoteReply … defined in"
        )
        stopped_ms, player = cluster.now_ms, Player.of(cluster)
        lab.play()
        wait_until(lambda: "interrupted halfway through a step" in lab.notice and not lab.playing)
        assert cluster.now_ms == stopped_ms

        handle_command(player, {"type": "GoToTime", "at_ms": stopped_ms - 5})
        assert (lab.notice, player.playhead.shown_ms) == ("", stopped_ms - 5)
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: len(player.playhead.branches) == 2)
        assert lab.cluster.now_ms == stopped_ms - 5


def test_a_cell_can_act_while_the_lab_plays(cluster: Cluster):
    with Lab(cluster) as lab:
        lab.speed = 1
        assert cluster.client("C1").set("x", 1)
        with pytest.raises(ServerNotFound):
            cluster.crash("S7")
    times_ms = [event.at_ms for event in cluster.trace]
    assert times_ms == sorted(times_ms)


def test_a_snapshot_escapes_keys_and_values(cluster: Cluster):
    cluster.client("C1").set("<b>", "<script>")
    with Lab(cluster) as lab:
        picture = lab.picture().data
    assert "&lt;script" in picture
    assert "<script" not in picture


def test_a_cluster_without_a_trace_is_refused_and_another_lab_plays_on(cluster: Cluster):
    with Lab(cluster) as lab:
        with pytest.raises(ControlError):
            Lab(Cluster(trace=False))
        assert lab.playing


def test_a_closed_lab_ignores_commands(cluster: Cluster):
    lab, player = Lab(cluster), Player.of(cluster)
    lab.close()
    handle_command(player, {"type": "Crash", "server": "S1"})
    assert cluster.scenario.actions == ()


@pytest.mark.slow
def test_a_closed_lab_keeps_neither_cluster_nor_trace_alive():
    cluster = Cluster(size=3, seed=2)
    lab, alone = Lab(cluster), Ring(cluster)
    lab.speed = 10
    wait_until(lambda: lab.cluster.leader is not None)
    known = weakref.ref(cluster), weakref.ref(cluster.trace)
    del cluster
    lab.close()
    lab.close()
    wait_until(lambda: gc.collect() is not None and [one() for one in known] == [None, None])

    assert alone.state["servers"], "the last picture stays"


def test_a_closed_lab_refuses_requests_with_a_sentence(cluster: Cluster, subtests: pytest.Subtests):
    lab = Lab(cluster)
    lab.speed = 3
    lab.close()
    lab.pause()
    lab._watch(True)
    assert (lab.playing, lab.speed, lab.notice) == (False, 3, "")
    requests = {"play": lab.play, "picture": lab.picture, "cluster": lambda: lab.cluster}
    for case, request in requests.items():
        with subtests.test(case), pytest.raises(ControlError, match="this lab is closed"):
            request()


def test_a_lab_plays_again_in_the_browser_only_if_it_was_playing_before(cluster: Cluster):
    with Lab(cluster) as lab:
        for stop, goes_on in ((lab.pause, False), (lab.play, True)):
            stop()
            lab._watch(False)
            assert not lab.playing
            lab._watch(True)
            assert lab.playing is goes_on

        lab._watch(False)
        lab.pause()  # by code, while no browser shows it
        lab._watch(True)
        assert not lab.playing


@pytest.mark.parametrize("speed", [float("nan"), "fast", None, True, [1], np.timedelta64(5, "ms")])
def test_a_speed_that_is_no_number_is_refused(cluster: Cluster, speed):
    with Lab(cluster) as lab:
        with pytest.raises(ConfigError, match="must be a number"):
            lab.speed = speed
        handle_command(Player.of(cluster), {"type": "SetSpeed", "speed": speed})
        assert "must be a number" in lab.notice
        assert (lab.playing, lab.speed) == (True, 1 / 20)


class Broken(FrameObserver):
    """A view that fails."""

    fails = False

    def show(self, frame: object) -> None:
        if self.fails:
            raise ValueError("a broken picture")


def test_an_error_of_a_view_becomes_the_notice_and_stops_neither_time_nor_other_views(
    cluster: Cluster,
):
    with Lab(cluster) as lab:
        broken, player = Broken(), Player.of(cluster)
        player.attach(broken)
        after = Ring(cluster)
        broken.fails = True
        shown = after.state["now_ms"]
        wait_until(lambda: "a broken picture" in lab.notice)
        wait_until(lambda: after.state["now_ms"] > shown)
        assert lab.playing


def test_the_cluster_is_free_for_others_after_each_slice(cluster: Cluster, monkeypatch):
    spans: list[float] = []
    run_for = Cluster.run_for
    monkeypatch.setattr(Cluster, "run_for", lambda run, ms: (spans.append(ms), run_for(run, ms)))
    with Lab(cluster) as lab:
        lab.speed = 10
        wait_until(lambda: sum(spans) > 1_000)
    assert round(max(spans), 6) <= SLICE_MS  # a span is the difference of two times


# ---- unchanged frames


def test_a_paused_lab_sends_no_frames(cluster: Cluster):
    with Lab(cluster) as lab:
        lab.pause()
        player, observer = Player.of(cluster), FrameList()
        player.attach(observer)
        player.publish()
        known = len(observer.frames)
        for _ in range(20):
            player._publish_if_changed()
        assert len(observer.frames) == known


def test_a_view_computes_its_state_again_only_when_its_inputs_change(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    cluster.run_for(600)
    computed: list[int] = []
    real = LogGrid.view_state
    monkeypatch.setattr(
        LogGrid,
        "view_state",
        lambda grid, frame: computed.append(frame.position) or real(grid, frame),
    )
    grid = LogGrid()
    source = FrameSource(Branch(1, cluster))
    source.attach(grid)
    for at_ms in (400.0, 400.001, 400.002, 500.0):
        source.publish(source.moment_at(at_ms), LabState(), lambda act: act())
    positions = [cluster.trace.position_at(at_ms) for at_ms in (400, 500)]
    assert computed == [0, *positions]
    grid._on_message(None, {"type": "ScrollLog", "last": 2, "count": 20}, None)
    assert computed == [0, *positions, positions[-1]]


# ---- the past


def test_moving_the_playhead_pauses_and_changes_no_run(cluster: Cluster, subtests: pytest.Subtests):
    cluster.run_for(1_000)
    before = cluster.trace.to_bytes()
    with Lab(cluster, playing=False) as lab:
        ring, player = Ring(cluster), Player.of(cluster)
        cluster.run_for(10)
        now_ms = cluster.now_ms
        for command in (
            {"type": "GoToTime", "at_ms": 400},
            {"type": "StepBack"},
            {"type": "StepForward"},
            {"type": "GoToEvent", "position": 30},
        ):
            with subtests.test(command=command):
                handle_command(player, command)
                wait_until(lambda: ring.state["now_ms"] == player.playhead.shown_ms)
                assert (lab.notice, lab.playing, cluster.now_ms) == ("", False, now_ms)
        assert ring.state["now_ms"] == cluster.trace[30].at_ms
        handle_command(player, {"type": "GoToEnd"})
        wait_until(lambda: ring.state["now_ms"] == now_ms)
    assert cluster.trace.to_bytes()[: len(before)] == before


def test_an_invalid_moment_becomes_the_notice_and_the_moment_stays(
    cluster: Cluster, subtests: pytest.Subtests
):
    cluster.run_for(1_000)
    with Lab(cluster):
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToTime", "at_ms": 300})
        for command in (
            {"type": "GoToTime", "at_ms": "soon"},
            {"type": "GoToEvent", "position": 10**9},
            {"type": "GoToTime"},
        ):
            with subtests.test(command=command):
                handle_command(player, command)
                assert player.notice
                assert player.playhead.shown_ms == 300


def test_playing_from_the_past_replays_the_run_and_then_continues_it(cluster: Cluster):
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        begin, before = cluster.now_ms, len(cluster.trace)
        handle_command(player, {"type": "GoToTime", "at_ms": 900})
        lab.speed = 1
        handle_command(player, {"type": "PlayRun"})
        wait_until(lambda: player.playhead.shown_ms > 950)
        assert (cluster.now_ms, len(cluster.trace)) == (
            begin,
            before,
        ) or player.playhead.shown_ms > begin
        wait_until(lambda: cluster.now_ms > begin)


def test_an_action_in_the_past_is_taken_in_a_fork_after_a_question(cluster: Cluster):
    cluster.run_for(1_000)
    before = cluster.trace.to_bytes()
    with Lab(cluster, playing=False) as lab:
        lab.speed = 1 / 1000
        now_ms = cluster.now_ms
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToTime", "at_ms": 600})
        handle_command(player, {"type": "Crash", "server": "S1"})
        assert player.fork_prompt == Mentions("600 ms … past … Fork … crash S1")
        assert cluster.now_ms == now_ms
        handle_command(player, {"type": "ForkRun"})
        assert (player.fork_prompt, player.notice) == ("", "")
        wait_until(lambda: player.cluster.scenario.actions)
        parent, fork = lab.runs
        assert fork is cluster
        assert not fork.view.servers["S1"].alive
        assert [type(action).__name__ for action in fork.scenario.actions] == ["Crash"]
        assert (parent.scenario.actions, parent.now_ms) == ((), now_ms)
    assert parent.trace.to_bytes()[: len(before)] == before


@pytest.mark.parametrize(
    "answer",
    [
        {"type": "Dismiss"},
        {"type": "GoToEnd"},
        {"type": "GoToTime", "at_ms": 10},
        {"type": "PlayRun"},
    ],
)
def test_without_consent_the_pending_action_is_dropped(cluster: Cluster, answer: dict):
    cluster.run_for(1_000)
    with Lab(cluster):
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToTime", "at_ms": 600})
        handle_command(player, {"type": "Crash", "server": "S1"})
        handle_command(player, answer)
        assert player.fork_prompt == ""
        assert cluster.scenario.actions == ()
        assert len(player.playhead.branches) == 1


def test_a_command_of_the_compared_view_acts_on_the_compared_run(cluster: Cluster):
    cluster.run_for(1_000)
    with Lab(cluster, playing=False):
        player = Player.of(cluster)
        handle_command(player, {"type": "ForkRun"})
        wait_until(lambda: player.playhead.is_comparing)
        parent, fork = player.playhead.runs
        handle_command(player, {"type": "Isolate", "server": "S2"}, compared=True)
        assert (len(parent.scenario.actions), len(fork.scenario.actions)) == (1, 0)
