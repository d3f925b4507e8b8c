"""The two pacers: a thread, and a task of an event loop."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from helpers.waiting import LIMIT_S

from raftcore import Cluster
from widgets import Lab, Ring
from widgets.play.pacer import AsyncioPacer, Wakeup
from widgets.play.player_commands import handle_command


def test_a_request_ends_the_next_wait_and_is_cleared_once():
    wakeup = Wakeup()
    wakeup.wait(0.001)
    assert not wakeup.clear()
    wakeup.set()
    wakeup.set()
    wakeup.wait(LIMIT_S)
    wakeup.wait(LIMIT_S)
    assert wakeup.clear()
    assert not wakeup.clear()


def test_no_request_of_another_thread_is_lost():
    wakeup, asked, seen = Wakeup(), [0], 0

    def ask() -> None:
        for _ in range(2_000):
            asked[0] += 1
            wakeup.set()

    with ThreadPoolExecutor(1) as pool:
        asking = pool.submit(ask)
        while seen < 2_000:
            wakeup.wait(LIMIT_S)
            assert wakeup.clear(), "it ended with no request"
            seen = asked[0]
        asking.result()


def test_a_lab_plays_pauses_and_forks_without_threads(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("widgets.play.player.start_pacer", AsyncioPacer)

    async def wait_until(condition: Callable[[], object]) -> None:
        async with asyncio.timeout(LIMIT_S):
            while not condition():  # noqa: ASYNC110  a run has no event for it
                await asyncio.sleep(0.001)

    async def use_a_lab() -> None:
        threads = set(threading.enumerate())
        cluster = Cluster(size=3, seed=2)
        lab, ring = Lab(cluster), Ring(cluster)
        lab.speed = 10
        await wait_until(lambda: cluster.leader is not None)
        lab.pause()
        stopped_ms = cluster.now_ms
        await wait_until(lambda: ring.state["now_ms"] == stopped_ms)
        await asyncio.sleep(0.1)
        assert cluster.now_ms == stopped_ms

        handle_command(lab._player, {"type": "GoToTime", "at_ms": 50})
        handle_command(lab._player, {"type": "Crash", "server": "S1"})
        handle_command(lab._player, {"type": "ForkRun"})
        await wait_until(lambda: lab.cluster.scenario.actions)
        assert (lab.cluster.now_ms, lab.notice) == (50, "")
        assert set(threading.enumerate()) <= threads
        player = lab._player
        lab.close()
        await wait_until(lambda: not player.is_running)

    asyncio.run(use_a_lab())
