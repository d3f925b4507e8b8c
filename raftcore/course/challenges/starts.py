"""Clusters from which challenges start.

The seed decides who leads, so that solutions differ between students.
"""

from collections.abc import Mapping

from msgspec.structs import replace

from raftcore.cluster.cluster import DEFAULTS, Cluster
from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import FIGURE_2, Config

NO_TIMEOUTS = replace(FIGURE_2, election_timeout_ms=(600_000.0, 600_000.0))
"""Figure 2, and no election timer runs out within a challenge: only a person starts elections."""


def cluster_with_leader(
    seed: int,
    size: int = 5,
    config: Config = DEFAULTS,
    rules: Rules | Rulebook | None = None,
    clients: int = 0,
) -> Cluster:
    """A cluster with a leader.

    The seed decides which one. Each of the `clients` has set x to 0, so it has a session.
    """
    cluster = Cluster(size, seed, config, rules)
    chosen, (first_ms, last_ms) = f"S{cluster.scenario.seed % size + 1}", config.election_timeout_ms
    cluster.set_timers(
        {name: min(first_ms, 800.0) if name == chosen else last_ms for name in cluster.server_ids}
    )
    cluster.run_until(
        lambda view: view.leader and len(view.followers_of(view.servers[view.leader])) == size
    )
    for number in range(1, clients + 1):
        cluster.client(f"C{number}").set("x", "0")
    cluster.run_for(2 * config.heartbeat_ms)  # all know what is committed
    return cluster


def with_logs(
    seed: int, logs: Mapping[ServerId, str], config: Config, rules: Rules | None = None
) -> Cluster:
    """A cluster whose servers have just started with these logs."""
    cluster = Cluster(len(logs), seed, config, rules, logs=logs)
    cluster.run_for(1)
    return cluster
