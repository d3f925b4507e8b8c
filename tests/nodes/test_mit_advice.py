"""A report on a Raft for MIT's course names a cause only if the run shows it."""

import re
from pathlib import Path

import pytest
from helpers.article_raft import MISTAKES, Changes, changed_article
from helpers.mentions import Mentions
from helpers.needs import needs_go

from raftcore.conformance import check_node, script
from raftcore.errors import RuleError
from raftcore.nodes import MitRaft
from raftcore.vocabulary.step_rules import SafetyRule

pytestmark = [pytest.mark.slow, needs_go]

CALL = 'ok := rn.peers[peer].Call("Raft."+method, args, reply)'
LOCK = "\n\trn.mu.Lock()\n\tdefer rn.mu.Unlock()\n"
ELECTED = "rn.matchIndex = make([]int, len(rn.peers))\n"

WAITS_50_MS = {
    CALL: """done, ok := make(chan bool, 1), false
        fresh := reflect.New(reflect.TypeOf(reply).Elem())
        go func() { done <- rn.peers[peer].Call("Raft."+method, args, fresh.Interface()) }()
        select {
        case ok = <-done:
            reflect.ValueOf(reply).Elem().Set(fresh.Elem())
        case <-time.After(50 * time.Millisecond):
        }""",
    '"slices"': '"reflect"; "slices"',
}
LEAKS_ITS_LOCK = {
    f"*InstallSnapshotReply) {{{LOCK}": "*InstallSnapshotReply) {\nrn.mu.Lock() // here\n",
    "args.Data\n\trn.persist()": "args.Data; rn.persist(); rn.mu.Unlock()",
}
LEAKS_A_READ_LOCK = {
    "sync.Mutex": "sync.RWMutex",
    "*AppendEntriesReply) {": "*AppendEntriesReply) {\ndefer func() { rn.mu.RLock() }() // here",
}
LEADER_KEEPS_ITS_LOCK = {
    ELECTED: f"""{ELECTED}go func() {{
        time.Sleep(2 * time.Second)
        rn.mu.Lock() // here
        time.Sleep(2 * time.Second)
        rn.mu.Unlock()
    }}()
    """
}
APPLIES_OLD_SNAPSHOTS = {
    "index <= max(rn.commitIndex, rn.firstIndex) {": "index <= rn.firstIndex {",
    "rn.commitIndex, rn.snapshot = index, index, args.Data\n\trn.persist()": """
        rn.snapshot = index, args.Data
        rn.commitIndex, rn.lastApplied = max(rn.commitIndex, index), max(rn.lastApplied, index)
        rn.persist()
        rn.mu.Unlock()
        rn.applyCh <- raftapi.ApplyMsg{SnapshotValid: true, Snapshot: args.Data,
            SnapshotIndex: index, SnapshotTerm: args.LastIncludedTerm}
        rn.mu.Lock()""",
}


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 4_000)


def report(folder: Path, changes: Changes, scenario: str) -> str:
    node = MitRaft(changed_article(folder, changes))
    assert not node.recognition.course_notes
    [result] = check_node(node, scenario, shrink=False, cores=1, on_progress=bool)
    assert result.failed
    return result.sentence


def test_a_short_timeout_for_calls_is_explained_by_the_slower_network(tmp_path):
    sentence = report(tmp_path, WAITS_50_MS, "first-election")
    assert sentence == Mentions("Likely … network … round trip … 60 to 120 ms")


def test_the_network_is_not_blamed_for_what_also_fails_on_a_fast_one(tmp_path):
    changes = {"votes > len(rn.peers)/2": "votes > len(rn.peers)"}
    sentence = report(tmp_path, changes, "first-election")
    assert "VoteGranted=True" in sentence
    assert "network" not in sentence


@pytest.mark.parametrize(
    "changes, scenario, facts",
    [
        (LEAKS_ITS_LOCK, "install-snapshot", "deadlock … InstallSnapshot … {} … ended"),
        (LEAKS_A_READ_LOCK, "agreement", "AppendEntries … {} … ended"),
        (LEADER_KEEPS_ITS_LOCK, "first-election", "Likely … {} … sleep … stopped following"),
    ],
)
def test_the_line_that_took_the_lock_is_named(tmp_path, changes, scenario: str, facts: str):
    sentence = report(tmp_path, changes, scenario)
    before, _, _ = (tmp_path / "raft1/raft.go").read_text().partition("// here")
    assert sentence == Mentions(facts.format(f"raft.go:{len(before.splitlines())}"))


def test_an_old_snapshot_is_named_without_an_unrelated_message(tmp_path):
    sentence = report(tmp_path, APPLIES_OLD_SNAPSHOTS, "overtaken-snapshot")
    assert sentence == Mentions("applied index … snapshot … back from index")
    assert "AppendEntries" not in sentence


def test_a_failure_in_snapshot_names_the_call_instead_of_its_bytes(tmp_path):
    changes = {"if index > rn.firstIndex {": 'if index > 40 { panic("too far") } else {'}
    sentence = report(tmp_path, changes, "install-snapshot")
    assert sentence == Mentions("too far … Snapshot(")
    assert '"data"' not in sentence


def test_a_second_vote_is_blamed_on_the_disk_only_after_a_restart(tmp_path):
    assert "survive a crash" in report(tmp_path, MISTAKES["vote-not-saved"], "crashes-after-votes")
    always_free = {"isFree := ": "isFree := rn.state == Follower || "}
    sentence = report(tmp_path, always_free, "rival-candidates")
    assert "Vote Once" in sentence
    assert "crash" not in sentence


