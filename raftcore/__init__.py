"""An in-process Raft cluster with loopback transport and a replicated key-value store.

Begin with `Cluster`, and show it with `widgets.Lab`. This module also has the messages, the
commands of clients, the actions of a scenario, and the errors. Its packages form these groups:

- Raft (core): vocabulary, consensus, storage, statemachine, server
- Simulation and data (core): cluster, trace, recording, recipes, staging
- Checking (core): checks, fuzz, bugs, custom_rules
- Your own Raft (optional): nodes, conformance
- Course (optional): course
- Extras (optional, fixes only): live, study, modelcheck
- Support (private): cli, workers, _support, _version

Examples:
    >>> from raftcore import Cluster
    >>> cluster = Cluster(size=5, seed=7)
    >>> cluster.client().set("city", "Paris").ok
    True
    >>> cluster.crash(cluster.leader)
    >>> cluster.client().get("city").value
    'Paris'
"""

from typing import TYPE_CHECKING

from raftcore._support.lazy_names import lazy_names
from raftcore._version import __version__ as __version__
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
)
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import (
    Append,
    Call,
    Cas,
    Delete,
    Get,
    ReadMode,
    Result,
    Set,
)
from raftcore.vocabulary.config import FIGURE_2, PRODUCTION, Config
from raftcore.vocabulary.directions import with_directions
from raftcore.vocabulary.errors import (
    ConditionNotReached,
    ConfigError,
    ControlError,
    FileError,
    IncompleteStepError,
    RaftLabError,
    Refused,
    RuleError,
    ServerNotFound,
    UnknownOutcomeError,
)
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.scenario import Scenario

if TYPE_CHECKING:
    from raftcore.cluster.cluster import Cluster
    from raftcore.consensus.rule_table import Rules
    from raftcore.custom_rules.rulebook import Rulebook
    from raftcore.recipes import RECIPES
    from raftcore.recording import Recording
    from raftcore.staging import by_hand
    from raftcore.statemachine.store import Store
    from raftcore.trace.diff import diff
else:  # a live server needs no simulated cluster, and a cluster no pandas
    _import_name = lazy_names(
        __name__,
        {
            "Cluster": "raftcore.cluster.cluster",
            "Rules": "raftcore.consensus.rule_table",
            "Rulebook": "raftcore.custom_rules.rulebook",
            "Recording": "raftcore.recording",
            "RECIPES": "raftcore.recipes",
            "Store": "raftcore.statemachine.store",
            "by_hand": "raftcore.staging",
            "diff": "raftcore.trace.diff",
        },
    )
    __getattr__ = with_directions(__name__, _import_name)

__all__ = [
    "FIGURE_2",
    "PRODUCTION",
    "RECIPES",
    "Append",
    "AppendEntries",
    "AppendEntriesReply",
    "Call",
    "Cas",
    "ChangeMembership",
    "ClientReply",
    "ClientRequest",
    "Cluster",
    "ConditionNotReached",
    "Config",
    "ConfigError",
    "ControlError",
    "Crash",
    "CreateServer",
    "DelayMessage",
    "Delete",
    "DropMessage",
    "DuplicateMessage",
    "Entry",
    "FileError",
    "FlipBit",
    "Get",
    "Heal",
    "HoldMessage",
    "IncompleteStepError",
    "InstallSnapshot",
    "InstallSnapshotReply",
    "Isolate",
    "Partition",
    "Pause",
    "PreVote",
    "PreVoteReply",
    "RaftLabError",
    "ReadMode",
    "Reason",
    "Recording",
    "Refused",
    "ReleaseMessage",
    "RequestVote",
    "RequestVoteReply",
    "Restart",
    "Result",
    "Resume",
    "Role",
    "RuleError",
    "Rulebook",
    "Rules",
    "Scenario",
    "ServerNotFound",
    "Set",
    "SetClockRate",
    "SetConfig",
    "SetDisk",
    "SetLink",
    "SetTimers",
    "StartNemesis",
    "StartWorkload",
    "StopNemesis",
    "StopWorkload",
    "Store",
    "Submit",
    "SwapRules",
    "TakeSnapshot",
    "TimeOut",
    "TimeoutNow",
    "TransferLeadership",
    "UnknownOutcomeError",
    "by_hand",
    "diff",
]


def __dir__() -> set[str]:
    return {*globals(), *__all__}
