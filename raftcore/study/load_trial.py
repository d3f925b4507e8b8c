"""A run in which clients send commands, for sweeps over any option of the cluster, its
clients and its rules.
"""

from typing import Any

from raftcore.cluster.cluster import AnyRules, Cluster, simulation_of
from raftcore.user_code.rulebook import AnyNode
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.scalars import check_positive


@public_function
def under_load(
    seed: int,
    *,
    size: int = 5,
    rules: AnyRules = None,
    node: AnyNode = None,
    run_ms: float = 10_000.0,
    clients: int | None = None,
    commands_per_s: float = 50.0,
    read_share: float = 0.0,
    trace: bool = True,
    **config: Any,
) -> Cluster:
    """Run a cluster that serves clients, for `campaign(under_load, measure=…)`.

    Args:
        seed: The seed of the run.
        size: The number of servers.
        rules: Custom rules, as for Cluster.
        node: Another Raft, as for Cluster.
        run_ms: The simulated time after the first election.
        clients: The number of clients. Each sends one command at a time, and queues the rest. The
            default is as many as the rate needs.
        commands_per_s: The mean rate for all clients together (a Poisson process).
        read_share: The fraction of commands that are reads, from 0 to 1.
        trace: False is faster, and enough for the measure `throughput`.
        **config: Any options of Config. The others are those of `PRODUCTION`.

    Raises:
        ConfigError: An argument is not valid.

    Examples:
        >>> from raftcore.study import throughput
        >>> throughput(under_load(seed=1, run_ms=500))["committed_per_s"] > 0
        True
    """
    settings = PRODUCTION.replace(**config)
    cluster = Cluster(size, seed, settings, rules, trace=trace, node=node)
    check_positive(run_ms=run_ms, commands_per_s=commands_per_s)
    simulation_of(cluster).run_until_won()
    cluster.start_workload(clients=clients, rate=commands_per_s, read_share=read_share)
    cluster.run_for(run_ms)
    return cluster
