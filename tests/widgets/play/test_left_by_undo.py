"""Runs that Undo left behind do not pile up."""

import gc
from weakref import ref

from raftcore import Cluster
from widgets import Lab
from widgets.play.playhead import MAX_LEFT_BY_UNDO


def crash_and_undo(lab: Lab, times: int) -> list[ref]:
    left = []
    for _ in range(times):
        lab.cluster.run_for(200)
        lab.cluster.crash("S1")
        lab.cluster.run_for(200)
        left.append(ref(lab.cluster.trace))
        lab._player.playhead.go_to_end()
        lab.undo()
        lab._player.flush()
    return left


def test_only_the_first_run_and_the_latest_ones_stay_in_memory():
    with Lab(Cluster(size=3), playing=False) as lab:
        left = crash_and_undo(lab, 5 + MAX_LEFT_BY_UNDO)
        gc.collect()
        is_kept = [trace() is not None for trace in left]
        assert is_kept == [True] + [False] * 4 + [True] * MAX_LEFT_BY_UNDO
        head = lab._player.playhead
        assert list(reversed(head.main.branch.ancestry)) == head.branches


def test_a_run_with_a_fork_by_the_user_is_kept():
    with Lab(Cluster(size=3), playing=False) as lab:
        crash_and_undo(lab, 1)
        fork = lab.cluster.fork()
        lab.compare(fork)
        crash_and_undo(lab, 3 + MAX_LEFT_BY_UNDO)
        assert {fork.origin.cluster, fork} <= set(lab.runs)
