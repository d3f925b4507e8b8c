"""Random clusters that set only their bandwidth, and what arithmetic expects of them."""

from math import exp, log
from random import Random
from typing import Any

from raftcore import PRODUCTION, Cluster, Config

CLIENTS = 32


class LimitedCluster:
    """3 to 7 servers with 1 to 20 Mbit/s, and values of 1 to 50 kB.

    A draw is repeated if the clients' commands could not all be sent in half of `client_limit_ms`.
    """

    def __init__(self, seed: int, **settings: Any) -> None:
        self.random = Random(seed)
        config = PRODUCTION if seed % 2 else Config()
        self.writes_per_s = 0.0
        while self.writes_per_s * config.client_limit_ms / 2_000 < CLIENTS:
            size = self.random.randint(3, 7)
            mbps = self._log_uniform(1, 20)
            self.value_bytes = round(self._log_uniform(1_000, 50_000))
            self.bytes_per_ms = mbps * 1_000 / 8
            self.writes_per_s = 1_000 * self.bytes_per_ms / (self.value_bytes * (size - 1))
        self.cluster = Cluster(size, seed, config, bandwidth_mbps=mbps, **settings)
        self.cluster.run_until_elected()
        self.cluster.run_for(300)

    def _log_uniform(self, low: float, high: float) -> float:
        return exp(self.random.uniform(log(low), log(high)))

    def start_light_load(self) -> None:
        rate = self.writes_per_s / 4
        self.cluster.start_workload(rate=rate, read_share=0, value_bytes=self.value_bytes)

    def sending_ms(self, entry_count: int) -> float:
        return entry_count * self.value_bytes / self.bytes_per_ms


def is_fast_when_busy(limited: LimitedCluster) -> bool:
    """Busy clients get 0.7 of what the bandwidth and the delays allow, without an election."""
    cluster = limited.cluster
    term = cluster.totals.term
    cluster.start_workload(
        clients=CLIENTS, always_busy=True, read_share=0, value_bytes=limited.value_bytes
    )
    two_round_trips_ms = 4 * cluster.config.delay_ms[1]
    latency_ms = max(1_000 * CLIENTS / limited.writes_per_s, two_round_trips_ms)
    cluster.run_for(500 + latency_ms)
    answered = cluster.totals.answered
    cluster.run_for(8 * latency_ms)
    is_fast = cluster.totals.answered - answered >= 0.7 * 8 * CLIENTS
    return is_fast and cluster.totals.term == term


def catches_up_after_restart(limited: LimitedCluster) -> bool:
    """A follower needs at most three times as long as its bytes, a second, and one election."""
    cluster = limited.cluster
    limited.start_light_load()
    cluster.run_for(500)
    follower = cluster.servers[cluster.followers[0]]
    last_index = follower.last_index
    term = cluster.totals.term
    cluster.crash(follower)
    cluster.run_for(8_000)
    target_index = cluster.totals.commit_index
    cluster.restart(follower)
    cluster.run_for(3 * limited.sending_ms(target_index - last_index) + 1_000)
    return follower.last_applied >= target_index and cluster.totals.term <= term + 1


def agrees_after_faults(limited: LimitedCluster) -> bool:
    """The stores agree in three times as long as the missing bytes need, plus two seconds."""
    cluster = limited.cluster
    random = limited.random
    names = list(cluster.server_ids)
    limited.start_light_load()
    for name in random.sample(names, 3):
        if random.random() < 0.5:
            cluster.crash(name)
        else:
            cluster.partition(random.sample(names, len(names) // 2))
        cluster.run_for(random.uniform(300, 1_500))
    cluster.stop_workload()
    cluster.heal()
    servers = list(cluster.servers.values())
    for server in servers:
        if not server.alive:
            cluster.restart(server)
    last_index = max(server.last_index for server in servers)
    commit_index = cluster.totals.commit_index
    missing_count = sum(last_index - min(server.last_index, commit_index) for server in servers)
    missing_count += len(cluster.view.waiting) * (len(servers) - 1)
    cluster.run_for(3 * limited.sending_ms(missing_count) + 2_000)
    assert not cluster.violations
    return stores_agree(cluster, commit_index)


def stores_agree(cluster: Cluster, commit_index: int) -> bool:
    servers = list(cluster.servers.values())
    has_applied_all = all(server.last_applied >= commit_index for server in servers)
    return has_applied_all and all(server.kv_store == servers[0].kv_store for server in servers)
