"""Checks how a follower handles entries and snapshots (§5.3, §7).

A number in a comment is the receiver's step in Figure 2 or 13.

The follower is a node: another Raft implementation. `findings.violate` reports an unsafe step, and
`findings.depart` a safe step that differs from the figures. `end_of(request)` is the index and the
term of the last entry that a request covers.
"""

from collections import deque
from collections.abc import Iterable

from raftcore.nodes.protocol import ELECTION
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.step import CheckedStep, end_of
from raftcore.vocabulary.basic_types import FOLLOWER, Index, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
)
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

MAX_WAITING = 64
"""How many requests of leaders a node may put aside and still handle later."""


class FollowerCheck:
    """Tracks what one node has learned from its leaders.

    `me` is the node's state after the step, and `step.before` is its state before the step.
    """

    def __init__(self, step: CheckedStep, findings: Findings) -> None:
        self.me = step.me
        self.step = step
        self.findings = findings
        self.conflict: Index | None = None
        """The first index that a leader has contradicted. Reset when the node deletes entries."""
        self.leader_commit = 0
        """The highest commitIndex that the node has heard from a leader."""
        self.may_commit = step.me.commit_index
        """The highest index that the node is known to be allowed to commit. It never decreases."""
        self.waiting: deque[AppendEntries | InstallSnapshot] = deque(maxlen=MAX_WAITING)
        """The requests that the node may still handle later, even after a change of term."""
        self.enter_term()

    def enter_term(self) -> None:
        self.matched = 0
        """The index up to which the node's log is known to equal that of this term's leader."""

    def note_conflict(self, request: AppendEntries, matches: bool) -> None:
        """Note the first entry of the log that this request contradicts, if there is one.

        `matches` says whether the log has the entry at the request's prevLogIndex and prevLogTerm.
        """
        log = self.me.log
        index = request.prev_log_index
        if matches:
            overlap = request.entries[: log.last_index - index]
            if not overlap or log.has(index + len(overlap), overlap[-1].term):
                return  # if the last one matches, all do (Log Matching)
            terms = enumerate((entry.term for entry in overlap), index + 1)
            index = next(at for at, term in terms if not log.has(at, term))
        if 0 < index <= log.last_index:
            self.conflict = min(self.conflict or index, index)

    def check_request(
        self, request: AppendEntries | InstallSnapshot, reply: Message | None
    ) -> None:
        """Check how the node handled a request from the leader of its term."""
        me = self.me
        log = self.me.log
        end_index, end_term = end_of(request)
        if isinstance(request, AppendEntries):
            self.leader_commit = max(self.leader_commit, request.leader_commit)
            self._check_append_entries(request, reply)
        else:
            self.leader_commit = max(self.leader_commit, end_index)
            self._check_install_snapshot(request)
        if log.has(end_index, end_term):
            self.matched = max(self.matched, end_index)
        else:
            self.waiting.append(request)
        self.may_commit = max(self.may_commit, min(self.leader_commit, self.matched))
        reported_leader = self.step.output.state.leader_id or None
        if me.role is not FOLLOWER or reported_leader not in (None, self.step.source):
            self.findings.depart(
                ProgressRule.FOLLOW,
                f"reports the role {me.role.value} and leader_id {reported_leader} after "
                f"{self.step.input_text}. Follow the leader of the current term",
            )
        elif ELECTION in me.timers and not self.step.has_reset_timer:
            self.findings.depart(
                ProgressRule.RESET_ELECTION_TIMER,
                f"did not reset its election timer for {self.step.input_text}, the leader of its "
                "term",
            )

    def _check_append_entries(self, request: AppendEntries, reply: Message | None) -> None:
        me = self.me
        log = self.me.log
        end, _ = end_of(request)
        index = request.prev_log_index
        acknowledged_index = reply.match_index if type(reply) is AppendEntriesReply else 0
        success = getattr(reply, "success", False)
        if not self.step.before.matches:  # 2
            has_caught_up = log.last_index >= end and log.has(index, request.prev_log_term)
            has_accepted = self.step.has_appended(request) or (
                success and acknowledged_index >= index
            )
            if has_accepted and not has_caught_up:
                last_index = self.step.before.last_index
                gap_text = f"its log ended at index {last_index}" if index > last_index else ""
                self.findings.violate(
                    SafetyRule.CONSISTENCY_CHECK,
                    f"accepted {self.step.input_text}, but "
                    f"{gap_text or self.step.entry_text(index)}. "
                    "Refuse unless the entry at prevLogIndex has the term prevLogTerm",
                )
            return
        self.matched = max(self.matched, index)
        # etcd's heartbeats have no position in the log, and commit only what the follower has.
        if not index and not request.entries:
            self.may_commit = max(self.may_commit, request.leader_commit)
        if getattr(reply, "prev_log_index", None) != index:  # no reply, or one to another request
            return
        if not success:
            self.findings.depart(
                ProgressRule.ACCEPT_ENTRIES,
                f"refused {self.step.input_text}, although {self.step.entry_text(index)}",
            )
        elif acknowledged_index > index and acknowledged_index == self.step.before.commit_index:
            return  # etcd answers entries that it has committed with its commitIndex
        elif acknowledged_index < end:
            self.findings.depart(
                ProgressRule.REPORT_MATCH,
                f"answered {self.step.input_text} with match_index={acknowledged_index}. "
                f"Reply with prev_log_index plus the number of entries, which is {end}",
            )
        elif me.commit_index < min(request.leader_commit, end):  # 5
            self.findings.depart(
                ProgressRule.FOLLOWER_COMMIT,
                f"has commitIndex {me.commit_index} after it accepted {self.step.input_text}. "
                "Raise it to min(leaderCommit, index of the last new entry)",
            )

    def _check_install_snapshot(self, request: InstallSnapshot) -> None:
        log = self.me.log
        before = self.step.before
        index = request.last_included_index
        has_old_end = before.last_index > index and log.has(before.last_index, before.last_term)
        if not before.matches and log.base_index == index and has_old_end:  # 7
            self.findings.violate(
                SafetyRule.LOG_AFTER_SNAPSHOT,
                f"kept its entries up to index {before.last_index} after {self.step.input_text}, "
                f"although its entry at index {index} was from another term. If the terms "
                "differ, discard the whole log",
            )
        elif not log.has(index, request.last_included_term):
            self.findings.depart(
                ProgressRule.INSTALL_SNAPSHOT,
                f"did not save the snapshot of {self.step.input_text}, although "
                f"{self.step.entry_text(index)}",
            )

    def check_deletion(self) -> None:
        """Check that entries are deleted only from the first conflict with a leader's log on."""
        log = self.me.log
        before = self.step.before
        if log.base_index <= before.last_index and log.has(before.last_index, before.last_term):
            return  # nothing was deleted
        self.conflict = None
        kept_index, kept_term = before.kept  # the last entry that no leader has contradicted
        if log.has(kept_index, kept_term):
            return
        is_replaced = log.last_index >= kept_index or log.last_term > before.last_term
        if is_replaced and (log.last_index, log.last_term) in map(end_of, self.waiting):
            return  # the conflict arose while the request was waiting
        lost_entry = f"its entry at index {kept_index}, from term {kept_term}"
        if self.step.has_saved_snapshot:  # Figure 13, 6
            self.findings.violate(
                SafetyRule.LOG_AFTER_SNAPSHOT,
                f"deleted {lost_entry}, when it saved a snapshot up to index {log.base_index}. "
                "Keep the entries that follow a snapshot that matches the log",
            )
        else:  # 3
            self.findings.violate(
                SafetyRule.DELETE_ON_CONFLICT,
                f"deleted {lost_entry}, after {self.step.input_text}, which does not conflict "
                f"with it{self._deletion_advice()}",
            )

    def check_compaction(self) -> None:
        """Check that a snapshot replaces the entries that it covers."""
        log = self.me.log
        old_end = self.step.before.last_index
        if not self.step.has_saved_snapshot or log.last_index <= old_end or self.me.is_opaque:
            return
        if log.entries and log.entries[-1] == self.step.before.last_entry:  # at a later index now
            self.findings.violate(
                SafetyRule.LOG_AFTER_SNAPSHOT,
                f"saved a snapshot up to index {log.base_index} with too many entries: its log "
                f"ended at index {old_end}, and now ends at index {log.last_index}. Keep only the "
                "entries that follow the snapshot",
            )

    def _deletion_advice(self) -> str:
        """Advice to append to the finding; "" unless the step's message is a leader's request."""
        request = self.step.message
        if type(request) is AppendEntries:
            return ". Delete entries only from the first one whose term differs from the leader's"
        if type(request) is not InstallSnapshot:
            return ""
        base_index = self.me.log.base_index
        if request.last_included_index > base_index:
            return ". It has not saved that snapshot"
        return f". It already had a snapshot up to index {base_index}. Keep the entries after it"

    def known_match(self) -> Index:
        """The highest index up to which the node can know that its log matches its leader's."""
        log = self.me.log
        if log.last_term == self.me.current_term:  # only this term's leader makes such entries
            return log.last_index
        term = self.me.current_term
        arrived_indexes = (
            end_of(request)[0] for request in self._now_in_log() if request.term == term
        )
        return max(self.matched, self.step.before.commit_index, log.base_index, *arrived_indexes)

    def _now_in_log(self) -> Iterable[AppendEntries | InstallSnapshot]:
        """The waiting requests whose last entry is now in the node's log."""
        return (request for request in self.waiting if self.me.log.has(*end_of(request)))

    def check_acknowledgement(
        self, target: ServerId, reply: AppendEntriesReply | InstallSnapshotReply, index: Index
    ) -> None:
        """Check that the node knows its log to match up to the `index` that it acknowledges."""
        if reply.term != self.me.current_term or index <= self.matched:
            return
        known_index = self.known_match()
        if index <= known_index:
            return
        request = self.step.message
        if type(request) is AppendEntries and index == end_of(request)[0]:
            problem = f"it has not saved these entries: {self.step.entry_text(index)}"
            if self.conflict:
                problem += f". Its saved log conflicts with the leader's at index {self.conflict}"
        else:
            problem = (
                f"its log is known to match {target}'s only up to index {known_index}. "
                "Acknowledge only what the request has shown to match"
            )
        answer_text = f"answered {self.step.input_text} with {self.step.reply_text(reply)}"
        self.findings.violate(SafetyRule.TRUE_REPLY, f"{answer_text}, but {problem}")

    def check_commit(self) -> None:
        """Check a commitIndex that the step has raised."""
        me = self.me
        if me.commit_index > self.may_commit:
            known_index = min(self.leader_commit, self.known_match())
            self.may_commit = max(
                self.may_commit, known_index, *map(_commit_of, self._now_in_log())
            )
        if me.commit_index > max(self.may_commit, me.log.base_index):  # 5
            self.findings.violate(
                SafetyRule.FOLLOWER_COMMIT,
                f"raised its commitIndex to {me.commit_index} after {self.step.input_text}, but "
                f"{self.why_not_committed(me.commit_index)}",
            )

    def why_not_committed(self, index: Index) -> str:
        """Explain which of the two limits on a follower's commitIndex this index exceeds."""
        limit_text = f"only index {self.may_commit} is known to be committed"
        if index > self.leader_commit:
            return (
                f"{limit_text}: no current leader has told it of a commit beyond "
                f"{self.leader_commit}"
            )
        return (
            f"{limit_text}: no request has shown that its log matches the leader's up to index "
            f"{index}. A follower commits min(leaderCommit, index of the last new entry) of a "
            "request that it accepts"
        )


def _commit_of(request: AppendEntries | InstallSnapshot) -> Index:
    """The highest index that a follower may commit once it has accepted this request."""
    end = end_of(request)[0]
    return min(request.leader_commit, end) if isinstance(request, AppendEntries) else end
