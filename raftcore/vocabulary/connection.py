"""Defines when two servers are connected. Explanations, checks and tables all use this.

A server is connected to a peer if its requests and the peer's replies usually arrive within an
election timeout (§5.6). Over a slow or lossy link some messages still arrive, so an entry may be
committed late. Only a cut link or total loss makes that impossible.
"""

import math
from enum import StrEnum
from functools import lru_cache
from statistics import median

from raftcore.vocabulary.config import Config
from raftcore.vocabulary.link_state import Link


class LinkProblem(StrEnum):
    """Why two servers are not connected. The value is an adjective for their link."""

    CUT = "cut"
    SLOW = "slow"
    LOSSY = "lossy"


@lru_cache(maxsize=1024)  # the lab calls this for each pair of servers in every frame
def link_problem(
    config: Config,
    request_link: Link | None,
    reply_link: Link | None,
    server_clock_rate: float,
    peer_clock_rate: float,
    distance_ms: float = 0.0,
) -> LinkProblem | None:
    """Why a server is not connected to a peer; None if it is.

    Args:
        config: The current settings of the cluster.
        request_link: The direction from the server to the peer, or None if it is as configured.
        reply_link: The opposite direction, or None if it is as configured.
        server_clock_rate: The speed of the server's clock.
        peer_clock_rate: The speed of the peer's clock.
        distance_ms: The one-way delay between their regions.

    Examples:
        >>> print(link_problem(Config(), None, Link((20_000, 20_000)), 1.0, 1.0))
        slow
    """
    request_link = request_link or config.healthy_link
    reply_link = reply_link or config.healthy_link
    if config.loss == 1 and request_link.up and reply_link.up:
        return LinkProblem.LOSSY
    if not request_link.carries or not reply_link.carries:
        return LinkProblem.CUT
    if _is_late(config, distance_ms + _median_delay_ms(config, request_link), peer_clock_rate):
        return LinkProblem.SLOW
    if _is_late(config, distance_ms + _reply_delay_ms(config, reply_link), server_clock_rate):
        return LinkProblem.SLOW
    if _loses_too_much(config, request_link, reply_link):
        return LinkProblem.LOSSY
    return None


def _is_late(config: Config, delay_ms: float, receiver_clock_rate: float) -> bool:
    """Whether a message takes at least the longest election timeout of its receiver.

    A slow clock lengthens that timeout. A fast clock is ignored, since the link is not to blame.
    """
    return delay_ms * min(receiver_clock_rate, 1.0) >= config.election_timeout_ms[1]


def _median_delay_ms(config: Config, link: Link) -> float:
    """The link's typical delay.

    The shortest delay would be a poor measure. Messages wait for earlier ones on the same link, so
    few arrive that quickly.
    """
    shortest_ms, longest_ms = link.delay_ms
    share = median(config.delay_quantiles or (0.0, 1.0))  # without quantiles, delays are uniform
    return shortest_ms + (longest_ms - shortest_ms) * share


def _reply_delay_ms(config: Config, link: Link) -> float:
    """The typical delay of a reply. The settings may give replies delays of their own."""
    # Only the shortest extra delay counts: a later reply overtakes a late one, and replaces it.
    lateness_ms = min(config.late_replies_ms, default=0.0)
    # `reply_delays_ms` does not apply to a link that was given a delay of its own.
    has_configured_delay = link.delay_ms == config.delay_ms
    if config.reply_delays_ms and has_configured_delay:
        return median(config.reply_delays_ms) + lateness_ms
    return _median_delay_ms(config, link) + lateness_ms


def _loses_too_much(config: Config, request_link: Link, reply_link: Link) -> bool:
    """Whether most election timeouts pass without an answered heartbeat."""
    answer_probability = (1 - request_link.loss) * (1 - reply_link.loss)
    heartbeats_per_timeout = config.election_timeout_ms[1] / config.heartbeat_ms
    silence_probability = math.pow(1 - answer_probability, heartbeats_per_timeout)
    return silence_probability > 0.5
