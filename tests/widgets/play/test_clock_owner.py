"""While a call lets time pass, a lab only draws, so watching never changes the call's result."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import RLock, current_thread, main_thread

import pytest
from helpers.frame_list import FrameList
from helpers.interrupt_at_line import at_line, interrupt, lines_of
from helpers.slow_motion import RandomPace
from helpers.waiting import LIMIT_S, wait_until

from raftcore import Cluster, ConditionNotReached, Rules
from raftcore.cluster.api.client_api import Client
from raftcore.cluster.api.handle import simulation_of
from raftcore.course import CHALLENGES
from raftcore.errors import RaftLabError
from raftcore.fuzz import why_not_live, why_not_live_after_heal
from widgets import Lab
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.schedule import SLICE_MS, Schedule


def count(store, key: str):
    store[key] = store.get(key, 0) + 1
    return store[key]


async def visitor(client):
    await client.append("visits", "x")


def led_cluster() -> Cluster:
    cluster = Cluster(size=3, seed=4, commands=[count])
    cluster.client().set("lock", None)  # so that `cas` needs two commands
    return cluster


def elsewhere(function: Callable[..., object], *arguments: object) -> None:
    """Call a function in another thread, as a pacer or a click does, and wait for it."""
    pool = ThreadPoolExecutor(1)
    pool.submit(function, *arguments).result(LIMIT_S)
    pool.shutdown()


def here(function: Callable[..., object], *arguments: object) -> None:
    """Call a function in this thread, as Pyodide's event loop does while a cell sleeps."""
    function(*arguments)


@pytest.fixture
def play(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[Cluster], Player]]:
    """Starts a player that gets its slices from the test, and not from real time."""
    monkeypatch.setattr(Schedule, "take_slice_ms", lambda _: 0.0)
    monkeypatch.setattr(Schedule, "wait_s", lambda *_: LIMIT_S)
    players = []

    def start(cluster: Cluster) -> Player:
        player = Player.of(cluster)
        players.append(player)
        player.play()
        return player

    yield start
    for player in players:
        player.close()


class LockWithGaps:
    """A cluster's lock that calls `in_gap` whenever the test's thread has let go of it."""

    def __init__(self) -> None:
        self._lock = RLock()
        self._is_owned = self._lock._is_owned
        self.in_gap: Callable[[], object] | None = None

    def __enter__(self) -> None:
        self._lock.acquire()

    def __exit__(self, *_: object) -> None:
        self._lock.release()
        in_gap = self.in_gap
        if in_gap and current_thread() is main_thread() and not self._is_owned():
            self.in_gap = None
            in_gap()
            self.in_gap = in_gap


def prepare_election(cluster: Cluster):
    cluster.crash(cluster.leader)
    return (cluster.run_until_elected,)


def prepare_convergence(cluster: Cluster):
    cluster.crash(cluster.leader)
    return (cluster.run_until_converged,)


def prepare_programs(cluster: Cluster):
    cluster.start_workload(visitor, clients=2)
    return (cluster.run_until_finished,)


CALLS = {
    "step": lambda cluster: (cluster.step,),
    "run_for": lambda cluster: (cluster.run_for, 300),
    "run_to": lambda cluster: (cluster.run_to, 900),
    "run_until": lambda cluster: (cluster.run_until, lambda: len(cluster.trace) % 50 == 0),
    "run_until, in vain": lambda cluster: (cluster.run_until, lambda: False, 100),
    "run_until, nested": lambda cluster: (
        cluster.run_until,
        lambda: cluster.client().call("count", "x") == 3,
    ),
    "run_until_converged": prepare_convergence,
    "run_until_elected": prepare_election,
    "run_until_finished": prepare_programs,
    "append": lambda cluster: (cluster.client().append, "x", "a"),
    "call": lambda cluster: (cluster.client().call, "count", "x"),
    "cas": lambda cluster: (cluster.client().cas, "lock", None, "Ada"),
    "delete": lambda cluster: (cluster.client().delete, "lock"),
    "get": lambda cluster: (cluster.client().get, "lock"),
    "run": lambda cluster: (cluster.client().run, "SET x 1"),
    "set": lambda cluster: (cluster.client().set, "x", 1),
    "sleep": lambda cluster: (cluster.client().sleep, 100),
    "result": lambda cluster: (cluster.submit("SET x 1").result,),
    "why_not_live": lambda cluster: (why_not_live, cluster),
    "why_not_live_after_heal": lambda cluster: (why_not_live_after_heal, cluster),
}
"""For each public call that lets time pass, a function that returns it with its arguments."""


