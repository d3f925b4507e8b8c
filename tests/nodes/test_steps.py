"""Each step of a node is checked against Figures 2 and 13.

In most tests the node is S1 of five servers, and the test plays the others.
"""

import msgspec
import pytest
from helpers import node_mistakes as mistakes
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Config, Rules
from raftcore.checks.monitor import check_trace
from raftcore.consensus.node_io import DeadlineReached
from raftcore.fuzz import hunt, silent
from raftcore.nodes import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    InstallSnapshot,
    RequestVote,
    RequestVoteReply,
    Role,
)
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import Departed, UnsafeStep
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import HardState, SnapshotData
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

SERVERS = Configuration(("S1", "S2", "S3", "S4", "S5"))
DATA = msgspec.msgpack.encode(SnapshotData({}, {}))
TIMEOUT = DeadlineReached()


def findings(node, *inputs) -> list[UnsafeStep | Departed]:
    """S1 starts in term 2, with entries of the terms 1, 1 and 2."""
    create = Rulebook.of(None, node).adapter_factory("S1", None)
    log = Entry(1), Entry(1), Entry(2)
    server = create("S1", SERVERS, Config(), lambda: 0.5, Rules(), HardState(2, None), None, log)
    events = list(server.start(0).events)
    for now_ms, given in enumerate(inputs):
        events += server.step(given, now_ms).events
    return [event for event in events if isinstance(event, UnsafeStep | Departed)]


def append(term, index, prev_term, *terms, commit=0) -> AppendEntries:
    return AppendEntries(term, "S2", index, prev_term, tuple(map(Entry, terms)), commit)


def vote(voter, term=3) -> RequestVoteReply:
    return RequestVoteReply(term, voter, True)


def success(follower, index, term=3) -> AppendEntriesReply:
    return AppendEntriesReply(term, follower, True, index)


def snapshot(index, term) -> InstallSnapshot:
    return InstallSnapshot(3, "S2", index, term, data=DATA)


ELECTED = TIMEOUT, vote("S2"), vote("S3")
"""S1 leads term 3."""

ELECTED_AGAIN = append(4, 3, 2), TIMEOUT, vote("S2", 5), vote("S3", 5)


def sending(kind, change):
    """PlainRaft, but these fields of this kind of message differ."""

    class Changed(PlainRaft):
        def send(self, target, message):
            fields = change(self, message) if type(message) is kind else {}
            super().send(target, replace(message, **fields))

    return Changed


def without(method):
    return type("Without", (PlainRaft,), {method: lambda *_: None})


class CountsOldReplies(PlainRaft):
    def is_current_reply(self, reply):
        return self.role is Role.LEADER and reply.match_index <= self.last_index


class CountsOldRepliesSilently(CountsOldReplies):
    def start_leading(self):
        super().start_leading()
        self.on_command(None)

    def report(self):
        return replace(super().report(), next_index=None, match_index=None)


class KeepsMatchIndex(PlainRaft):
    def start_leading(self):
        known = self.match_index
        super().start_leading()
        self.match_index |= known


class KeepsConflictingLog(PlainRaft):
    def on_snapshot(self, snapshot):
        self.snapshot, self.log = snapshot, self.log[snapshot.last_included_index - self.base :]
        self.save_snapshot(snapshot, self.log)


class CommitsToEndOfLog(PlainRaft):
    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        self.commit_to(min(request.leader_commit, self.last_index))
        return reply


class StaysInTerm(PlainRaft):
    def enter_term(self, term):
        pass


class KeepsVote(PlainRaft):
    def enter_term(self, term):
        voted_for = self.voted_for
        super().enter_term(term)
        self.voted_for = voted_for
        self.save_term_and_vote(term, voted_for)


class RefusesAll(PlainRaft):
    def has(self, index, term):
        return False


