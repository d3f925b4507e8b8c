"""A run in which clients send commands, for sweeps over any option of the cluster, its links, its
clients and its rules.
"""

from itertools import permutations
from math import inf
from random import Random
from typing import Any

from raftcore.cluster.cluster import AnyRules, Cluster
from raftcore.custom_rules.rulebook import AnyNode
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Command, Get, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.scalars import check_count, check_positive, check_probability

KEYS = 10


def under_load(
    seed: int,
    *,
    size: int = 5,
    rules: AnyRules = None,
    node: AnyNode = None,
    run_ms: float = 10_000.0,
    clients: int = 5,
    commands_per_s: float = 50.0,
    read_share: float = 0.0,
    crash_every_ms: float = inf,
    duplication: float = 0.0,
    reordering: float = 0.0,
    trace: bool = True,
    **config: Any,
) -> Cluster:
    """A cluster that has served clients, for `campaign(under_load, measure=…,
    parameters=grid(loss=[0, 0.1], clients=[1, 10]))`.

    rules, node: as for Cluster. run_ms: simulated time after the first election.
    clients, commands_per_s: the commands of all clients together come at random times (a Poisson
        process). A client sends one command at a time, and the next ones wait.
    read_share: the fraction of commands that are reads, from 0 to 1.
    crash_every_ms: how often the leader crashes. It restarts after half of this time.
    duplication, reordering: of all links between servers, as in Link.
    trace: False is faster, and enough for the measure `throughput`. config: any options of Config.
        Raises ConfigError.
    """
    cluster = Cluster(size, seed, Config(**config), rules, trace=trace, node=node)
    check_count("clients", clients)
    check_positive(run_ms=run_ms, commands_per_s=commands_per_s)
    if crash_every_ms != inf:
        check_positive(crash_every_ms=crash_every_ms)
    if check_probability("duplication", duplication) or check_probability("reordering", reordering):
        for source, target in permutations(cluster.server_ids, 2):
            cluster.set_link(source, target, duplication=duplication, reordering=reordering)
    cluster.run_until_elected()
    end_ms = cluster.now_ms + run_ms
    _schedule_commands(
        cluster,
        end_ms,
        clients,
        commands_per_s / 1_000,
        check_probability("read_share", read_share),
    )
    while cluster.now_ms + crash_every_ms < end_ms:
        _crash_leader_for_half(cluster, crash_every_ms)
    cluster.run_to(end_ms)
    return cluster


def _crash_leader_for_half(cluster: Cluster, period_ms: float) -> None:
    """Let the leader crash in the middle of this time, and restart at its end."""
    cluster.run_for(period_ms / 2)
    leader = cluster.leader
    if leader:
        cluster.crash(leader)
    cluster.run_for(period_ms / 2)
    if leader:
        cluster.restart(leader)


def _schedule_commands(
    cluster: Cluster, end_ms: float, clients: int, commands_per_ms: float, read_share: float
) -> None:
    random = Random(f"{cluster.scenario.seed} workload")
    at_ms = cluster.now_ms + random.expovariate(commands_per_ms)
    while at_ms < end_ms:
        key = f"k{random.randrange(KEYS)}"
        command: Command = Get(key) if random.random() < read_share else Set(key, f"{at_ms:.0f}")
        cluster.act(Submit(at_ms, f"C{random.randint(1, clients)}", command))
        at_ms += random.expovariate(commands_per_ms)