def test_a_late_reply_to_a_snapshot_reaches_the_leader(tmp_path):
    changes = {
        "rn.acknowledge(peer, args.LastIncludedIndex)": "rn.acknowledge(peer, rn.firstIndex)"
    }
    assert report(tmp_path, changes, "late-snapshot-replies")


@pytest.mark.parametrize(
    "changes, facts",
    [
        (
            {ELECTED: ELECTED + "rn.log = append(rn.log, LogEntry{Term: rn.currentTerm})\n"},
            "no-op … index 2 … course",
        ),
        ({"400 * time.Millisecond": "6 * time.Second"}, "election … course … 5 s"),
    ],
)
def test_what_only_the_course_rejects_gets_a_note(tmp_path, changes, facts: str):
    node = MitRaft(changed_article(tmp_path, changes))
    assert str(node.recognition) == Mentions(facts)
    said: list[str] = []
    check_node(node, "first-election", shrink=False, cores=1, on_progress=said.append)
    assert said[-1] == Mentions(facts)


def test_the_quoted_messages_are_those_of_the_server_that_is_behind(tmp_path):
    never_wakes = {"len(args.Entries)))\n\t\trn.canApply.Signal()": "len(args.Entries)))"}
    for scenario in "agreement", "divergent-logs":
        sentence = report(tmp_path, never_wakes, scenario)
        [behind] = re.findall(r"(S\d) has not caught up", sentence)
        assert f"sent {behind} AppendEntries(" in sentence


def test_two_leaders_of_a_term_are_each_shown_with_their_last_vote(tmp_path):
    file = changed_article(tmp_path, MISTAKES["old-votes-count"])
    file.write_text(re.sub(r"\bTerm\b", "Epoch", file.read_text()))  # so steps are not checked
    [result] = check_node(MitRaft(file), "late-votes", shrink=False, cores=1, on_progress=bool)
    [(*leaders, term)] = re.findall(r"(S\d) and (S\d) both .*? term (\d+)", result.sentence)
    votes = dict(re.findall(r"(S\d) had \w+ received .*?Epoch=(\d+)", result.sentence))
    assert list(votes) == leaders
    assert min(map(int, votes.values())) < int(term)


def test_an_empty_snapshot_is_reported_with_its_sender(tmp_path):
    changes = {
        "saved.FirstIndex, rn.persister.ReadSnapshot()": "saved.FirstIndex, nil",
    }
    sentence = report(tmp_path, changes, "vote-after-snapshot")
    [(receiver, sender)] = re.findall(r"(S\d): .* 0 bytes .* (S\d) .* InstallSnapshot\(", sentence)
    assert sender != receiver
    assert "ReadSnapshot" in sentence
    assert "panicked" not in sentence
    assert "{" not in sentence


TRIMS = "rn.log, rn.firstIndex, rn.snapshot = rn.entriesFrom(index), index, snapshot"
TRIMS_FIRST = """rn.log, rn.firstIndex = rn.entriesFrom(index), index
    defer func() { rn.snapshot = snapshot }()"""


def test_a_trimmed_log_that_is_saved_with_the_old_snapshot_is_named(tmp_path):
    node = MitRaft(changed_article(tmp_path, {TRIMS: TRIMS_FIRST}))
    only = "compaction", "install-snapshot", "vote-after-snapshot"
    results = check_node(node, only, shrink=False, cores=1, on_progress=bool)
    found = [result.found and result.found.violation.property for result in results]
    assert found == [SafetyRule.LOG_AFTER_SNAPSHOT] * 3
    for result in results:
        assert result.sentence == Mentions("up to index … no snapshot … covers")
        assert "AppendEntries" not in result.sentence
    assert [bool(result.like) for result in results] == [False, True, True]


def test_a_mistake_in_snapshots_leaves_the_other_steps_checked(tmp_path):
    changes = {"index, index, args.Data": "index, index, nil"}
    sentence = report(tmp_path, changes | MISTAKES["always-truncates"], "overtaken-messages")
    assert SafetyRule.DELETE_ON_CONFLICT in sentence


def test_sleeping_with_the_lock_is_not_called_a_pre_vote(tmp_path):
    changes = {
        CALL: f"""if method == "RequestVote" {{
            go func() {{ {LOCK} time.Sleep(20 * time.Millisecond) }}()
        }}
        {CALL}"""
    }
    problem = MitRaft(changed_article(tmp_path, changes)).recognition.problem
    assert "pre-vote" not in problem
    assert "lock" in problem


@pytest.mark.parametrize("package", ["github.com/sasha-s/go-deadlock", "6.5840/missing"])
def test_a_package_that_the_lab_lacks_is_named_without_advice_to_download_it(tmp_path, package):
    file = changed_article(tmp_path, {'"slices"': f'"slices"; _ "{package}"'})
    with pytest.raises(RuleError) as raised:
        MitRaft(file)
    assert "go get" not in str(raised.value)
    assert str(raised.value) == Mentions(f"{file} … {package} … standard library")


def test_two_mistakes_that_violate_one_property_get_a_report_each(tmp_path):
    changes = APPLIES_OLD_SNAPSHOTS | {"= rn.firstIndex, rn.firstIndex": "= 0, rn.firstIndex+1"}
    node = MitRaft(changed_article(tmp_path, changes))
    only = "overtaken-snapshot", "vote-after-snapshot"
    first, second = check_node(node, only, shrink=False, cores=1, on_progress=bool)
    assert first.found.violation.property == second.found.violation.property
    assert not second.like, (first.sentence, second.sentence)