def outcome(cluster: Cluster, call: Callable[..., object], *arguments: object) -> object:
    try:
        answer = call(*arguments)
    except ConditionNotReached as error:
        answer = str(error)
    return answer, cluster.now_ms, len(cluster.trace)


def check_same_outcome(start, prepare, play, thread) -> None:
    """Compare a call without a lab and with one that tries a slice at every opportunity."""
    alone = start()
    expected = outcome(alone, *prepare(alone))

    cluster = start()
    call = prepare(cluster)
    lock = simulation_of(cluster).lock = LockWithGaps()
    player = play(cluster)
    lock.in_gap = lambda: thread(player.advance, SLICE_MS)
    actual = outcome(cluster, *call)
    lock.in_gap = None
    assert actual == expected
    assert cluster.trace.to_bytes() == alone.trace.to_bytes()

    player.play()  # a challenge may end in a violation
    thread(player.advance, SLICE_MS)
    assert cluster.now_ms == pytest.approx(alone.now_ms + SLICE_MS)


def test_the_calls_include_all_methods_of_a_client_and_all_that_run_a_cluster():
    client_methods = {name for name in dir(Cluster().client()) if callable(getattr(Client, name))}
    run_methods = {name for name in dir(Cluster) if name.startswith("run")}
    assert client_methods | run_methods <= set(CALLS)


@pytest.mark.parametrize("thread", [elsewhere, here])
@pytest.mark.parametrize("name", CALLS)
def test_a_call_has_the_same_outcome_with_a_playing_lab(name: str, thread, play):
    check_same_outcome(led_cluster, CALLS[name], play, thread)


@pytest.mark.slow
@pytest.mark.parametrize("name", CHALLENGES)
def test_a_model_solution_has_the_same_outcome_with_a_playing_lab(name: str, play):
    spec = CHALLENGES[name]
    check_same_outcome(lambda: spec.start(1), lambda cluster: (spec.solution, cluster), play, here)


def check_same_outcome_in_slow_motion(start, prepare) -> None:
    alone = start()
    expected = outcome(alone, *prepare(alone))

    cluster = start()
    call = prepare(cluster)
    pace = simulation_of(cluster).pace = RandomPace(seed=1)
    assert outcome(cluster, *call) == expected
    assert cluster.trace.to_bytes() == alone.trace.to_bytes()
    assert pace.requests


@pytest.mark.parametrize("name", CALLS)
def test_a_call_asks_for_its_time_and_has_the_same_outcome_in_slow_motion(name: str):
    check_same_outcome_in_slow_motion(led_cluster, CALLS[name])


@pytest.mark.slow
@pytest.mark.parametrize("name", CHALLENGES)
def test_a_model_solution_has_the_same_outcome_in_slow_motion(name: str):
    spec = CHALLENGES[name]
    check_same_outcome_in_slow_motion(
        lambda: spec.start(1), lambda cluster: (spec.solution, cluster)
    )


def test_a_real_lab_draws_each_state_that_a_condition_waits_in_and_then_plays_on():
    cluster = led_cluster()
    observer = FrameList()
    times_ms = []

    def has_seen_three_states() -> bool:
        times_ms.append(cluster.now_ms)
        wait_until(lambda: observer.frames[-1].position == len(cluster.trace))
        assert cluster.now_ms == times_ms[-1]
        return len(times_ms) == 3

    with Lab(cluster) as lab:
        lab.speed = 1
        lab._player.attach(observer)
        cluster.run_until(has_seen_three_states)
        wait_until(lambda: cluster.now_ms > times_ms[-1])


def during_a_call(cluster: Cluster, thread, *call) -> None:
    def condition() -> bool:
        thread(*call)
        return True

    cluster.run_until(condition)


