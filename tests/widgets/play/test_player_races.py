"""Threads that use one player at the same time: each frame is of one run at one moment, and a pause
is complete when it returns.
"""

import logging
import sys
import threading
import time
from collections.abc import Callable, Iterator
from itertools import pairwise
from random import Random

import pytest
from helpers.frame_list import FrameList
from helpers.interrupt_at_line import at_line, interrupt, lines_of
from helpers.samples import sample
from helpers.waiting import LIMIT_S, wait_until

import widgets
from raftcore import Cluster, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.explain import why_no_leader
from raftcore.trace.run import Run
from widgets import Lab
from widgets.course import Challenge
from widgets.play import questions
from widgets.play.frame import Frame
from widgets.play.player import Player, _players
from widgets.play.player_commands import handle_command
from widgets.play.playhead import Playhead
from widgets.play.schedule import SLICE_MS
from widgets.text.error_text import violation_text
from widgets.views.base import View
from widgets.views.ring.ring import Ring

MOMENTS = 60
"""Lines of the code that makes a frame, before which each command is tried."""


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_500)
    return cluster


@pytest.fixture
def fork(cluster: Cluster) -> Cluster:
    """A fork in which S1 has crashed."""
    fork = cluster.fork(at_ms=1_000)
    for number in range(1, 10):
        fork.submit(f"SET x {number}", client=f"C{number}")
    fork.run_for(200)
    fork.crash("S1")
    fork.run_for(290)
    return fork


@pytest.fixture
def player(cluster: Cluster, fork: Cluster) -> Iterator[Player]:
    player = Player.of(cluster)
    player.compare(fork)
    yield player
    player.close()


def check_frames(frames: list[Frame], runs: dict[int, Run]) -> None:
    """Each frame is of one run at one moment, and continues the one before unless it is a
    discontinuity.
    """
    for frame in frames:
        run = runs[frame.run]
        assert frame.run == frame.lab.selected_run
        at_ms = frame.view.at_ms  # more events of this time may follow the frame
        assert run.trace.position_before(at_ms) <= frame.position <= run.trace.position_at(at_ms)
        assert frame.view.servers == run.trace.view_after(frame.position).servers
        assert frame.past == (at_ms < frame.end_ms)
        assert frame.check_report.position == frame.position
    for before, frame in pairwise(frames):
        assert frame.number == before.number + 1
        if frame.run != before.run or frame.position < before.position:
            assert frame.discontinuity > before.discontinuity
        if frame.discontinuity == before.discontinuity:
            assert frame.events == tuple(runs[frame.run].trace[before.position : frame.position])


# ---- forced scheduling: another thread acts just before a chosen line of the code that makes a
# frame


ACTS: dict[str, Callable[[Player, Cluster], object]] = {
    "choose": lambda player, _: handle_command(player, {"type": "SelectRun", "run": 2}),
    "go": lambda player, _: handle_command(player, {"type": "GoToTime", "at_ms": 700}),
    "back": lambda player, _: handle_command(player, {"type": "StepBack"}),
    "alone": lambda player, _: handle_command(player, {"type": "StopComparing"}),
    "ask": lambda player, _: handle_command(player, {"type": "AskAboutLeader"}),
    "act": lambda player, _: handle_command(player, {"type": "Heal"}),
    "a cell": lambda _, cluster: cluster.run_for(5),
    "play": lambda player, _: handle_command(player, {"type": "PlayRun"}),
}


@pytest.mark.slow
@pytest.mark.parametrize("act", ACTS.values(), ids=ACTS)
def test_a_frame_is_of_one_run_at_one_moment_whatever_comes_while_it_is_made(
    player: Player, cluster: Cluster, fork: Cluster, act: Callable[[Player, Cluster], object]
):
    observer = FrameList()
    player.attach(observer)
    lines = lines_of(player.publish)
    others: list[threading.Thread] = []

    def elsewhere() -> None:
        others.append(threading.Thread(target=act, args=(player, cluster)))
        others[-1].start()
        others[-1].join(0.01)  # it may have to wait for a lock of this thread

    moments = sorted(Random(lines).sample(range(1, lines), MOMENTS))
    for line in sample(moments, every=4):
        with at_line(line, elsewhere):
            player.publish()
        for other in others:
            other.join()
        for command in ({"type": "PauseRun"}, {"type": "SelectRun", "run": 1}, {"type": "GoToEnd"}):
            handle_command(player, command)
        player.compare(fork)
    player.publish()
    check_frames(observer.frames, {1: cluster, 2: fork})
    assert player.notice == ""


def test_a_run_that_a_cell_continues_is_not_shown_as_past(player: Player, cluster: Cluster):
    observer = FrameList()
    player.attach(observer)
    for _ in range(MOMENTS):
        with at_line(Random(len(observer.frames)).randrange(1, 60), lambda: cluster.run_for(1)):
            player.publish()
    assert not any(frame.past for frame in observer.frames)


