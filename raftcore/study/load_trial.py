"""A ready-made run under load, for sweeps over any option of the cluster, its clients or rules."""

from collections.abc import Sequence
from typing import Any, cast

from msgspec.structs import replace

from raftcore.cluster.cluster import AnyRules, Cluster, simulation_of
from raftcore.cluster.warm_up import WARM_UP_MS
from raftcore.cluster.workload import clients_needed
from raftcore.user_code.rulebook import AnyNode
from raftcore.vocabulary.actions import StartWorkload, check_action, client_names
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.scalars import check_positive

CONNECT_LIMIT_MS = 3_000.0
"""The workload starts after this time, even if some clients have not reached a leader."""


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

    After the first election, each client writes once, which opens its session. Then the workload
    warms up for 500 ms. Latency, throughput and traffic are measured from there on. Availability
    and elections also cover the time before, so an outage can be longer than `run_ms`.

    Computing and bandwidth are free, so more servers or more load don't slow a leader down as they
    would a real one.

    Args:
        seed: The seed of the run.
        size: The number of servers.
        rules: Custom rules, as for Cluster.
        node: Another Raft, as for Cluster.
        run_ms: The simulated time after the warm-up.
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
        >>> throughput(under_load(seed=1, run_ms=500))["answered_per_s"] > 0
        True
    """
    settings = PRODUCTION.replace(**config)
    cluster = Cluster(size, seed, settings, rules, trace=trace, node=node)
    check_positive(run_ms=run_ms, commands_per_s=commands_per_s)
    simulation_of(cluster).run_until_won()
    _connect(cluster, _workload_clients(cluster, clients, commands_per_s, read_share))
    cluster.start_workload(clients=clients, rate=commands_per_s, read_share=read_share)
    cluster.run_for(WARM_UP_MS + run_ms)
    return cluster


def _workload_clients(
    cluster: Cluster, count: int | None, rate: float, read_share: float
) -> Sequence[ClientId]:
    """The clients that the workload will have. Raises ConfigError."""
    workload = StartWorkload(0.0, rate=rate, read_share=read_share)
    if count is not None:
        workload = replace(workload, clients=count)
    workload = cast("StartWorkload", check_action(workload))
    if count is None:
        count = clients_needed(workload, cluster.config, len(cluster.server_ids))
    return client_names(replace(workload, clients=count))


def _connect(cluster: Cluster, clients: Sequence[ClientId]) -> None:
    """Have each client write once, to open its session. The warm-up may not use every client."""
    for client in clients:
        cluster.submit(f"SET warm-up {client}", client=client)
    limit_ms = cluster.now_ms + CONNECT_LIMIT_MS
    while cluster.totals.answered < len(clients) and cluster.now_ms < limit_ms:
        cluster.run_for(10)
