"""Times mean what the user asked for despite rounding, and a wait lasts as long as it says."""

from itertools import accumulate

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, ConditionNotReached, ConfigError, ControlError, diff
from raftcore.actions import Crash
from widgets import Step, Story
from widgets.play.playhead import Playhead

ONE_SECOND = [999.9999999999991, 1_000.0, 1_000.0000000001588]
"""The sums of 60 equal steps, of one, and of 10,000."""


@pytest.mark.parametrize("steps", [7, 24, 60, 144, 10_000])
@pytest.mark.parametrize("sleeps", [False, True])
def test_steps_reach_the_moment_that_they_add_up_to(steps: int, sleeps: bool):
    cluster = Cluster(size=3)
    advance = cluster.client().sleep if sleeps else cluster.run_for
    for _ in range(steps):
        advance(1_000 / steps)
    assert cluster.now_ms == cluster.fork(at_ms=1_000).now_ms == 1_000
    assert cluster.recording.stores_at(1_000).empty


@pytest.mark.parametrize("steps", [10, 19, 144])
@pytest.mark.parametrize("start_ms", [1 / 7, 100 / 3])
def test_steps_reach_a_timer_and_an_action_from_any_start(start_ms: float, steps: int):
    stepped = Cluster(size=3)
    stepped.run_to(start_ms)
    stepped.set_timers({"S2": 100})
    stepped.act(Crash(start_ms + 100, "S1"))
    direct = stepped.fork()
    direct.run_for(100)
    for _ in range(steps):
        stepped.run_for(100 / steps)
    assert stepped.servers["S1"].role == "down"
    assert diff(stepped, direct) is None


def test_the_sleeps_of_a_program_add_up():
    times_ms = []

    async def sleeper(client):
        for _ in range(60):
            await client.sleep(1_000 / 60)
        times_ms.append(client.now_ms)

    cluster = Cluster(size=1)
    cluster.start_workload(sleeper, clients=1)
    cluster.run_until_finished()
    assert times_ms == [1_000]


@pytest.mark.parametrize("clock_ms", ONE_SECOND)
@pytest.mark.parametrize("at_ms", ONE_SECOND)
@pytest.mark.parametrize("later_ms", [0, 100])
def test_every_reader_of_a_moment_sees_its_action(clock_ms: float, at_ms: float, later_ms: float):
    cluster = Cluster(size=3)
    cluster.run_to(clock_ms)
    cluster.act(Crash(at_ms, "S1"))
    assert cluster.servers["S1"].role == "down"
    cluster.run_for(later_ms)

    head = Playhead(cluster)
    head.go_to(at_ms)
    assert head.accepts_actions(head.main) == (later_ms == 0)
    for view in (head.view, cluster.fork(at_ms).view, cluster.trace.view_at(at_ms)):
        assert not view.servers["S1"].alive
    assert cluster.recording.servers_at(at_ms)["role"][0] == "down"
    assert len(cluster.scenario.until(at_ms).actions) == 1
    Story("A crash", cluster, [Step(clock_ms, "S1 crashes."), Step(at_ms, "It is down.")])
    cluster.run_to(at_ms + later_ms)


@pytest.mark.parametrize("steps", [7, 19, 24, 60])
def test_a_grid_has_the_moment_of_each_step(steps: int):
    cluster = Cluster(size=1)
    roles = []
    for at_ms in accumulate([100 / steps] * steps):
        cluster.run_to(at_ms)
        toggle = cluster.restart if len(roles) % 2 else cluster.crash
        toggle("S1")
        roles.append(cluster.servers["S1"].role)
    assert list(cluster.recording.servers_at(every_ms=100 / steps)["role"][1:]) == roles


def test_a_nanosecond_is_not_a_rounding_error():
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    cluster.crash("S1")
    assert cluster.fork(999.999999).view.servers["S1"].alive
    with pytest.raises(ConfigError, match=r"1,000\.000001 ms.* 1,000 ms"):
        cluster.fork(1_000.000001)
    with pytest.raises(ControlError, match=r"999\.999999"):
        cluster.run_to(999.999999)
    with pytest.raises(ControlError, match=r"999\.999999"):
        cluster.act(Crash(999.999999, "S2"))


def test_the_smallest_step_lets_time_pass():
    cluster = Cluster(size=1)
    cluster.run_for(1_000)
    cluster.run_for(1e-12)
    assert cluster.now_ms > 1_000


# ---- waits

WAITS = [
    lambda cluster, limit_ms: cluster.run_until(lambda: False, limit_ms),
    Cluster.run_until_elected,
]


def one_second_old(is_down: bool) -> Cluster:
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    if is_down:
        cluster.crash("S1", "S2", "S3")
    return cluster


@pytest.mark.parametrize("is_down", [False, True])
@pytest.mark.parametrize("limit_ms", [1_000, 60_000])
def test_a_wait_for_a_time_ends_soon_after_it(is_down: bool, limit_ms: float):
    cluster = one_second_old(is_down)
    cluster.run_until(lambda: cluster.now_ms >= 2_000, limit_ms)
    assert 2_000 <= cluster.now_ms <= 2_000 + cluster.config.heartbeat_ms


@pytest.mark.parametrize("is_down", [False, True])
@pytest.mark.parametrize("wait", WAITS)
def test_a_wait_fails_at_its_limit_and_advises_more_time_only_if_that_may_help(wait, is_down: bool):
    cluster = one_second_old(is_down)
    with pytest.raises(ConditionNotReached, match="700 ms") as caught:
        wait(cluster, 700)
    assert cluster.now_ms == 1_700
    assert ("limit_ms" in str(caught.value)) != is_down


@pytest.mark.parametrize("wait", WAITS)
def test_a_wait_says_that_the_end_of_simulated_time_cut_it_short(wait):
    with pytest.raises(ConditionNotReached) as caught:
        wait(one_second_old(is_down=True), 1e12)
    assert str(caught.value) == Mentions("time limit … 1e+12 ms")


def test_the_search_for_a_notable_event_ends_if_nothing_is_left_to_happen():
    assert not Playhead(one_second_old(is_down=True)).next_notable()


@pytest.mark.parametrize("start", range(1, 10))
def test_a_condition_that_holds_exactly_at_the_limit_is_reached(start: int):
    for length in range(1, 10):
        cluster = Cluster(size=1)
        cluster.run_to(start / 10)
        end_ms = (start + length) / 10
        cluster.run_until(
            lambda run=cluster, end_ms=end_ms: run.now_ms >= end_ms, limit_ms=length / 10
        )
        assert cluster.now_ms == pytest.approx(end_ms)
