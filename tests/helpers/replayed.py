"""Compares a run with the replay of its scenario."""

from raftcore import Cluster


def is_repeatable(cluster: Cluster) -> bool:
    """Whether the scenario repeats the run, and neither has a violation."""
    again = Cluster.from_scenario(cluster.scenario)
    again.run_to(cluster.now_ms)
    return (
        cluster.trace.to_bytes() == again.trace.to_bytes()
        and cluster.violations == again.violations == ()
    )
