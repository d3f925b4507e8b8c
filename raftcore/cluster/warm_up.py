"""The warm-up of a workload, in which clients find the leader and open their sessions.

Measures leave this period out. Its end follows from the scenario, so forks and recordings are
measured in the same way as their cluster.
"""

from raftcore.vocabulary.actions import StartWorkload
from raftcore.vocabulary.scenario import Scenario

WARM_UP_MS = 500.0


def workload_start_ms(scenario: Scenario) -> float | None:
    """When the first workload begins, if there is one. Client programs have no warm-up."""
    for action in scenario.actions:
        if isinstance(action, StartWorkload) and not action.programs:
            return action.at_ms
    return None


def warm_up_end_ms(scenario: Scenario) -> float:
    """When the first workload has warmed up; 0 without one."""
    start_ms = workload_start_ms(scenario)
    return 0.0 if start_ms is None else start_ms + WARM_UP_MS
