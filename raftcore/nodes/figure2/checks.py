"""Checks the steps of a Raft written for MIT's course 6.5840, from the outside.

The lab sees only its messages, its saved log and what it applies. The checks in nodes/steps also
need private variables such as commitIndex, so these classes adapt them. Throughout, `may_commit` is
the highest index that the server could rightly have committed.
"""

from statistics import median_low
from typing import cast

from raftcore.nodes import protocol
from raftcore.nodes.figure2.needs import Fields, can_check
from raftcore.nodes.figure2.rpcs import is_unknown_snapshot
from raftcore.nodes.message_format import quoted
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.steps.check import StepCheck
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.follower import FollowerCheck
from raftcore.nodes.steps.step import CheckedStep
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
    Opaque,
    RequestVote,
)
from raftcore.vocabulary.opaque_notes import Reply
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule


class ObservedStep(CheckedStep):
    """Quotes messages with the fields that the Raft's author gave them."""

    @property
    def input_text(self) -> str:
        if self.message is None or type(self.node_input) is not protocol.OnMessage:
            return super().input_text
        received = f"{quoted(cast(Opaque, self.node_input.message))} from {self.source}"
        if isinstance(self.message, Reply):
            return f"{received} (for a request of term {self.message.term})"
        return received

    def reply_text(self, reply: Message) -> str:
        return "success"  # the course's reply has no match_index

    @property
    def unused_majority_text(self) -> str:
        return (
            "The lab can't see what it did with these replies, or whether it waited for the whole "
            "round trip"
        )


class ObservedFindings(Findings):
    """Leaves out the rules that need the Raft's variables, or a field that is not recognised."""

    unknown = Fields.NONE
    """The fields of Figure 2 that the lab has not recognised in this Raft."""
    has_delayed = False
    """Whether the lab has delayed a goroutine, which may still do what the step has left undone."""

    def violate(self, rule: SafetyRule, text: str) -> None:
        if can_check(rule, self.unknown):
            super().violate(rule, text)

    def depart(self, rule: ProgressRule, text: str, about_source: bool = True) -> None:
        if can_check(rule, self.unknown) and not self.has_delayed:
            super().depart(rule, text, about_source)


class ObservedFollowerCheck(FollowerCheck):
    """Also compares the saved entries with the leader's."""

    def check_request(
        self, request: AppendEntries | InstallSnapshot, reply: Message | None
    ) -> None:
        # If the lab can't tell where a snapshot ends, it may commit or contradict any entry.
        if is_unknown_snapshot(request):
            self.may_commit = max(self.may_commit, self.me.log.last_index)
            self.conflict = self.me.log.base_index + 1
            self.step.before.kept = 0, 0  # so no entry has to survive this step
        else:
            super().check_request(request, reply)

    def _check_append_entries(self, request: AppendEntries, reply: Message | None) -> None:
        """The invariant Log Matching does not see saved logs, so compare the entries here."""
        super()._check_append_entries(request, reply)
        if not self.step.has_appended(request):
            return
        for index, entry in enumerate(request.entries, request.prev_log_index + 1):
            if index <= self.me.log.last_index and not self.me.log.has(index, entry.term):
                advice = ". First delete a conflicting entry and all that follow it"
                self.findings.violate(
                    SafetyRule.TRUE_REPLY,
                    f"appended entries of {self.step.input_text}, but "
                    f"{self.step.entry_text(index)}, and the leader's is from term {entry.term}"
                    + (advice if self.conflict == index else ""),
                )
                return


class ObservedStepCheck(StepCheck):
    """Checks a Raft that does not report its commitIndex.

    It may apply an entry long after it has committed it, even in another role. So `last_applied` is
    compared with the highest index that it could have committed since it started.
    """

    findings: ObservedFindings

    step_type = ObservedStep
    findings_type = ObservedFindings
    follower_type = ObservedFollowerCheck

    def __init__(self, me: Mirror, may_commit: Index, unknown: Fields) -> None:
        super().__init__(me)
        self.findings.unknown = unknown
        self.follower.may_commit = may_commit

    def _check_replication(self, state: protocol.State) -> None:
        me = self.me
        if me.role is not LEADER:
            super()._check_replication(state)
            return
        reply = self.step.message
        if type(reply) is AppendEntriesReply and reply.term == me.current_term:
            self.leader.check_reply(reply, state)
        elif type(reply) is AppendEntriesReply:
            self.leader.note_stale_reply(reply)
        index = self._saved_by_majority
        if index > max(self.follower.may_commit, me.log.base_index):
            is_from_own_term = index > me.log.last_index or me.log.term_at(index) == me.current_term
            # An entry that all servers have is committed, whatever its term (§5.4.2).
            index_on_all = min(self.leader.acknowledged.values(), default=index)
            safe_index = index if is_from_own_term else index_on_all
            self.follower.may_commit = max(self.follower.may_commit, safe_index)

    @property
    def _saved_by_majority(self) -> Index:
        """The highest index on a majority, which need not include the leader (thesis 10.2.1)."""
        # A majority of the indexes are at least as high as their lower median.
        return median_low([self.me.log.last_index, *self.leader.acknowledged.values()])

    def _check_duties(self) -> None:
        me = self.me
        if me.role is not LEADER and self.follower.leader_commit > self.follower.may_commit:
            self.follower.may_commit = max(
                self.follower.may_commit,
                min(self.follower.leader_commit, self.follower.known_match()),
            )
        if me.last_applied <= max(self.follower.may_commit, me.log.base_index):
            return
        action = f"applied index {me.last_applied}"
        if me.role is LEADER:
            self.findings.violate(
                SafetyRule.LEADER_COMMIT, f"{action}, but {self._why_not_committed()}"
            )
        else:
            self.findings.violate(
                SafetyRule.FOLLOWER_COMMIT,
                f"{action}, but {self.follower.why_not_committed(me.last_applied)}",
            )
        self.follower.may_commit = me.last_applied

    def _why_not_committed(self) -> str:
        me = self.me
        if me.last_applied > me.log.last_index:
            problem = f"it has not saved that entry: {self.step.log_end_text} on disk"
            has_sent_it = me.last_applied <= max(self.leader.sent_up_to.values(), default=0)
            if has_sent_it:
                return f"{problem}. Persist each entry that a leader appends"
            return problem
        if me.last_applied <= self._saved_by_majority:
            return (
                f"{self.step.entry_text(me.last_applied)}, and no entry of its term "
                f"{me.current_term} is on a majority. Count replicas only for entries of the "
                "current term (Figure 8)"
            )
        return self.leader.why_no_majority(me.last_applied)

    def _check_sent(self, target: ServerId, message: Message) -> None:
        # RequestVote is not checked, because a candidate that understates its log is safe.
        if type(message) is not RequestVote and not is_unknown_snapshot(message):
            super()._check_sent(target, message)

    def _misstatement(self, message: AppendEntries | InstallSnapshot) -> str:
        return ""  # a leader may send entries from memory that it has not saved yet
