"""The checks of steps that need only messages, the saved log, and what is applied."""

from typing import cast

from raftcore.nodes import protocol
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.steps import StepCheck
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
    Opaque,
    RequestVote,
)
from raftcore.vocabulary.node_format import quoted
from raftcore.vocabulary.opaque_notes import Reply
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

VISIBLE_DEPARTURES = ProgressRule.LEAD, ProgressRule.ACCEPT_ENTRIES, ProgressRule.INSTALL_SNAPSHOT


class ObservedStepCheck(StepCheck):
    """Checks a Raft that does not report its commitIndex.

    It may apply an entry long after it has committed it, even in another role. So `last_applied` is
    compared with the highest index that it could have committed since it started.
    """

    def __init__(self, me: Mirror, may_commit: Index) -> None:
        super().__init__(me)
        self._may_commit = may_commit

    def _check_leader(self, state: protocol.State) -> None:
        me = self.me
        reply = self.message
        if type(reply) is AppendEntriesReply and reply.term == me.current_term:
            self._check_reply(reply, state)
        elif type(reply) is AppendEntriesReply and reply.success:
            self._stale_reply = self._input
        index = self._saved_by_majority
        if index > max(self._may_commit, me.log.base_index):
            is_own = index > me.log.last_index or me.log.term_at(index) == me.current_term
            on_all = min(self._acknowledged.values(), default=index)  # safe in any term (§5.4.2)
            self._may_commit = max(self._may_commit, index if is_own else on_all)

    def _enter_term(self) -> None:
        super()._enter_term()
        self._stale_reply = ""

    @property
    def _saved_by_majority(self) -> Index:
        """The highest index on a majority, with the leader's unsaved entries (thesis 10.2.1)."""
        reached = sorted([self.me.log.last_index, *self._acknowledged.values()])
        return reached[(len(reached) - 1) // 2]

    def _check_duties(self) -> None:
        me = self.me
        if me.role is not LEADER and self._leader_commit > self._may_commit:
            self._may_commit = max(self._may_commit, min(self._leader_commit, self._known_match()))
        if me.last_applied <= max(self._may_commit, me.log.base_index):
            return
        applied = f"applied index {me.last_applied}"
        if me.role is LEADER:
            self._violate(SafetyRule.LEADER_COMMIT, f"{applied}, but {self._why_not_committed()}")
        else:
            self._violate(
                SafetyRule.FOLLOWER_COMMIT,
                f"{applied}, but only index {self._may_commit} is known to be committed and to "
                "match the leader's log. A follower commits min(leaderCommit, index of the last "
                "new entry), and a leader only what a majority has acknowledged in its term",
            )
        self._may_commit = me.last_applied

    def _why_not_committed(self) -> str:
        me = self.me
        if me.last_applied > me.log.last_index:
            return f"it has not saved that entry: {self._log_end} on disk. Persist in Start"
        if me.last_applied <= self._saved_by_majority:
            return (
                f"{self._log_at(me.last_applied)}, and no entry of its term {me.current_term} is "
                "on a majority. Count replicas only for entries of the current term (Figure 8)"
            )
        stale = self._stale_reply and f" It had received {self._stale_reply}."
        return (
            f"{self._acknowledgements}.{stale} Count only replies to requests of the current term, "
            "set matchIndex to the request's prevLogIndex plus the number of its entries, and "
            "reset it after each election. A majority is more than half of all servers"
        )

    def _check_append_entries(self, request: AppendEntries, reply: Message | None) -> None:
        """The invariant Log Matching does not see saved logs, so compare the entries here."""
        super()._check_append_entries(request, reply)
        if not self._has_appended(request):
            return
        for index, entry in enumerate(request.entries, request.prev_log_index + 1):
            if index <= self.me.log.last_index and not self.me.log.has(index, entry.term):
                self._violate(
                    SafetyRule.TRUE_REPLY,
                    f"appended entries of {self._input}, but {self._log_at(index)}, and the "
                    f"leader's is from term {entry.term}. First delete a conflicting entry and "
                    "all that follow it",
                )
                return

    @property
    def _input(self) -> str:
        if self.message is None or type(self.given) is not protocol.OnMessage:
            return super()._input
        received = f"{quoted(cast(Opaque, self.given.message))} from {self.source}"
        if isinstance(self.message, Reply):
            return f"{received} (for a request of term {self.message.term})"
        return received

    def _answer(self, reply: Message) -> str:
        return "success"  # the course's reply has no match_index

    def _check_sent(self, target: ServerId, sent: Message) -> None:
        if type(sent) is not RequestVote:  # a candidate that understates its log is safe
            super()._check_sent(target, sent)

    def _misstatement(self, sent: AppendEntries | InstallSnapshot) -> str:
        return ""  # a leader's saved log may be behind the one from which it sends

    def _depart(self, rule: ProgressRule, text: str, about_source: bool = True) -> None:
        if rule in VISIBLE_DEPARTURES:
            super()._depart(rule, text, about_source)
