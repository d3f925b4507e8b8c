"""Random testing of custom rules, and of Raft itself.

`hunt(rules)` runs random clusters with faults until a check fails, and shrinks the failure to a few
actions. `FaultMix` sets how often each kind of fault occurs. Every run is determined by its seed.
"""

from raftcore._support.progress_line import silent
from raftcore.arguments.public import public_module
from raftcore.fuzz.hunt import hunt
from raftcore.fuzz.liveness.liveness_after_heal import why_not_live, why_not_live_after_heal
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.fuzz.runs.fault_mix import FaultMix

__all__ = [
    "Counterexample",
    "FaultMix",
    "hunt",
    "silent",
    "why_not_live",
    "why_not_live_after_heal",
]

public_module(__name__)
