"""In slow motion, a user's code obeys the lab's controls, gets the same results, and never hangs.

The tests of each public call are in test_clock_owner.py and test_gestures.py.
"""

import sys
import time
from collections.abc import Iterator
from concurrent.futures import Future
from functools import partial
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.slow_motion import in_thread, send, watched_lab
from helpers.waiting import LIMIT_S, wait_until

from raftcore import Cluster, ControlError, RaftLabError, UnknownOutcomeError
from raftcore.cluster.api.handle import simulation_of
from widgets import Lab, StatusLine, Step, Story
from widgets.jupyter import cell_outputs
from widgets.play import slow_motion
from widgets.play.code_speed import CodeSpeed
from widgets.play.player import LIFECYCLE_LOCK
from widgets.play.speed import FASTEST, SLOWEST

FOR_EVER_MS = 1e9
"""Without a majority, a call takes days for this at the lab's speed."""


def led_cluster(seed: int = 5, **settings: object) -> Cluster:
    cluster = Cluster(size=3, seed=seed, **settings)
    cluster.client().set("city", "Oslo")
    return cluster


@pytest.fixture
def lab() -> Iterator[Lab]:
    with watched_lab(led_cluster()) as lab:
        yield lab


def code_speed(lab: Lab) -> CodeSpeed:
    return lab._player.slow_motion.code_speed


def line(lab: Lab) -> str:
    lab._player.slow_motion.update()
    return lab._player.slow_motion._line._text


def label(lab: Lab) -> str:
    lab._player.flush()
    (status,) = (view for view in lab._player.playhead.observers if isinstance(view, StatusLine))
    return status.state["slow_motion"]


def held(lab: Lab, function) -> Future:
    """Start a call, and see that it stays where it is."""
    cluster = lab.cluster
    before = cluster.now_ms, len(cluster.trace)
    call = in_thread(function)
    wait_until(lambda: code_speed(lab) is not CodeSpeed.OFF or call.done())
    time.sleep(0.1)
    assert not call.done()
    assert (cluster.now_ms, len(cluster.trace)) == before
    return call


def write(lab: Lab) -> object:
    return lab.cluster.client().set("city", "Bergen")


# ---- the same results


def random_script(cluster: Cluster, seed: int) -> list[object]:
    """Returns the result or the error of each call."""
    random = Random(seed)
    client = cluster.client()

    def server() -> str:
        return random.choice(cluster.server_ids)

    calls = [
        lambda: client.set(random.choice("xyz"), random.randrange(9)),
        lambda: client.append("route", "Oslo"),
        lambda: client.cas("lock", None, "Ada"),
        lambda: client.get(random.choice("xyz")),
        lambda: cluster.submit("SET x 1", client="C2").done(),
        lambda: cluster.crash(server()),
        lambda: cluster.restart(server()),
        lambda: cluster.isolate(server()),
        lambda: cluster.start_workload(rate=50),
        lambda: cluster.run_for(random.uniform(0, 80)),
        lambda: cluster.run_until(lambda: len(cluster.trace) % 17 == 0, limit_ms=100),
        lambda: cluster.run_until_elected(limit_ms=300),
        lambda: cluster.run_until_converged(limit_ms=100),
        cluster.heal,
        cluster.step,
    ]
    results = []
    for call in random.choices(calls, k=12):
        try:
            results.append(call())
        except RaftLabError as error:
            results.append((type(error), str(error)))
        results.append(cluster.now_ms)
    return results


@pytest.mark.sample(every=4)
@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=[pytest.mark.slow] * (seed >= 5)) for seed in range(100)]
)
def test_a_random_script_gives_the_same_run(seed: int):
    alone = led_cluster(seed, client_limit_ms=1_000)
    expected = random_script(alone, seed)

    cluster = led_cluster(seed, client_limit_ms=1_000)
    # The test owns the clock, so that the lab adds no time even if this machine stalls.
    with watched_lab(cluster) as lab, simulation_of(cluster).own_clock(), lab.slow_motion():
        lab.speed = FASTEST
        lab.play()
        results = random_script(cluster, seed)
        assert code_speed(lab) is CodeSpeed.SLOW
        lab.pause()

    assert results == expected
    assert cluster.trace.to_bytes() == alone.trace.to_bytes()


