"""The inputs and the output of `RaftNode.step`: a stimulus and a Ready. Both are plain data."""

from collections.abc import Sequence
from typing import TypeAlias

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest, Entry, Envelope, Message
from raftcore.vocabulary.persistent_state import Record, Snapshot


class DeadlineReached(Struct, frozen=True, gc=False):
    """The last Ready's deadline has passed: an election timeout, or a leader's next heartbeat.

    forced: an action made the election timer expire early.
    """

    forced: bool = False


class Saved(Struct, frozen=True, gc=False):
    """Everything that earlier Readys asked to save is on the disk."""


class ProposalBatch(Struct, frozen=True, gc=False):
    """Client requests that are appended, saved and replicated together."""

    requests: tuple[ClientRequest, ...]


class SnapshotReady(Struct, frozen=True, gc=False):
    """The state machine's data as of `index`, from which the node takes a snapshot (§7)."""

    index: Index
    data: bytes


class ProposeConfChange(Struct, frozen=True, gc=False):
    """A request that the leader change the configuration (§6)."""

    configuration: Configuration


class ProposeTransfer(Struct, frozen=True, gc=False):
    """A request that the leader transfer its leadership (thesis 3.10)."""

    target: ServerId


Operation: TypeAlias = SnapshotReady | ProposeConfChange | ProposeTransfer

Stimulus: TypeAlias = Message | DeadlineReached | Saved | ProposalBatch | Operation


class Ready(Struct, gc=False):
    """What the server must do after a step, in the order of the fields.

    Attributes:
        save: Records to write and sync before anything else (Figure 2: "before responding to
            RPCs").
        send: Messages and their targets.
        install: A leader's snapshot that replaces the state machine's state, or None.
        apply: Committed entries for the state machine (Figure 2: "if commitIndex > lastApplied").
            The first one has index `apply_from`.
        reads: Requests to answer from the state machine.
        events: What happened in this step.
        deadline_ms: When to step with `DeadlineReached`, unless a later Ready changes it.
        halt_reason: If not empty, the server only emits the events, and then halts.
    """

    save: Sequence[Record]
    send: Sequence[Envelope]
    install: Snapshot | None
    apply: tuple[Entry, ...]
    apply_from: Index
    reads: Sequence[ClientRequest]
    events: Sequence[Event]
    deadline_ms: float
    halt_reason: str = ""
