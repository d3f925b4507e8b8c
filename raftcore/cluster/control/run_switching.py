"""Lets a lab give out clusters for a run, and point them at another run, as for Undo."""

import weakref

from raftcore.cluster.api.cluster import Cluster, cluster_of, new_handle, simulation_of
from raftcore.cluster.engine.run_relations import HANDLES_LOCK, live_targets
from raftcore.trace.handle import fixed_run


def switch_run(cluster: Cluster, target: Cluster) -> None:
    """Point a user's cluster at the run of `target`. Neither run changes."""
    old_run = simulation_of(cluster)
    new_run = simulation_of(target)
    if new_run is old_run:
        return
    assert fixed_run(cluster) is not cluster
    # Hold the old run's lock, so that a cell's action is not split between two runs.
    with old_run.lock, HANDLES_LOCK:
        cluster._simulation = new_run  # noqa: SLF001  private to this package
        new_run.pace = old_run.pace  # so that slow motion continues after an Undo
        new_run.on_progress = old_run.on_progress  # it watches the user's cluster, not one run
        old_run.on_progress = None
        remaining_clusters = [
            handle for handle in live_targets(old_run.relations.clusters) if handle is not cluster
        ]
        old_run.relations.clusters = [weakref.ref(handle) for handle in remaining_clusters]
        new_run.relations.clusters = [weakref.ref(cluster), *new_run.relations.clusters]


def public_cluster(cluster: Cluster) -> Cluster:
    """A cluster for this run to give to users: one that they already have, or else a new one."""
    return cluster_of(simulation_of(cluster))


def separate_cluster(cluster: Cluster) -> Cluster:
    """A new cluster for the same run, which a lab can point elsewhere without moving this one."""
    return new_handle(simulation_of(cluster))
