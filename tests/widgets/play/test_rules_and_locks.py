"""Custom rules run while the player's lock is held. They may be slow."""

import threading
from collections.abc import Callable

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster, Rules
from widgets import Lab


def cluster_that_calls(waiting: list[Callable[[], object]]) -> Cluster:
    """Its rule makes each waiting call once."""

    def mine(me, request):
        if waiting:
            waiting[0]()
            waiting.pop(0)
        return Rules().answer_append_entries(me, request)

    cluster = Cluster(size=3, seed=1, rules=Rules(answer_append_entries=mine))
    cluster.run_for(1_000)
    return cluster


@pytest.mark.parametrize("use", [Lab.pause, Lab.play, Lab.picture, Lab.close])
def test_a_rule_may_use_the_lab_that_plays_it(use: Callable[[Lab], object]):
    waiting: list[Callable[[], object]] = []
    lab = Lab(cluster_that_calls(waiting))
    lab.speed = 1
    waiting.append(lambda: use(lab))
    wait_until(lambda: not waiting or lab.notice)
    assert lab.notice == ""
    lab.close()


@pytest.mark.parametrize("stop", [Lab.pause, Lab.close])
def test_a_pause_waits_for_its_slice_without_a_limit(
    stop: Callable[[Lab], None], monkeypatch: pytest.MonkeyPatch
):
    """A slice has many calls of a rule, and each may take seconds."""
    lab, limits = Lab(Cluster(size=3, seed=1), playing=False), []
    real_lock, real_join = lab._player.playhead.lock, threading.Thread.join

    class Lock:
        def acquire(self, timeout: float | None = None) -> bool:
            limits.append(timeout)
            return real_lock.acquire()

        def release(self, *_: object) -> None:
            real_lock.release()

        __enter__, __exit__ = acquire, release

    monkeypatch.setattr(lab._player.playhead, "lock", Lock())
    monkeypatch.setattr(
        threading.Thread,
        "join",
        lambda thread, timeout=None: (limits.append(timeout), real_join(thread)),
    )
    stop(lab)
    assert set(limits) == {None}
