"""Situations that a run can reach, such as a split vote, a truncation or Figure 8.

A situation that no run has reached is untested.

Each situation is a function whose docstring is its definition; the monitor evaluates them event by
event (tracker.py). The premise of each property is a situation: a run that has not reached it does
not exercise the property (checks/vacuity.py).
"""

from raftcore.checks.coverage.clients import CLIENTS
from raftcore.checks.coverage.elections import ELECTIONS
from raftcore.checks.coverage.faults import FAULTS
from raftcore.checks.coverage.log import LOGS
from raftcore.checks.coverage.membership import MEMBERSHIP
from raftcore.checks.coverage.situation import Situation

SITUATIONS: tuple[Situation, ...] = (*ELECTIONS, *LOGS, *MEMBERSHIP, *CLIENTS, *FAULTS)
"""In display order."""

__all__ = ["SITUATIONS", "Situation"]
