"""The warm-up of a workload, in which clients find the leader and open their sessions.

Measures leave this period out. Its end follows from the scenario, so forks and recordings are
measured in the same way as their cluster.
"""

from raftcore.vocabulary.actions import StartWorkload
from raftcore.vocabulary.scenario import Scenario

WARM_UP_MS = 500.0


def warm_up_end_ms(scenario: Scenario) -> float:
    """When the first workload has warmed up; 0 without one. Client programs have no warm-up."""
    for action in scenario.actions:
        if isinstance(action, StartWorkload) and not action.programs:
            return action.at_ms + WARM_UP_MS
    return 0.0
