"""Two experiments from the Raft paper (Ongaro and Ousterhout, 2014).

Figure 16: how long a cluster has no leader after the leader has crashed (§9.3).

Figure 7: how many messages a new leader needs to repair the log of each follower (§5.3).
"""

from collections.abc import Mapping
from random import Random

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function, public_module
from raftcore.arguments.scalars import check_range
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.network.loopback_transport import quantile_at
from raftcore.consensus.replication import handle_append_entries_reply
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, ControlError
from raftcore.study.measures import recording_of
from raftcore.study.parameters import Value
from raftcore.study.published import lines_from
from raftcore.trace.run import Run, require_run
from raftcore.user_code.rulebook import AnyNode
from raftcore.vocabulary.actions import Crash, StartNemesis
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import FIGURE_2, Config
from raftcore.vocabulary.initial_logs import FIGURE_7, AnyLogs, count_servers
from raftcore.vocabulary.messages import AppendEntriesReply
from raftcore.vocabulary.regions import distance_ms

__all__ = [
    "ALL_CAN_WIN",
    "BACKTRACKING",
    "FIGURE_16",
    "PAPER_NETWORK",
    "crash_leader",
    "downtime",
    "messages_to_repair",
    "repair_logs",
]

public_module(__name__)

# ---- Figure 16

FIGURE_16 = lines_from(
    (1, 5, 10, 25, 50, 75, 90, 95, 99),
    {
        "150–150": (13_779, 17_349, 19_847, 28_416, 40_882, 60_537, 84_150, 105_797, 258_150),
        "150–151": (114, 287, 434, 737, 1_198, 1_940, 3_132, 3_906, 5_982),
        "150–155": (93, 106, 119, 154, 287, 435, 607, 763, 1_224),
        "150–175": (90, 102, 107, 121, 141, 164, 291, 313, 463),
        "150–200": (94, 104, 110, 125, 146, 167, 193, 293, 345),
        "150–300": (103, 115, 125, 144, 171, 208, 244, 264, 406),
        "100–200": (69, 78, 85, 100, 120, 145, 165, 181, 273),
        "50–100": (39, 44, 48, 56, 67, 79, 96, 120, 168),
        "25–50": (25, 29, 31, 35, 43, 52, 73, 83, 118),
        "12–24": (17, 18, 20, 24, 30, 42, 52, 66, 87),
    },
)
"""Raft paper, Figure 16: percentiles of the raw data, by `timeout_ms`.

Each line has 1,000 elections, but 150–150 has 100.
"""

PAPER_NETWORK = replace(FIGURE_2, delay_ms=(1.0, 5.0), sync_ms=0.0, fast_backtracking=True)
"""The paper gives no one-way latency.

With 1 to 5 ms, the results are closest to those of Figure 16.
"""

SHORTEST_TIMEOUT_MS = 2.0
"""The lowest election timeout allowed. The heartbeat interval is half of it, and needs 1 ms."""

TWO_CANNOT_WIN: Mapping[ServerId, str] = {
    "S1": "1 1",
    "S2": "1 1",
    "S3": "1 1",
    "S4": "1",
    "S5": "1",
}
"""The logs of Figure 16: after S1 crashes, the logs of S4 and S5 are too short to win."""

ALL_CAN_WIN: Mapping[ServerId, str] = dict.fromkeys(TWO_CANNOT_WIN, "1")


