"""What the lab and a node say to each other: one input, then exactly one output.

A Python node gets these values, and a program gets them as lines of JSON (docs/nodes.md). The
messages are those of Figure 2 and Figure 13, with the names of the paper. They have fewer fields
than those in a trace, which also serve the extensions of the built-in Raft.
"""

from typing import Annotated, Protocol, TypeAlias

import msgspec
from msgspec import Meta, Struct

from raftcore.vocabulary.basic_types import ClientId, Role, ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import MAX_COUNT
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.scalars import LONGEST_MS

Number: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_COUNT)]
"""A term or an index. Both start at 1; 0 means none."""

ELECTION, HEARTBEAT = "election", "heartbeat"
"""The timers that the lab draws: the first for followers and candidates, the second for leaders."""


class _Value(Struct, frozen=True, forbid_unknown_fields=True, gc=False):
    """Unknown fields are refused, since they are most often misspelt ones."""


# ---- log and disk


class ClientCommand(_Value, frozen=True, array_like=True):
    """A client's command. A node stores it and passes it on unchanged, and never looks inside."""

    client_id: ClientId
    sequence_num: int
    session_id: int
    at_ms: float
    operation: Command | Configuration | None


class Entry(_Value, frozen=True):
    """A log entry (§5.3). Without a command it is a no-op (§8)."""

    term: Number
    command: ClientCommand | None = None


class Snapshot(_Value, frozen=True):
    """The store after the entry at last_included_index (§7). A node never looks into its data."""

    last_included_index: Number
    last_included_term: Number
    data: bytes


class Saved(_Value, frozen=True):
    """What a node's disk holds. The entries follow the snapshot, or start at index 1."""

    current_term: Number
    voted_for: ServerId | None
    snapshot: Snapshot | None
    entries: list[Entry]


# ---- messages


class RequestVote(_Value, frozen=True, tag=True):
    """A candidate requests a vote (§5.2)."""

    term: Number
    candidate_id: ServerId
    last_log_index: Number
    last_log_term: Number


class RequestVoteReply(_Value, frozen=True, tag=True):
    """The reply to RequestVote."""

    term: Number
    voter_id: ServerId
    vote_granted: bool


class AppendEntries(_Value, frozen=True, tag=True):
    """A leader replicates entries; without entries it is a heartbeat (§5.3).

    round: any number of the leader's choice. It comes back in the reply.
    """

    term: Number
    leader_id: ServerId
    prev_log_index: Number
    prev_log_term: Number
    entries: list[Entry]
    leader_commit: Number
    round: Number = 0


class AppendEntriesReply(_Value, frozen=True, tag=True):
    """The reply to AppendEntries.

    match_index: on success, the follower's log equals the leader's up to there.
    conflict_term, conflict_index: on refusal, optional hints for the leader (end of §5.3).
    prev_log_index, round: those of the request. The lab sets them, if the reply is sent in the step
    of the request and has its term.
    """

    term: Number
    follower_id: ServerId
    success: bool
    match_index: Number = 0
    conflict_term: Number = 0
    conflict_index: Number = 0
    prev_log_index: Number = 0
    round: Number = 0


class InstallSnapshot(_Value, frozen=True, tag=True):
    """A leader sends its whole snapshot (§7, Figure 13)."""

    term: Number
    leader_id: ServerId
    last_included_index: Number
    last_included_term: Number
    data: bytes


class InstallSnapshotReply(_Value, frozen=True, tag=True):
    """The reply to InstallSnapshot.

    last_included_index: the follower has everything up to there; 0 if it refuses.
    """

    term: Number
    follower_id: ServerId
    last_included_index: Number


class PreVote(_Value, frozen=True, tag=True):
    """A server asks whether it would get a vote in an election for next_term (thesis 9.6)."""

    next_term: Number
    candidate_id: ServerId
    last_log_index: Number
    last_log_term: Number


class PreVoteReply(_Value, frozen=True, tag=True):
    """The reply to PreVote, with the voter's own term and the next_term of the request."""

    term: Number
    next_term: Number
    voter_id: ServerId
    vote_granted: bool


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


# ---- inputs


class NodeConfig(_Value, frozen=True):
    """The part of the cluster's Config that concerns a node. Times are milliseconds.

    A node must keep to the times. It may ignore pre_vote and check_quorum.
    """

    election_timeout_ms: tuple[float, float]
    heartbeat_ms: float
    pre_vote: bool
    check_quorum: bool


class OnStart(_Value, frozen=True, tag="start"):
    """The first input, also after a crash. peers: the other servers."""

    now_ms: float
    id: ServerId
    peers: list[ServerId]
    seed: int
    config: NodeConfig
    saved: Saved


class OnMessage(_Value, frozen=True, tag="message"):
    """A message of another server has arrived."""

    now_ms: float
    source: ServerId
    message: Message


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
    """Starts the timer of this name, or starts it again. Without after_ms it stops the timer."""

    name: str
    after_ms: Annotated[float, Meta(ge=0, le=LONGEST_MS)] | None = None


class State(_Value, frozen=True, kw_only=True):
    """What a node reports after each step, for the views and the checks (Figure 2).

    leader_id: the leader of current_term, if the node knows it. Clients are sent there.
    last_log_index: of the log in its memory, which must be the one that it has saved.
    next_index, match_index: a leader's, by follower. Without them the lab shows them as unknown.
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

    The lab saves and syncs first. Only then it sends and applies (Figure 2: "before responding to
    RPCs").
    """

    state: State
    save: list[SaveTermAndVote | SaveEntries | SaveSnapshot] = []
    send: list[Send] = []
    apply: list[Apply] = []
    timers: list[SetTimer] = []


def json_schema() -> dict[str, object]:
    """The JSON Schema of a line: an input or an output."""
    lines, definitions = msgspec.json.schema_components([Input, Output])
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "anyOf": list(lines),
        "$defs": definitions,
    }


class RunningNode(Protocol):
    """A node from its start to its crash: a Python object or a process.

    title: what errors and views call it.
    """

    title: str

    def step(self, given: Input) -> Output:
        """The validated answer. Raises RuleError, whose message begins with the title."""

    def take_printed(self) -> str:
        """What it has printed since the last call."""

    def describe(self, value: Input | Output) -> str:
        """The value as the node's author knows it."""

    def close(self) -> None:
        """End it. It may have ended already."""
