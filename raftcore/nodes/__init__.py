"""Other Rafts in the lab: write a `Node` in Python, or a `Program` in any language::

    cluster = Cluster(size=5, node=MyRaft)

docs/your_raft/reference/protocol.md specifies both.
"""

from raftcore.arguments.public import public_module
from raftcore.nodes.go_program import Etcd, Hashicorp
from raftcore.nodes.mit import MitRaft
from raftcore.nodes.node import Node
from raftcore.nodes.program import Program
from raftcore.nodes.protocol import Message, OpaqueState, Saved, State
from raftcore.nodes.pysyncobj import PySyncObj
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Opaque,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot

__all__ = [
    "AppendEntries",
    "AppendEntriesReply",
    "Entry",
    "Etcd",
    "Hashicorp",
    "InstallSnapshot",
    "InstallSnapshotReply",
    "Message",
    "MitRaft",
    "Node",
    "Opaque",
    "OpaqueState",
    "PreVote",
    "PreVoteReply",
    "Program",
    "PySyncObj",
    "RequestVote",
    "RequestVoteReply",
    "Role",
    "Saved",
    "Snapshot",
    "State",
]

public_module(__name__)
