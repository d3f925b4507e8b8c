"""Past moments of a run can be viewed, forked and compared."""

import gc
import weakref
from itertools import accumulate
from random import Random
from unittest.mock import Mock

import pytest
from helpers.recorded_runs import run_of
from helpers.samples import sample
from helpers.seeds import seeds
from helpers.traces import folded, written_out
from hypothesis import given, settings
from hypothesis import strategies as st

from raftcore import Cluster, diff
from raftcore.errors import ConfigError, ControlError
from raftcore.trace import trace
from raftcore.trace.trace import KEYFRAME_EVERY, Trace
from raftcore.vocabulary.actions import Isolate
from raftcore.vocabulary.events import Acted

BAD_TIMES = [-1, float("nan"), "now", None, True]


# ---- view_at


@pytest.mark.slow
@settings(max_examples=60)
@given(number=st.integers(0, 5), share=st.floats(0, 1.1))
def test_view_at_any_time_is_the_fold_from_the_start(number: int, share: float) -> None:
    trace = run_of(number).trace
    at_ms = trace.end_ms * share
    count = sum(event.at_ms <= at_ms for event in trace)
    view = trace.view_at(at_ms)
    assert view.at_ms == at_ms
    assert trace.position_at(at_ms) == count
    assert written_out(trace.view_after(count)) == written_out(
        folded(trace, count, trace.server_ids)
    )
    assert view.servers == trace.view_after(count).servers


def test_past_views_start_from_the_nearest_keyframe(monkeypatch: pytest.MonkeyPatch) -> None:
    """So the cost does not depend on the length of the run."""
    cluster = Cluster(size=5, seed=3)
    cluster.run_for(20_000)
    assert len(cluster.trace) > 20 * KEYFRAME_EVERY
    cluster.trace.view()
    folds = 0
    real = trace.apply_event

    def counted(view, event):
        nonlocal folds
        folds += 1
        return real(view, event)

    monkeypatch.setattr(trace, "apply_event", counted)
    for number in range(100):
        folds = 0
        cluster.trace.view_at(cluster.now_ms * number / 100)
        assert folds < KEYFRAME_EVERY


def test_neighbouring_views_are_right_in_any_order() -> None:
    whole = run_of(3).trace
    views = list(
        accumulate(whole[: 3 * KEYFRAME_EVERY], trace.apply_event, initial=whole.view_after(0))
    )
    whole.view()
    for position in Random(1).choices(range(len(views)), k=200):
        assert whole.view_after(position) == views[position]


def test_view_does_not_depend_on_earlier_queries() -> None:
    cluster = run_of(3)
    fresh = Trace(cluster.trace.server_ids, cluster.trace, cluster.scenario.config)
    for at_ms in (cluster.now_ms, cluster.now_ms / 3, 0, cluster.now_ms / 2):
        assert written_out(fresh.view_at(at_ms)) == written_out(cluster.trace.view_at(at_ms))


@pytest.mark.parametrize("at_ms", BAD_TIMES)
def test_invalid_time_is_refused(at_ms: object) -> None:
    with pytest.raises(ConfigError, match="not a time"):
        Cluster().trace.view_at(at_ms)  # type: ignore[arg-type]  # that is the point


# ---- forks


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(seeds(4, weekly=12), every=2))
def test_fork_has_the_same_past(seed: int) -> None:
    cluster = run_of(seed)
    for share in (0.0, 0.3, 0.71, 1.0):
        at_ms = cluster.now_ms * share
        fork = cluster.fork(at_ms)
        assert fork.now_ms == at_ms
        past = cluster.trace[: cluster.trace.position_at(at_ms)]
        assert fork.trace[: len(past)] == past
        # what the original left undone of its instant
        assert all(event.at_ms == at_ms for event in fork.trace[len(past) :])
        assert written_out(fork.trace.view_after(len(past))) == written_out(
            cluster.trace.view_after(len(past))
        )


