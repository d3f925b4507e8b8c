"""The actions of a scenario, which `Cluster.act` can schedule for a later time.

To act now, call the cluster's method instead, such as `cluster.crash("S1")`.

Examples:
    >>> from raftcore import Cluster
    >>> cluster = Cluster(size=3)
    >>> cluster.act(Submit(at_ms=1_000, client="C1", command="SET city Oslo"))
    >>> cluster.act(Crash(at_ms=2_000, server="S1"))
"""

from raftcore.arguments.public import public_module
from raftcore.vocabulary.actions import (
    ChangeMembership,
    Crash,
    CreateServer,
    DelayMessage,
    DropMessage,
    DuplicateMessage,
    FlipBit,
    Heal,
    HoldMessage,
    Isolate,
    Partition,
    Pause,
    ReleaseMessage,
    Restart,
    Resume,
    SetClockRate,
    SetConfig,
    SetDisk,
    SetLink,
    SetTimers,
    StartNemesis,
    StartWorkload,
    StopNemesis,
    StopWorkload,
    Submit,
    SwapRules,
    TakeSnapshot,
    TimeOut,
    TransferLeadership,
    Wipe,
)

__all__ = [
    "ChangeMembership",
    "Crash",
    "CreateServer",
    "DelayMessage",
    "DropMessage",
    "DuplicateMessage",
    "FlipBit",
    "Heal",
    "HoldMessage",
    "Isolate",
    "Partition",
    "Pause",
    "ReleaseMessage",
    "Restart",
    "Resume",
    "SetClockRate",
    "SetConfig",
    "SetDisk",
    "SetLink",
    "SetTimers",
    "StartNemesis",
    "StartWorkload",
    "StopNemesis",
    "StopWorkload",
    "Submit",
    "SwapRules",
    "TakeSnapshot",
    "TimeOut",
    "TransferLeadership",
    "Wipe",
]

public_module(__name__)
