"""The speed of a lab: simulated milliseconds per real millisecond."""

import math

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import as_float
from raftcore.errors import ConfigError

DEFAULT_SPEED = 1 / 20
"""A message is visible for about 0.3 s, and a crashed leader is replaced in about 4 s."""

SLOWEST = 1 / 1000
FASTEST = 10.0


def clamp_speed(speed: object) -> float:
    """The nearest possible speed. Raises ConfigError if it is not a number."""
    number = as_float(speed)
    if number is not None and not math.isnan(number):
        return min(max(number, SLOWEST), FASTEST)
    raise ConfigError(
        f"speed={short_repr(speed)} must be a number: simulated milliseconds per real millisecond, "
        "from 1/1000 to 10"
    )
