"""Lets a lab give out clusters for a run, and point them at another run, as for Undo."""

import weakref
from collections.abc import Callable

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import cluster_of, new_handle, simulation_of
from raftcore.cluster.engine.run_relations import HANDLES_LOCK, live_targets
from raftcore.trace.handle import fixed_run


def switch_run(cluster: Cluster, target: Cluster, check: Callable[[], None] = lambda: None) -> None:
    """Point a user's cluster at the run of `target`, unless `check` raises. Neither run changes."""
    old_run = simulation_of(cluster)
    new_run = simulation_of(target)
    # With the old run's lock, no cell writes after the check, and no action is split between runs.
    with old_run.lock:
        check()
        if new_run is old_run:
            return
        assert fixed_run(cluster) is not cluster
        with HANDLES_LOCK:
            cluster._simulation = new_run  # noqa: SLF001  private to this package
            new_run.pace = old_run.pace  # so that slow motion continues after an Undo
            new_run.on_progress = old_run.on_progress  # it watches the user's cluster, not one run
            old_run.on_progress = None
            handles = live_targets(old_run.relations.clusters)
            old_run.relations.clusters = [
                weakref.ref(other) for other in handles if other is not cluster
            ]
            new_run.relations.clusters = [weakref.ref(cluster), *new_run.relations.clusters]


def public_cluster(cluster: Cluster) -> Cluster:
    """A cluster for this run to give to users: one that they already have, or else a new one."""
    return cluster_of(Cluster, simulation_of(cluster))


def separate_cluster(cluster: Cluster) -> Cluster:
    """A new cluster for the same run, which a lab can point elsewhere without moving this one."""
    return new_handle(Cluster, simulation_of(cluster))
