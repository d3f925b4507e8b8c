"""Random testing of custom rules, and of Raft itself.

`hunt(rules)` runs random clusters with faults until a check fails, and shrinks the failure to a few
actions. `swarm(rules)` runs a fixed number of them, and counts failures and what the runs
exercised. `FaultMix` sets how often each kind of fault occurs. Every run follows from its seed.
"""

from raftcore.fuzz.fault_mix import FaultMix
from raftcore.fuzz.hunt import Counterexample, hunt
from raftcore.fuzz.liveness_after_heal import why_not_live, why_not_live_after_heal
from raftcore.fuzz.progress_line import silent
from raftcore.fuzz.swarm import SwarmResult, swarm

__all__ = [
    "Counterexample",
    "FaultMix",
    "SwarmResult",
    "hunt",
    "silent",
    "swarm",
    "why_not_live",
    "why_not_live_after_heal",
]
