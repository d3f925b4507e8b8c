"""The moment at which a lab on a new cluster opens."""

from raftcore import Cluster

LEAD_MS = 20.0
"""How long before the first election timeout the lab opens, in simulated time.

An election takes up to 80 ms, so a leader appears within 2 s at the default speed, unless the vote
is split.
"""

MAX_SKIP_MS = 60_000.0
"""The lab does not skip to a later timeout: such clusters are meant for manual elections."""


def skip_to_first_election(cluster: Cluster) -> None:
    """Run a new cluster until shortly before its first election timeout.

    It stops earlier if something happens, such as a scheduled action.
    """
    timeouts = [server.timer_ms[1] for server in cluster.view.servers.values() if server.timer_ms]
    if cluster.now_ms > 0 or not timeouts or min(timeouts) > MAX_SKIP_MS:
        return
    target_ms = min(timeouts) - LEAD_MS
    event_count = len(cluster.trace)
    while len(cluster.trace) == event_count and cluster.now_ms < target_ms:
        cluster.run_for(min(LEAD_MS, target_ms - cluster.now_ms))