def test_moving_the_playhead_while_violations_are_read_is_no_error():
    broken = PLANTED_BUGS["1"].reproduce()
    player = Player.of(broken)
    try:
        for line in range(1, 60, 3):
            handle_command(player, {"type": "GoToTime", "at_ms": 0})
            player._known_violations.accept(player.playhead.moments[0])
            handle_command(player, {"type": "GoToEnd"})
            # `go_to` may run inside the cluster's lock, and the pacer takes the playhead's first.
            with player.playhead.lock, at_line(line, lambda: player.playhead.go_to(0)):
                player._known_violations.accept(player.playhead.moments[0])
    finally:
        player.close()


# ---- pauses


@pytest.fixture
def slow(monkeypatch: pytest.MonkeyPatch) -> threading.Event:
    """Makes each slice of time take long. The event is set while one is under way."""
    under_way, real = threading.Event(), Playhead.advance

    def pass_time(head: Playhead, span_ms: float) -> bool:
        under_way.set()
        time.sleep(0.1)
        return real(head, span_ms)

    monkeypatch.setattr(Playhead, "advance", pass_time)
    return under_way


@pytest.mark.slow
@pytest.mark.parametrize(
    "stop",
    [
        lambda lab: lab.pause(),
        lambda lab: lab.close(),
        lambda lab: handle_command(lab._player, {"type": "PauseRun"}),
        lambda lab: handle_command(lab._player, {"type": "StepBack"}),
        lambda lab: lab._watch(False),
    ],
)
def test_after_a_pause_has_returned_no_time_passes(
    cluster: Cluster, slow: threading.Event, stop: Callable[[Lab], object]
):
    with Lab(cluster) as lab:
        lab.speed = 10
        assert slow.wait(LIMIT_S)
        stop(lab)
        stopped_ms = cluster.now_ms
        time.sleep(0.3)
        assert cluster.now_ms == stopped_ms


def test_a_slice_that_begins_after_a_pause_is_not_executed(player: Player, cluster: Cluster):
    player.pause()
    stopped_ms = cluster.now_ms
    assert not player.advance(10)
    assert cluster.now_ms == stopped_ms


def test_a_violation_in_the_first_slice_of_another_run_stops_time(player: Player):
    broken = PLANTED_BUGS["1"].reproduce()
    with player.playhead.lock:
        player.play()
        player.playhead.show(broken, broken.violations[0].at_ms - 1)
        player.advance(SLICE_MS)
        assert (player.playing, player.notice) == (False, violation_text(broken.violations[0]))


def test_a_closed_lab_has_no_running_pacer(cluster: Cluster, slow: threading.Event):
    lab = Lab(cluster)
    player = lab._player
    assert slow.wait(LIMIT_S)
    lab.close()
    assert not player.is_running


def test_a_rule_may_pause_the_lab_that_executes_it():
    held: list[Lab] = []

    def mine(me, request):
        held[0].pause()
        return Rules().answer_request_vote(me, request)

    held.append(Lab(Cluster(3, 2, rules=Rules(answer_request_vote=mine))))
    with held[0] as lab:
        lab.speed = 10
        wait_until(lambda: not lab.playing)
        assert lab.notice == ""


# ---- answers


