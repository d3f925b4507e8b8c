"""A cluster in which the liveness checks can start."""

from raftcore import Cluster, Config, Rules


def led(
    size: int = 5, seed: int = 4, config: Config | None = None, rules: Rules | None = None
) -> Cluster:
    """A cluster that has had a leader for a while."""
    cluster = Cluster(size, seed, config or Config(), rules)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(500)
    return cluster
