"""Checks of runs, by the kind of property.

- Safety: `invariants` over the events of a trace, and `state_invariants` over the servers' internal
  states. `Monitor` checks the first while a run goes on, and `check_trace` a recorded run
  (monitor.py).
- Liveness: `liveness`, whether a leader, agreement and answers come in time.
- Client histories: `linearizability`.
- Test quality: `coverage`, the situations that a run has reached, and `vacuity`, the properties
  that it has exercised.
- `explain` answers why an entry is not committed, why there is no leader, and similar questions.
"""

from raftcore.checks.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.checks.linearizability import (
    KEY_VALUE,
    REGISTER,
    LinearizabilityResult,
    Model,
    Operation,
    Verdict,
    check,
    history,
    read_edn,
    read_jepsen,
    read_kv,
)
from raftcore.checks.monitor import check_trace
from raftcore.checks.violation import Violation

__all__ = [
    "KEY_VALUE",
    "REGISTER",
    "LinearizabilityResult",
    "Model",
    "Operation",
    "Verdict",
    "Violation",
    "check",
    "check_trace",
    "history",
    "read_edn",
    "read_jepsen",
    "read_kv",
    "why_no_leader",
    "why_not_committed",
    "why_pending",
    "why_refused",
]
