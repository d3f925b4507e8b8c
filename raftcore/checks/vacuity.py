"""Detects vacuous success: a property whose premise never occurred in a run was not exercised, and
neither holds nor fails.
"""

from collections.abc import Container, Iterable

from raftcore.checks.coverage.clients import read_completed
from raftcore.checks.coverage.log import entry_committed
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.state_invariants.base import StateInvariant

LINEARIZABILITY_PREMISE = read_completed
"""Linearizability is checked on whole histories (checks/linearizability).

Only reads and compare-and-sets reveal the store's contents.
"""


def exercised(
    properties: Iterable[type[Invariant | StateInvariant]], situations: Container[str]
) -> list[str]:
    """The names of the properties whose premise has occurred.

    situations: names, as in CoverageTracker.first_seen.
    """
    return [invariant.name for invariant in properties if invariant.premise.name in situations]


def lacking_reports(situations: Container[str]) -> list[str]:
    """The names of the invariants that get no input from a cluster with nodes: its leaders have
    committed entries, but none has reported a matchIndex.
    """
    is_silent = entry_committed.name in situations and MonotonicMatch.premise.name not in situations
    return [MonotonicMatch.name] if is_silent else []
