"""Distributions of message delays, and networks that are often used in studies.

A distribution is returned as fields of Config: `Config(**normal(5, 3))`. It has STEPS quantiles, so
its rarest delays are left out.
"""

from collections.abc import Callable, Iterable, Mapping
from itertools import permutations
from math import exp, floor, inf, log10
from statistics import NormalDist
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore.cluster.cluster import Cluster
from raftcore.study.measures import require_cluster
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.scalars import LONGEST_MS, as_float, check_positive

STEPS = 200

FIVE_REGIONS: Mapping[tuple[str, str], float] = {
    ("Washington", "Frankfurt"): 91.0,
    ("Washington", "Tokyo"): 164.0,
    ("Washington", "Sydney"): 214.0,
    ("Washington", "São Paulo"): 118.0,
    ("Frankfurt", "Tokyo"): 233.0,
    ("Frankfurt", "Sydney"): 250.0,
    ("Frankfurt", "São Paulo"): 198.0,
    ("Tokyo", "Sydney"): 115.0,
    ("Tokyo", "São Paulo"): 284.0,
    ("Sydney", "São Paulo"): 328.0,
}
"""Mean round trips between regions, in milliseconds (IBM Cloud, "Network latency dashboards", 27
July to 25 August 2024).
"""

Delays = dict[str, Any]
"""The fields `delay_ms` and `delay_quantiles` of a Config."""


def normal(mean_ms: float, deviation_ms: float) -> Delays:
    """Normally distributed delays, without negative ones: `Config(**normal(5, 3))`.

    Args:
        mean_ms: The mean. Raft Refloated uses 5 ms.
        deviation_ms: The standard deviation. Raft Refloated uses 3 ms.

    Examples:
        >>> normal(5, 3)["delay_ms"]
        (0.1, 13.5)
    """
    check_positive(mean_ms=mean_ms, deviation_ms=deviation_ms)
    delay = NormalDist(mean_ms, deviation_ms)
    negative = delay.cdf(0.0)
    return _from_quantiles(lambda share: delay.inv_cdf(negative + share * (1 - negative)))


def lognormal(median_ms: float, sigma: float) -> Delays:
    """Log-normally distributed delays: `Config(**lognormal(20, 0.5))`.

    Args:
        median_ms: The median delay.
        sigma: The standard deviation of the delay's logarithm. 0.5 is usual between data centres.
    """
    check_positive(median_ms=median_ms, sigma=sigma)
    return _from_quantiles(
        lambda share: float(median_ms) * exp(float(sigma) * NormalDist().inv_cdf(share))
    )


def pareto(shortest_ms: float, alpha: float) -> Delays:
    """Delays with a heavy tail: `Config(**pareto(5, 2))`.

    Args:
        shortest_ms: The minimum delay.
        alpha: The shape. The smaller it is, the heavier the tail.
    """
    check_positive(shortest_ms=shortest_ms, alpha=alpha)
    return _from_quantiles(lambda share: float(shortest_ms) * (1 - share) ** (-1 / float(alpha)))


def empirical(delays_ms: Iterable[float]) -> Delays:
    """Delays drawn from your measurements: `Config(**empirical([4, 5, 30]))`.

    Args:
        delays_ms: At least two one-way delays.

    Raises:
        ConfigError: There are fewer than two, or one is negative or not a finite number.
    """
    try:
        given = list(map(as_float, delays_ms))
    except TypeError:  # it is not iterable
        given = []
    measured = sorted(delay for delay in given if delay is not None and 0 <= delay < inf)
    if len(measured) < max(2, len(given)):
        raise ConfigError(
            f"delays_ms={short_repr(delays_ms)} must be two or more delays in milliseconds"
        )
    return _from_quantiles(lambda share: measured[int(share * len(measured))])


def replies(delays: Delays) -> Delays:
    """Give replies their own delays: `Config(**normal(20, 5), **replies(lognormal(2, 0.5)))`.

    Args:
        delays: The distribution for replies, on all links whose own delay was not changed.

    Raises:
        ConfigError: `delays` is not a distribution.
    """
    return {"reply_delays_ms": _quantiles_ms(delays)}


def late_replies(delays: Delays) -> Delays:
    """Add an extra delay to replies: `Config(**late_replies(lognormal(50, 0.5)))`.

    Args:
        delays: How much longer a reply takes than a request. Later messages can overtake it.

    Raises:
        ConfigError: `delays` is not a distribution.

    Examples:
        >>> late_replies(empirical([5, 5, 30]))["late_replies_ms"][::50]
        (5.0, 5.0, 5.0, 30.0)
    """
    return {"late_replies_ms": _quantiles_ms(delays)}


