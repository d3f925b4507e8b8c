"""A cluster with one server in each of three regions."""

from raftcore import Cluster

REGIONS = {"us": ["S1"], "eu": ["S2", "C1"], "asia": ["S3", "C2"]}
SETTINGS = {
    "round_trips_ms": {("us", "eu"): 70, ("us", "asia"): 150, ("eu", "asia"): 210},
    "delay_ms": (0.5, 0.5),
    "election_timeout_ms": (1_000, 2_000),
    "client_retry_ms": 1_000,
}


def led_from_us() -> Cluster:
    cluster = Cluster(size=3, seed=1, regions=REGIONS, **SETTINGS)
    cluster.time_out("S1")
    cluster.run_until_elected()
    return cluster
