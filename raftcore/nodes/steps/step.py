"""What a node did in one step, and the phrases with which findings describe it.

A node is another Raft implementation, and its mirror (`me`) is the lab's picture of its state. A
finding is a report that a step was unsafe, or differed from Figure 2.
"""

from msgspec import Struct

from raftcore.nodes import protocol
from raftcore.nodes.input_text import input_text
from raftcore.nodes.message_format import quoted
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import ELECTION, Input, Output
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index, Role, ServerId, Term
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import (
    AppendEntries,
    Entry,
    Envelope,
    Message,
    Rpc,
)

LEADER_REQUESTS = AppendEntries, InstallSnapshot


class Before(Struct, gc=False):
    """A node's state before a step."""

    role: Role
    term: Term
    voted_for: ServerId | None
    commit_index: Index
    last_index: Index
    last_term: Term
    last_entry: Entry | None
    matches: bool
    """Whether the log had the entry that the leader's request refers to."""
    kept: tuple[Index, Term]
    """The last entry that no leader has contradicted. The node must not delete it."""
    leader_id: ServerId | None
    event_count: int
    """How many events the mirror held, so that the step's own events can be told apart."""
    sent_count: int
    """How many messages the mirror's outbox held."""


class CheckedStep:
    """The current step of a node. StepCheck sets the fields for each step; all checks read them."""

    node_input: Input
    message: Rpc | None
    """The message in the input, in the lab's form."""
    source: ServerId
    """The sender of that message, or ""."""
    before: Before
    output: Output
    sent: list[Envelope]
    """The messages in the output, in the lab's form."""

    def __init__(self, me: Mirror) -> None:
        self.me = me
        self.peers = me.peers

    def has_appended(self, request: Rpc) -> bool:
        """Whether the node has added the request's last entry to its log."""
        if type(request) is not AppendEntries or not request.entries:
            return False
        return any(
            type(event) is ev.EntriesAppended and event.entries[-1] == request.entries[-1]
            for event in self.me.events[self.before.event_count :]
        )

    @property
    def has_saved_snapshot(self) -> bool:
        return any(type(record) is protocol.SaveSnapshot for record in self.output.save)

    @property
    def has_reset_timer(self) -> bool:
        return ELECTION in [
            timer.name for timer in self.output.timers if timer.after_ms is not None
        ]

    @property
    def input_text(self) -> str:
        """The step's input, as a finding names it."""
        if self.message is not None:
            return f"{quoted(self.message)} from {self.source}"
        return input_text(self.node_input)

    def reply_text(self, reply: Message) -> str:
        return quoted(reply)

    @property
    def unused_majority_text(self) -> str:
        """A sentence about a candidate that does not lead, although its votes have arrived."""
        return "A candidate becomes leader as soon as it has a majority"

    @property
    def log_end_text(self) -> str:
        """A clause that says where the log ends."""
        log = self.me.log
        if not log.last_index:
            return "its log is empty"
        return f"its log ends at index {log.last_index}, with an entry from term {log.last_term}"

    def entry_text(self, index: Index) -> str:
        """A clause that says what the log has at this index."""
        log = self.me.log
        if index > log.last_index:
            return self.log_end_text
        if index < log.base_index:
            return f"its snapshot covers index {index}"
        if not index:
            return "index 0 has term 0 in every log"
        return f"its entry at index {index} is from term {log.term_at(index)}"


def end_of(request: AppendEntries | InstallSnapshot) -> tuple[Index, Term]:
    """The index and term of the last entry that a request covers."""
    if isinstance(request, InstallSnapshot):
        return request.last_included_index, request.last_included_term
    term = request.entries[-1].term if request.entries else request.prev_log_term
    return request.prev_log_index + len(request.entries), term
