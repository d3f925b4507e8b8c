"""Sets up the clusters from which recipes, challenges, questions and planted bugs start.

The labs describe these runs down to the millisecond and the winner of an election, so a change of
one step here can make their texts false.
"""

from collections.abc import Collection, Iterable
from random import Random

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.cluster.api.cluster import DEFAULTS, Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.rule_table import Rules
from raftcore.errors import ConfigError
from raftcore.trace.view import ClusterView
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import LEADER, ServerId
from raftcore.vocabulary.config import FIGURE_2, PRODUCTION, Config, takes_settings, with_settings
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.initial_logs import AnyLogs, count_servers
from raftcore.vocabulary.link_state import HOLDING_DELAY_MS
from raftcore.vocabulary.messages import AppendEntries
from raftcore.vocabulary.validation import as_ordered_list

RECIPE_SEED = 22
"""The seed of most recipes.

With it, S1 is the first leader; in a split vote, S4 and S5 vote for different candidates; and in
Figure 8, S5 is elected.
"""

TASK_CONFIG = replace(FIGURE_2, fast_backtracking=True)
"""What most of the course's questions and challenges run on."""

NO_TIMEOUTS = replace(TASK_CONFIG, election_timeout_ms=(600_000.0, 600_000.0))
"""Figure 2 with timeouts that outlast a challenge, so that only the user starts elections."""

BY_HAND = Config(election_timeout_ms=(500_000, 900_000), heartbeat_ms=400_000)
"""The paper's Raft, without a timeout or a heartbeat for several simulated minutes."""

MANUAL_ELECTIONS = Config(
    election_timeout_ms=(10_000.0, 20_000.0),
    heartbeat_ms=100.0,
    delay_ms=(10.0, 10.0),
    snapshot_every=0,
    client_sessions=False,
    client_retry_ms=60_000.0,
)
"""Figure 2 without extensions, on links with equal delays.

The timeouts are so long that only explicit ones start elections.
"""

ROUND_TRIP_MS = 25
"""Time for a message, a sync and the reply, with MANUAL_ELECTIONS."""


@takes_settings
def cluster_with_leader(
    seed: int,
    size: int = 5,
    *,
    config: Config = DEFAULTS,
    rules: Rules | Rulebook | None = None,
    clients: int = 0,
    **settings: object,
) -> Cluster:
    """Create a cluster with a leader that all servers follow.

    Args:
        seed: The run's seed, which also decides which server leads.
        size: The number of servers.
        config: The cluster's settings.
        rules: Custom rules, or None for the built-in Raft.
        clients: How many clients already have a session, from `SET x 0`.
        **settings: Changes to `config`, such as `pre_vote=True`.
    """
    config = with_settings(config, settings)
    cluster = Cluster(size, seed, config, rules)
    leader = f"S{cluster.scenario.seed % size + 1}"
    shortest_ms, longest_ms = config.election_timeout_ms
    # Make the chosen leader time out first, and within 800 ms even if the timeouts are very long.
    cluster.set_timers(
        {
            name: min(shortest_ms, 800.0) if name == leader else longest_ms
            for name in cluster.server_ids
        }
    )
    run_until_view(
        cluster,
        lambda view: view.leader and len(view.followers_of(view.servers[view.leader])) == size,
    )
    for number in range(1, clients + 1):
        cluster.client(f"C{number}").set("x", 0)
    cluster.run_for(2 * config.heartbeat_ms)  # until all servers know what is committed
    return cluster


def led_cluster(seed: int, sizes: Collection[int] = (5,), config: Config = TASK_CONFIG) -> Cluster:
    """A cluster of one of these sizes in which a leader has committed a few commands."""
    # a separate stream, independent of the caller's own Random(seed)
    random = Random(f"led cluster {seed}")
    cluster = Cluster(random.choice(tuple(sizes)), seed, config)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    for number in range(random.randint(1, 3)):
        cluster.client("C1").set("xyz"[number], random.randint(1, 9))
    cluster.run_for(2 * config.heartbeat_ms)
    return cluster


def led_by_s1(size: int = 5, config: Config = PRODUCTION) -> Cluster:
    """A cluster in which S1 has just been elected."""
    cluster = Cluster(size, RECIPE_SEED, config)
    cluster.run_for(350)
    return cluster


@public_function
def with_logs(seed: int, logs: AnyLogs, config: Config, rules: Rules | None = None) -> Cluster:
    """A cluster whose servers have just started with these logs.

    Args:
        seed: The run's seed.
        logs: The terms of each server's entries, such as `{"S1": "1 1 2", "S2": "1"}`.
        config: The cluster's settings.
        rules: Custom rules, or None for the built-in Raft.
    """
    cluster = Cluster(count_servers(logs), seed, config, rules, logs=logs)
    cluster.run_for(1)
    return cluster


@takes_settings
def by_hand(
    logs: AnyLogs,
    senders: Iterable[ServerId] = (),
    *,
    rules: Rules | None = None,
    entries_per_message: int = 64,
    **settings: object,
) -> Cluster:
    """Create a cluster in which you start the elections and deliver the messages yourself.

    No timer expires for several simulated minutes. Use `time_out` to start an election.

    Args:
        logs: The terms in every server's log, such as `{"S1": "1 1 4", "S2": "1 1", "S3": "1"}`.
        senders: The servers whose messages to other servers wait for `release_message`, for up to
            100 simulated seconds.
        rules: Replacements for Raft's own rules.
        entries_per_message: The maximum number of entries in one AppendEntries.
        **settings: Any settings, as for `Cluster`. With `no_op=False, client_sessions=False`, the
            logs get only the entries that you submit, as in the paper's figures.

    Raises:
        ConfigError: An argument is invalid.
        ServerNotFound: A name is not in this cluster.
    """
    size = count_servers(logs)
    names = as_ordered_list(senders)
    if names is None:
        raise ConfigError(
            f"senders={short_repr(senders)} must be a list of servers, for example ['S1']"
        )
    config = replace(BY_HAND, max_entries_per_message=entries_per_message)
    cluster = Cluster(size, 1, with_settings(config, settings), rules, logs=logs)
    for sender in names:
        for target in cluster.server_ids:
            if target != sender:
                cluster.set_link(sender, target, delay_ms=HOLDING_DELAY_MS)
    cluster.run_for(1)  # at time 0, a lab would skip ahead to the first timeout
    return cluster


def elect(cluster: Cluster, name: ServerId) -> None:
    """Make a server campaign, and retry once: others may already have voted in its new term."""
    for _ in range(2):
        server = cluster.view.servers[name]
        if server.alive and server.role is not LEADER:
            cluster.time_out(name)
            cluster.run_for(ROUND_TRIP_MS)


def settle(cluster: Cluster) -> None:
    """Run until all messages are delivered, and a heartbeat has spread the commit index."""
    cluster.run_for(250)


def entries_in_flight(view: ClusterView) -> list[MessageSent]:
    """The AppendEntries in flight that carry entries, unlike heartbeats."""
    return [
        sent
        for sent in view.messages.values()
        if isinstance(sent.message, AppendEntries) and sent.message.entries
    ]


def lose_answer(cluster: Cluster) -> None:
    """Drop the next message to C1."""
    run_until_view(
        cluster, lambda view: any(sent.target == "C1" for sent in view.messages.values())
    )
    answer = next(sent for sent in cluster.view.messages.values() if sent.target == "C1")
    cluster.drop_message(answer.id)
