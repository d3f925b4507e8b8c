"""Our measurements of a real etcd cluster that is limited by its network, and its settings.

We ran etcd 3.4.23 with pre-vote and its data in memory, on one busy machine with two cores. Each
member had its own network namespace. TCP was real, and `tc tbf` limited what each member sent.
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from raftcore.arguments.public import public_function, public_module

if TYPE_CHECKING:
    import pandas as pd

__all__ = ["SETTINGS", "measurements"]

public_module(__name__)

SETTINGS: dict[str, Any] = {
    "election_timeout_ms": (1_000.0, 2_000.0),
    "heartbeat_ms": 100.0,
    "max_messages_in_flight": 512,
    "max_bytes_per_message": 1 << 20,
    "sync_ms": 0.0,
    "client_sessions": False,
    "client_retry_ms": 7_000.0,
    "client_limit_ms": 7_000.0,
    "delay_ms": (25.0, 25.0),
    "bandwidth_mbps": 8.0,
}
"""etcd's timers, limits on messages, disks and clients, and the network of most measurements.

Use them on top of `PRODUCTION`. Nothing is fitted: the limits are `maxInflightMsgs` and
`maxSizePerMsg` in etcd's `etcdserver/raft.go`.
"""


@public_function
def measurements() -> "pd.DataFrame":
    """Return what we measured of etcd. Each row is one short run.

    Returns:
        A table with the `experiment`, the cluster's `size`, each member's `bandwidth_mbps`, and
        `delay_ms`, which is one way and also applies to clients.

        In the experiments "latency", "throughput" and "large", `clients` were always busy with one
        `operation` ("write", "read" or "stale", a stale read) on values of `value_bytes`.
        `answered_per_s`, `latency_p50_ms` and `latency_p95_ms` cover the `samples` answers in
        `run_s` seconds, after a warm-up of `warm_s`.

        In "failover", `time_ms` is from killing the leader to the next answered write. In
        "catchup", it is from starting a follower until it has applied `backlog_bytes`, by the
        `operation` "log" or "snapshot". All but "failover" count `new_terms` and
        `leader_sent_bytes`.

    Examples:
        >>> rows = measurements().query("clients == 64 and value_bytes == 4000")
        >>> rows["answered_per_s"].round().tolist()  # with 3, 5 and 7 servers
        [113.0, 57.0, 38.0]
    """
    import pandas as pd  # noqa: PLC0415  # takes long, and worker processes import this module too

    counts = "clients", "value_bytes", "backlog_bytes", "new_terms", "samples", "leader_sent_bytes"
    return pd.read_csv(Path(__file__).with_suffix(".csv"), dtype=dict.fromkeys(counts, "Int64"))