@pytest.mark.parametrize("thread", [elsewhere, here])
@pytest.mark.parametrize(
    "click, acts, is_refused",
    [
        ({"type": "Crash", "server": "S1"}, True, False),
        ({"type": "SubmitText", "client": "C2", "text": "SET y 2"}, True, False),
        ({"type": "HoldMessages"}, True, False),
        ({"type": "PauseRun"}, False, False),
        ({"type": "StepBack"}, False, False),
        ({"type": "StepForward"}, False, True),
        ({"type": "NextNotable"}, False, True),
    ],
)
def test_a_click_during_a_call_lets_no_time_pass(click, acts, is_refused, thread, play):
    cluster = led_cluster()
    cluster.run_until(lambda: cluster.view.messages)
    player = play(cluster)
    before_ms = cluster.now_ms
    scenario = cluster.scenario
    during_a_call(cluster, thread, handle_command, player, click)
    assert cluster.now_ms == before_ms
    assert (cluster.scenario != scenario) == acts
    assert bool(player.notice) == is_refused


@pytest.mark.parametrize("called", [0, 1])
def test_a_call_on_either_of_two_compared_runs_keeps_the_lab_from_both(called: int, play):
    clusters = [led_cluster(), Cluster(size=3)]
    player = play(clusters[0])
    player.compare(clusters[1])
    times_ms = [cluster.now_ms for cluster in clusters]
    during_a_call(clusters[called], elsewhere, player.advance, SLICE_MS)
    assert [cluster.now_ms for cluster in clusters] == times_ms


def test_the_introduction_waits_for_a_call(play):
    cluster = Cluster(size=3)
    player = play(cluster)
    player.introduce()
    during_a_call(cluster, elsewhere, player.advance, 1_000)
    assert (cluster.now_ms, player.notice) == (0, "")


def test_the_lab_plays_on_wherever_a_call_is_interrupted(play):
    cluster = Cluster(size=1)
    player = play(cluster)
    for line in range(1, lines_of(lambda: cluster.run_for(0)) + 1):
        with suppress(KeyboardInterrupt), at_line(line, interrupt):
            cluster.run_for(0)
        elsewhere(player.advance, 1)
        assert cluster.now_ms == line


@pytest.mark.parametrize("name", ["step", "run_until", "run_for"])
def test_a_run_continues_as_usual_wherever_a_slow_call_is_interrupted(name: str):
    def slow_call() -> tuple[Cluster, Callable[[], object]]:
        cluster = Cluster(size=1)
        simulation_of(cluster).pace = RandomPace(seed=1)
        calls = {
            "step": cluster.step,
            "run_until": lambda: cluster.run_until(lambda: len(cluster.trace) > 2),
            "run_for": lambda: cluster.run_for(1),
        }
        return cluster, calls[name]

    alone = Cluster(size=1)
    alone.run_to(1_000)
    line_count = lines_of(slow_call()[1])
    for line in range(1, line_count + 1, 1 + line_count // 100):
        cluster, call = slow_call()
        with suppress(KeyboardInterrupt), at_line(line, interrupt):
            call()
        elsewhere(cluster.run_to, 1_000)
        assert cluster.trace.to_bytes() == alone.trace.to_bytes()


def test_a_rule_that_runs_its_own_cluster_is_refused_while_another_thread_owns_the_clock():
    def mine(me, request):
        cluster.run_for(1)

    cluster = Cluster(size=3, rules=Rules(answer_request_vote=mine), delay_ms=(0, 0), sync_ms=0)
    cluster.time_out("S1")
    with pytest.raises(RaftLabError, match="own run"):
        during_a_call(cluster, elsewhere, cluster.heal)


@pytest.mark.parametrize(
    "wait",
    [
        lambda cluster: cluster.run_until(lambda: False, 500),
        lambda cluster: cluster.run_until_elected(500),
        lambda cluster: cluster.client().get("lock"),
        lambda cluster: cluster.submit("GET lock").result(),
    ],
)
def test_a_failed_wait_does_not_blame_a_fault_that_was_undone_meanwhile(wait):
    cluster = led_cluster()
    cluster.crash("S1", "S2")
    crash_ms = cluster.now_ms
    lock = simulation_of(cluster).lock = LockWithGaps()

    def undo_the_crash() -> None:
        if cluster.now_ms > crash_ms:
            while not cluster.servers["S1"].alive:
                lab.undo()

    with Lab(cluster, playing=False) as lab:
        lock.in_gap = undo_the_crash
        with pytest.raises(RaftLabError, match="another run"):
            wait(cluster)
        lock.in_gap = None
