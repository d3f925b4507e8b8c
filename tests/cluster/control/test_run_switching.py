"""A switch moves a user's cluster, with what watches it, from one run to another."""

import pytest

from raftcore import Cluster, ControlError
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.control.run_control import control_of
from raftcore.cluster.control.run_switching import public_cluster, separate_cluster, switch_run


def test_the_cluster_that_was_switched_last_stands_for_the_run():
    target = Cluster(1)
    for cluster in Cluster(1), Cluster(1):
        switch_run(cluster, target)
        assert control_of(cluster) is control_of(target)
        assert public_cluster(target) is cluster


def test_a_watcher_follows_the_cluster_and_leaves_the_old_run():
    cluster = Cluster(1)
    old_run = separate_cluster(cluster)
    watched_runs = []
    simulation_of(cluster).on_progress = watched_runs.append
    switch_run(cluster, cluster.fork())
    old_run.run_for(10)
    cluster.run_for(10)
    assert set(watched_runs) == {simulation_of(cluster)}


def test_a_check_that_fails_prevents_the_switch():
    def refuse():
        raise ControlError("a cell is running")

    cluster = Cluster(1)
    control = control_of(cluster)
    with pytest.raises(ControlError):
        switch_run(cluster, Cluster(1), refuse)
    assert control_of(cluster) is control