def _quantiles_ms(delays: Delays) -> tuple[float, ...]:
    """The quantiles of a distribution. Raises ConfigError for any other value."""
    given: object = delays
    if not isinstance(given, Mapping) or given.keys() != {"delay_ms", "delay_quantiles"}:
        raise ConfigError(
            f"delays={short_repr(delays)} must be a distribution, such as normal(20, 5)"
        )
    config = Config(**delays)
    shortest, longest = config.delay_ms
    return tuple(
        shortest + (longest - shortest) * share for share in config.delay_quantiles or (0.0, 1.0)
    )


def _from_quantiles(quantile: Callable[[float], float]) -> Delays:
    """Sample a quantile function. Raises ConfigError if a delay is longer than any run."""
    try:
        delays = [quantile((step + 0.5) / STEPS) for step in range(STEPS)]
    except OverflowError:
        delays = [inf]
    # the last bits of exp and log differ between systems
    delays = [float(f"{delay:.9g}") for delay in delays]
    shortest = delays[0]
    longest = delays[-1]
    if longest > LONGEST_MS:
        raise ConfigError(
            f"one delay in {STEPS} would be longer than {LONGEST_MS:g} ms, where every run ends; "
            "choose a lighter tail"
        )
    if shortest == longest:
        return {"delay_ms": (shortest, longest), "delay_quantiles": ()}
    shares = ((delay - shortest) / (longest - shortest) for delay in delays)
    digits = max(1, 2 - floor(log10(longest)))
    rounded = round(shortest, digits)
    # all short delays move with the shortest
    is_close = abs(rounded - shortest) <= delays[STEPS // 2] / 100
    return {
        "delay_ms": (rounded if is_close else shortest, round(longest, digits)),
        "delay_quantiles": tuple(float(f"{share:.5g}") for share in shares),
    }


# uniform up to a limit that is uniform too
_LATE_MS = [200 + 2_000 * one * other / 30**2 for one in range(30) for other in range(30)]

MIT_NETWORK: Mapping[str, Any] = {
    "delay_ms": (0.0, 26.0),
    "loss": 0.1,
    **late_replies(empirical([0.0] * (len(_LATE_MS) // 2) + _LATE_MS)),
}
"""The unreliable network of the labs of MIT's course 6.5840, with long reordering (labrpc.go):
`Config(**MIT_NETWORK)`.

A message takes up to 26 ms, a tenth is lost in each direction, and two thirds of the replies are
200 to 2,200 ms late, most of them less than a second. At MIT, the other replies take no time at
all.
"""


def spread_over_regions(
    cluster: Cluster,
    round_trips_ms: Mapping[tuple[str, str], float] = FIVE_REGIONS,
    jitter: float = 0.1,
) -> list[str]:
    """Set the delays of a cluster's links as if each server were in a different region.

    Election timeouts should be longer than the longest round trip; the default ones are not.

    Args:
        cluster: The cluster to change.
        round_trips_ms: The round-trip time for each pair of regions, in either order or in both.
        jitter: A message takes half a round trip, plus up to this fraction of that.

    Returns:
        The regions, in the order of the servers.

    Raises:
        ConfigError: There are fewer regions than servers, or a pair is missing.
    """
    require_cluster(cluster)
    known = _both_ways(round_trips_ms)
    longer = as_float(jitter)
    if longer is None or not 0 <= longer < inf:
        raise ConfigError(
            f"jitter={short_repr(jitter)} must be a number, 0 or more; 0.1 is a tenth"
        )
    regions = list(dict.fromkeys(region for pair in known for region in pair))
    if len(regions) < len(cluster.server_ids):
        raise ConfigError(
            f"{len(cluster.server_ids)} servers need one region each, but there are only "
            f"{len(regions)}: {', '.join(regions)}"
        )
    at = dict(zip(regions, cluster.server_ids, strict=False))
    pairs = list(permutations(at, 2))
    for one, other in pairs:
        if (one, other) not in known:
            raise ConfigError(
                "round_trips_ms must have a time for each pair of regions, but has none for "
                f"{one} and {other}"
            )
    for one, other in pairs:
        half_ms = known[one, other] / 2
        cluster.set_link(at[one], at[other], delay_ms=(half_ms, half_ms * (1 + longer)))
    return list(at)


def _both_ways(round_trips_ms: object) -> dict[tuple[str, str], float]:
    """The round trips by pairs of regions in both orders. Raises ConfigError."""
    given = dict(round_trips_ms) if isinstance(round_trips_ms, Mapping) else {}
    if not given or not all(isinstance(pair, tuple) and len(pair) == 2 for pair in given):
        raise ConfigError(
            f"round_trips_ms={short_repr(round_trips_ms)} must map pairs of regions to times: "
            "{('Oslo', 'Rome'): 40}"
        )
    for pair, trip_ms in given.items():
        check_positive(**{f"round_trips_ms[{pair}]": trip_ms})
    return given | {
        (other, one): trip_ms
        for (one, other), trip_ms in given.items()
        if (other, one) not in given
    }
