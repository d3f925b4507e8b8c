"""The formulas of Ongaro's thesis for elections (chapter 9).

Timeouts are uniform between 1 and 2, so all times are in units of the shortest timeout, and a
latency of 0.1 is a tenth of the range.
"""

from math import comb, inf

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function, public_module
from raftcore.arguments.scalars import as_float, check_count
from raftcore.errors import ConfigError

__all__ = ["earliest_timeout", "expected_downtime", "split_vote_rate"]

public_module(__name__)


@public_function
def earliest_timeout(servers: int) -> float:
    """The mean time from the shortest possible timeout to the first actual one (thesis 9.1).

    Args:
        servers: The number of servers whose timers are running.

    Returns:
        A fraction of the range of timeouts.

    Raises:
        ConfigError: `servers` is not a positive whole number.

    Examples:
        >>> earliest_timeout(4)
        0.2
    """
    return 1 / (check_count("servers", servers) + 1)


@public_function
def split_vote_rate(size: int, alive: int, latency: float) -> float:
    """The probability that no candidate wins an election (thesis 9.2).

    That happens if too many servers become candidates before the first one's request arrives.

    Args:
        size: The number of servers.
        alive: How many of them are running.
        latency: The fixed one-way latency, as a fraction of the range of timeouts.

    Raises:
        ConfigError: `latency` is not between 0 and 1, or `alive` is not a majority.

    Examples:
        >>> [round(split_vote_rate(5, 4, latency), 3) for latency in (0.01, 0.1, 0.2)]
        [0.001, 0.052, 0.181]
    """
    servers = check_count("size", size)
    alive_count = check_count("alive", alive)
    latency_share = as_float(latency)
    if latency_share is None or not 0 <= latency_share <= 1:
        raise ConfigError(
            f"latency={short_repr(latency)} must be a fraction of the range of timeouts, from 0 "
            "to 1"
        )
    if not servers // 2 < alive_count <= servers:
        raise ConfigError(
            f"alive={alive_count} must be a majority of the {servers} servers, or all"
        )
    # With this many other candidates, the first one finds too few voters for a majority.
    min_rivals = alive_count - servers // 2
    return sum(
        comb(alive_count, rivals)
        * latency_share**rivals
        * (1 - latency_share) ** (alive_count - rivals)
        for rivals in range(min_rivals, alive_count + 1)
    )


@public_function
def expected_downtime(size: int, alive: int, latency: float) -> float:
    """The mean time from a leader's crash to the next leader (thesis 9.3).

    Timeouts are uniform between 1 and 2, so all times are in units of the shortest timeout. Unlike
    `raft_paper.downtime`, this leaves out the latencies of the old leader's last heartbeat and the
    new leader's first one. Writes to the disk take no time.

    Args:
        size: The number of servers.
        alive: How many of them are running.
        latency: The one-way latency, from 0 to 1. With 1, every vote is split.

    Raises:
        ConfigError: The latency is out of range, or `alive` is not a majority.

    Examples:
        >>> round(expected_downtime(5, 4, 0.02), 3)
        0.993
    """
    split_rate = split_vote_rate(size, alive, latency)
    if split_rate >= 1:
        return inf
    election_time = 1 + earliest_timeout(alive) + latency
    # On average, the leader crashes halfway through a heartbeat interval, which is half the
    # shortest timeout. The timers have then already run for that long.
    time_before_crash = 1 / 4
    # Elections repeat until one succeeds. Its votes take one more latency to reach the winner.
    return election_time / (1 - split_rate) + latency - time_before_crash
