"""All events of a run. Views, tables and checks are computed from these alone.

Events are in chronological order. gc=False keeps them out of the garbage collector, so millions of
them do not slow it down.

Some events concern a server's node, which here means another Raft implementation that it runs in
place of the built-in one. An opaque node has its own formats for messages and saved state. The lab
can check its steps only while it recognises those formats, which is called recognition.
"""

from typing import TypeAlias

from msgspec import Struct

from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import (
    Address,
    ClientId,
    FollowerState,
    Index,
    Role,
    ServerId,
    Term,
)
from raftcore.vocabulary.commands import Changes, Command, ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.known import Known, known_of_node
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry, Message
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule


class Event(Struct, frozen=True, gc=False, tag=True):
    """Something that happened at `at_ms`, in simulated milliseconds since the start of the run."""

    at_ms: float


class ServerEvent(Event, frozen=True, gc=False, tag=True):
    """An event at one server."""

    server: ServerId


# ---- consensus


class RoleChanged(ServerEvent, frozen=True, gc=False, tag=True):
    """The server has a new role, a new term, or both."""

    role: Role
    term: Term


class LeaderRecognized(ServerEvent, frozen=True, gc=False, tag=True):
    """The server learned who leads its term."""

    leader: ServerId
    term: Term


class VoteGranted(ServerEvent, frozen=True, gc=False, tag=True):
    """The server voted for the candidate in this term; for itself when it starts an election."""

    candidate: ServerId
    term: Term