UNSAFE = {
    "a reply of an earlier term raises matchIndex": (
        CountsOldReplies,
        [*ELECTED, success("S4", 3, term=2)],
        SafetyRule.MATCH_INDEX,
        ["S4", "term=2", "match_index=3", "term 3"],
    ),
    "it commits with such a reply, and reports no matchIndex": (
        CountsOldRepliesSilently,
        [*ELECTED, success("S4", 4, term=2), success("S2", 4)],
        SafetyRule.LEADER_COMMIT,
        ["commitIndex to 4", "S4 up to 0"],
    ),
    "matchIndex is beyond what the follower has": (
        mistakes.SuccessMeansWholeLog,
        [*ELECTED, success("S4", 1)],
        SafetyRule.MATCH_INDEX,
        ["S4 to 3", "match_index=1"],
    ),
    "matchIndex is kept from an earlier leadership": (
        KeepsMatchIndex,
        [*ELECTED, success("S4", 3), *ELECTED_AGAIN],
        SafetyRule.MATCH_INDEX,
        ["term 5", "matchIndex 3 for S4"],
    ),
    "entries are deleted without a conflict": (
        mistakes.AlwaysTruncates,
        [append(2, 1, 1, 1)],
        SafetyRule.DELETE_ON_CONFLICT,
        ["index 3", "prev_log_index=1"],
    ),
    "entries are accepted after a mismatch": (
        mistakes.IgnoresPrevLogTerm,
        [append(3, 3, 3, 3)],
        SafetyRule.CONSISTENCY_CHECK,
        ["prev_log_term=3", "from term 2"],
    ),
    "a conflicting entry is kept": (
        mistakes.NeverTruncates,
        [append(3, 2, 1, 3)],
        SafetyRule.TRUE_REPLY,
        ["match_index=3", "from term 2"],
    ),
    "the reply acknowledges the whole log": (
        sending(AppendEntriesReply, lambda me, _: {"match_index": me.last_index}),
        [append(3, 1, 1)],
        SafetyRule.TRUE_REPLY,
        ["match_index=3", "index 1"],
    ),
    "prevLogIndex is off by one": (
        sending(AppendEntries, lambda _, sent: {"prev_log_index": sent.prev_log_index + 1}),
        ELECTED,
        SafetyRule.TRUE_REQUEST,
        ["prev_log_index=4", "ends at index 3"],
    ),
    "prevLogTerm is that of the entry before": (
        sending(
            AppendEntries, lambda me, sent: {"prev_log_term": me.term_at(sent.prev_log_index - 1)}
        ),
        ELECTED,
        SafetyRule.TRUE_REQUEST,
        ["prev_log_term=1", "from term 2"],
    ),
    "the entries begin one too early": (
        sending(AppendEntries, lambda me, sent: {"entries": me.log[sent.prev_log_index - 1 :]}),
        ELECTED,
        SafetyRule.TRUE_REQUEST,
        ["1 entry", "follow index 3"],
    ),
    "leaderCommit is the end of the log": (
        sending(AppendEntries, lambda me, _: {"leader_commit": me.last_index}),
        ELECTED,
        SafetyRule.TRUE_REQUEST,
        ["leader_commit=3", "commitIndex is 0"],
    ),
    "lastLogTerm is the current term": (
        sending(RequestVote, lambda _, sent: {"last_log_term": sent.term}),
        [TIMEOUT],
        SafetyRule.TRUE_REQUEST,
        ["last_log_term=3", "from term 2"],
    ),
    "a vote goes to a longer log that is behind": (
        mistakes.VotesForLongerLog,
        [RequestVote(3, "S2", 9, 1)],
        SafetyRule.ELECTION_RESTRICTION,
        ["S2", "last_log_term=1", "from term 2"],
    ),
    "a vote of an earlier term is counted": (
        mistakes.CountsStaleVotes,
        [TIMEOUT, vote("S2", term=2), vote("S3")],
        SafetyRule.COUNT_VOTES,
        ["term=2", "from S2"],
    ),
    "a stale leader is accepted": (
        mistakes.FollowsStaleLeader,
        [append(1, 2, 1)],
        SafetyRule.REFUSE_EARLIER_TERM,
        ["term=1", "currentTerm is 2"],
    ),
    "entries are accepted without their term": (
        StaysInTerm,
        [append(3, 3, 2, 3)],
        SafetyRule.ADOPT_TERM,
        ["term=3", "currentTerm is 2"],
    ),
    "commitIndex goes beyond the last new entry": (
        CommitsToEndOfLog,
        [append(3, 1, 1, commit=3)],
        SafetyRule.FOLLOWER_COMMIT,
        ["commitIndex to 3", "index 1"],
    ),
    "a conflicting log is kept after a snapshot": (
        KeepsConflictingLog,
        [snapshot(2, 3)],
        SafetyRule.LOG_AFTER_SNAPSHOT,
        ["index 3", "last_included_term=3"],
    ),
    "a matching log is dropped after a snapshot": (
        mistakes.SnapshotDropsWholeLog,
        [snapshot(2, 1)],
        SafetyRule.LOG_AFTER_SNAPSHOT,
        ["index 3", "index 2"],
    ),
}


