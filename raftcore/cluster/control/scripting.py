"""Lets time pass in the scripts that drive a cluster, such as recipes, challenges and hunts."""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from functools import wraps
from typing import cast

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import Event


def owns_clock[Script: Callable[[Cluster], object]](script: Script) -> Script:
    """Decorate a function of a cluster, so that a lab lets no time pass between its calls."""

    @wraps(script)
    def run_as_owner(cluster: Cluster) -> object:
        with simulation_of(cluster).own_clock():
            return script(cluster)

    return cast("Script", run_as_owner)


def run_until_view(
    cluster: Cluster,
    condition: Callable[[ClusterView], object],
    limit_ms: float = 60_000,
    after: AbstractSet[type[Event]] = frozenset(),
) -> None:
    """Call `Cluster.run_until` with a condition on the cluster's view.

    If the wait fails, the clock stays at the last step before the limit. Hunts continue from there.
    If `after` has event types, the condition is tested after events of those types and after each
    batch of steps, instead of after every event.
    """

    def is_reached() -> object:
        return condition(cluster.view)

    is_reached.__name__ = getattr(condition, "__name__", "it")  # for ConditionNotReached
    cluster._run_until(is_reached, limit_ms, after, runs_to_limit=False)  # noqa: SLF001  private to this package
