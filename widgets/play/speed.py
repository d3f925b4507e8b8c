"""The speed of a lab: simulated milliseconds in a real one."""

import math
from typing import Any

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import is_number

DEFAULT_SPEED = 1 / 20
"""A message is visible for about 0.3 s, and a crashed leader is replaced in about 4 s."""

SLOWEST, FASTEST = 1 / 1000, 10.0


def clamp_speed(speed: Any) -> float:
    """The nearest possible speed. Raises ConfigError for what is no number."""
    if is_number(speed):
        nearest = float(min(max(speed, SLOWEST), FASTEST))
        if not math.isnan(nearest):
            return nearest
    raise ConfigError(
        f"speed={short_repr(speed)} must be a number: simulated milliseconds in a real one, "
        "from 1/1000 to 10"
    )
