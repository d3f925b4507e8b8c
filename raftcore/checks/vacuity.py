"""Finds the properties that a run has really tested.

Election Safety holds trivially ("vacuously") in a run without a leader. So each property has a
premise, a situation from checks/coverage, and counts as exercised only once that has occurred.
"""

from collections.abc import Container, Iterable

from raftcore.checks.coverage import clients
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.state_invariants.base import StateInvariant

LINEARIZABILITY_PREMISE = clients.read_completed
"""The premise of linearizability, which has no Invariant class (see checks/linearizability).

Only reads and compare-and-sets reveal the store's contents.
"""


def exercised(
    properties: Iterable[type[Invariant | StateInvariant]], situations: Container[str]
) -> list[str]:
    """The names of the properties whose premise has occurred.

    `situations` holds the names of the situations that occurred, as in CoverageTracker.first_seen.
    """
    return [invariant.name for invariant in properties if invariant.premise.name in situations]
