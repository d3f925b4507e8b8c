"""Checks each step of a node against Figures 2 and 13. Read it beside the paper.

It uses only what this node has received, saved, sent and reported since it started. A step that no
safe Raft takes becomes an UnsafeStep event, and so a violation. A step that differs from the
figures, but that a correct Raft may take, becomes a Departed event, which only helps to explain a
later failure.

A node may answer late, so what it claims is compared with all that it has heard in its term, and
not just with the input of the step. Mistakes that the invariants already report at the step itself,
such as a second vote or the commit of an earlier term's entry, are left to them.
"""

from collections import deque
from collections.abc import Iterable

from msgspec import Struct

from raftcore.nodes import protocol
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import ELECTION, HEARTBEAT, Input, Output
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index, Role, ServerId, Term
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
from raftcore.vocabulary.node_format import quoted
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

REPEAT_MS = 1_000.0
"""Within a term, the same finding about the same peer is emitted at most this often."""

MAX_WAITING = 64
"""How many requests of leaders a node may put aside and still handle later."""


class Before(Struct, gc=False):
    """A node's state before a step.

    matches: whether its log has the entry that a leader's request refers to. kept: the index and
    term of the last entry that no leader has contradicted. events, sent: their counts so far.
    """

    role: Role
    term: Term
    voted_for: ServerId | None
    commit_index: Index
    last_index: Index
    last_term: Term
    matches: bool
    kept: tuple[Index, Term]
    leader_id: ServerId | None
    events: int
    sent: int


