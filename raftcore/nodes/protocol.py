"""The protocol between the lab and a node: the node answers each input with exactly one output.

A node is another Raft implementation; an opaque one has its own formats for messages and saved
state. A Python node gets these values, and a program gets them as lines of JSON.
See docs/your_raft/reference/protocol.md.

Messages, entries and snapshots have the same classes as in rules and traces, but a node uses only
the fields in NODE_FIELDS.
"""

from typing import Annotated, Protocol, TypeAlias

from msgspec import Meta, Struct
from msgspec.structs import fields, replace

from raftcore.arguments.scalars import LONGEST_MS
from raftcore.nodes.message_format import NODE_FIELDS
from raftcore.vocabulary.basic_types import Role, ServerId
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
from raftcore.vocabulary.node_format import ClientCommand, CommandWithTerm, Number
from raftcore.vocabulary.persistent_state import Snapshot

ELECTION = "election"
HEARTBEAT = "heartbeat"
"""The timers that the lab's views show: the first for followers and candidates, the second for
leaders.
"""


class _Value(Struct, frozen=True, forbid_unknown_fields=True, gc=False):
    """Unknown fields are refused, since they are most often misspelt ones."""


# ---- log and disk


class Bytes(_Value, frozen=True):
    """What an opaque node has saved."""

    state: bytes
    snapshot: bytes


