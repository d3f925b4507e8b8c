"""Invariants of the servers' internal states, which events don't show; checked after each step.

single_server.py looks at one state, two_state.py at one server before and after a step, and
cross_server.py at a server together with others and its disk. They follow the assertions of
LogCabin's RaftConsensusInvariants. StateMonitor (state_monitor.py) checks them in a simulated
cluster with `checks="full"`. The model checker checks them in every state that it reaches
(modelcheck/server_state_checks.py).
"""

from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.checks.state_invariants.cross_server import CROSS_SERVER_INVARIANTS
from raftcore.checks.state_invariants.single_server import (
    SINGLE_SERVER_INVARIANTS,
    DeadlinesInBounds,
)
from raftcore.checks.state_invariants.two_state import TWO_STATE_INVARIANTS

STATE_INVARIANTS: tuple[type[StateInvariant], ...] = (
    *CROSS_SERVER_INVARIANTS,
    *SINGLE_SERVER_INVARIANTS,
    DeadlinesInBounds,
    *TWO_STATE_INVARIANTS,
)
"""In display order."""

__all__ = ["STATE_INVARIANTS", "StateInvariant"]
