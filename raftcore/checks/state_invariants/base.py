"""The base class of state invariants, and the violation of one."""

from math import ulp
from typing import ClassVar, NamedTuple

from raftcore.checks.coverage.situation import Situation
from raftcore.vocabulary.basic_types import ServerId


def rounding_ms(now_ms: float) -> float:
    """The tolerance for comparing times near `now_ms`.

    Scaling a time by a clock rate rounds it, and the error grows with the length of the run.
    """
    return max(1e-6, 8 * ulp(now_ms))


class StateInvariant:
    """A property of servers' states that holds after each step.

    `name`, `section` and `premise` mean the same as in Invariant (checks/invariants/base.py).
    """

    name: ClassVar[str]
    section: ClassVar[str]
    premise: ClassVar[Situation]


class StateViolation(NamedTuple):
    """A state invariant that does not hold, with a sentence and the servers involved."""

    invariant: type[StateInvariant]
    sentence: str
    servers: tuple[ServerId, ...]
