"""Checks histories of client operations for linearizability: `check(history(run), KEY_VALUE)`.

history(run) gives the operations of a run; read_edn, read_jepsen and read_kv read those of other
systems from files. REGISTER and KEY_VALUE are the models to check them against.
"""

from raftcore.checks.linearizability.checker import BUDGET, LinearizabilityResult, Verdict, check
from raftcore.checks.linearizability.client_history import Operation, history
from raftcore.checks.linearizability.history_files import read_edn, read_jepsen, read_kv
from raftcore.checks.linearizability.models import KEY_VALUE, REGISTER, Model

__all__ = [
    "BUDGET",
    "KEY_VALUE",
    "REGISTER",
    "LinearizabilityResult",
    "Model",
    "Operation",
    "Verdict",
    "check",
    "history",
    "read_edn",
    "read_jepsen",
    "read_kv",
]