def test_the_lab_adds_no_time_between_two_calls_but_plays_while_the_code_sleeps(lab, monkeypatch):
    monkeypatch.setattr(slow_motion, "BETWEEN_CALLS_S", LIMIT_S)
    cluster = lab.cluster
    with lab.slow_motion():
        lab.speed = FASTEST
        lab.play()
        cluster.run_for(50)
        end_ms = cluster.now_ms
        time.sleep(0.1)
        assert cluster.now_ms == end_ms

        monkeypatch.undo()
        wait_until(lambda: cluster.now_ms > end_ms)


def test_the_lab_plays_beside_a_loop_that_only_acts(lab):
    cluster = lab.cluster
    with lab.slow_motion():
        lab.speed = FASTEST
        lab.play()
        operation = cluster.submit("SET city Bergen")
        wait_until(lambda: cluster.heal() or cluster.run_for(0) or operation.done())


# ---- the controls


def test_a_call_gets_exactly_the_time_that_the_lab_would_have_played(lab, monkeypatch):
    monkeypatch.setattr(lab._player._schedule, "take_slice_ms", lambda: 0.0)
    cluster = lab.cluster
    start_ms = cluster.now_ms
    with lab.slow_motion():
        lab.play()
        held(lab, partial(cluster.run_for, FOR_EVER_MS))
        for span_ms in (0.25, 8, 16):
            lab._player.advance(span_ms)
        wait_until(lambda: cluster.now_ms >= start_ms + 24)
        time.sleep(0.1)
        assert cluster.now_ms == pytest.approx(start_ms + 24.25)
        cluster.crash(cluster.server_ids)  # so that the call ends at once


@pytest.mark.parametrize("button", ["StepForward", "NextNotable"])
def test_a_step_takes_a_call_as_far_as_it_takes_the_lab(button: str):
    def moments(lab: Lab, wait) -> list[float]:
        times = []
        for number in range(4):
            send(lab, button)
            wait(number)
            times.append(lab.cluster.now_ms)
        return times

    def without_leader() -> Cluster:
        cluster = led_cluster()
        cluster.crash(cluster.leader)
        cluster.submit("SET city Bergen")
        return cluster

    with watched_lab(without_leader()) as lab:
        expected = moments(lab, lambda _: None)

    def wait_for_step(number: int) -> None:
        wait_until(lambda: lab.cluster.now_ms >= expected[number])
        time.sleep(0.05)

    with watched_lab(without_leader()) as lab, lab.slow_motion():
        held(lab, partial(lab.cluster.run_for, 5_000))
        assert moments(lab, wait_for_step) == expected
        assert not lab.notice


def test_a_step_lets_one_action_through(lab, monkeypatch):
    monkeypatch.setattr(slow_motion, "BETWEEN_CALLS_S", LIMIT_S)
    cluster = lab.cluster
    with lab.slow_motion():
        held(lab, lambda: (cluster.crash("S1"), cluster.crash("S2")))
        send(lab, "StepForward")
        wait_until(lambda: not cluster.servers["S1"].alive)
        time.sleep(0.1)
        assert cluster.servers["S2"].alive


@pytest.mark.parametrize("wait", ["set", "run_until_elected", "run_until_converged", "run_until"])
def test_a_call_survives_the_loss_and_return_of_the_majority(wait: str):
    cluster = led_cluster(client_limit_ms=FOR_EVER_MS)
    cluster.crash(cluster.server_ids)
    calls = {
        "set": partial(cluster.client().set, "city", "Bergen"),
        "run_until_elected": partial(cluster.run_until_elected, FOR_EVER_MS),
        "run_until_converged": partial(cluster.run_until_converged, FOR_EVER_MS),
        "run_until": partial(cluster.run_until, lambda: cluster.leader, FOR_EVER_MS),
    }
    with watched_lab(cluster) as lab, lab.slow_motion():
        call = held(lab, calls[wait])
        lab.speed = FASTEST
        lab.play()
        wait_until(lambda: cluster.now_ms > 2_000)
        for server in ("S1", "S2"):
            send(lab, "Restart", server=server)
        call.result(LIMIT_S)
        assert cluster.leader


def test_the_past_holds_a_call_and_both_places_say_so(lab):
    with lab.slow_motion():
        lab.speed = SLOWEST
        send(lab, "GoToTime", at_ms=1)
        send(lab, "PlayRun")
        call = held(lab, partial(write, lab))
        assert line(lab) == Mentions("past … Back to now")
        assert "waiting" in label(lab)

        lab.speed = FASTEST
        assert call.result(LIMIT_S)


