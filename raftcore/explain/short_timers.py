"""Says which timers are too short for the distances between regions, and what to raise them to."""

from math import ceil

from raftcore.explain.timing import broadcast_ms, client_round_trip_ms, timing_problem
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.regions import placed_servers

SHORT_TIMERS_TEXT = (
    "Some timers are too short for these regions, where a write may take {:,.0f} ms."
)


def timer_note(config: Config) -> str:
    """Sentences on timers that are too short for the distances; "" if there are none."""
    if not longer_timers(config):
        return ""
    return f"{SHORT_TIMERS_TEXT.format(write_ms(config))} {timer_advice(config)}"


def timer_advice(config: Config) -> str:
    keywords = ", ".join(f"{name}={value}" for name, value in longer_timers(config).items())
    return f"Start the cluster with {keywords}."


def longer_timers(config: Config) -> dict[str, object]:
    """The settings to raise. Each allows for those before it, so that one change is enough."""
    if not config.round_trips_ms:
        return {}
    timers: dict[str, object] = {}
    election_ms = 0
    if _distance_disturbs_elections(config):
        shortest_ms, longest_ms = config.election_timeout_ms
        shortest_ms = _round_up(max(shortest_ms, 3 * broadcast_ms(config), 2 * config.heartbeat_ms))
        election_ms = _round_up(max(longest_ms, 2 * shortest_ms))
        timers["election_timeout_ms"] = shortest_ms, election_ms

    duration_ms = write_ms(config)
    if config.client_retry_ms <= duration_ms:
        timers["client_retry_ms"] = _round_up(2 * duration_ms)

    # A client's first command waits for an election, a redirect, its session and its own entry.
    first_command_ms = 2 * election_ms + 3 * duration_ms
    # After a fault, the client may also have to try every server.
    failover_ms = 2 * first_command_ms + len(placed_servers(config)) * 2 * duration_ms
    if config.client_limit_ms <= first_command_ms:
        timers["client_limit_ms"] = _round_up(failover_ms)
    if config.client_sessions and config.session_timeout_ms <= first_command_ms:
        timers["session_timeout_ms"] = _round_up(2 * failover_ms)
    return timers


def _distance_disturbs_elections(config: Config) -> bool:
    """Whether there is a timing problem, unless it is one that the user may have staged."""
    if not timing_problem(config):
        return False
    are_votes_late = broadcast_ms(config) >= config.election_timeout_ms[0]
    return are_votes_late or not timing_problem(config.replace(regions=(), round_trips_ms=()))


def write_ms(config: Config) -> float:
    """An upper bound for a write, which holds even if the leader needs its farthest follower."""
    return client_round_trip_ms(config) + broadcast_ms(config)


def _round_up(duration_ms: float) -> int:
    return 100 * ceil(duration_ms / 100)
