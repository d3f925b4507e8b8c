"""The experiment of the Raft paper's Figure 16: how long a cluster has no leader after the leader
has crashed (§9.3).
"""

from collections.abc import Mapping
from random import Random

from msgspec.structs import replace

from raftcore.cluster.cluster import Cluster
from raftcore.cluster.network import quantile_at
from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.rulebook import AnyNode
from raftcore.study.parameters import Value
from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.actions import Crash, StartNemesis
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import FIGURE_2, Config
from raftcore.vocabulary.errors import ConfigError, ControlError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import check_range
from raftcore.vocabulary.validation import as_list

PAPER_NETWORK = replace(FIGURE_2, delay_ms=(1.0, 5.0), sync_ms=0.0)
"""The paper gives no one-way latency.

With 1 to 5 ms, the results are closest to those of Figure 16.
"""

SHORTEST_TIMEOUT_MS = 2.0
"""The heartbeat interval is half of it, and at least 1 ms."""

TWO_CANNOT_WIN: Mapping[ServerId, str] = {
    "S1": "1 1",
    "S2": "1 1",
    "S3": "1 1",
    "S4": "1",
    "S5": "1",
}
"""The logs of Figure 16: two of the four servers that remain are not eligible."""

ALL_CAN_WIN: Mapping[ServerId, str] = dict.fromkeys(TWO_CANNOT_WIN, "1")


def crash_leader(
    seed: int,
    timeout_ms: tuple[float, float] = (150.0, 300.0),
    config: Config = PAPER_NETWORK,
    logs: Mapping[ServerId, str] = TWO_CANNOT_WIN,
    rules: Rules | None = None,
    limit_ms: float = 1e7,
    node: AnyNode = None,
) -> Cluster:
    """A cluster in which a majority has just heard from a new leader, for
    `campaign(crash_leader, measure=downtime)`.

    The run begins when the leader, S1, sends heartbeats to all others. It crashes at a random time
    before the next ones. A follower's timer starts again when the heartbeat arrives. The heartbeat
    interval is half of the shortest timeout. The run ends when a majority, with the new leader, has
    heard from it. Raises ConfigError, and ConditionNotReached if nobody wins within `limit_ms`.
    """
    shortest, longest = check_range("timeout_ms", timeout_ms, minimum=SHORTEST_TIMEOUT_MS)
    if not isinstance(config, Config):
        raise ConfigError(f"config={short_repr(config)} must be a Config")
    if len(as_list(logs) or ()) < 3:
        raise ConfigError(
            f"logs={short_repr(logs)} must have at least 3 servers: without the leader, no "
            "majority is left"
        )
    config = replace(config, election_timeout_ms=timeout_ms, heartbeat_ms=shortest / 2)
    cluster = Cluster(len(logs), seed, config, rules, trace=False, logs=logs, node=node)
    random = Random(f"{seed} crash")
    cluster.act(Crash(random.uniform(0, shortest / 2), "S1"))
    heard = {server: _draw_delay_ms(config, random) for server in cluster.server_ids[1:]}
    cluster.run_to(max(heard.values()))
    cluster.set_timers(
        {
            server: at_ms + random.uniform(shortest, longest) - cluster.now_ms
            for server, at_ms in heard.items()
        }
    )
    cluster.run_until_elected(limit_ms)
    while cluster.leader is None:  # until a majority follows it
        cluster.step()
    return cluster


def _draw_delay_ms(config: Config, random: Random) -> float:
    shortest, longest = config.delay_ms
    return shortest + (longest - shortest) * quantile_at(
        config.delay_quantiles or (0.0, 1.0), random.random()
    )


def downtime(run: Run) -> dict[str, Value]:
    """The time from the latest crash until now, in simulated milliseconds.

    After `crash_leader`, that is the paper's definition of an election's duration (§9.3): until
    other servers have received the new leader's first heartbeats. Raises ControlError if nothing
    has crashed, or the run had a nemesis.
    """
    require_run(run)
    if any(isinstance(action, StartNemesis) for action in run.scenario.actions):
        raise ControlError("downtime does not see the crashes of a nemesis; measure failovers")
    crashes_ms = [action.at_ms for action in run.scenario.actions if isinstance(action, Crash)]
    if not crashes_ms:
        raise ControlError("no server crashed in this run, so there is no downtime")
    return {"downtime_ms": run.now_ms - crashes_ms[-1]}