@public_function
def crash_leader(
    seed: int,
    timeout_ms: tuple[float, float] = (150.0, 300.0),
    config: Config = PAPER_NETWORK,
    logs: AnyLogs = TWO_CANNOT_WIN,
    *,
    limit_ms: float = 1e7,
    node: AnyNode = None,
) -> Cluster:
    """Crash a leader, and run until a majority has heard from its successor (§9.3).

    The run begins when the leader, S1, sends heartbeats. It crashes at a random time before the
    next ones. Use it as `campaign(crash_leader, measure=downtime)`.

    Args:
        seed: The seed of the run.
        timeout_ms: The range of election timeouts. The heartbeat interval is half the shortest.
        config: The other settings.
        logs: The initial log of each server, as for Cluster. At least three are needed.
        limit_ms: How long to wait for a leader, in simulated milliseconds.
        node: Another Raft, as for Cluster.

    Raises:
        ConfigError: An argument is not valid.
        ConditionNotReached: No server wins within `limit_ms`.
    """
    shortest, longest = check_range("timeout_ms", timeout_ms, minimum=SHORTEST_TIMEOUT_MS)
    if not isinstance(config, Config):
        raise ConfigError(f"config={short_repr(config)} must be a Config")
    size = count_servers(logs)
    if size < 3:
        raise ConfigError(
            f"logs={short_repr(logs)} must have at least 3 servers: without the leader, no "
            "majority is left"
        )
    config = replace(config, election_timeout_ms=timeout_ms, heartbeat_ms=shortest / 2)
    cluster = Cluster(size, seed, config, trace=False, logs=logs, node=node)
    random = Random(f"{seed} crash")
    cluster.act(Crash(random.uniform(0, shortest / 2), "S1"))
    # The leader's last heartbeats are not really sent. Instead, draw the time at which each would
    # arrive, and set that follower's election timer as if it had restarted then.
    heartbeat_arrivals_ms = {
        server: distance_ms(config, "S1", server) + _draw_delay_ms(config, random)
        for server in cluster.server_ids[1:]
    }
    cluster.run_to(max(heartbeat_arrivals_ms.values()))
    cluster.set_timers(
        {
            server: at_ms + random.uniform(shortest, longest) - cluster.now_ms
            for server, at_ms in heartbeat_arrivals_ms.items()
        }
    )
    cluster.run_until_elected(limit_ms)
    return cluster


def _draw_delay_ms(config: Config, random: Random) -> float:
    shortest, longest = config.delay_ms
    share = quantile_at(config.delay_quantiles or (0.0, 1.0), random.random())
    return shortest + (longest - shortest) * share


@public_function
def downtime(run: Run) -> dict[str, Value]:
    """Measure `downtime_ms`, the simulated time from the latest crash until now.

    After `crash_leader`, that is the paper's definition of an election's duration (§9.3): until
    other servers have received the new leader's first heartbeats.

    Args:
        run: A cluster or a recording.

    Raises:
        ControlError: No server has crashed, or the run had a nemesis.
    """
    require_run(run)
    if any(isinstance(action, StartNemesis) for action in run.scenario.actions):
        raise ControlError("downtime does not see the crashes of a nemesis; measure failovers")
    crashes_ms = [action.at_ms for action in run.scenario.actions if isinstance(action, Crash)]
    if not crashes_ms:
        raise ControlError("no server crashed in this run, so there is no downtime")
    return {"downtime_ms": run.now_ms - crashes_ms[-1]}


# ---- Figure 7

CALM = replace(
    FIGURE_2, election_timeout_ms=(5_000.0, 10_000.0), heartbeat_ms=4_000.0, fast_backtracking=True
)
"""Such long timeouts that no other server becomes a candidate, and no heartbeat is counted."""


def step_back_one_entry(me: NodeState, reply: AppendEntriesReply) -> None:
    """Decrement nextIndex by one after a refusal, as in Figure 2, ignoring the follower's hint."""
    # Raft's own rule goes back to the hinted index, so give it a hint that is just one entry back.
    handle_append_entries_reply(
        me, replace(reply, conflict_term=0, conflict_index=reply.prev_log_index)
    )


BACKTRACKING = {
    "one entry": Rules(handle_append_entries_reply=step_back_one_entry),
    "one term": Rules(),
}
"""How far the leader goes back after each refusal, for `grid(rules=BACKTRACKING)`: as in Figure 2,
or as at the end of §5.3.
"""


@public_function
def repair_logs(seed: int = 1, *, rules: Rules | None = None, node: AnyNode = None) -> Cluster:
    """Let S1 campaign with the logs of Figure 7, and run for a second to repair them.

    Args:
        seed: The seed of the run.
        rules: Custom rules, such as a value of BACKTRACKING.
        node: Another Raft, as for Cluster.
    """
    cluster = Cluster(len(FIGURE_7), seed, CALM, rules, logs=FIGURE_7, node=node)
    cluster.time_out("S1")
    cluster.run_for(1_000)
    return cluster


@public_function
def messages_to_repair(run: Run) -> dict[str, Value]:
    """Count the AppendEntries sent to each of the followers "a" to "f" in `repair_logs`."""
    messages = recording_of(run).messages
    counts = messages.loc[messages["kind"] == "AppendEntries", "target"].value_counts()
    return {
        letter: int(counts.get(follower, 0))
        for letter, follower in zip("abcdef", run.server_ids[1:], strict=False)
    }
