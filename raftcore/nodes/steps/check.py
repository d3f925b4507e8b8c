"""Checks the rules for all servers, and passes each step on to the checks of each role.

A node is another Raft implementation, and its mirror (`me`) is the lab's picture of its state. A
check reports an unsafe step with `findings.violate`, and a safe step that differs from Figure 2
with `findings.depart`.
"""

from raftcore.nodes import protocol
from raftcore.nodes.message_format import quoted
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import Input, Output
from raftcore.nodes.steps.elections import ElectionCheck
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.follower import FollowerCheck
from raftcore.nodes.steps.leader import LeaderCheck
from raftcore.nodes.steps.step import LEADER_REQUESTS, Before, CheckedStep, end_of
from raftcore.nodes.steps.timers import TimerCheck
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply, PreVote
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Message,
    RequestVote,
    RequestVoteReply,
    Rpc,
)
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

_REQUESTS = AppendEntries, InstallSnapshot, RequestVote

_REPLY: dict[type, type] = {
    RequestVote: RequestVoteReply,
    AppendEntries: AppendEntriesReply,
    InstallSnapshot: InstallSnapshotReply,
}


class StepCheck:
    """Checks the steps of one node, from its start to its crash.

    Call `begin` before a step's output is copied into the mirror, and `finish` afterwards.
    """

    # The subclass in figure2/checks.py overrides these types.
    step_type = CheckedStep
    findings_type = Findings
    follower_type = FollowerCheck

    def __init__(self, me: Mirror) -> None:
        self.me = me
        self.step = self.step_type(me)
        self.findings = self.findings_type(self.step)
        self.timers = TimerCheck(self.step, self.findings)
        self.elections = ElectionCheck(self.step, self.findings)
        self.follower = self.follower_type(self.step, self.findings)
        self.leader = LeaderCheck(self.step, self.findings)

    def _enter_term(self) -> None:
        self.findings.enter_term()
        self.elections.enter_term()
        self.follower.enter_term()
        self.leader.enter_term()

    def begin(self, node_input: Input, message: Rpc | None) -> None:
        """Record the state before the step. `message` is the input's message in the lab's form."""
        me = self.me
        log = self.me.log
        matches = False
        if type(message) is AppendEntries and message.term >= me.current_term:
            matches = log.has(message.prev_log_index, message.prev_log_term)
            self.follower.note_conflict(message, matches)
        elif type(message) is InstallSnapshot and message.term >= me.current_term:
            matches = log.has(message.last_included_index, message.last_included_term)
            if not matches:
                self.follower.conflict = log.base_index + 1
        # The node may delete entries only from the first one that a leader has contradicted.
        kept_index = log.last_index
        if self.follower.conflict:
            kept_index = max(min(self.follower.conflict - 1, kept_index), log.base_index)
        self.step.node_input = node_input
        self.step.message = message
        self.step.source = node_input.source if type(node_input) is protocol.OnMessage else ""
        self.step.before = Before(
            role=me.role,
            term=me.current_term,
            voted_for=me.voted_for,
            commit_index=me.commit_index,
            last_index=log.last_index,
            last_term=log.last_term,
            last_entry=log.entries[-1] if log.entries else None,
            matches=matches,
            kept=(kept_index, log.term_at(kept_index) if self.follower.conflict else log.last_term),
            leader_id=me.leader_id,
            event_count=len(me.events),
            sent_count=len(me.outbox),
        )

    def finish(self, output: Output) -> None:
        """Check the step, and add the findings to its events."""
        me = self.me
        before = self.step.before
        message = self.step.message
        self.step.output = output
        self.step.sent = me.outbox[before.sent_count :]
        if me.current_term != before.term:
            self._enter_term()
        if me.role is LEADER:
            self.elections.led_term = me.current_term
        if me.current_term != before.term or me.voted_for != before.voted_for:
            self.elections.check_vote_is_reset()
        if message is not None:
            self._check_message(message)
        elif type(self.step.node_input) is protocol.OnTimer:
            self.timers.check_timeout(self.step.node_input.name)
        elif (
            type(self.step.node_input) is protocol.OnCommand
            and me.log.last_index == before.last_index
        ):
            self.findings.depart(ProgressRule.APPEND_COMMAND, "did not append a client's command")
        if output.save:
            self.follower.check_deletion()
            self.follower.check_compaction()
        for target, outgoing in self.step.sent:
            self._check_sent(target, outgoing)
        if before.role is CANDIDATE:
            self.elections.check_candidate()
        self._check_replication(output.state)
        self._check_duties()
        self.findings.emit()

    def _check_replication(self, state: protocol.State) -> None:
        me = self.me
        before = self.step.before
        if me.role is LEADER:
            self.leader.check_step(state)
        elif before.role is not LEADER and me.commit_index > before.commit_index:
            self.follower.check_commit()

    def _check_message(self, message: Rpc) -> None:
        me = self.me
        if isinstance(message, _REQUESTS):
            kind = _REPLY[type(message)]
            replies = [
                answer
                for target, answer in self.step.sent
                if target == self.step.source and type(answer) is kind
            ]
            # A reply with an earlier term may be a late answer to another request.
            is_current = replies and getattr(replies[-1], "term", 0) >= me.current_term
            reply = replies[-1] if is_current else None
            if message.term != me.current_term:
                self._check_other_term(message, reply)
            elif isinstance(message, RequestVote):
                self.elections.check_request_vote(message, reply)
            else:
                self.follower.check_request(message, reply)
            if not replies:
                is_vote = type(message) is RequestVote
                rule = ProgressRule.ANSWER_CANDIDATE if is_vote else ProgressRule.ANSWER_LEADER
                self.findings.depart(rule, f"did not answer {self.step.input_text} when it arrived")
        if not isinstance(message, PreVote) and message.term > me.current_term:
            self.findings.depart(
                ProgressRule.ADOPT_TERM,
                f"stayed in term {me.current_term} after {self.step.input_text}. Adopt a later "
                "term from any request or reply",
            )

    def _check_other_term(
        self, request: AppendEntries | InstallSnapshot | RequestVote, reply: Message | None
    ) -> None:
        """Check that the node does not accept a request from another term (§5.1)."""
        me = self.me
        before = self.step.before
        if me.current_term != before.term and request.term >= before.term:
            return  # the node may have answered, and then started an election
        if isinstance(request, LEADER_REQUESTS) and request.term > me.current_term:
            self.follower.waiting.append(request)
        match request, reply:
            case RequestVote(), RequestVoteReply(vote_granted=True):
                # The node may only be repeating a vote that it gave in its current term.
                has_accepted = (
                    before.voted_for != self.step.source or request.term > me.current_term
                )
            case AppendEntries(), AppendEntriesReply(success=True, match_index=index):
                # The reply may be for a request that the same server sent in the current term.
                may_be_late = (
                    before.leader_id == self.step.source and index <= self.follower.matched
                )
                has_accepted = index == end_of(request)[0] and not may_be_late
            case InstallSnapshot(), InstallSnapshotReply(last_included_index=index):
                has_saved_it = index > 0 and me.log.base_index == index
                has_accepted = has_saved_it and index > before.commit_index
            case _:
                has_accepted = False
        if has_accepted or self.step.has_appended(request):
            is_stale = request.term < me.current_term
            self.findings.violate(
                SafetyRule.REFUSE_EARLIER_TERM if is_stale else SafetyRule.ADOPT_TERM,
                f"accepted {self.step.input_text}, but its currentTerm is {me.current_term}. "
                + ("Refuse a request of an earlier term" if is_stale else "Adopt the term first"),
            )
        elif request.term < me.current_term and self.step.has_reset_timer:
            self.findings.depart(
                ProgressRule.LEAVE_ELECTION_TIMER,
                f"reset its election timer in term {me.current_term} for {self.step.input_text}. "
                "Only the current leader or a granted vote resets it",
            )

    def _check_duties(self) -> None:
        """Check that committed entries are applied, and that a timer is running."""
        me = self.me
        if me.last_applied < me.commit_index:
            self.findings.depart(
                ProgressRule.APPLY,
                f"has commitIndex {me.commit_index}, but has applied only up to index "
                f"{me.last_applied}",
                about_source=False,
            )
        self.timers.check_running()

    def _check_sent(self, target: ServerId, message: Message) -> None:
        """Check that a message describes its sender's state correctly."""
        me = self.me
        problem = ""
        if isinstance(message, LEADER_REQUESTS):
            if message.term > self.elections.led_term:
                problem = f"it is a {me.role.value} in term {me.current_term}"
            elif message.term == me.current_term:
                problem = self._misstatement(message)
                self.leader.sent_up_to[target] = max(
                    self.leader.sent_up_to[target], end_of(message)[0]
                )
        elif type(message) is RequestVote:
            stated_log_end = message.last_log_index, message.last_log_term
            is_current = me.role is CANDIDATE and message.term == me.current_term
            if is_current and stated_log_end != (me.log.last_index, me.log.last_term):
                problem = self.step.log_end_text
        elif type(message) is AppendEntriesReply and message.success:
            self.follower.check_acknowledgement(target, message, message.match_index)
        elif type(message) is InstallSnapshotReply:
            self.follower.check_acknowledgement(target, message, message.last_included_index)
        if problem:
            self.findings.violate(
                SafetyRule.TRUE_REQUEST, f"sent {target} {quoted(message)}, but {problem}"
            )

    def _misstatement(self, message: AppendEntries | InstallSnapshot) -> str:
        """A clause that says how the leader's state contradicts its request, or ""."""
        me = self.me
        log = self.me.log
        entries: tuple[Entry, ...] = ()
        if isinstance(message, InstallSnapshot):
            index, term = end_of(message)
            commit_index = index
        else:
            index = message.prev_log_index
            term = message.prev_log_term
            commit_index = message.leader_commit
            # Skip the entries that the leader's own snapshot covers, which can't be compared.
            entries = message.entries[max(log.base_index - index, 0) :]
        if not log.has(index, term):
            return self.step.entry_text(index)
        if entries and entries != log.after(max(index, log.base_index), len(entries)):
            return f"these are not the entries that follow index {index} in its log"
        # if the step has lowered commitIndex, the request may have been true when it was made
        if commit_index > max(me.commit_index, self.step.before.commit_index):
            return f"its commitIndex is {me.commit_index}"
        return ""