@pytest.mark.parametrize("node, inputs, rule, facts", UNSAFE.values(), ids=UNSAFE)
def test_an_unsafe_step_is_reported_with_its_rule_and_fields(node, inputs, rule, facts):
    [found] = [step for step in findings(node, *inputs) if type(step) is UnsafeStep]
    assert (found.server, found.rule, found.at_ms) == ("S1", rule, len(inputs) - 1)
    assert [fact for fact in facts if fact not in found.sentence] == [], found.sentence
    assert findings(PlainRaft, *inputs) == []


def test_stale_replies_are_blamed_only_if_they_would_make_a_majority():
    class CommitsOnOneReply(CountsOldRepliesSilently):
        def advance_commit_index(self):
            self.commit_to(self.match_index["S2"])

    for stale_index, is_blamed in (1, False), (4, True):
        inputs = *ELECTED, success("S4", stale_index, term=2), success("S2", 4)
        [found] = findings(CommitsOnOneReply, *inputs)
        assert "2 of 5" in found.sentence
        assert ("term=2" in found.sentence) == is_blamed


def test_a_repeated_snapshot_that_deletes_entries_is_named():
    class DropsLogForKnownSnapshot(PlainRaft):
        def answer_install_snapshot(self, request):
            if request.last_included_index == self.base:
                self.log = []
                self.save_entries(self.base + 1, [])
            return super().answer_install_snapshot(request)

    [found] = findings(DropsLogForKnownSnapshot, snapshot(2, 1), snapshot(2, 1))
    assert "already had a snapshot up to index 2" in found.sentence


def test_a_refusal_does_not_hide_the_stale_vote_that_was_counted():
    refusal = RequestVoteReply(3, "S4", False)
    [found] = findings(mistakes.CountsStaleVotes, TIMEOUT, vote("S2", term=2), refusal, vote("S3"))
    assert "term=2" in found.sentence


def refused(voter) -> RequestVoteReply:
    return RequestVoteReply(3, voter, False)


def test_a_refusal_is_blamed_only_if_counting_it_has_made_the_leader():
    class LeadsAtFirstReply(PlainRaft):
        def handle_request_vote_reply(self, reply):
            self.start_leading()

    class NeedsTwoVotes(PlainRaft):
        def is_majority(self, count):
            return count >= 2

    [found] = findings(mistakes.CountsRefusals, TIMEOUT, vote("S2"), refused("S3"))
    assert "vote_granted=False" in found.sentence
    assert findings(LeadsAtFirstReply, TIMEOUT, refused("S3")) == []
    assert findings(NeedsTwoVotes, TIMEOUT, refused("S3"), vote("S2")) == []


def test_a_request_of_an_earlier_term_is_not_called_a_reply():
    class RaisesMatchIndex(PlainRaft):
        def answer_request_vote(self, request):
            self.match_index[request.candidate_id] = request.last_log_index
            return super().answer_request_vote(request)

    [found] = findings(RaisesMatchIndex, *ELECTED, RequestVote(2, "S4", 3, 2))
    assert found.rule is SafetyRule.MATCH_INDEX
    assert "earlier term" not in found.sentence


