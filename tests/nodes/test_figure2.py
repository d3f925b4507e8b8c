"""The lab recognises Figure 2 in a Raft for MIT's course, and a guess never fails that Raft."""

import pytest
from helpers.article_raft import ARTICLE, MISTAKES, changed_article
from helpers.needs import needs_go
from helpers.samples import sample

from raftcore import Cluster
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.suite import rules_of
from raftcore.fuzz.reports.run_statistics import RunStatistics
from raftcore.fuzz.runner import run_seed
from raftcore.nodes import MitRaft
from raftcore.nodes.figure2.needs import Fields, checked_rules
from raftcore.texts.events import event_text
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.step_rules import (
    OBSERVABLE_RULES,
    VOTE_ONCE,
    SafetyRule,
    observed_rules_text,
)
from widgets.page.html_export import page_html
from widgets.views.event_feed.line_kinds import HEARTBEATS, LineKinds
from widgets.views.log.log_grid import log_state


def with_go(test):
    return pytest.mark.slow(needs_go(test))


def result_of(node: MitRaft, scenario: str) -> ScenarioResult:
    [result] = check_node(node, scenario, min_size=3, cores=1, on_progress=bool, shrink=False)
    return result


@with_go
def test_the_lab_shows_entries_that_are_not_applied_and_folds_heartbeats():
    with Cluster(size=3, node=MitRaft(ARTICLE)) as cluster:
        leader = cluster.run_until_elected()
        cluster.client("C1").set("x", 1)
        cluster.run_for(1_000)
        cluster.partition({leader})
        cluster.submit("SET y 2", through=leader)
        cluster.run_for(100)
        cluster.crash(leader)
        cluster.restart(leader)
        cluster.run_for(10)
        rows = {row["id"]: row["last"] for row in log_state(cluster.view, None)["servers"]}
        sent = [event for event in cluster.trace if type(event) is ev.MessageSent]
    assert rows == dict.fromkeys(rows, 2) | {leader: 3}
    assert any("AppendEntries SET x" in event_text(event) for event in sent)
    assert list(map(LineKinds().of, sent)).count(HEARTBEATS) > len(sent) / 2


@with_go
@pytest.mark.parametrize(
    "mistake, scenario, named",
    [
        ("vote-not-saved", "crashes-after-votes", "Vote Once"),
        ("old-votes-count", "late-votes", SafetyRule.COUNT_VOTES),
        ("always-truncates", "overtaken-messages", SafetyRule.DELETE_ON_CONFLICT),
        ("figure-8", "figure-8", "(Figure 8)"),
        ("follower-log-not-saved", "agreement", SafetyRule.TRUE_REPLY),
        ("start-does-not-save", "agreement", SafetyRule.LEADER_COMMIT),
    ],
)
def test_a_failure_names_the_wrong_step(tmp_path, mistake: str, scenario: str, named: str):
    node = MitRaft(changed_article(tmp_path, MISTAKES[mistake]))
    assert named in result_of(node, scenario).sentence


@with_go
def test_a_kept_conflict_is_named_with_the_students_own_fields(tmp_path):
    node = MitRaft(
        changed_article(tmp_path, {"rn.entry(index).Term != entry.Term": "entry.Term < 0"})
    )
    sentence = result_of(node, "divergent-logs").sentence
    assert SafetyRule.TRUE_REPLY in sentence
    assert "PrevLogIndex=" in sentence
    assert "match_index" not in sentence


SAVES_ITS_COMMIT_INDEX = {
    "FirstIndex int\n": "FirstIndex, Commit int\n",
    "rn.firstIndex, rn.log}": "rn.firstIndex, rn.commitIndex, rn.log}",
    "= rn.firstIndex, rn.firstIndex": "= saved.Commit, rn.firstIndex",
}
SAVES_AFTER_SENDING = MISTAKES["start-does-not-save"] | {
    "rn.commitIndex = onMajority": "rn.persist(); rn.commitIndex = onMajority"
}
ANSWERS_LATE = {
    "reply *AppendEntriesReply) {": "reply *AppendEntriesReply) { time.Sleep(time.Millisecond)"
}
SENDS_THE_NEXT_INDEX = {
    "rn.me, previous, rn.entry": "rn.me, previous + 1, rn.entry",
    "reply *AppendEntriesReply) {": "reply *AppendEntriesReply) { args.PrevLogIndex--",
    "(peer, args.PrevLogIndex+len": "(peer, previous+len",
}


