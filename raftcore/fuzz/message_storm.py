"""Finds custom rules that answer each message with another one.

That violates no invariant, but each random run takes many times as long.

Only an idle cluster is judged, since faults, clients and followers that catch up may cause any
number of messages.
"""

from collections.abc import Collection

from raftcore.cluster.cluster import Cluster, simulation_of
from raftcore.user_code.supervisor import runaway_sentence
from raftcore.vocabulary.errors import RuleError

USUAL_MESSAGES = 5_000
"""Few random runs of correct servers have more messages between servers.

Only longer runs are examined.
"""

IDLE_HEARTBEATS = 10
"""The number of heartbeat intervals over which messages are counted."""

STORM_FACTOR = 10
"""A storm has this many times the messages of a heartbeat and a reply for each server."""


def check_message_storm(cluster: Cluster, custom_rules: Collection[str]) -> None:
    """Let a healed cluster run without clients.

    Raises RuleError, naming `custom_rules`, if it sends far more messages than heartbeats need.
    """
    before = cluster.totals.messages
    if not custom_rules or before <= USUAL_MESSAGES:
        return
    idle_ms = IDLE_HEARTBEATS * cluster.config.heartbeat_ms
    begin = len(cluster.trace)
    cluster.run_for(idle_ms)
    sent = cluster.totals.messages - before
    if sent > STORM_FACTOR * IDLE_HEARTBEATS * 2 * len(cluster.server_ids):
        storm = f"an idle cluster sent {sent:,} messages in {idle_ms:,g} ms"
        if diagnosis := simulation_of(cluster).world.rules.node_diagnosis():
            storm += f" ({diagnosis.repeated_exchange(cluster.trace[begin:], cluster.server_ids)})"
        raise RuleError(runaway_sentence(custom_rules, storm))
