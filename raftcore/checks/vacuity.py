"""Finds the properties that a run has really tested.

Election Safety holds trivially ("vacuously") in a run without a leader. So each property has a
premise, a situation from checks/coverage, and counts as exercised only once that has occurred.
"""

from collections.abc import Container, Iterable, Mapping
from functools import cache

from raftcore.checks.coverage import SITUATIONS, clients, elections, log
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.vocabulary.facts import Facts

LINEARIZABILITY_PREMISE = clients.read_completed
"""Linearizability is checked on whole histories (checks/linearizability).

Only reads and compare-and-sets reveal the store's contents.
"""

_MAY_BE_UNREPORTED = frozenset(
    situation.name
    for situation in (
        # a node gives no reasons
        elections.second_vote_refused,
        elections.vote_refused_for_a_log_behind,
        elections.leader_stickiness,
        log.log_mismatch,
        # it does not say when it has heard a majority, and takes reads like other commands
        clients.quorum_heard,
        clients.read_by_log,
        # it need not report matchIndex, or use the timers that the lab knows
        log.follower_matched,
        log.figure_8,
        log.figure_8_overwritten,
        elections.timer_set,
    )
)
"""The names of the situations that can occur in a node without the lab seeing them."""

NOT_REPORTED = "An opaque node does not report what this check needs."


def possibly_hidden(known: Facts) -> frozenset[str]:
    """The names of the situations that can occur unseen if only these facts are known."""
    hidden = frozenset(one.name for one in SITUATIONS if known < one.needs)
    return hidden if known >= Facts.ALL else hidden | _MAY_BE_UNREPORTED


@cache
def unchecked_invariants(known: Facts) -> Mapping[str, str]:
    """The names of the trace's invariants that are not checked on every server, with reasons."""
    reasons = {one.name: NOT_REPORTED for one in INVARIANTS if known < one.needs}
    if known < Facts.ALL:
        reasons.setdefault(MonotonicMatch.name, "In another Raft, a lower one is harmless.")
    return reasons


def checks_all_step_rules(known: Facts) -> bool:
    """Whether these facts are enough to check each step of a node against every SafetyRule."""
    return known >= Facts.FIGURE_2


def exercised(
    properties: Iterable[type[Invariant | StateInvariant]], situations: Container[str]
) -> list[str]:
    """The names of the properties whose premise has occurred.

    situations: names, as in CoverageTracker.first_seen.
    """
    return [invariant.name for invariant in properties if invariant.premise.name in situations]