class Saved(_Value, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """The contents of a node's disk.

    Attributes:
        current_term: The saved term. For an opaque node, the term it reported when it last saved.
        voted_for: The saved vote, or None.
        snapshot: The saved snapshot, or None.
        entries: The saved log, which follows the snapshot or starts at index 1.
        bytes: What an opaque node has saved instead of a vote, a snapshot and entries, or None.
    """

    current_term: Number
    voted_for: ServerId | None
    snapshot: Snapshot | None
    entries: list[Entry]
    bytes: Bytes | None = None


# ---- messages


Message: TypeAlias = (
    RequestVote
    | RequestVoteReply
    | AppendEntries
    | AppendEntriesReply
    | InstallSnapshot
    | InstallSnapshotReply
    | PreVote
    | PreVoteReply
)

UNUSED_FIELDS: dict[type, dict[str, object]] = {
    kind: {field.name: field.default for field in fields(kind) if field.name not in names}
    for kind, names in NODE_FIELDS.items()
}
"""For each class, the fields that are not in NODE_FIELDS, with the defaults that a node leaves."""


# ---- inputs


class NodeConfig(_Value, frozen=True):
    """The part of the cluster's Config that concerns a node. Times are milliseconds.

    A node must respect these times. It may ignore pre_vote and check_quorum.
    """

    election_timeout_ms: tuple[float, float]
    heartbeat_ms: float
    pre_vote: bool
    check_quorum: bool


class OnStart(_Value, frozen=True, tag="start"):
    """The first input after every start, including restarts. peers: the other servers."""

    now_ms: float
    id: ServerId
    peers: list[ServerId]
    seed: int
    config: NodeConfig
    saved: Saved


class OnMessage(_Value, frozen=True, tag="message"):
    """A message from another server has arrived."""

    now_ms: float
    source: ServerId
    message: Message | Opaque


class OnTimer(_Value, frozen=True, tag="timer"):
    """A timer has run out."""

    now_ms: float
    name: str


class OnCommand(_Value, frozen=True, tag="command"):
    """A client's command for the log. Only a leader gets one."""

    now_ms: float
    command: ClientCommand


class OnSnapshot(_Value, frozen=True, tag="snapshot"):
    """The store offers a snapshot of what it has applied."""

    now_ms: float
    snapshot: Snapshot


Input: TypeAlias = OnStart | OnMessage | OnTimer | OnCommand | OnSnapshot


# ---- the output


class SaveTermAndVote(_Value, frozen=True, tag="term_and_vote"):
    """Replaces the term and the vote on the disk."""

    current_term: Number
    voted_for: ServerId | None


class SaveEntries(_Value, frozen=True, tag="entries"):
    """Replaces the log on the disk from first_index to its end."""

    first_index: Number
    entries: list[Entry]


class SaveSnapshot(_Value, frozen=True, tag="snapshot"):
    """Replaces the snapshot and the whole log on the disk. The entries follow the snapshot."""

    snapshot: Snapshot
    entries: list[Entry]


class Send(_Value, frozen=True):
    """A message for another server."""

    target: ServerId
    message: Message


class Apply(_Value, frozen=True):
    """A committed entry for the store."""

    index: Number
    entry: Entry


class SetTimer(_Value, frozen=True):
    """Starts or restarts the timer with this name. Without after_ms it stops the timer."""

    name: str
    after_ms: Annotated[float, Meta(ge=0, le=LONGEST_MS)] | None = None


class State(_Value, frozen=True, kw_only=True):
    """What a node reports after each step, for the views and the checks (Figure 2).

    Attributes:
        role: The node's current role.
        current_term: The latest term that it has seen.
        voted_for: The candidate that it voted for in that term, or None.
        leader_id: The leader of that term, if known. Clients are redirected there; without it,
            they try the next server.
        commit_index: The highest index known to be committed.
        last_log_index: The last index of the log in memory, which must match the saved log.
        next_index: A leader's nextIndex by follower. Shown as unknown if missing or invalid.
        match_index: A leader's matchIndex by follower. Shown as unknown if missing or invalid.
    """

    role: Role
    current_term: Number
    voted_for: ServerId | None
    leader_id: ServerId | None
    commit_index: Number
    last_log_index: Number
    next_index: dict[ServerId, Number] | None = None
    match_index: dict[ServerId, Number] | None = None


class Output(_Value, frozen=True):
    """A node's answer to one input.

    The lab saves and syncs first. Only then does it send and apply (Figure 2: "before responding to
    RPCs").
    """

    state: State
    save: list[SaveTermAndVote | SaveEntries | SaveSnapshot] = []
    send: list[Send] = []
    apply: list[Apply] = []
    timers: list[SetTimer] = []


# ---- the output of an opaque node


class SaveBytes(_Value, frozen=True, tag="bytes"):
    """Replaces the state on the disk, and the snapshot if one is given."""

    state: bytes
    snapshot: bytes | None = None


class OpaqueSend(_Value, frozen=True):
    """A message for another server."""

    target: ServerId
    message: Opaque


class OpaqueApply(_Value, frozen=True):
    """Either the next index with its command, or a snapshot that replaces the store.

    An entry of the node's own has no command.
    """

    index: Number = 0
    command: CommandWithTerm | None = None
    snapshot: Snapshot | None = None


class LogChange(_Value, frozen=True):
    """A saved slice of entries: how many items are as before, and the items after them.

    base: the last index and term of the saved snapshot.
    """

    # "Items" are the elements of the Go slice in which an MIT Raft saves its log. `kept` counts the
    # unchanged ones at its start, and `added` has the term and the command of each later one.
    kept: int
    added: list[tuple[int, CommandWithTerm | None]]
    base: tuple[int, int]


class MitReport(_Value, frozen=True):
    """What the lab's stand-ins for MIT's course have seen in a step. Other nodes leave it out.

    stall: if GetState has waited long, a sentence without its subject that says who has the lock.
    is_locked: GetState has not returned. is_unreadable: they don't know the saved entries.
    has_delayed: the lab has delayed a goroutine, which will run in a later step.
    """

    is_locked: bool = False
    is_unreadable: bool = False  # the stand-ins found no entries in what the Raft saved
    has_delayed: bool = False
    change: LogChange | None = None
    stall: str = ""


class OpaqueState(_Value, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """What an opaque node reports after each step.

    Attributes:
        current_term: The latest term that the node has seen.
        leads: Whether it considers itself the leader.
        mit: Used only by MitRaft.
    """

    current_term: Number
    leads: bool
    mit: MitReport | None = None


class OpaqueOutput(_Value, frozen=True):
    """An opaque node's answer to one input. The lab saves and syncs before it sends and applies."""

    state: OpaqueState
    save: list[SaveBytes] | None = None
    send: list[OpaqueSend] | None = None
    apply: list[OpaqueApply] | None = None
    timers: list[SetTimer] | None = None


AnyOutput: TypeAlias = Output | OpaqueOutput


class RunningNode(Protocol):
    """A node from its start to its crash: a Python object or a process.

    `title` is the node's name in errors and views.
    """

    title: str

    def step(self, node_input: Input) -> AnyOutput:
        """Return the node's validated output. Raises RuleError, which starts with the title."""

    def take_printed(self) -> str:
        """What the node has printed since the last call."""

    def describe(self, value: Input | AnyOutput) -> str:
        """Format a whole value in the notation that the node's author uses."""

    def input_name(self, node_input: Input, /) -> str:
        """What the node's author calls this input, or "" if the lab's words for it will do."""

    def close(self) -> None:
        """Stop the node at once, as in a crash. It may have stopped already."""

    def finish(self) -> None:
        """Stop the node after a moment to clean up. It may have stopped already."""


def without_progress(output: Output) -> Output:
    """The output without nextIndex and matchIndex, which a node need not report."""
    return replace(output, state=replace(output.state, next_index=None, match_index=None))