def test_slow_motion_continues_in_the_run_of_an_undo(lab):
    with lab.slow_motion():
        lab.undo()
        held(lab, partial(write, lab))


def test_a_compared_run_keeps_up_with_a_call(lab):
    other = lab.cluster.fork()
    lab.compare(other)
    with lab.slow_motion():
        held(lab, partial(lab.cluster.run_for, 5_000))
        start_ms = other.now_ms
        lab.play()
        wait_until(lambda: other.now_ms > start_ms)


def test_other_clusters_are_not_slowed_down(lab):
    with lab.slow_motion():
        assert lab.cluster.fork().client().set("city", "Bergen")
        assert code_speed(lab) is CodeSpeed.OFF


def test_a_cluster_that_is_no_longer_selected_is_not_slowed_down(lab):
    first = lab.cluster
    fork = first.fork()
    with lab.slow_motion():
        assert simulation_of(first)._slowing_pace() is not None
        lab.show(fork, fork.now_ms)
        assert simulation_of(first)._slowing_pace() is None


def test_the_end_of_an_inner_block_does_not_end_the_outer_one(lab):
    with lab.slow_motion():
        with lab.slow_motion():
            pass
        call = held(lab, partial(write, lab))
    assert call.result(LIMIT_S)


def test_a_recording_or_a_closed_lab_has_no_slow_motion(lab):
    with pytest.raises(ControlError, match="recording"):
        Lab(lab.cluster.fork().recording).slow_motion()
    lab.close()
    with pytest.raises(ControlError, match="closed"):
        lab.slow_motion()


# ---- clicks during a cell

ACTING_CLICKS = [
    {"kind": "Crash", "server": "S1"},
    {"kind": "SubmitText", "client": "C2", "text": "SET x 1"},
    {"kind": "PauseRun"},
    {"kind": "StepForward"},
    {"kind": "StepBack"},
    {"kind": "GoToTime", "at_ms": 1},
]


@pytest.mark.parametrize("click", ACTING_CLICKS, ids=lambda click: click["kind"])
def test_a_click_slows_the_rest_of_its_cell_and_no_other(lab, cells, click):
    send(lab, **click)
    assert (line(lab), label(lab)) == ("", "")  # The cell has not used the cluster yet.
    call = held(lab, partial(write, lab))

    cells.count += 1
    assert call.result(LIMIT_S)
    assert (line(lab), label(lab)) == ("", "")


@pytest.mark.parametrize("kind", ["AskAboutLeader", "Dismiss", "StopComparing"])
def test_a_click_that_only_looks_slows_nothing(lab, cells, kind: str):
    send(lab, kind)
    assert write(lab)


@pytest.mark.parametrize("playing", [True, False])
def test_a_new_speed_slows_a_cell_only_if_the_lab_plays(lab, cells, playing: bool):
    lab.playing = playing
    send(lab, "SetSpeed", speed=1)
    lab.cluster.heal()
    assert code_speed(lab) is (CodeSpeed.SLOW if playing else CodeSpeed.OFF)


def test_a_click_inside_a_block_does_not_slow_the_code_after_it(lab, cells):
    with lab.slow_motion():
        send(lab, "PauseRun")
    assert in_thread(partial(write, lab)).result(LIMIT_S)


def test_a_block_in_an_earlier_cells_thread_puts_no_line_below_later_cells(lab, cells):
    with lab.slow_motion():
        held(lab, partial(write, lab))
        cells.count += 1
        time.sleep(0.1)
        assert line(lab) == ""


def test_a_click_between_cells_slows_nothing(lab, cells):
    cells.is_running = False
    send(lab, "PauseRun")
    cells.is_running = True
    assert write(lab)


def test_a_cell_that_pauses_the_lab_after_a_click_does_not_hold_itself(lab, cells):
    send(lab, "PlayRun")
    lab.pause()
    assert in_thread(partial(write, lab)).result(LIMIT_S)


def test_full_speed_lasts_for_the_cell_but_pause_still_holds_it(lab, cells):
    cluster = lab.cluster
    lab.speed = SLOWEST
    send(lab, "PauseRun")
    call = held(lab, partial(cluster.run_for, 5_000))
    assert line(lab) == Mentions("paused … Play … Other cells wait")
    assert "paused" in label(lab)

    send(lab, "RunAtFullSpeed")
    call.result(LIMIT_S)
    send(lab, "Crash", server="S1")
    with lab.slow_motion():
        in_thread(partial(cluster.run_for, 5_000)).result(LIMIT_S)
    assert line(lab) == Mentions("full speed … Pause")
    assert label(lab) == ""

    send(lab, "PauseRun")
    call = held(lab, partial(cluster.run_for, 5_000))
    send(lab, "PlayRun")
    call.result(LIMIT_S)

    cells.count += 1
    with lab.slow_motion():
        cluster.heal()
        assert code_speed(lab) is CodeSpeed.SLOW


