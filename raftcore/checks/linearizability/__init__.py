"""Checks histories of client operations for linearizability: `check(history(run))`."""

from raftcore.checks.linearizability.checker import BUDGET, LinearizabilityResult, Verdict, check
from raftcore.checks.linearizability.client_history import Operation, history

__all__ = [
    "BUDGET",
    "LinearizabilityResult",
    "Operation",
    "Verdict",
    "check",
    "history",
]
