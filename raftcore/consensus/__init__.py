"""The Raft algorithm, without a clock, a network, a disk or threads.

`election` and `replication` have the rules of Figure 2, and `extensions` has the rest. Your own
rules may call any of them. This module also exports the messages of the extensions and of clients.
docs/develop/reading_the_code.md is a guide.
"""

from raftcore.arguments.public import public_module
from raftcore.consensus import election, replication
from raftcore.consensus.base_state import SnapshotTransfer
from raftcore.consensus.extensions import (
    membership,
    pre_vote,
    reads,
    snapshots,
    stickiness,
    transfer,
)
from raftcore.consensus.extensions.reads import await_round
from raftcore.consensus.extensions.snapshots import install_snapshot
from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import Ready
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.commands import Result
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.quorum import has_majority, is_quorum, quorum_index
from raftcore.vocabulary.reasons import Reason

__all__ = [
    "CANDIDATE",
    "FOLLOWER",
    "LEADER",
    "ClientReply",
    "ClientRequest",
    "InstallSnapshot",
    "InstallSnapshotReply",
    "NodeState",
    "PreVote",
    "PreVoteReply",
    "RaftNode",
    "Ready",
    "Reason",
    "Result",
    "Snapshot",
    "SnapshotTransfer",
    "TimeoutNow",
    "await_round",
    "election",
    "has_majority",
    "install_snapshot",
    "is_quorum",
    "membership",
    "pre_vote",
    "quorum_index",
    "reads",
    "replication",
    "snapshots",
    "stickiness",
    "transfer",
]

public_module(__name__)
