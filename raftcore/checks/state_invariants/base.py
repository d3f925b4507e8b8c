"""The base class of state invariants, and the violation of one."""

from math import ulp
from typing import ClassVar, NamedTuple

from raftcore.checks.coverage.situation import Situation
from raftcore.vocabulary.basic_types import ServerId


def rounding_ms(now_ms: float) -> float:
    """The tolerance for times at this moment.

    They are rounded when they are scaled by a clock rate, and more so in a very long run.
    """
    return max(1e-6, 8 * ulp(now_ms))


class StateInvariant:
    """A property of servers' states that holds after each step.

    name, section, premise: as for an Invariant.
    """

    name: ClassVar[str]
    section: ClassVar[str]
    premise: ClassVar[Situation]


class StateViolation(NamedTuple):
    """A state invariant that does not hold, with a sentence and the servers involved."""

    invariant: type[StateInvariant]
    sentence: str
    servers: tuple[ServerId, ...]