REFUSAL = AppendEntriesReply(3, "S2", False, prev_log_index=3)

DEPARTURES = [
    (KeepsVote, [TIMEOUT, RequestVote(4, "S2", 3, 2)], ProgressRule.RESET_VOTE, "S1, from term 3"),
    (KeepsVote, [TIMEOUT, RequestVote(4, "S2", 3, 2)], ProgressRule.GRANT_VOTE, "S1, from term 3"),
    (StaysInTerm, [vote("S2")], ProgressRule.ADOPT_TERM, "term=3"),
    (without("on_message"), [RequestVote(3, "S2", 3, 2)], ProgressRule.ANSWER_CANDIDATE, "S2"),
    (without("on_message"), [append(2, 3, 2)], ProgressRule.ANSWER_LEADER, "S2"),
    (mistakes.StaysCandidate, [TIMEOUT, append(3, 3, 2)], ProgressRule.FOLLOW, "candidate"),
    (without("apply"), [append(2, 3, 2, commit=2)], ProgressRule.APPLY, "commitIndex 2"),
    (without("commit_to"), [append(2, 3, 2, commit=2)], ProgressRule.FOLLOWER_COMMIT, "commit=2"),
    (without("count_votes"), ELECTED, ProgressRule.LEAD, "S1, S2, S3"),
    (without("start_election"), [TIMEOUT], ProgressRule.START_ELECTION, "term 2"),
    (without("note_match"), [*ELECTED, success("S2", 3)], ProgressRule.RAISE_MATCH_INDEX, "to 3"),
    (RefusesAll, [append(2, 3, 2)], ProgressRule.ACCEPT_ENTRIES, "prev_log_term=2"),
    (mistakes.NeverGoesBack, [*ELECTED, REFUSAL], ProgressRule.LOWER_NEXT_INDEX, "nextIndex 4"),
    (mistakes.RepliesWithoutMatchIndex, [append(2, 3, 2)], ProgressRule.REPORT_MATCH, "index=0"),
    (mistakes.NoHeartbeats, ELECTED, ProgressRule.SEND_HEARTBEATS, "term 3"),
    (mistakes.FixedTimeout, [TIMEOUT, TIMEOUT], ProgressRule.RANDOM_TIMEOUT, "150 ms"),
    (mistakes.CandidateWithoutTimer, [TIMEOUT], ProgressRule.KEEP_ELECTION_TIMER, "term 3"),
    (mistakes.HeartbeatKeepsTimer, [append(2, 3, 2)], ProgressRule.RESET_ELECTION_TIMER, "S2"),
    (
        mistakes.StaleHeartbeatResetsTimer,
        [append(1, 0, 0)],
        ProgressRule.LEAVE_ELECTION_TIMER,
        "S2",
    ),
]


@pytest.mark.parametrize("node, inputs, rule, fact", DEPARTURES)
def test_a_step_that_a_correct_raft_may_take_is_only_a_departure(node, inputs, rule, fact):
    found = findings(node, *inputs)
    assert {type(step) for step in found} == {Departed}
    assert fact in next(step.sentence for step in found if step.rule is rule)
    assert findings(PlainRaft, *inputs) == []


def test_a_departure_that_repeats_is_reported_once_a_second():
    found = findings(RefusesAll, *[append(2, 3, 2)] * 1_500)
    assert [(step.at_ms, step.peer) for step in found] == [(0, "S2"), (1_000, "S2")]


class Queues(PlainRaft):
    """Handles its messages a little later, in a step of its own."""

    def on_start(self, saved):
        self.queue = []
        super().on_start(saved)

    def on_message(self, source, message):
        if not self.queue:
            self.set_timer("queue", 2)
        self.queue.append((source, message))

    def on_timer(self, name):
        if name != "queue":
            super().on_timer(name)
            return
        super().on_message(*self.queue.pop(0))
        if self.queue:
            self.set_timer("queue", 0)


class DeletesAtMismatch(PlainRaft):
    """Deletes a conflicting entry as soon as prevLogTerm shows it."""

    def answer_append_entries(self, request):
        reply, index = super().answer_append_entries(request), request.prev_log_index
        if not reply.success and request.term == self.current_term and index <= self.last_index:
            self.replace_from(index, [])
        return reply