@with_go
@pytest.mark.parametrize(
    "changes, is_recognised",
    [
        (SAVES_ITS_COMMIT_INDEX, True),
        (SAVES_AFTER_SENDING, True),
        (ANSWERS_LATE, True),
        (SENDS_THE_NEXT_INDEX, False),
    ],
)
def test_an_unusual_but_correct_raft_passes(tmp_path, changes, is_recognised: bool):
    node = MitRaft(changed_article(tmp_path, changes))
    assert (not node.recognition.problem) == is_recognised
    assert result_of(node, "restarts").passed


def test_every_observable_rule_says_which_fields_it_needs():
    assert checked_rules(Fields.NONE) == OBSERVABLE_RULES
    assert checked_rules(Fields.ALL) == ()


def with_odd_name(folder, field: str, changes) -> MitRaft:
    file = changed_article(folder, changes)
    file.write_text(file.read_text().replace(field, "Odd"))
    return MitRaft(file)


TRUNCATES = "always-truncates", "overtaken-messages", SafetyRule.DELETE_ON_CONFLICT
COUNTS_OLD_VOTES = "old-votes-count", "late-votes", SafetyRule.COUNT_VOTES


@with_go
@pytest.mark.parametrize(
    "field, lost, still_found",
    sample(
        [
            ("LastIncludedIndex", SafetyRule.LOG_AFTER_SNAPSHOT, TRUNCATES),
            ("LastLogTerm", SafetyRule.ELECTION_RESTRICTION, COUNTS_OLD_VOTES),
            ("VoteGranted", VOTE_ONCE, TRUNCATES),
            ("LeaderCommit", SafetyRule.FOLLOWER_COMMIT, TRUNCATES),
            ("Success", SafetyRule.LEADER_COMMIT, TRUNCATES),
            ("PrevLogTerm", SafetyRule.CONSISTENCY_CHECK, COUNTS_OLD_VOTES),
        ],
        every=3,
    ),
)
def test_an_odd_field_turns_off_only_the_checks_that_need_it(tmp_path, field, lost, still_found):
    correct = with_odd_name(tmp_path, field, {})
    assert lost not in correct.recognition.checked_rules
    assert result_of(correct, "late-snapshot-replies").passed
    mistake, scenario, rule = still_found
    wrong = with_odd_name(tmp_path, field, MISTAKES[mistake])
    assert result_of(wrong, scenario).found.violation.property == rule


WORKS_IN_MORE_GOROUTINES = {
    "\t\t\t\trn.becomeLeader()": """go func() {
        rn.mu.Lock()
        defer rn.mu.Unlock()
        if rn.state == Candidate && rn.currentTerm == args.Term { rn.becomeLeader() }
    }()""",
    "reply *AppendEntriesReply) {": """reply *AppendEntriesReply) {
        done := make(chan bool)
        go func() { rn.appendEntries(args, reply); done <- true }()
        <-done
    }
    func (rn *RaftNode) appendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {""",
    "\t\t}\n\t\trn.mu.Unlock()\n\t}": "}; go rn.mu.Unlock() }",
}


@with_go
def test_delayed_goroutines_repeat_and_neither_end_the_checks_nor_cause_findings(tmp_path):
    node = MitRaft(changed_article(tmp_path, WORKS_IN_MORE_GOROUTINES))
    assert not node.recognition.problem

    def run() -> list[ev.Event]:
        with Cluster(size=3, node=node) as cluster:
            for _ in range(30):
                cluster.client("C1").set("x", 1)
                cluster.partition({cluster.leader})
                cluster.run_for(500)
                cluster.heal()
            return list(cluster.trace)

    trace = run()
    assert trace == run()
    assert not {ev.RecognitionEnded, ev.Departed, ev.UnsafeStep} & set(map(type, trace))


@with_go
def test_the_page_and_the_terminal_list_the_same_checks(tmp_path):
    node = with_odd_name(tmp_path, "LastIncludedIndex", {})
    with Cluster(size=3, node=node) as cluster:
        cluster.run_until_elected()
        page = page_html(cluster)
    listed = observed_rules_text(node.recognition.checked_rules)
    assert listed in str(node.recognition)
    assert listed in page
    assert VOTE_ONCE not in page.replace(listed, "")


@with_go
def test_the_summary_of_a_hunt_lists_the_same_checks(tmp_path):
    node = with_odd_name(tmp_path, "LastIncludedIndex", {})
    rules = rules_of(node)
    counts = RunStatistics(rules.known)
    counts.add(0, run_seed(0, rules, size=3))
    listed = observed_rules_text(node.recognition.checked_rules)
    assert listed in counts.summary(None)
    assert VOTE_ONCE not in counts.summary(None).replace(listed, "")
    assert "no violation" in counts.summary(VOTE_ONCE)
    assert "no violation" in counts.summary(SafetyRule.COUNT_VOTES)
    assert "not checked" in counts.summary(SafetyRule.LOG_AFTER_SNAPSHOT)
