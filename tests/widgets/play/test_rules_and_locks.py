"""Custom rules run while the player's lock or the cluster's is held. They may be slow, and may use their lab."""

import threading
from collections.abc import Callable

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster, Rules
from widgets import Lab
from widgets.play.playhead import Playhead

USES = pytest.mark.parametrize("use", [Lab.pause, Lab.play, Lab.snapshot, Lab.close])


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


@USES
def test_a_rule_may_use_the_lab_that_plays_it(use: Callable[[Lab], object]):
    waiting: list[Callable[[], object]] = []
    lab = Lab(cluster_that_calls(waiting))
    lab.speed = 1
    waiting.append(lambda: use(lab))
    wait_until(lambda: not waiting or lab.notice)
    assert lab.notice == ""
    lab.close()


@USES
def test_a_rule_that_a_cell_executes_may_use_a_lab_that_waits_for_the_cluster(use: Callable[[Lab], object]):
    waiting: list[Callable[[], object]] = []
    cluster = cluster_that_calls(waiting)
    lab = Lab(cluster, playing=False)
    head = lab._player.playhead

    def make_frame() -> None:
        with head.lock, cluster._lock:
            pass

    def is_locked() -> bool:
        if is_free := head._lock.acquire(blocking=False):
            head._lock.release()
        return not is_free

    def use_during_frame() -> None:
        framing.start()
        wait_until(is_locked)
        use(lab)

    framing = threading.Thread(target=make_frame)
    waiting.append(use_during_frame)
    cluster.run_for(200)
    framing.join()
    lab.close()
    assert not waiting


@pytest.mark.parametrize("stop", [Lab.pause, Lab.close])
def test_a_pause_waits_for_its_slice_without_a_limit(stop: Callable[[Lab], None], monkeypatch: pytest.MonkeyPatch):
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

    monkeypatch.setattr(Playhead, "lock", Lock())
    monkeypatch.setattr(threading.Thread, "join", lambda thread, timeout=None: (limits.append(timeout), real_join(thread)))
    stop(lab)
    assert set(limits) == {None}
