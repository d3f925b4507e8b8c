"""Checks that a majority that is up and connected can write, while the other servers stay down.

The other liveness checks restart all servers, so they pass even if a commit needs all of them.
"""

from raftcore.checks.liveness.convergence import NotConverged
from raftcore.cluster.api.cluster import Cluster
from raftcore.fuzz.liveness.availability import LivenessResult, ProbeClients
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.quorum import majority
from raftcore.vocabulary.wording import join_with_and

PROGRESS = "Progress"
"""This property is checked only if it is wanted."""

WAIT_MS = 5_000.0

PROBE = Set("z", "1")


def check_majority_writes(cluster: Cluster) -> LivenessResult:
    """Repair all links, restart servers only until a majority runs, and wait for one write."""
    if cluster.view.links:
        cluster.heal()
    size = len(cluster.server_ids)
    down_names = [name for name, server in cluster.view.servers.items() if not server.alive]
    while size - len(down_names) < majority(size):
        cluster.restart(down_names.pop())
    end_ms = cluster.now_ms + WAIT_MS
    probes = ProbeClients(cluster, (PROBE,))
    while cluster.now_ms < end_ms:
        cluster.run_for(cluster.config.heartbeat_ms)
        probes.collect_answers()
        if probes.all_answered():
            return LivenessResult((PROGRESS,))
    names = join_with_and(name for name in cluster.server_ids if name not in down_names)
    sentence = f"{names} are up and connected, but no write succeeds for {WAIT_MS / 1_000:.0f} s"
    return LivenessResult((PROGRESS,), NotConverged("no write", sentence, PROGRESS))
