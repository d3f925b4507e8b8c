"""Checks of runs, by the kind of property.

- Safety: `invariants` over the events of a trace, and `state_invariants` over the servers' internal
  states. `Monitor` checks the `invariants` during a run, and `check_trace` does so afterwards.
- Liveness: `liveness`, whether a leader, agreement and answers come in time.
- Client histories: `linearizability`.
- Test quality: `coverage`, the situations that a run has reached, and `vacuity`, the properties
  that it has exercised.
- `needs` says which checks and situations are possible if a Raft reports only some facts.

This package also exports the functions that say why an entry is not committed, whether it can still
be lost, why there is no leader, and who can win an election.
"""

from raftcore.arguments.public import public_module
from raftcore.checks.linearizability import (
    LinearizabilityResult,
    Operation,
    Verdict,
    check,
    history,
)
from raftcore.checks.violation import Violation
from raftcore.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.explain.fates import Fate, committed_as, entry_fate, fate_text
from raftcore.explain.winners import can_win

__all__ = [
    "Fate",
    "LinearizabilityResult",
    "Operation",
    "Verdict",
    "Violation",
    "can_win",
    "check",
    "committed_as",
    "entry_fate",
    "fate_text",
    "history",
    "why_no_leader",
    "why_not_committed",
    "why_pending",
    "why_refused",
]

public_module(__name__)
