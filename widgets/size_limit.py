"""The limit on the servers in a lab, and in figures that have a row or a line for each server."""

from raftcore.errors import ConfigError
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.trace.run import Run, require_run
from raftcore.trace.view import ClusterView


def why_too_large(view: ClusterView) -> str:
    """Why this cluster can't be drawn, or "" if it can."""
    if len(view.servers) <= SMALL_CLUSTER:
        return ""
    return (
        f"The lab and its figures show at most {SMALL_CLUSTER} servers, and this cluster has "
        f"{len(view.servers)}. Study it with cluster.servers, or the tables of cluster.recording."
    )


def require_drawable(run: Run) -> None:
    """Raise ConfigError unless this is a cluster or a recording with few enough servers."""
    require_run(run)
    if reason := why_too_large(run.view):
        raise ConfigError(reason)