class VoteCleared(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's node no longer reports the vote that it gave to the candidate in this term."""

    candidate: ServerId
    term: Term


class VoteDenied(ServerEvent, frozen=True, gc=False, tag=True):
    """The server refused a vote or a pre-vote. term: the term of the election."""

    candidate: ServerId
    term: Term
    reason: Reason
    pre_vote: bool = False


class VoteCounted(ServerEvent, frozen=True, gc=False, tag=True):
    """The candidate `server` received a vote or a pre-vote from `voter`."""

    voter: ServerId
    term: Term
    pre_vote: bool = False


class PreVoteStarted(ServerEvent, frozen=True, gc=False, tag=True):
    """The server asks whether it would win an election for `term` (thesis 9.6)."""

    term: Term


class PreVoteWithdrawn(ServerEvent, frozen=True, gc=False, tag=True):
    """The server stops asking for pre-votes, to avoid a split vote with `candidate` in `term`."""

    candidate: ServerId
    term: Term


class EntriesAppended(ServerEvent, frozen=True, gc=False, tag=True):
    """The server appended entries; the first one has index `first_index`."""

    first_index: Index
    entries: tuple[Entry, ...]


class LogTruncated(ServerEvent, frozen=True, gc=False, tag=True):
    """The server removed all entries after `last_index`, because of a conflict (§5.3)."""

    last_index: Index


class AppendRefused(ServerEvent, frozen=True, gc=False, tag=True):
    """The server refused an AppendEntries. `term` is the term of that request."""

    leader: ServerId
    term: Term
    prev_log_index: Index
    reason: Reason


class ProgressChanged(ServerEvent, frozen=True, gc=False, tag=True):
    """The leader `server` updated what it knows of a follower's log."""

    follower: ServerId
    next_index: Index
    match_index: Index
    state: FollowerState


class Committed(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's commit index rose to `index`."""

    index: Index


class TimerSet(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's next deadline: the end of its election timeout, or a leader's next heartbeat.

    deadline_ms: infinity if the server's node no longer has such a timer.
    """

    deadline_ms: float


class QuorumHeard(ServerEvent, frozen=True, gc=False, tag=True):
    """A majority answered what the leader `server` sent at `sent_ms`.

    Its read lease now ends at `lease_until_ms`.
    """

    sent_ms: float
    lease_until_ms: float


class ConfigurationChanged(ServerEvent, frozen=True, gc=False, tag=True):
    """The server uses a new configuration.

    index: its place in the log, or 0 for the one with which the server was started.
    """

    index: Index
    configuration: Configuration


class MembershipChangeEnded(ServerEvent, frozen=True, gc=False, tag=True):
    """A requested membership change is complete, or has failed.

    why: the reason for the failure, or "".
    """

    why: str


class TransferStarted(ServerEvent, frozen=True, gc=False, tag=True):
    """The leader `server` is transferring its leadership to `target` (thesis 3.10).

    It refuses commands until `deadline_ms` at the latest.
    """

    target: ServerId
    deadline_ms: float


class TransferEnded(ServerEvent, frozen=True, gc=False, tag=True):
    """A leadership transfer ended.

    done: the target is the leader. Otherwise another server is, or the transfer was cancelled.
    """

    target: ServerId
    done: bool


class ReadStarted(ServerEvent, frozen=True, gc=False, tag=True):
    """The leader `server` queued a read.

    It is answered after a majority has answered `round` and `read_index` is applied (thesis 6.4).
    """

    client: ClientId
    sequence_num: int
    read_index: Index
    round: int


class ReadServed(ServerEvent, frozen=True, gc=False, tag=True):
    """The server answered a read from its store, with the state as of `index`."""

    client: ClientId
    sequence_num: int
    mode: ReadMode
    index: Index


# ---- disks and state machines


class SnapshotTaken(ServerEvent, frozen=True, gc=False, tag=True):
    """The server took a snapshot of its state as of `last_included_index` (§7)."""

    last_included_index: Index
    last_included_term: Term
    size_bytes: int


class SnapshotInstalled(ServerEvent, frozen=True, gc=False, tag=True):
    """The server replaced its state with a leader's snapshot.

    kept: whether it kept the log entries that follow the snapshot.
    data: a SnapshotData, encoded as MessagePack.
    """

    last_included_index: Index
    last_included_term: Term
    kept: bool
    data: bytes


class SessionExpired(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's state machine removed the session of an inactive client (thesis 6.3)."""

    client: ClientId
    session_id: Index


class Synced(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's writes are on its disk: this term and vote, and the log up to `last_index`."""

    current_term: Term
    voted_for: ServerId | None
    last_index: Index


class Applied(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's state machine applied the entry at `index`.

    Attributes:
        changed_key: The key that was written or removed, or None if there is none.
        new_value: That key's new value, or None if it was removed.
        repeated: Whether the session had seen the command before, so it was not executed again.
    """

    index: Index
    changed_key: str | None
    new_value: str | None
    repeated: bool = False


class Called(ServerEvent, frozen=True, gc=False, tag=True):
    """The server ran the custom command at `index`. The entry's Applied event comes next.

    Attributes:
        ok: False if the function refused or raised an exception.
        value: Its answer, or why it failed.
        changes: Each changed key with its new value, or with None if it was removed.
        raised: Whether it failed with an exception other than `Refused`.
    """

    index: Index
    ok: bool
    value: str | None
    changes: Changes
    raised: bool = False


class InvariantChecked(ServerEvent, frozen=True, gc=False, tag=True):
    """A user's invariant has its first verdict, or a different one, after the entry at `index`.

    Attributes:
        name: The invariant's name.
        holds: Whether the server's store satisfies it.
        sentence: How it failed, or "" if it holds.
    """

    index: Index
    name: str
    holds: bool
    sentence: str


# ---- servers


class Started(ServerEvent, frozen=True, gc=False, tag=True):
    """The server starts the run with this term and log on its disk, as Scenario.logs says.

    Without this event, a server starts in term 0 with an empty log.
    """

    current_term: Term
    entries: tuple[Entry, ...]


class NodeStarted(ServerEvent, frozen=True, gc=False, tag=True, omit_defaults=True):
    """The server runs a Raft implementation other than the built-in one.

    node: the name of that implementation.
    is_opaque: True if it reports only its term and whether it leads. The events about the log of
        such a server describe what it has applied, and it never appears as a candidate.
    """

    node: str
    is_opaque: bool = False

    @property
    def known(self) -> Known:
        """What the trace tells about this server."""
        return known_of_node(self.is_opaque)


class Printed(ServerEvent, frozen=True, gc=False, tag=True):
    """A rule, a command, an invariant or a node printed a line on this server."""

    text: str


class LogSaved(ServerEvent, frozen=True, gc=False, tag=True):
    """An opaque node saved its log, or loaded it when it started.

    This event exists only if the lab recognises the format of the saved bytes.

    base_index, base_term: the last entry that its snapshot covers.
    entries: all its entries from `first_index` on.
    """

    base_index: Index
    base_term: Term
    first_index: Index
    entries: tuple[Entry, ...]


class RecognitionStarted(ServerEvent, frozen=True, gc=False, tag=True):
    """An opaque node has started, and its steps are checked for the rules with these names."""

    rules: tuple[str, ...]


class RecognitionEnded(ServerEvent, frozen=True, gc=False, tag=True):
    """The steps of an opaque node are no longer checked, until it restarts.

    hides_log: whether its saved log is unknown too.
    """

    why: str
    hides_log: bool = False


class UnsafeStep(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's node takes a step that no safe Raft takes. The events of that step follow.

    sentence: what it did, with the fields of the message, and what the rule demands.
    """

    rule: SafetyRule
    sentence: str


class Departed(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's node takes a step that differs from Figure 2 or 13, as a correct Raft may.

    While a node stays in a term, it has at most one such event a second for each rule and peer.

    sentence: what it did, and what the rule demands.
    term: the node's term after the step.
    peer: the server whose message the departure concerns, or None.
    """

    rule: ProgressRule
    sentence: str
    term: Term
    peer: ServerId | None


class Created(ServerEvent, frozen=True, gc=False, tag=True):
    """A new server exists. It has an empty disk and belongs to no configuration yet.

    It replaces a removed server of the same name, if there is one.
    """


class Crashed(ServerEvent, frozen=True, gc=False, tag=True):
    """The server stopped and lost its memory.

    power_loss: its disk also lost any part of the data that was not synced.
    """

    power_loss: bool = True


LOG_TOO_SHORT = "its log is too short"
"""How the reason of a Halted event begins if the server lacks entries that it relies on."""


class Halted(ServerEvent, frozen=True, gc=False, tag=True):
    """The server stopped on its own, or did not start, because it can't trust its disk or its log.

    reason: a sentence that explains why.
    """

    reason: str


class Restarted(ServerEvent, frozen=True, gc=False, tag=True):
    """The server started from its disk, with this term and vote and its latest snapshot.

    Its log has the entries up to `kept_index` that it had when it stopped, followed by `entries`.

    snapshot: set only in live mode, where a server may be killed after it has saved a snapshot but
        before it has reported that in an event.
    """

    current_term: Term
    voted_for: ServerId | None
    kept_index: Index
    entries: tuple[Entry, ...]
    snapshot_index: Index = 0
    snapshot: Snapshot | None = None


class ClockRateChanged(ServerEvent, frozen=True, gc=False, tag=True):
    """The server's clock now counts `rate` milliseconds for each simulated one."""

    rate: float


class DiskChanged(ServerEvent, frozen=True, gc=False, tag=True):
    """The disk of the server has a new state."""

    disk: DiskState


class DiskDamaged(ServerEvent, frozen=True, gc=False, tag=True):
    """Data on the server's disk was damaged.

    what: a description of the damage. The server notices it when it reads the data.
    """

    what: str


class Wiped(ServerEvent, frozen=True, gc=False, tag=True):
    """The disk of the crashed server was emptied."""


class Paused(ServerEvent, frozen=True, gc=False, tag=True):
    """The server was paused."""


class Resumed(ServerEvent, frozen=True, gc=False, tag=True):
    """The server was resumed."""


# ---- network


class MessageSent(Event, frozen=True, gc=False, tag=True):
    """A message was sent, and will arrive at `deliver_at_ms` unless it is dropped.

    With limited bandwidth, it may first wait in its sender's queue, and be rescheduled.

    copy_of: the id of the original, for a duplicate.
    """

    id: int
    source: Address
    target: Address
    message: Message
    deliver_at_ms: float
    copy_of: int = 0


class MessageRescheduled(Event, frozen=True, gc=False, tag=True):
    """The message will arrive at a different time.

    deliver_at_ms: infinity for a message that is held until it is released.
    """

    id: int
    source: Address
    target: Address
    message: Message
    deliver_at_ms: float


class MessageDelivered(Event, frozen=True, gc=False, tag=True):
    """The message arrived."""

    id: int
    source: Address
    target: Address
    message: Message


class MessageDropped(Event, frozen=True, gc=False, tag=True):
    """The message will not arrive."""

    id: int
    source: Address
    target: Address
    message: Message
    reason: Reason


class LinkChanged(Event, frozen=True, gc=False, tag=True):
    """One direction of a link has a new state."""

    source: Address
    target: Address
    link: Link


class ConfigChanged(Event, frozen=True, gc=False, tag=True):
    """The cluster's Config changed.

    Links that are not healthy have a LinkChanged too. (ConfigurationChanged is about membership.)
    """

    config: Config


# ---- actions and clients


class Acted(Event, frozen=True, gc=False, tag=True):
    """An action was applied to the run."""

    action: Action


class Queued(Event, frozen=True, gc=False, tag=True):
    """A command waits in its client for an earlier one to end.

    That is the client's previous command, or a workload's write to the same key.
    """

    client: ClientId
    sequence_num: int
    command: Command


class Invoked(Event, frozen=True, gc=False, tag=True):
    """A client started a command."""

    client: ClientId
    sequence_num: int
    command: Command


class Completed(Event, frozen=True, gc=False, tag=True, omit_defaults=True):
    """A client's command ended.

    Attributes:
        ok: Whether the command succeeded, or None if the outcome is unknown.
        value: The key's value after a read, an append or a compare-and-set, or None.
        index: The command's log index, or for a read outside the log, the last applied index.
        attempts: How many times the client sent the command.
        latency_ms: The time since the client started the command, excluding time in its queue.
        raised: Whether a custom command raised an exception other than `Refused`, or was missing.
    """

    client: ClientId
    sequence_num: int
    command: Command
    ok: bool | None
    value: str | None
    index: Index
    attempts: int
    latency_ms: float
    raised: bool = False


def outcome_of(answer: Completed) -> str:
    """How a command ended: "ok", "failed", "unknown", or "unsent" if the client never sent it."""
    if answer.ok is None:
        return "unknown" if answer.attempts else "unsent"
    return "ok" if answer.ok else "failed"


class ClientPrinted(Event, frozen=True, gc=False, tag=True):
    """A client program printed a line."""

    client: ClientId
    text: str


class ProgramFailed(Event, frozen=True, gc=False, tag=True):
    """A client program returned False, or ended with a failed assert or another exception.

    Attributes:
        name: The program's name.
        sentence: What it raised, and at which line.
    """

    client: ClientId
    name: str
    sentence: str


AnyEvent: TypeAlias = (
    RoleChanged
    | LeaderRecognized
    | VoteGranted
    | VoteCleared
    | VoteDenied
    | VoteCounted
    | PreVoteStarted
    | PreVoteWithdrawn
    | EntriesAppended
    | LogTruncated
    | AppendRefused
    | ProgressChanged
    | Committed
    | TimerSet
    | QuorumHeard
    | ConfigurationChanged
    | MembershipChangeEnded
    | TransferStarted
    | TransferEnded
    | ReadStarted
    | ReadServed
    | SnapshotTaken
    | SnapshotInstalled
    | SessionExpired
    | Synced
    | Applied
    | Started
    | NodeStarted
    | Printed
    | LogSaved
    | RecognitionStarted
    | RecognitionEnded
    | UnsafeStep
    | Departed
    | Created
    | Crashed
    | Halted
    | Restarted
    | ClockRateChanged
    | DiskChanged
    | DiskDamaged
    | Wiped
    | Paused
    | Resumed
    | MessageSent
    | MessageRescheduled
    | MessageDelivered
    | MessageDropped
    | LinkChanged
    | ConfigChanged
    | Acted
    | Queued
    | Invoked
    | Completed
    | Called
    | InvariantChecked
    | ProgramFailed
    | ClientPrinted
)