def test_an_answer_is_computed_once_for_each_moment(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    cluster.isolate(cluster.leader)
    answers: list[float] = []
    monkeypatch.setattr(
        questions, "why_no_leader", lambda view: answers.append(view.at_ms) or why_no_leader(view)
    )
    with Lab(cluster) as lab:
        lab.pause()
        handle_command(lab._player, {"type": "AskAboutLeader"})
        for _ in range(20):
            lab._player._publish_if_changed()
        assert len(answers) == 1
        cluster.run_for(50)
        for _ in range(20):
            lab._player._publish_if_changed()
        # the lab's own thread may also have shown a moment of these 50 ms
        assert (answers[-1], len(answers)) == (cluster.now_ms, len(set(answers)))
        assert answers == sorted(answers)


# ---- unexpected errors


def test_an_unexpected_error_is_logged_once_with_its_traceback(
    cluster: Cluster, caplog: pytest.LogCaptureFixture
):
    class Broken(FrameList):
        def show(self, frame: Frame) -> None:
            if len(self.frames) == 1:
                raise ZeroDivisionError("a mistake of ours")
            super().show(frame)

    with caplog.at_level(logging.ERROR, "widgets"), Lab(cluster) as lab:
        lab._player.attach(Broken())
        wait_until(lambda: "a mistake of ours" in lab.notice)
        shown_ms = cluster.now_ms
        wait_until(lambda: cluster.now_ms > shown_ms + 20)
        lab.pause()
    [record] = caplog.records
    assert record.exc_info[2].tb_next is not None

    caplog.clear()
    with Lab(cluster) as lab:
        handle_command(lab._player, {"type": "Crash", "server": "S9"})
        assert "S9" in lab.notice
    assert not caplog.records


# ---- random commands


def test_with_random_commands_each_frame_is_of_one_run_at_one_moment(
    player: Player, cluster: Cluster, fork: Cluster
):
    chance, observer, interval = Random(5), FrameList(), sys.getswitchinterval()
    player.attach(observer)
    player.set_speed(2)
    commands = [
        *(
            {"type": kind}
            for kind in (
                *(
                    "PlayRun",
                    "PlayRun",
                    "StepBack",
                    "StepForward",
                    "GoToEnd",
                    "StopComparing",
                    "Dismiss",
                    "ForkRun",
                    "CancelFork",
                    "Heal",
                ),
            )
        ),
        *({"type": "GoToTime", "at_ms": at_ms} for at_ms in (0, 300, 900, 1_400, 10**6)),
        *({"type": "SelectRun", "run": number} for number in (1, 2, 1, 2)),
        {"type": "AskAboutLeader"},
        {"type": "Isolate", "server": "S2"},
    ]
    sys.setswitchinterval(1e-5)
    try:
        for _ in range(300):
            handle_command(player, chance.choice(commands))
            assert "Error" not in player.notice, player.notice
            if chance.random() < 0.1:
                player.pause()
                runs = [branch.run for branch in player.playhead.branches]
                stopped = [run.now_ms for run in runs]
                time.sleep(0.002)
                assert stopped == [run.now_ms for run in runs]
            elif chance.random() < 0.1:
                player.compare(fork)
    finally:
        sys.setswitchinterval(interval)
    player.pause()
    player.cancel_fork()
    player.publish()
    check_frames(
        observer.frames, {branch.number: branch.run for branch in player.playhead.branches}
    )
    for run in (cluster, fork):
        again = Cluster.from_scenario(run.scenario)
        again.run_to(run.now_ms)
        assert again.trace.to_bytes() == run.trace.to_bytes()


def test_known_violations_do_not_stop_time_again():
    broken = PLANTED_BUGS["1"].reproduce()
    with Lab(broken) as lab:
        assert not lab.playing
        lab.speed = 10
        lab.shown_ms = began_ms = broken.now_ms
        lab.play()
        wait_until(lambda: broken.now_ms > began_ms + 3 * SLICE_MS)


def test_a_run_played_again_from_before_a_violation_pauses_at_it_again():
    broken = PLANTED_BUGS["1"].reproduce()
    first = broken.violations[0]
    with Lab(broken) as lab:
        lab.speed = 10
        for _ in range(3):
            handle_command(lab._player, {"type": "GoToTime", "at_ms": first.at_ms - 0.01})
            assert lab.notice == ""
            lab.play()
            wait_until(lambda: not lab.playing)
            assert lab.notice == violation_text(first)
            lab.play()
            wait_until(
                lambda: (
                    lab._player.playhead.shown_ms > first.at_ms + 3 * SLICE_MS or not lab.playing
                )
            )


def test_a_command_acts_on_the_run_that_was_shown_when_it_came(
    cluster: Cluster, fork: Cluster, player: Player, monkeypatch
):
    """Another thread, such as the one that has completed a fork, selects another run just before
    the command is carried out.
    """
    player.pause()
    accepts_actions, threads = Playhead.accepts_actions, []

    def select_then(head: Playhead, source: object) -> bool:
        live = accepts_actions(head, source)
        if not threads:
            threads.append(threading.Thread(target=lambda: head.select(2)))
            threads[0].start()
            threads[0].join(0.1)
        return live

    monkeypatch.setattr(Playhead, "accepts_actions", select_then)
    handle_command(player, {"type": "Heal"})
    threads[0].join()
    assert (player.notice, player.cluster) == ("", fork)
    assert [type(action).__name__ for action in cluster.scenario.actions] == ["Heal"]


@pytest.mark.slow
@pytest.mark.parametrize("make", [Lab, Ring, lambda _cluster: Challenge("Three split votes")])
def test_an_interrupted_cell_leaves_no_player(make: Callable[[Cluster], Lab | Ring]) -> None:
    """Nobody has the lab, so its thread would play the run until the kernel ends."""
    made: list[Lab | Ring] = []
    lines = lines_of(lambda: made.append(make(Cluster(size=3))))
    made.pop().close()
    before = set(_players)
    for share in (0.5, 0.8, 0.95):
        with pytest.raises(KeyboardInterrupt), at_line(int(share * lines), interrupt):
            make(Cluster(size=3))
        assert set(_players) <= before


PUBLIC_VIEWS = [
    member
    for member in (getattr(widgets, name) for name in widgets.__all__)
    if isinstance(member, type) and issubclass(member, View)
]


@pytest.mark.parametrize("kind", PUBLIC_VIEWS)
def test_a_view_that_was_interrupted_before_it_had_traits_can_be_closed(kind: type[View]):
    """The garbage collector closes it, and would print any error."""
    object.__new__(kind).close()


def test_a_lab_that_closes_during_a_click_on_play_does_not_play(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    lab = Lab(cluster, playing=False)
    monkeypatch.setattr(Player, "_end_views", lambda player, _reason: player.play())
    lab.close()
    assert not lab.playing
