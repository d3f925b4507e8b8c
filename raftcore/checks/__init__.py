"""Checks of runs, by the kind of property.

- Safety: `invariants` over the events of a trace, and `state_invariants` over the servers' internal
  states. `Monitor` checks the first during a run, and `check_trace` a recorded run (monitor.py).
- Liveness: `liveness`, whether a leader, agreement and answers come in time.
- Client histories: `linearizability`.
- Test quality: `coverage`, the situations that a run has reached, and `vacuity`, the properties
  that it has exercised.
- `explain` answers why an entry is not committed, why there is no leader, and similar questions.
"""

from raftcore.checks.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.checks.linearizability import (
    LinearizabilityResult,
    Operation,
    Verdict,
    check,
    history,
)
from raftcore.checks.violation import Violation

__all__ = [
    "LinearizabilityResult",
    "Operation",
    "Verdict",
    "Violation",
    "check",
    "history",
    "why_no_leader",
    "why_not_committed",
    "why_pending",
    "why_refused",
]
