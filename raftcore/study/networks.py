"""Distributions of message delays, and the unreliable network of MIT's Raft tests.

A distribution is returned as fields of Config: `Config(**normal(5, 3))`. It has STEPS quantiles, so
its rarest delays are left out.
"""

from collections.abc import Callable, Iterable, Mapping
from math import exp, floor, inf, log10
from statistics import NormalDist
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.arguments.scalars import LONGEST_MS, as_float, check_positive
from raftcore.errors import ConfigError
from raftcore.vocabulary.config import Config

STEPS = 200


Delays = dict[str, Any]
"""Some fields of a Config. A distribution has these two:

- `delay_ms`: the shortest and the longest delay.
- `delay_quantiles`: evenly spaced quantiles, on a scale from 0 (the shortest) to 1 (the longest).
"""


@public_function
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
    # Use only the part of the distribution above 0 ms.
    negative_share = delay.cdf(0.0)
    return _from_quantiles(
        lambda share: delay.inv_cdf(negative_share + share * (1 - negative_share))
    )


@public_function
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


@public_function
def empirical(delays_ms: Iterable[float]) -> Delays:
    """Delays drawn from your measurements: `Config(**empirical([4, 5, 30]))`.

    Args:
        delays_ms: At least two one-way delays.

    Raises:
        ConfigError: There are fewer than two, or one is negative or not a finite number.
    """
    try:
        numbers = list(map(as_float, delays_ms))
    except TypeError:  # it is not iterable
        numbers = []
    valid_delays = sorted(delay for delay in numbers if delay is not None and 0 <= delay < inf)
    has_invalid_delay = len(valid_delays) < len(numbers)
    if has_invalid_delay or len(valid_delays) < 2:
        raise ConfigError(
            f"delays_ms={short_repr(delays_ms)} must be two or more delays in milliseconds"
        )
    return _from_quantiles(lambda share: valid_delays[int(share * len(valid_delays))])


@public_function
def replies(delays: Delays) -> Delays:
    """Give replies their own delays: `Config(**normal(20, 5), **replies(lognormal(2, 0.5)))`.

    Args:
        delays: The distribution for replies, on all links whose own delay was not changed.

    Raises:
        ConfigError: `delays` is not a distribution.
    """
    return {"reply_delays_ms": _quantiles_ms(delays)}


@public_function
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
    unchecked_delays: object = delays
    if not isinstance(unchecked_delays, Mapping) or unchecked_delays.keys() != {
        "delay_ms",
        "delay_quantiles",
    }:
        raise ConfigError(
            f"delays={short_repr(delays)} must be a distribution, such as normal(20, 5)"
        )
    config = Config(**delays)
    shortest, longest = config.delay_ms
    shares = config.delay_quantiles or (0.0, 1.0)  # without quantiles, the delays are uniform
    return tuple(shortest + (longest - shortest) * share for share in shares)


def _from_quantiles(quantile: Callable[[float], float]) -> Delays:
    """Sample a quantile function. Raises ConfigError if a delay is longer than any run."""
    try:
        delays = [quantile((step + 0.5) / STEPS) for step in range(STEPS)]
    except OverflowError:
        delays = [inf]
    # Round to nine digits, because the last bits of exp and log differ between systems.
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
    # The number of decimals that gives the longest delay three significant digits, and at least 1.
    digits = max(1, 2 - floor(log10(longest)))
    rounded_shortest = round(shortest, digits)
    # Rounding the shortest delay shifts all short ones, so allow at most 1% of the median.
    is_close = abs(rounded_shortest - shortest) <= delays[STEPS // 2] / 100
    return {
        "delay_ms": (rounded_shortest if is_close else shortest, round(longest, digits)),
        "delay_quantiles": tuple(float(f"{share:.5g}") for share in shares),
    }


# As in labrpc.go, the extra delay is uniform up to a limit that is itself drawn uniformly.
_LATE_MS = [200 + 2_000 * limit * share / 30**2 for limit in range(30) for share in range(30)]

MIT_NETWORK: Mapping[str, Any] = {
    "delay_ms": (0.0, 26.0),
    "loss": 0.1,
    # With half as many zeros as late values, a third of the replies get no extra delay.
    **late_replies(empirical([0.0] * (len(_LATE_MS) // 2) + _LATE_MS)),
}
"""The unreliable network of the labs of MIT's course 6.5840, with long reordering (labrpc.go):
`Config(**MIT_NETWORK)`.

A message takes up to 26 ms, a tenth is lost in each direction, and two thirds of the replies are
200 to 2,200 ms late, most of them less than a second. At MIT, the other replies take no time at
all.
"""
