"""Detects vacuous success: a property whose premise never occurred in a run was not exercised, and
neither holds nor fails.
"""

from collections.abc import Container, Iterable

from raftcore.checks.coverage import SITUATIONS, clients, elections, faults, log
from raftcore.checks.invariants import INVARIANTS, OUTCOME_INVARIANTS
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.state_invariants.base import StateInvariant

LINEARIZABILITY_PREMISE = clients.read_completed
"""Linearizability is checked on whole histories (checks/linearizability).

Only reads and compare-and-sets reveal the store's contents.
"""

HIDDEN_IN_NODES = frozenset(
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

_SHOWN_BY_OPAQUE = {
    elections.election_started,
    elections.leader_elected,
    elections.leader_elected_after_a_commit,
    elections.two_leaders_at_once,
    elections.leader_crashed,
    log.entry_applied_again,
    log.log_compacted,
    clients.client_command_applied,
    clients.read_completed,
    clients.outcome_unknown,
    clients.stale_read,
    clients.duplicate_suppressed,
    clients.session_expired,
    *(one for one in SITUATIONS if one.occurs.__module__ == faults.__name__),
} - {faults.unsynced_data_lost, faults.unsynced_data_survived}

HIDDEN_IN_OPAQUE = frozenset(one.name for one in SITUATIONS if one not in _SHOWN_BY_OPAQUE)
"""The names of the situations that the lab can't recognise in an opaque node."""

NOT_CHECKED_IN_NODES = (MonotonicMatch.name,)
"""The names of the invariants that only the built-in Raft must keep."""

NOT_CHECKED_IN_OPAQUE = tuple(one.name for one in INVARIANTS if one not in OUTCOME_INVARIANTS)
"""The names of the invariants that need more than an opaque node shows."""


def exercised(
    properties: Iterable[type[Invariant | StateInvariant]], situations: Container[str]
) -> list[str]:
    """The names of the properties whose premise has occurred.

    situations: names, as in CoverageTracker.first_seen.
    """
    return [invariant.name for invariant in properties if invariant.premise.name in situations]
