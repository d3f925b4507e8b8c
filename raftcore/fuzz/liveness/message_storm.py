"""Finds custom rules that answer each message with another one.

That violates no invariant, but each random run takes many times as long.

Only an idle cluster is judged, since faults, clients and followers that catch up may cause any
number of messages.
"""

from collections.abc import Collection

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.errors import RuleError
from raftcore.user_code.common.supervisor import runaway_sentence

USUAL_MESSAGES = 5_000
"""Few random runs of correct servers have more messages between servers.

Only longer runs are examined.
"""

IDLE_HEARTBEATS = 10
"""The number of heartbeat intervals over which messages are counted."""

STORM_FACTOR = 10
"""A storm has more than this many times the messages that heartbeats and their replies need."""


def check_message_storm(cluster: Cluster, custom_rules: Collection[str]) -> None:
    """Let a healed cluster run without clients.

    Raises RuleError, naming `custom_rules`, if it sends far more messages than heartbeats need.
    """
    earlier_messages = cluster.totals.messages
    if not custom_rules or earlier_messages <= USUAL_MESSAGES:
        return
    idle_ms = IDLE_HEARTBEATS * cluster.config.heartbeat_ms
    start_position = len(cluster.trace)
    cluster.run_for(idle_ms)
    idle_messages = cluster.totals.messages - earlier_messages
    needed_messages = IDLE_HEARTBEATS * 2 * len(cluster.server_ids)  # heartbeats and their replies
    if idle_messages > STORM_FACTOR * needed_messages:
        storm = f"an idle cluster sent {idle_messages:,} messages in {idle_ms:,g} ms"
        if diagnosis := simulation_of(cluster).world.rules.node_diagnosis():
            idle_events = cluster.trace[start_position:]
            storm += f" ({diagnosis.repeated_exchange(idle_events, cluster.server_ids)})"
        raise RuleError(runaway_sentence(custom_rules, storm))