class StepCheck:
    """Checks the steps of one node, from its start to its crash.

    Call `begin` before the mirror takes over a step's output, and `finish` afterwards.
    """

    def __init__(self, me: Mirror) -> None:
        self.me = me
        self.peers = me.peers
        self._reported_ms: dict[tuple[SafetyRule | ProgressRule, ServerId | None], float] = {}
        self._found: list[ev.Event] = []
        self._vote_term = me.current_term  # in which it gave the vote that it reports
        self._led_term = 0
        self._timer_names: set[str] = set()  # those of "election" and "heartbeat" that it uses
        self._timeout_ms: float | None = None  # of its last election
        self._conflict: Index | None = None  # the first entry that a leader has contradicted
        self._leader_commit = 0  # the highest that it has heard of
        self._may_commit = me.commit_index
        # requests that it may handle later, even after a change of term
        self._waiting: deque[AppendEntries | InstallSnapshot] = deque(maxlen=MAX_WAITING)
        self._enter_term()

    def _enter_term(self) -> None:
        self._reported_ms.clear()
        self._matched = 0  # its log is known to equal the leader's up to here
        self._votes = {self.me.id}
        self._void_vote = ""  # the last reply that a candidate must not count
        self._acknowledged = dict.fromkeys(self.peers, 0)
        # if replies have no match_index, a leader may know by `round` what they acknowledge
        self._sent_up_to = dict.fromkeys(self.peers, 0)
        self._answered_up_to = dict.fromkeys(self.peers, 0)
        self._next_index: dict[ServerId, Index] = {}
        self._match_index: dict[ServerId, Index] = {}

    def begin(self, given: Input, message: Rpc | None) -> None:
        """Note the state before the step. message: the one in the input, in the lab's form."""
        me = self.me
        log = self.me.log
        matches = False
        if type(message) is AppendEntries and message.term >= me.current_term:
            matches = log.has(message.prev_log_index, message.prev_log_term)
            self._note_conflict(message, matches)
        elif type(message) is InstallSnapshot and message.term >= me.current_term:
            matches = log.has(message.last_included_index, message.last_included_term)
            if not matches:
                self._conflict = log.base_index + 1
        kept = log.last_index
        if self._conflict:
            kept = max(min(self._conflict - 1, kept), log.base_index)
        self.given = given
        self.message = message
        self.source = given.source if type(given) is protocol.OnMessage else ""
        self.before = Before(
            me.role,
            me.current_term,
            me.voted_for,
            me.commit_index,
            log.last_index,
            log.last_term,
            matches,
            (kept, log.term_at(kept) if self._conflict else log.last_term),
            me.leader_id,
            len(me.events),
            len(me.outbox),
        )

    def _note_conflict(self, request: AppendEntries, matches: bool) -> None:
        log = self.me.log
        index = request.prev_log_index
        if matches:
            known = request.entries[: log.last_index - index]
            if not known or log.has(index + len(known), known[-1].term):
                return  # if the last one matches, all do (Log Matching)
            terms = enumerate((entry.term for entry in known), index + 1)
            index = next(at for at, term in terms if not log.has(at, term))
        if 0 < index <= log.last_index:
            self._conflict = min(self._conflict or index, index)

    def finish(self, output: Output) -> None:
        """Check the step. Its findings go before its other events, which are their effects."""
        me = self.me
        before = self.before
        message = self.message
        self.output, self.sent = output, me.outbox[before.sent :]
        if me.current_term != before.term:
            self._enter_term()
        if me.role is LEADER:
            self._led_term = me.current_term
        if me.current_term != before.term or me.voted_for != before.voted_for:
            self._check_vote_is_reset()
        if message is not None:
            self._check_message(message)
        elif type(self.given) is protocol.OnTimer:
            self._check_timeout(self.given.name)
        elif type(self.given) is protocol.OnCommand and me.log.last_index == before.last_index:
            self._depart(ProgressRule.APPEND_COMMAND, "did not append a client's command")
        if output.save:
            self._check_deletion()
        for target, sent in self.sent:
            self._check_sent(target, sent)
        if before.role is CANDIDATE:
            self._check_candidate()
        if me.role is LEADER:
            self._check_leader(output.state)
        elif before.role is not LEADER and me.commit_index > before.commit_index:
            self._check_follower_commit()
        self._check_duties()
        if self._found:
            me.events[before.events : before.events] = self._found
            self._found = []

    # ---- all servers

    def _check_message(self, message: Rpc) -> None:
        me = self.me
        if isinstance(message, _CALLS):
            kind = _REPLY[type(message)]
            replies = [sent for to, sent in self.sent if to == self.source and type(sent) is kind]
            # one of an earlier term may be a late reply to another request
            is_current = replies and getattr(replies[-1], "term", 0) >= me.current_term
            reply = replies[-1] if is_current else None
            if message.term != me.current_term:
                self._check_other_term(message, reply)
            elif isinstance(message, RequestVote):
                self._check_request_vote(message, reply)
            else:
                self._check_follower(message, reply)
            if not replies:
                is_vote = type(message) is RequestVote
                rule = ProgressRule.ANSWER_CANDIDATE if is_vote else ProgressRule.ANSWER_LEADER
                self._depart(rule, f"did not answer {self._input} when it arrived")
        if not isinstance(message, PreVote) and message.term > me.current_term:
            self._depart(
                ProgressRule.ADOPT_TERM,
                f"stayed in term {me.current_term} after {self._input}. Adopt a later term from "
                "any request or reply",
            )

    def _check_other_term(
        self, request: AppendEntries | InstallSnapshot | RequestVote, reply: Message | None
    ) -> None:
        """Check that the node does not accept a request from another term (§5.1)."""
        me = self.me
        before = self.before
        if me.current_term != before.term and request.term >= before.term:
            return  # it may have answered, and then started an election
        if isinstance(request, _REQUESTS) and request.term > me.current_term:
            self._waiting.append(request)
        match request, reply:
            case RequestVote(), RequestVoteReply(vote_granted=True):
                accepted = before.voted_for != self.source or request.term > me.current_term
            case AppendEntries(), AppendEntriesReply(success=True, match_index=index):
                # it may answer a request that the same server has sent in the current term
                may_be_late = before.leader_id == self.source and index <= self._matched
                accepted = index == _end_of(request)[0] and not may_be_late
            case InstallSnapshot(), InstallSnapshotReply(last_included_index=index):
                accepted = index > 0 and me.log.base_index == index > before.commit_index
            case _:
                accepted = False
        if accepted or self._has_appended(request):
            is_stale = request.term < me.current_term
            self._violate(
                SafetyRule.REFUSE_EARLIER_TERM if is_stale else SafetyRule.ADOPT_TERM,
                f"accepted {self._input}, but its currentTerm is {me.current_term}. "
                + ("Refuse a request of an earlier term" if is_stale else "Adopt the term first"),
            )
        elif request.term < me.current_term and self._has_reset_timer:
            self._depart(
                ProgressRule.LEAVE_ELECTION_TIMER,
                f"reset its election timer in term {me.current_term} for {self._input}. Only the "
                "current leader or a granted vote resets it",
            )

    def _check_vote_is_reset(self) -> None:
        me = self.me
        before = self.before
        is_own = me.voted_for == me.id and getattr(self.message, "term", 0) < me.current_term
        granted = [to for to, sent in self.sent if getattr(sent, "vote_granted", False)]
        is_new = is_own or me.voted_for in (None, self.source, *granted)
        if me.voted_for != before.voted_for or is_new:
            self._vote_term = me.current_term
        else:
            self._depart(
                ProgressRule.RESET_VOTE,
                f"entered term {me.current_term} and still reports {self._vote}. Reset votedFor "
                "when the term grows",
            )

    def _check_duties(self) -> None:
        me = self.me
        if me.last_applied < me.commit_index:
            self._depart(
                ProgressRule.APPLY,
                f"has commitIndex {me.commit_index}, but has applied only up to index "
                f"{me.last_applied}",
                about_source=False,
            )
        timer = HEARTBEAT if me.role is LEADER else ELECTION
        if timer in me.timers:
            self._timer_names.add(timer)
        elif not self.peers or (me.timers and timer not in self._timer_names):
            return
        elif me.role is LEADER:
            text = f"leads term {me.current_term} without a timer for its next heartbeats"
            self._depart(ProgressRule.SEND_HEARTBEATS, text, about_source=False)
        else:
            self._depart(
                ProgressRule.KEEP_ELECTION_TIMER,
                f"is a {me.role.value} in term {me.current_term} without an election timer, so it "
                "will not start an election",
                about_source=False,
            )

    def _check_sent(self, target: ServerId, sent: Message) -> None:
        """Check that a message describes its sender's state correctly."""
        me = self.me
        problem = ""
        if isinstance(sent, _REQUESTS):
            if sent.term > self._led_term:
                problem = f"it is a {me.role.value} in term {me.current_term}"
            elif sent.term == me.current_term:
                problem = self._misstatement(sent)
                self._sent_up_to[target] = max(self._sent_up_to[target], _end_of(sent)[0])
        elif type(sent) is RequestVote:
            stated = sent.last_log_index, sent.last_log_term
            is_current = me.role is CANDIDATE and sent.term == me.current_term
            if is_current and stated != (me.log.last_index, me.log.last_term):
                problem = self._log_end
        elif type(sent) is AppendEntriesReply and sent.success:
            self._check_acknowledgement(target, sent, sent.match_index)
        elif type(sent) is InstallSnapshotReply:
            self._check_acknowledgement(target, sent, sent.last_included_index)
        if problem:
            self._violate(SafetyRule.TRUE_REQUEST, f"sent {target} {quoted(sent)}, but {problem}")

    def _misstatement(self, sent: AppendEntries | InstallSnapshot) -> str:
        me = self.me
        log = self.me.log
        entries: tuple[Entry, ...] = ()
        if isinstance(sent, InstallSnapshot):
            index, term = _end_of(sent)
            committed = index
        else:
            index = sent.prev_log_index
            term = sent.prev_log_term
            committed = sent.leader_commit
            entries = sent.entries[max(log.base_index - index, 0) :]
        if not log.has(index, term):
            return self._log_at(index)
        if entries and entries != log.after(max(index, log.base_index), len(entries)):
            return f"these are not the entries that follow index {index} in its log"
        if committed > me.commit_index:
            return f"its commitIndex is {me.commit_index}"
        return ""

    # ---- elections (§5.2, §5.4.1)

    def _check_timeout(self, name: str) -> None:
        me = self.me
        before = self.before
        if not self.peers:
            return
        if name == HEARTBEAT and me.role is LEADER and not self.sent:
            self._depart(ProgressRule.SEND_HEARTBEATS, f"sent nothing after {self._input}")
        asked = {type(sent) for _, sent in self.sent}
        is_timeout = name == ELECTION and name in self._timer_names and before.role is not LEADER
        if not is_timeout or PreVote in asked:
            return
        if RequestVote not in asked or me.current_term == before.term:
            self._depart(
                ProgressRule.START_ELECTION,
                f"did not ask for votes in a new term when its election timer ran out in term "
                f"{before.term}",
            )
        drawn = [timer.after_ms for timer in self.output.timers if timer.name == ELECTION]
        shortest, longest = me.config.election_timeout_ms
        if drawn and drawn[-1] and drawn[-1] == self._timeout_ms and shortest < longest:
            self._depart(
                ProgressRule.RANDOM_TIMEOUT,
                f"set an election timeout of {drawn[-1]:g} ms twice in a row. Draw a new random "
                "one each time",
            )
        self._timeout_ms = drawn[-1] if drawn else None

    def _check_request_vote(self, request: RequestVote, reply: Message | None) -> None:
        me = self.me
        before = self.before
        is_behind = me.log.is_ahead_of(request.last_log_index, request.last_log_term)
        is_free = before.term < request.term or self._vote_term < request.term
        had_voted = before.voted_for == self.source and not is_free
        if getattr(reply, "vote_granted", False):
            if is_behind and not had_voted:
                self._violate(
                    SafetyRule.ELECTION_RESTRICTION,
                    f"granted {self._input}, but {self._log_end}. Vote only for a log that is at "
                    "least as up-to-date: compare the last terms, and then the lengths",
                )
        elif not is_behind and (is_free or had_voted or before.voted_for is None):
            verb = "refused" if reply else "did not give"
            refused = f"{verb} {self.source} its vote in term {request.term}"
            self._depart(
                ProgressRule.GRANT_VOTE,
                f"{refused}. It reports {self._vote}. Reset votedFor when the term grows"
                if me.voted_for and self._vote_term < request.term
                else f"{refused}, although it had not voted for another server and "
                f"{quoted(request)} is up-to-date: {self._log_end}",
            )
        elif request.term == before.term and self._has_reset_timer:
            self._depart(
                ProgressRule.LEAVE_ELECTION_TIMER,
                f"reset its election timer although it refused {self._input}. Only the current "
                "leader or a granted vote resets it",
            )

    def _check_candidate(self) -> None:
        me = self.me
        reply = self.message
        if me.current_term != self.before.term:
            return
        votes = self._votes
        if type(reply) is RequestVoteReply:
            if not reply.vote_granted or reply.term != me.current_term:
                self._void_vote = self._input
            elif self.source in votes:
                self._void_vote = f"{self._input} a second time"
            else:
                votes.add(self.source)
        has_majority = 2 * len(votes) > len(self.peers) + 1
        if has_majority:  # it may lead and step down within one later step
            self._led_term = me.current_term
        counted = f"in term {me.current_term} with the votes of {', '.join(sorted(votes))}"
        if me.role is LEADER and not has_majority and self._void_vote:
            self._violate(
                SafetyRule.COUNT_VOTES,
                f"became leader {counted}, which is not a majority of {len(self.peers) + 1}. It "
                f"had received {self._void_vote}. Count only granted votes of the current term, "
                "and each voter once",
            )
        elif me.role is CANDIDATE and has_majority:
            self._depart(
                ProgressRule.LEAD,
                f"is still a candidate {counted}, which is a majority of {len(self.peers) + 1}. "
                "Become leader once a majority has voted, counting the candidate's own vote",
                about_source=False,
            )

    # ---- followers (§5.3, §7)

    def _check_follower(
        self, request: AppendEntries | InstallSnapshot, reply: Message | None
    ) -> None:
        """Check how the node handled a request from the leader of its term."""
        me = self.me
        log = self.me.log
        end = _end_of(request)
        if isinstance(request, AppendEntries):
            self._leader_commit = max(self._leader_commit, request.leader_commit)
            self._check_append_entries(request, reply)
        else:
            self._leader_commit = max(self._leader_commit, end[0])
            self._check_install_snapshot(request)
        if log.has(*end):
            self._matched = max(self._matched, end[0])
        else:
            self._waiting.append(request)
        self._may_commit = max(self._may_commit, min(self._leader_commit, self._matched))
        if me.role is not FOLLOWER or me.leader_id != self.source:
            self._depart(
                ProgressRule.FOLLOW,
                f"reports the role {me.role.value} and leader_id {me.leader_id} after "
                f"{self._input}. Follow the leader of the current term",
            )
        elif ELECTION in me.timers and not self._has_reset_timer:
            self._depart(
                ProgressRule.RESET_ELECTION_TIMER,
                f"did not reset its election timer for {self._input}, the leader of its term",
            )

    def _check_append_entries(self, request: AppendEntries, reply: Message | None) -> None:
        me = self.me
        log = self.me.log
        end, _ = _end_of(request)
        index = request.prev_log_index
        acknowledged = reply.match_index if type(reply) is AppendEntriesReply else 0
        success = getattr(reply, "success", False)
        if not self.before.matches:  # 2
            has_caught_up = log.last_index >= end and log.has(index, request.prev_log_term)
            accepted = self._has_appended(request) or (success and acknowledged >= index)
            if accepted and not has_caught_up:
                last_index = self.before.last_index
                had = f"its log ended at index {last_index}" if index > last_index else ""
                self._violate(
                    SafetyRule.CONSISTENCY_CHECK,
                    f"accepted {self._input}, but {had or self._log_at(index)}. Refuse unless the "
                    "entry at prevLogIndex has the term prevLogTerm",
                )
            return
        self._matched = max(self._matched, index)
        if not index and not request.entries:  # etcd's leader limits this to what the follower has
            self._may_commit = max(self._may_commit, request.leader_commit)
        if getattr(reply, "prev_log_index", None) != index:  # no reply, or one to another request
            return
        if not success:
            self._depart(
                ProgressRule.ACCEPT_ENTRIES,
                f"refused {self._input}, although {self._log_at(index)}",
            )
        elif index < acknowledged == self.before.commit_index:
            return  # etcd answers entries that it has committed with its commitIndex
        elif acknowledged < end:
            self._depart(
                ProgressRule.REPORT_MATCH,
                f"answered {self._input} with match_index={acknowledged}. Reply with "
                f"prev_log_index plus the number of entries, which is {end}",
            )
        elif me.commit_index < min(request.leader_commit, end):  # 5
            self._depart(
                ProgressRule.FOLLOWER_COMMIT,
                f"has commitIndex {me.commit_index} after it accepted {self._input}. Raise it to "
                "min(leaderCommit, index of the last new entry)",
            )

    def _check_install_snapshot(self, request: InstallSnapshot) -> None:
        log = self.me.log
        before = self.before
        index = request.last_included_index
        has_old_end = before.last_index > index and log.has(before.last_index, before.last_term)
        if not before.matches and log.base_index == index and has_old_end:  # 7
            self._violate(
                SafetyRule.LOG_AFTER_SNAPSHOT,
                f"kept its entries up to index {before.last_index} after {self._input}, although "
                f"its entry at index {index} was from another term. Discard the whole log then",
            )
        elif not log.has(index, request.last_included_term):
            self._depart(
                ProgressRule.INSTALL_SNAPSHOT,
                f"did not save the snapshot of {self._input}, although {self._log_at(index)}",
            )

    def _check_deletion(self) -> None:
        """Check that entries are deleted only from the first conflict with a leader's log on."""
        log = self.me.log
        before = self.before
        if log.base_index <= before.last_index and log.has(before.last_index, before.last_term):
            return
        self._conflict = None
        if log.has(*before.kept):
            return
        is_replaced = log.last_index >= before.kept[0] or log.last_term > before.last_term
        if is_replaced and (log.last_index, log.last_term) in map(_end_of, self._waiting):
            return  # the conflict arose while the request was waiting
        lost = f"its entry at index {before.kept[0]}, from term {before.kept[1]}"
        if self._compacts:  # Figure 13, 6
            self._violate(
                SafetyRule.LOG_AFTER_SNAPSHOT,
                f"deleted {lost}, when it saved a snapshot up to index {log.base_index}. Keep the "
                "entries that follow a snapshot that matches the log",
            )
        else:  # 3
            is_snapshot = type(self.message) is InstallSnapshot
            self._violate(
                SafetyRule.DELETE_ON_CONFLICT,
                f"deleted {lost}, after {self._input}, which does not conflict with it. Delete "
                "entries only from the first one whose term differs from the leader's"
                + (", or save the snapshot that replaces them" if is_snapshot else ""),
            )

    def _known_match(self) -> Index:
        """The highest index up to which the node can know that its log matches its leader's."""
        log = self.me.log
        if log.last_term == self.me.current_term:
            return log.last_index
        term = self.me.current_term
        arrived = (_end_of(request)[0] for request in self._now_in_log() if request.term == term)
        return max(self._matched, self.before.commit_index, log.base_index, *arrived)

    def _now_in_log(self) -> Iterable[AppendEntries | InstallSnapshot]:
        """The waiting requests whose last entry is now in the node's log."""
        return (request for request in self._waiting if self.me.log.has(*_end_of(request)))

    def _check_acknowledgement(
        self, target: ServerId, reply: AppendEntriesReply | InstallSnapshotReply, index: Index
    ) -> None:
        if reply.term != self.me.current_term or index <= self._matched:
            return
        if index > (known := self._known_match()):
            request = self.message
            is_unsaved = type(request) is AppendEntries and index == _end_of(request)[0]
            self._violate(
                SafetyRule.TRUE_REPLY,
                f"answered {self._input} with {self._answer(reply)}, but "
                + (
                    f"it has not saved these entries: {self._log_at(index)}. Replace conflicting "
                    "entries, append the new ones, and save them and any snapshot before replying"
                    if is_unsaved
                    else f"its log is known to match {target}'s only up to index {known}. "
                    "Acknowledge only what the request has shown to match"
                ),
            )

    def _check_follower_commit(self) -> None:
        me = self.me
        if me.commit_index > self._may_commit:
            known = min(self._leader_commit, self._known_match())
            self._may_commit = max(self._may_commit, known, *map(_commit_of, self._now_in_log()))
        if me.commit_index > max(self._may_commit, me.log.base_index):  # 5
            self._violate(
                SafetyRule.FOLLOWER_COMMIT,
                f"raised its commitIndex to {me.commit_index} after {self._input}, but only index "
                f"{self._may_commit} is known to be committed and to match the leader's log. Use "
                "min(leaderCommit, index of the last new entry), and only if the request matches",
            )

    # ---- leaders (§5.3, §5.4)

    def _check_leader(self, state: protocol.State) -> None:
        me = self.me
        reply = self.message
        if isinstance(reply, _REPLIES) and reply.term == me.current_term:
            self._check_reply(reply, state)
        if state.match_index and state.match_index != self._match_index:
            self._check_match_index(state.match_index)
            self._match_index = dict(state.match_index)
        self._next_index = dict(state.next_index or ())
        has_committed = me.commit_index > self.before.commit_index
        if not has_committed and self._acknowledged.get(self.source, 0) <= me.commit_index:
            return
        index = self._on_majority(self._acknowledged.values())
        if has_committed and me.commit_index > self._on_majority(map(self._may_match, self.peers)):
            self._violate(
                SafetyRule.LEADER_COMMIT,
                f"raised its commitIndex to {me.commit_index} after {self._input}, but "
                f"{self._acknowledgements}. Count only replies of the current term, and commit "
                "only what a majority has",
            )
        elif index > me.commit_index and me.log.term_at(index) == me.current_term:
            self._depart(
                ProgressRule.LEADER_COMMIT,
                f"has commitIndex {me.commit_index}, although {self._acknowledgements}. Commit an "
                "entry of the current term once a majority has it, counting the leader",
                about_source=False,
            )

    def _on_majority(self, followers: Iterable[Index]) -> Index:
        last_index = self.me.log.last_index
        reached = sorted([last_index, *followers])
        return min(reached[(len(reached) - 1) // 2], last_index)

    def _may_match(self, peer: ServerId) -> Index:
        return self._acknowledged[peer] or self._answered_up_to[peer]

    def _check_reply(
        self, reply: AppendEntriesReply | InstallSnapshotReply, state: protocol.State
    ) -> None:
        """Check how a leader handled a reply from its own term."""
        peer = self.source
        log = self.me.log
        next_index = (state.next_index or {}).get(peer)
        match_index = (state.match_index or {}).get(peer)
        if isinstance(reply, AppendEntriesReply) and not reply.success:
            refused = reply.prev_log_index
            is_news = self._acknowledged[peer] < refused == self._next_index.get(peer, 0) - 1
            probes = (sent for to, sent in self.sent if to == peer and isinstance(sent, _REQUESTS))
            goes_back = any(getattr(probe, "prev_log_index", 0) < refused for probe in probes)
            if is_news and next_index and next_index > refused and not goes_back:
                needs_snapshot = refused <= log.base_index
                self._depart(
                    ProgressRule.SEND_SNAPSHOT if needs_snapshot else ProgressRule.LOWER_NEXT_INDEX,
                    f"has nextIndex {next_index} for {peer} after {self._input}. "
                    + (
                        f"Its log begins after index {log.base_index}, so send the snapshot"
                        if needs_snapshot
                        else "Lower nextIndex after a refusal, and try again"
                    ),
                )
            return
        if isinstance(reply, AppendEntriesReply):
            index = reply.match_index
            self._answered_up_to[peer] = self._sent_up_to[peer]
        else:
            index = reply.last_included_index
        self._acknowledged[peer] = max(self._acknowledged[peer], index)
        if match_index is not None and match_index < index:
            text = f"has matchIndex {match_index} for {peer} after {self._input}"
            self._depart(ProgressRule.RAISE_MATCH_INDEX, f"{text}. Raise it to {index}")
        elif next_index is not None and next_index <= index:
            text = f"has nextIndex {next_index} for {peer} after {self._input}"
            self._depart(ProgressRule.RAISE_NEXT_INDEX, f"{text}. Raise it to {index + 1}")

    def _check_match_index(self, match_index: dict[ServerId, Index]) -> None:
        me = self.me
        for peer, acknowledged in self._acknowledged.items():
            index = match_index.get(peer, 0)
            if index <= max(self._may_match(peer), self._match_index.get(peer, 0)):
                continue
            if self.before.role is LEADER:
                is_stale = getattr(self.message, "term", me.current_term) < me.current_term
                self._violate(
                    SafetyRule.MATCH_INDEX,
                    f"raised its matchIndex for {peer} to {index} after {self._input}, but in term "
                    f"{me.current_term} {peer} has acknowledged only index {acknowledged}. "
                    + (
                        "Ignore a reply of an earlier term"
                        if is_stale
                        else "Take matchIndex from the index that a successful reply names"
                    ),
                )
                continue
            text = (
                f"became leader of term {me.current_term} with matchIndex {index} for {peer}. "
                "Reset matchIndex to 0 after each election"
            )
            if index > self.before.commit_index:
                self._violate(SafetyRule.MATCH_INDEX, text)
            else:  # it can't commit anything new
                self._depart(ProgressRule.RESET_MATCH_INDEX, text, about_source=False)

    # ---- what the step did

    def _has_appended(self, request: Rpc) -> bool:
        """Whether the node has added the request's last entry to its log."""
        if type(request) is not AppendEntries or not request.entries:
            return False
        return any(
            type(event) is ev.EntriesAppended and event.entries[-1] == request.entries[-1]
            for event in self.me.events[self.before.events :]
        )

    @property
    def _compacts(self) -> bool:
        return any(type(record) is protocol.SaveSnapshot for record in self.output.save)

    @property
    def _has_reset_timer(self) -> bool:
        return ELECTION in [
            timer.name for timer in self.output.timers if timer.after_ms is not None
        ]

    # ---- findings

    @property
    def _input(self) -> str:
        if self.message is not None:
            return f"{quoted(self.message)} from {self.source}"
        if type(self.given) is protocol.OnTimer:
            return f'its timer "{self.given.name}"'
        return f'the input "{self.given.__struct_config__.tag}"'

    def _answer(self, reply: Message) -> str:
        return quoted(reply)

    @property
    def _vote(self) -> str:
        return f"votedFor {self.me.voted_for}, from term {self._vote_term}"

    @property
    def _log_end(self) -> str:
        log = self.me.log
        if not log.last_index:
            return "its log is empty"
        return f"its log ends at index {log.last_index}, with an entry from term {log.last_term}"

    def _log_at(self, index: Index) -> str:
        log = self.me.log
        if index > log.last_index:
            return self._log_end
        if index < log.base_index:
            return f"its snapshot covers index {index}"
        if not index:
            return "index 0 has term 0 in every log"
        return f"its entry at index {index} is from term {log.term_at(index)}"

    @property
    def _acknowledgements(self) -> str:
        reached = ", ".join(f"{peer} up to {index}" for peer, index in self._acknowledged.items())
        return f"in term {self.me.current_term} its followers have acknowledged: {reached}"

    def _violate(self, rule: SafetyRule, text: str) -> None:
        """Only the first violation of a step is reported, since the others follow from it."""
        me = self.me
        if ev.UnsafeStep not in map(type, self._found) and self._is_due(rule, None):
            self._found.append(ev.UnsafeStep(me.now_ms, me.id, rule, f"{me.id} {text}"))

    def _depart(self, rule: ProgressRule, text: str, about_source: bool = True) -> None:
        me = self.me
        peer = self.source if about_source and self.source else None
        if self._is_due(rule, peer):
            sentence = f"{me.id} {text}"
            self._found.append(ev.Departed(me.now_ms, me.id, rule, sentence, me.current_term, peer))

    def _is_due(self, rule: SafetyRule | ProgressRule, peer: ServerId | None) -> bool:
        now_ms = self.me.now_ms
        if now_ms < self._reported_ms.get((rule, peer), -REPEAT_MS) + REPEAT_MS:
            return False
        self._reported_ms[rule, peer] = now_ms
        return True


_REQUESTS = AppendEntries, InstallSnapshot
_CALLS = AppendEntries, InstallSnapshot, RequestVote
_REPLIES = AppendEntriesReply, InstallSnapshotReply

_REPLY: dict[type, type] = {
    RequestVote: RequestVoteReply,
    AppendEntries: AppendEntriesReply,
    InstallSnapshot: InstallSnapshotReply,
}


def _commit_of(request: AppendEntries | InstallSnapshot) -> Index:
    """What a follower may commit once it has accepted this request."""
    end = _end_of(request)[0]
    return min(request.leader_commit, end) if isinstance(request, AppendEntries) else end


def _end_of(request: AppendEntries | InstallSnapshot) -> tuple[Index, Term]:
    """The index and term of the last entry that a request covers."""
    if isinstance(request, InstallSnapshot):
        return request.last_included_index, request.last_included_term
    term = request.entries[-1].term if request.entries else request.prev_log_term
    return request.prev_log_index + len(request.entries), term
