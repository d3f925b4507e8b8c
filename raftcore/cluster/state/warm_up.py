"""The warm-up of a workload, in which clients find the leader and open their sessions.

Measures leave this period out, and rates also the time after a workload was stopped. Both follow
from the scenario, so forks and recordings are measured in the same way as their cluster.
"""

from math import inf

from raftcore.formats.scenario import Scenario
from raftcore.vocabulary.actions import StartWorkload, StopWorkload, Submit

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


def load_end_ms(scenario: Scenario) -> float:
    """When a workload was stopped, if no other load has followed; otherwise infinity."""
    for action in reversed(scenario.actions):
        if isinstance(action, StopWorkload):
            return action.at_ms
        if isinstance(action, StartWorkload | Submit):
            break
    return inf
