"""A cluster is a handle: the whole state of its run is in one `Simulation`.

A lab can point the cluster at another run with `switch_run`, as for Undo. Clients, servers and
recordings refer to the cluster and not to the simulation, so that they follow such a switch. Code
that must stay with one run uses that run's "fixed" cluster, a separate handle that is never
switched. A method that lets time pass calls `require_same_run`, which raises after a switch.
"""

import weakref
from operator import attrgetter

from raftcore.cluster.engine.run_relations import HANDLES_LOCK, live_targets
from raftcore.cluster.engine.simulation import Simulation
from raftcore.cluster.state.world import SimWorld
from raftcore.trace.handle import RunHandle
from raftcore.user_code.rulebook import Rulebook


class ClusterHandle(RunHandle):
    """The base of `Cluster`, and of the classes that hold its methods."""

    _simulation: Simulation
    """The only reference to the run, which `switch_run` replaces."""

    _lock = property(attrgetter("_simulation.lock"))

    @property
    def _world(self) -> SimWorld:
        return self._simulation.world

    @property
    def _rules(self) -> Rulebook:
        return self._simulation.initial_rules


def simulation_of(cluster: ClusterHandle) -> Simulation:
    """A cluster's engine, for hunts, studies and grading. Users don't see it among its members."""
    return cluster._simulation  # noqa: SLF001  private to this module


def new_handle[Handle: ClusterHandle](kind: type[Handle], simulation: Simulation) -> Handle:
    """A cluster for an existing run. This skips `__init__`, which would start a new run."""
    cluster = object.__new__(kind)
    cluster._simulation = simulation
    return cluster


def cluster_of[Handle: ClusterHandle](kind: type[Handle], simulation: Simulation) -> Handle:
    """The first of the users' clusters that point at this run, or a new one if none is left."""
    with HANDLES_LOCK:
        clusters: list[Handle] = live_targets(simulation.relations.clusters)
        if not clusters:
            clusters = [new_handle(kind, simulation)]
        simulation.relations.clusters = [weakref.ref(cluster) for cluster in clusters]
        return clusters[0]