def test_full_speed_outside_a_cell_lasts_for_the_block(lab, cells):
    for _ in range(2):
        cells.is_running = False
        with lab.slow_motion():
            lab.play()
            lab.cluster.heal()
            assert code_speed(lab) is CodeSpeed.SLOW
            send(lab, "RunAtFullSpeed")
            cells.is_running = True
            assert code_speed(lab) is CodeSpeed.FULL


def test_the_line_says_why_the_cell_is_slow_and_how_long_a_stalled_client_waits(lab, cells):
    cluster = lab.cluster
    send(lab, "PlayRun")
    cluster.crash(cluster.followers)
    assert line(lab) == Mentions("lab's speed … you clicked … Full speed")
    assert "C1" not in line(lab)
    assert "slowed" in label(lab)

    send(lab, "SetSpeed", speed=1)
    in_thread(partial(write, lab))
    wait_until(lambda: "C1" in line(lab))
    assert line(lab) == Mentions("C1 … 10 simulated seconds")
    with lab.slow_motion():
        assert "clicked" not in line(lab)


# ---- it never hangs


def test_closing_the_lab_releases_a_call(lab):
    with lab.slow_motion():
        call = held(lab, partial(lab.cluster.run_for, 5_000))
        lab.close()
        call.result(LIMIT_S)


def test_closing_the_pane_releases_a_call_and_the_line_stays(lab, monkeypatch):
    monkeypatch.setattr(slow_motion, "MAX_HIDDEN_S", 0.0)
    with lab.slow_motion():
        call = held(lab, partial(write, lab))
        lab._player.slow_motion.update()
        send(lab, "CloseView")
        assert call.result(LIMIT_S)
    assert line(lab) == Mentions("no browser")


def test_a_lab_that_no_browser_shows_holds_calls_only_while_it_may_still_appear(monkeypatch):
    monkeypatch.setattr(slow_motion, "MAX_OPENING_S", 0.0)
    with Lab(led_cluster(), playing=False) as lab, lab.slow_motion():
        assert write(lab)

        monkeypatch.setattr(slow_motion, "MAX_OPENING_S", LIMIT_S)
        lab.dock()
        held(lab, partial(write, lab))


@pytest.mark.parametrize("kernel", ["without subshells", "JupyterLite"])
def test_a_kernel_that_can_not_read_clicks_runs_at_full_speed(lab, monkeypatch, kernel: str):
    with monkeypatch.context() as patch, lab.slow_motion():
        if kernel == "JupyterLite":
            patch.setattr(sys, "platform", "emscripten")
        else:
            patch.setattr(cell_outputs, "is_cell_running", lambda: True)
        assert write(lab)
    assert line(lab) == Mentions("clicks")


def test_a_story_holds_no_call():
    cluster = led_cluster()
    lab = Story("A write", cluster, [Step(100, "Soon.")]).lab()
    send(lab, "OpenView")
    with lab.slow_motion():
        assert in_thread(partial(write, lab)).result(LIMIT_S)


def test_a_call_that_blocks_the_player_is_not_held(lab):
    for lock in (LIFECYCLE_LOCK, lab._player.playhead.lock):
        with lab.slow_motion(), lock:
            assert write(lab)


# ---- the error at full speed


@pytest.mark.parametrize("playing", [True, False])
def test_a_client_that_gives_up_beside_a_playing_lab_mentions_slow_motion(lab, playing: bool):
    lab.cluster.crash(lab.cluster.followers)
    lab.playing = playing
    with pytest.raises(UnknownOutcomeError) as failure:
        write(lab)
    assert ("slow_motion" in "".join(failure.value.__notes__)) == playing


def test_a_client_that_gives_up_in_slow_motion_gets_no_such_advice(cells):
    cluster = led_cluster(client_limit_ms=600)
    cluster.crash(cluster.followers)
    with watched_lab(cluster) as lab:
        lab.speed = FASTEST
        send(lab, "PlayRun")
        with pytest.raises(UnknownOutcomeError) as failure:
            write(lab)
    assert "slow_motion" not in "".join(failure.value.__notes__)
