"""Whatever the order of calls, clicks and interrupts, slow motion neither runs ahead nor hangs.

The test hands out the lab's time itself, so it knows how far the cluster may have got.
"""

import signal
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from random import Random
from threading import Event, get_ident

import pytest
from helpers.needs import needs_posix
from helpers.seeds import seeds
from helpers.slow_motion import in_thread, send, watched_lab
from helpers.waiting import LIMIT_S, wait_until

from raftcore import Cluster, RaftLabError
from raftcore.cluster.api.handle import simulation_of
from widgets import Lab
from widgets.jupyter.cell_interrupts import watch_interrupts
from widgets.play import slow_motion
from widgets.play.code_speed import CodeSpeed
from widgets.play.player_commands import handle_command
from widgets.play.playhead import NOTABLE_WITHIN_MS

CLICK_COUNT = 25
ROUNDING_MS = 1e-6
MOMENT_S = 0.03
"""How long code has to run ahead after each click."""


@pytest.fixture
def lab(monkeypatch: pytest.MonkeyPatch) -> Iterator[Lab]:
    monkeypatch.setattr(slow_motion, "BETWEEN_CALLS_S", LIMIT_S)
    cluster = Cluster(size=3, seed=5, client_limit_ms=500)
    cluster.client().set("city", "Oslo")
    cluster.crash(cluster.followers[0])
    cluster.run_for(3_000)  # An Undo goes back this far.
    with watched_lab(cluster) as lab:
        monkeypatch.setattr(lab._player._schedule, "take_slice_ms", lambda: 0.0)
        yield lab


def make_calls(cluster: Cluster, seed: int, is_over: Callable[[], bool]) -> None:
    random = Random(seed)
    client = cluster.client("C2")
    calls = [
        lambda: client.set("x", 1),
        lambda: client.get("x"),
        lambda: cluster.run_for(random.uniform(1, 300)),
        lambda: cluster.run_until(lambda: False, limit_ms=200),
        lambda: cluster.run_until_elected(limit_ms=200),
        lambda: time.sleep(0.01),
        cluster.step,
    ]
    while not is_over():
        with suppress(RaftLabError):  # An Undo ends the call that is waiting.
            random.choice(calls)()


class User:
    """Clicks at random, and keeps count of the time that the lab has allowed."""

    def __init__(self, lab: Lab, seed: int, *, may_undo: bool) -> None:
        self._lab = lab
        self._random = Random(seed)
        self._allowed_ms = lab.cluster.now_ms
        self._clicks = [self._play, self._play, self._pause, self._step, self._crash_or_restart]
        if may_undo:
            self._clicks.append(self._undo)

    def click_and_watch(self) -> None:
        wait_until(lambda: self._lab._player.slow_motion.code_speed is not CodeSpeed.OFF)
        for _ in range(CLICK_COUNT):
            click = self._random.choice(self._clicks)
            click()
            time.sleep(MOMENT_S)
            assert self._lab.cluster.now_ms <= self._allowed_ms + ROUNDING_MS, click.__name__

    def _play(self) -> None:
        send(self._lab, "GoToEnd")
        send(self._lab, "PlayRun")
        span_ms = self._random.uniform(0, 20)
        self._allowed_ms += span_ms
        self._lab._player.advance(span_ms)

    def _pause(self) -> None:
        send(self._lab, "PauseRun")

    def _step(self) -> None:
        """A step ends at the next event, or gives up after a while."""
        player = self._lab._player
        cluster = self._lab.cluster
        with player.playhead.lock, simulation_of(cluster).lock:
            event_count = len(cluster.trace)
            limit_ms = cluster.now_ms + NOTABLE_WITHIN_MS
            handle_command(player, {"type": "StepForward"})
        wait_until(lambda: len(cluster.trace) > event_count or cluster.now_ms >= limit_ms)
        has_event = len(cluster.trace) > event_count
        end_ms = cluster.trace[event_count].at_ms if has_event else limit_ms
        self._allowed_ms = max(self._allowed_ms, end_ms)

    def _crash_or_restart(self) -> None:
        server = self._lab.cluster.servers[self._random.choice(["S1", "S2", "S3"])]
        send(self._lab, "Crash" if server.alive else "Restart", server=server.id)

    def _undo(self) -> None:
        player = self._lab._player
        send(self._lab, "Undo")
        wait_until(lambda: player._forks.builder is None)
        with player.playhead.lock:
            if player.confirmation:
                self._allowed_ms = player.playhead.main.branch.at_ms


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_a_thread_stays_behind_the_lab_and_ends_with_the_block(lab: Lab, seed: int):
    is_over = Event()
    try:
        with lab.slow_motion():
            calls = in_thread(lambda: make_calls(lab.cluster, seed, is_over.is_set))
            User(lab, seed, may_undo=True).click_and_watch()
    finally:
        is_over.set()
    calls.result(LIMIT_S)


@needs_posix("a signal to one thread")
@pytest.mark.parametrize("seed", seeds(1, weekly=10))
@pytest.mark.usefixtures("cells")
@pytest.mark.parametrize("cause", ["block", "click"])
@pytest.mark.parametrize("caller", ["cell", "thread that the cell waits for"])
@pytest.mark.parametrize("has_await", [False, True], ids=["plain", "with await"])
def test_a_cell_stays_behind_the_lab_and_ends_at_one_interrupt(
    lab: Lab, seed: int, cause: str, caller: str, has_await: bool
):
    was_interrupted = Event()
    has_ended = Event()
    cell_thread = get_ident()

    def handle_interrupt(*_: object) -> None:
        """The kernel cancels a cell with `await` only when that gets to its next `await`."""
        was_interrupted.set()
        if not has_await:
            raise KeyboardInterrupt

    def click_and_interrupt() -> None:
        try:
            User(lab, seed, may_undo=False).click_and_watch()
        finally:
            send(lab, "PauseRun")
            signal.pthread_kill(cell_thread, signal.SIGINT)
            is_released = has_ended.wait(LIMIT_S)
            lab.close()
        assert is_released

    def run_cell() -> None:
        if caller == "cell":
            make_calls(lab.cluster, seed, was_interrupted.is_set)
            return
        calls = in_thread(lambda: make_calls(lab.cluster, seed, was_interrupted.is_set))
        try:
            calls.result()
        finally:
            calls.result()  # as at the end of `with ThreadPoolExecutor()`

    signal.signal(signal.SIGINT, handle_interrupt)
    watch_interrupts()  # as before each cell
    with suppress(KeyboardInterrupt), ExitStack() as stack:
        if cause == "block":
            stack.enter_context(lab.slow_motion())
        else:
            send(lab, "PauseRun")
        user = in_thread(click_and_interrupt)
        run_cell()
    has_ended.set()
    user.result(LIMIT_S)