class RewritesEntries(PlainRaft):
    """Saves its whole log again after each request, in two parts."""

    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        self.save_entries(self.base + 1, [])
        self.save_entries(self.base + 1, self.log)
        return reply


@pytest.mark.parametrize("node", [Queues, DeletesAtMismatch, RewritesEntries])
def test_other_ways_to_repair_a_log_are_safe(node):
    requests = append(3, 3, 3), append(3, 2, 1, 3, 3, commit=4), append(3, 1, 1, 1)
    inputs = [
        given
        for request in requests
        for given in ((request, TIMEOUT) if node is Queues else (request,))
    ]
    assert UnsafeStep not in map(type, findings(node, *inputs))


class Drains(Queues):
    """Handles all its waiting messages in one step."""

    def on_timer(self, name):
        super().on_timer(name)
        while name == "queue" and self.queue:
            super().on_timer(name)


LATE = {
    "acknowledges the first request of a term": (Queues, append(3, 3, 2), TIMEOUT),
    "commits for the first request of a term": (Queues, append(3, 3, 2, 3, commit=4), TIMEOUT),
    "commits and enters the next term": (
        Drains,
        append(2, 3, 2, 2, commit=4),
        RequestVote(3, "S3", 4, 2),
        TIMEOUT,
    ),
    "deletes what it appended meanwhile": (
        Queues,
        append(3, 3, 2, 3),
        append(4, 3, 2, 4),
        TIMEOUT,
        TIMEOUT,
    ),
    "leads and steps down": (Drains, *ELECTED, RequestVote(4, "S4", 3, 2), TIMEOUT),
}


@pytest.mark.parametrize("case", LATE)
def test_handling_messages_later_is_safe_when_the_term_changes(case):
    assert [step for step in findings(*LATE[case]) if type(step) is UnsafeStep] == []


def test_a_late_vote_for_the_same_candidate_in_the_next_term_is_a_new_vote():
    inputs = RequestVote(3, "S2", 3, 2), TIMEOUT, RequestVote(4, "S2", 3, 2), TIMEOUT
    assert ProgressRule.RESET_VOTE not in [step.rule for step in findings(Queues, *inputs)]


@pytest.mark.slow
def test_a_node_that_handles_its_messages_later_raises_no_alarm():
    assert hunt(node=Queues, seeds=3, cores=1, on_progress=silent) is None


def test_an_unsafe_step_is_the_first_violation_and_names_only_the_server_that_took_it():
    logs = {"S1": "1 3", "S2": "1 2"}
    cluster = Cluster(size=2, node={"S2": mistakes.IgnoresPrevLogTerm}, logs=logs)
    cluster.time_out("S1")
    cluster.run_for(200)
    first = cluster.violations[0]
    assert (first.property, first.servers) == (SafetyRule.CONSISTENCY_CHECK, ("S2",))
    assert type(cluster.trace[first.evidence[-1]]) is UnsafeStep
    assert check_trace(cluster.trace, cluster.config) == cluster.violations


def test_a_view_has_the_latest_departure_from_each_rule():
    cluster = Cluster(size=2, node={"S2": RefusesAll})
    cluster.time_out("S1")
    cluster.run_for(3_000)
    [kept] = cluster.view.servers["S2"].departures
    assert (kept.rule, kept.peer) == (ProgressRule.ACCEPT_ENTRIES, "S1")
    assert kept.at_ms > 2_000
    assert cluster.violations == ()


def test_a_hunt_can_look_for_one_rule_and_shrinks_the_run():
    wanted = SafetyRule.DELETE_ON_CONFLICT.value
    options = {"wanted": wanted, "size": 3, "cores": 1, "on_progress": silent}
    found = hunt(node=mistakes.AlwaysTruncates, **options)
    assert found.violation.property == wanted
    assert len(found.scenario.actions) < 10
    assert hunt(node=PlainRaft, seeds=1, **options) is None
