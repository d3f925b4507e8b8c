"""An in-process Raft cluster with loopback transport and a replicated key-value store.

Begin with `Cluster`, and show it with `widgets.Lab`. This module also has the settings, the errors
and the messages of Figure 2. Its packages form these groups:

- Raft (core): vocabulary, consensus, storage, statemachine, server
- Simulation and data (core): cluster, actions, trace, recording, formats, recipes, staging
- Checking (core): checks, facts, explain, texts, narration, told_runs, fuzz, bugs, user_code
- Your own Raft (optional): nodes, conformance
- Course (optional): course
- Extras (optional): live, study, modelcheck
- Support (private): arguments, errors, cli, workers, _support, _version

Examples:
    >>> from raftcore import Cluster
    >>> cluster = Cluster(size=5, seed=7)
    >>> cluster.client().set("city", "Paris")
    True
    >>> cluster.crash(cluster.leader)
    >>> cluster.client().get("city")
    'Paris'
"""

from typing import TYPE_CHECKING

from raftcore._version import __version__ as __version__
from raftcore.arguments.public import public_module
from raftcore.errors import (
    ClientNotFound,
    CommandError,
    CommandFailedError,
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
    UnknownRulesError,
    UnsentError,
)
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import FIGURE_2, PRODUCTION, Config
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)

if TYPE_CHECKING:
    from raftcore.cluster.api.client_api import Client
    from raftcore.cluster.api.client_operation import ClientOperation
    from raftcore.cluster.api.cluster import Cluster
    from raftcore.cluster.api.server_log import LogEntry, ServerLog
    from raftcore.cluster.api.servers import ClusterState, Servers, ServerState
    from raftcore.cluster.drivers.program_client import ProgramClient
    from raftcore.consensus.rule_table import Rules
    from raftcore.formats.scenario import Scenario
    from raftcore.recipes import RECIPES
    from raftcore.recording import Recording
    from raftcore.staging import by_hand
    from raftcore.statemachine.store import Store
    from raftcore.trace.diff import Difference, diff
    from raftcore.user_code.rulebook import Rulebook

__all__ = [
    "FIGURE_2",
    "PRODUCTION",
    "RECIPES",
    "AppendEntries",
    "AppendEntriesReply",
    "Client",
    "ClientNotFound",
    "ClientOperation",
    "Cluster",
    "ClusterState",
    "CommandError",
    "CommandFailedError",
    "ConditionNotReached",
    "Config",
    "ConfigError",
    "ControlError",
    "Difference",
    "Entry",
    "FileError",
    "IncompleteStepError",
    "LogEntry",
    "ProgramClient",
    "RaftLabError",
    "ReadMode",
    "Recording",
    "Refused",
    "RequestVote",
    "RequestVoteReply",
    "Role",
    "RuleError",
    "Rulebook",
    "Rules",
    "Scenario",
    "ServerLog",
    "ServerNotFound",
    "ServerState",
    "Servers",
    "Store",
    "UnknownOutcomeError",
    "UnknownRulesError",
    "UnsentError",
    "by_hand",
    "diff",
]

# These names are imported on first use, so that a live server does not load the simulator, and a
# cluster does not load pandas.
public_module(
    __name__,
    lazy={
        "Cluster": "raftcore.cluster.api.cluster",
        "Client": "raftcore.cluster.api.client_api",
        "ClientOperation": "raftcore.cluster.api.client_operation",
        "ClusterState": "raftcore.cluster.api.servers",
        "Difference": "raftcore.trace.diff",
        "LogEntry": "raftcore.cluster.api.server_log",
        "ProgramClient": "raftcore.cluster.drivers.program_client",
        "Scenario": "raftcore.formats.scenario",
        "ServerLog": "raftcore.cluster.api.server_log",
        "ServerState": "raftcore.cluster.api.servers",
        "Servers": "raftcore.cluster.api.servers",
        "Rules": "raftcore.consensus.rule_table",
        "Rulebook": "raftcore.user_code.rulebook",
        "Recording": "raftcore.recording",
        "RECIPES": "raftcore.recipes",
        "Store": "raftcore.statemachine.store",
        "by_hand": "raftcore.staging",
        "diff": "raftcore.trace.diff",
    },
)