def test_fork_is_independent() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    before = cluster.trace.to_bytes()
    fork = cluster.fork(at_ms=600)
    fork.isolate("S1")
    fork.run_for(1_000)
    assert cluster.trace.to_bytes() == before
    assert (fork.origin.cluster, fork.origin.at_ms, fork.origin.given) == (cluster, 600, 0)
    assert cluster.forks == (fork,)
    assert fork.fork().origin.cluster is fork


def test_forks_are_sorted_by_time_then_creation() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(100)
    forks = [cluster.fork(at_ms=at_ms) for at_ms in [50, *[20] * 12]]
    assert cluster.forks == (*forks[1:], forks[0])


def test_unreferenced_fork_is_forgotten() -> None:
    """Without a callback, in which Python can't raise, so that an interrupt would be lost."""
    cluster = Cluster(size=3, seed=7)
    fork = cluster.fork()
    assert [reference.__callback__ for reference in weakref.getweakrefs(fork)] == [None]
    del fork
    gc.collect()
    assert cluster.forks == ()


@pytest.mark.parametrize("at_ms", [-1, float("nan"), "now", 1_000.5])
def test_only_the_past_can_be_forked(at_ms: object) -> None:
    cluster = Cluster()
    cluster.run_for(1_000)
    with pytest.raises(ConfigError, match="can't fork at"):
        cluster.fork(at_ms)  # type: ignore[arg-type]  # that is the point


def test_run_until_refuses_the_past() -> None:
    cluster = Cluster()
    cluster.run_to(1_000)
    assert cluster.now_ms == 1_000
    with pytest.raises(ControlError, match=r"1,000 ms; fork\(at_ms=500\)"):
        cluster.run_to(500)


# ---- diff


def test_first_difference_is_found() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(30_000)  # more events than are compared at once
    fork = cluster.fork()
    assert diff(cluster, fork) is None
    fork.isolate("S1")
    cluster.run_for(100)
    parted = diff(cluster, fork)
    assert parted
    assert (parted.at_ms, parted.event_b) == (30_000, Acted(30_000, Isolate(30_000, "S1")))
    assert cluster.trace[: parted.position] == fork.trace[: parted.position]
    assert cluster.trace[parted.position] == parted.event_a


def test_longer_run_differs_at_the_end_of_the_shorter() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    fork = cluster.fork()
    fork.run_for(500)
    parted = diff(cluster, fork)
    assert parted
    assert (parted.position, parted.event_a, parted.event_b) == (
        len(cluster.trace),
        None,
        fork.trace[len(cluster.trace)],
    )


@pytest.mark.parametrize("other", [None, 7, "run.parquet"])
def test_diff_refuses_what_is_not_a_run(other: object) -> None:
    with pytest.raises(ConfigError, match=r"not a run.*cluster.*recording"):
        diff(Cluster(), other)  # type: ignore[arg-type]  # that is the point


def test_views_are_equal_whatever_follows_them() -> None:
    cluster = Cluster(size=3, seed=3)
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    fork = cluster.fork()
    ours, theirs = cluster.view, fork.view
    cluster.client("C1").set("x", 2)
    fork.client("C1").set("x", 3)
    assert cluster.view.servers[cluster.leader].log != fork.view.servers[cluster.leader].log
    assert ours == theirs


@pytest.mark.parametrize("seed", range(3))
def test_going_back_and_forth_across_a_keyframe_folds_each_event_once(seed, monkeypatch):
    random = Random(seed)
    cluster = Cluster(seed=seed)
    cluster.run_until(lambda: len(cluster.trace) > 4 * KEYFRAME_EVERY)
    cluster.trace.view_after(len(cluster.trace))
    counted_fold = Mock(side_effect=trace.apply_event)
    monkeypatch.setattr(trace, "apply_event", counted_fold)
    keyframe = random.choice([1, 2, 3]) * KEYFRAME_EVERY
    for _ in range(50):
        cluster.trace.view_after(keyframe + random.randint(-20, 20))
    assert 0 < counted_fold.call_count <= KEYFRAME_EVERY + 20
