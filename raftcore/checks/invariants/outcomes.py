"""Weaker forms of two invariants, for opaque nodes.

An opaque node is a user's own Raft with its own message and disk formats. It reports its term,
whether it leads, and what it applies, but neither its votes nor its log. The lab can only recognise
some of its messages (`read_reply`).
"""

from raftcore.checks.dispatch import on
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.elections import VoteOnce
from raftcore.checks.invariants.state_machine import StateMachineSafety
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.messages import Entry, Opaque, RequestVoteReply
from raftcore.vocabulary.opaque_notes import read_reply


class OpaqueVoteOnce(Invariant):
    """The part of Vote Once that the replies of an opaque node show, if they are recognised."""

    __slots__ = ("restarted_at", "vote_of")

    name = VoteOnce.name
    section = VoteOnce.section
    premise = VoteOnce.premise

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.vote_of: dict[tuple[ServerId, Term], tuple[ServerId, int]] = {}
        """Maps (voter, term) to the first candidate voted for and that vote's trace position."""
        self.restarted_at: dict[ServerId, int] = {}
        """The trace position of each server's latest restart."""

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> None:
        self.restarted_at[event.server] = position

    @on(Opaque)
    def replied(self, position: int, event: ev.MessageSent) -> Violation | None:
        message: Opaque = event.message  # type: ignore[assignment]  # by @on
        voter = event.source
        candidate = event.target
        reply = read_reply(message, event.source)
        if type(reply) is not RequestVoteReply or not reply.vote_granted:
            return None
        if message.term > reply.term:  # the candidate learns that its term is over
            return None
        first_candidate, granted_at = self.vote_of.setdefault(
            (voter, reply.term), (candidate, position)
        )
        if first_candidate == candidate:
            return None
        sentence = (
            f"{voter} voted for {first_candidate} and then for {candidate} in term {reply.term}"
        )
        if self.restarted_at.get(voter, 0) > granted_at:
            sentence += ", and restarted in between. Its term and votedFor must survive a crash"
        else:
            sentence += ", without a restart in between"
        return self.violation(
            position, event, sentence, (voter, first_candidate, candidate), granted_at
        )


class SameEntriesApplied(Invariant):
    """All servers apply the same entry at an index, which is part of State Machine Safety.

    If logs are unknown, EntriesAppended means that the server applies the entry.
    """

    __slots__ = ()

    name = StateMachineSafety.name
    section = StateMachineSafety.section
    premise = StateMachineSafety.premise

    @on(ev.EntriesAppended)
    def given_to_store(self, position: int, event: ev.EntriesAppended) -> Violation | None:
        state = self.state
        index = event.first_index
        if index > state.committed_index:
            return None
        applied_entry = event.entries[0]
        committed_entry = state.committed[index].entry
        commitment = state.commitments[index]
        if applied_entry == committed_entry:
            return None
        applied_text = _describe_with_origin(applied_entry)
        committed_text = _describe_with_origin(committed_entry)
        sentence = (
            f"{event.server} applied {applied_text} at index {index}, "
            f"where {commitment.server} had applied {committed_text}"
        )
        entries = [
            (commitment.server, state.committed[index]),
            (event.server, state.event_nodes[0]),
        ]
        return self.violation(
            position,
            event,
            sentence,
            (commitment.server, event.server),
            commitment.at,
            entries=entries,
        )


def _describe_with_origin(entry: Entry) -> str:
    """An entry of an opaque node, with its client and the time when a leader got it."""
    if not entry.command:
        return "an entry without a command"
    origin = f"from {entry.client_id}, given to a leader at {entry.at_ms:,.1f} ms"
    return f"{describe_entry(entry)} ({origin})"
