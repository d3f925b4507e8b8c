"""Rafts in the interface of MIT's course run as they are, and their mistakes are explained."""

import gc
from pathlib import Path

import pytest
from helpers import article_raft as mistakes
from helpers.article_raft import ARTICLE, changed_article
from helpers.needs import needs_go
from helpers.samples import sample

from raftcore import Cluster, ConfigError, RuleError
from raftcore.cli.main import main
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.script import Script
from raftcore.nodes import MitRaft
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.messages import Opaque
from raftcore.vocabulary.step_rules import SafetyRule

ELECTED = 'log.Printf("elected in term %d", rn.currentTerm)'


def with_go(test):
    return pytest.mark.slow(needs_go(test))


def failures(node: MitRaft, *only: str, **options) -> list[ScenarioResult]:
    results = check_node(node, only, min_size=3, cores=1, on_progress=bool, **options)
    return [result for result in results if result.failed]


def place_of(text: str, file: Path) -> str:
    return f"{file}:{file.read_text().partition(text)[0].count(chr(10)) + 1}"


def error_of(node: MitRaft) -> str:
    with (
        Cluster(size=3, node=node) as cluster,
        pytest.raises(RuleError) as raised,
    ):
        cluster.run_for(5_000)
    return str(raised.value)


@pytest.fixture(scope="module")
def article() -> MitRaft:
    return MitRaft(ARTICLE)


@with_go
def test_the_articles_raft_passes(article: MitRaft):
    only = "same-replay", "crashing-leaders", "compaction", "snapshot-over-conflict", "random"
    assert failures(article, *only, runs=1) == []


@with_go
def test_go_vet_finds_nothing(article: MitRaft):
    article.run_go("vet")


@with_go
def test_messages_are_readable_and_prints_have_their_moment(article: MitRaft):
    with Cluster(size=3, node=article) as cluster:
        leader = cluster.run_until_elected()
        [printed] = cluster.recording.printed.itertuples()
        assert (printed.server, printed.at_ms) == (leader, cluster.now_ms)
        cluster.client("C1").set("x", 1)
        sent = [getattr(event, "message", None) for event in cluster.trace]
    shown = [
        (each.label, each.term, each.body.get("Entries")) for each in sent if type(each) is Opaque
    ]
    assert {("RequestVote reply", 1, None), ("AppendEntries", 1, "1 entry")} <= set(shown)


@with_go
def test_the_older_layout_with_a_helper_that_writes_files(tmp_path):
    package, helper = tmp_path / "src/raft", tmp_path / "src/notes"
    text = (ARTICLE / "raft1/raft.go").read_text().replace(ELECTED, "notes.Write()")
    for old, new in {
        '"6.5840/raftapi"': '"../notes"',
        '"6.5840/tester1"': "",
        '"log"': "",
        "6.5840/": "../",
        "raftapi.Raft": "*RaftNode",
        "raftapi.": "",
        "tester.": "",
        "\t\t\tgo func": "peer := peer; go func",  # without a go.mod, loops share their variables
    }.items():
        text = text.replace(old, new)
    files = {
        package / "raft.go": text,
        package / "api.go": (ARTICLE / "raftapi/api.go").read_text().replace("raftapi", "raft"),
        package / "config.go": "the course's tester",
        package / "persister.go": "the course's persister",
        helper / "notes.go": """package notes
import ("crypto/rand"; "fmt"; "os")
func Write() { fmt.Println(rand.Text(), os.WriteFile("raft.log", nil, 0o600)) }""",
    }
    for file, content in files.items():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content)
    node = MitRaft(tmp_path)
    assert failures(node, "same-replay", "restart-from-snapshot") == []
    assert {file: file.read_text() for file in tmp_path.rglob("*.*")} == files
    folder = node.folder
    assert (folder / "raft.log").exists()
    del node
    gc.collect()
    assert not folder.exists()


@with_go
@pytest.mark.parametrize(
    "mistake, scenario",
    [
        (mistakes.MISREADS_REPLIES, "unreliable-agreement"),
        (mistakes.COUNTS_FROM_TWO_BASES, "agreement"),
    ],
)
def test_the_articles_harmful_mistakes_are_caught(tmp_path, mistake, scenario: str):
    assert failures(MitRaft(changed_article(tmp_path, mistake)), scenario, shrink=False)


@with_go
def test_the_articles_other_mistakes_change_no_outcome(tmp_path):
    """docs/use/article_names.md says why."""
    changes = (
        mistakes.CLEARS_ITS_VOTE | mistakes.LOWERS_COMMIT_INDEX | mistakes.REPLIES_WITH_OLD_TERM
    )
    node = MitRaft(changed_article(tmp_path, changes))
    assert failures(node, "overtaken-messages") == []


@with_go
def test_the_command_shows_a_panic_with_its_line_and_a_replay(tmp_path, capsys):
    file = changed_article(tmp_path, {ELECTED: 'print("no newline"); log.Print(rn.log[7])'})
    pages = tmp_path / "pages"
    assert main(["test", f"--mit={file}", "--only=3A", "--cores=1", f"--pages={pages}"]) == 1
    output, early = capsys.readouterr()
    for text in output, early:
        assert "index out of range [7]" in text
        assert place_of("rn.log[7]", file) in text
    assert "fewer than 3 servers" in output
    assert list(pages.glob("*.html"))


@with_go
def test_an_edit_is_built_and_a_compile_error_has_the_students_path(tmp_path):
    file = changed_article(tmp_path, mistakes.MISTAKES["applies-under-the-lock"])
    file.with_name(".#raft.go").symlink_to("me@host.123")  # how Emacs marks unsaved changes
    assert failures(MitRaft(file.parent), "agreement") == []  # harmless without snapshots
    changed_article(tmp_path, {ELECTED: "log.Print(tpyo)"})
    with pytest.raises(RuleError, match=f"{place_of('tpyo', file)}:.*undefined: tpyo"):
        MitRaft(file.parent)


@with_go
def test_the_term_does_not_fall_while_make_waits_after_a_restart(tmp_path):
    file = changed_article(
        tmp_path, {"\treturn rn\n": "time.Sleep(heartbeatInterval); return rn\n"}
    )
    assert failures(MitRaft(file), "restarts", shrink=False) == []


@with_go
@pytest.mark.parametrize(
    "mistake, only, named",
    sample(
        [
            ("applies-under-the-lock", "3D", "deadlock: Snapshot"),
            ("applies-in-make", "restart-from-snapshot", "deadlock: Make"),
            ("snapshot-overtakes-entries", "install-snapshot", "applied index"),
            ("saved-log-not-trimmed", "compaction", "bytes"),
            ("no-fast-backup", "crashing-leaders", "nextIndex"),
            ("goroutine-for-each-entry", "agreement", "applied index"),
            ("role-not-checked-again", "deposed-leader", SafetyRule.TRUE_REQUEST),
        ],
        every=2,
    ),
)
def test_what_fails_in_the_course_fails_here(tmp_path, mistake: str, only: str, named: str):
    node = MitRaft(changed_article(tmp_path, mistakes.MISTAKES[mistake]))
    failed, *_ = failures(node, only, shrink=False)
    assert named in failed.sentence
    assert '"clock"' not in failed.sentence


@with_go
def test_a_raft_may_poll_and_each_sleep_takes_a_little_more_than_its_time(tmp_path):
    poll = """rn.mu.Unlock()
        start := time.Now()
        for range 100 { time.Sleep(time.Millisecond) }
        if extra := time.Since(start) - 100*time.Millisecond; extra <= 0 || extra > 5e7 {
            panic(extra)
        }
        rn.mu.Lock()"""
    node = MitRaft(changed_article(tmp_path, {"rn.canApply.Wait()": poll}))
    assert failures(node, "idle-messages", "agreement", shrink=False) == []


@with_go
def test_lost_calls_fail_at_different_times_and_annotations_are_printed(tmp_path):
    call = 'ok := rn.peers[peer].Call("Raft."+method, args, reply)'
    timed = f'start := time.Now(); {call}; tester.AnnotateInfo("took", time.Since(start).String())'
    with Cluster(size=3, node=MitRaft(changed_article(tmp_path, {call: timed}))) as cluster:
        cluster.partition(["S1"], ["S2"], ["S3"])
        cluster.run_for(5_000)
        waits = {round(float(text.split()[-1][:-1]), 2) for text in cluster.recording.printed.text}
    assert len(waits) > 5
    assert min(waits) >= 10


@with_go
def test_only_a_changed_persister_gets_a_warning(tmp_path, recwarn):
    file, persister = changed_article(tmp_path, {}), tmp_path / "tester1/persister.go"
    persister.parent.mkdir()
    code = "type Persister struct {}\nfunc (ps *Persister) Save(state, snapshot []byte) {\n%s\n}"
    persister.write_text(code % "ps.snapshot = snapshot")
    MitRaft(file)
    assert not recwarn
    persister.write_text(code % "if snapshot != nil { ps.snapshot = snapshot }")
    with pytest.warns(UserWarning, match=str(persister)):
        MitRaft(file)


@with_go
def test_a_new_leader_without_a_no_op_gets_a_command_before_it_must_apply(article: MitRaft):
    with Cluster(size=3, node=article) as cluster:
        script = Script(cluster, Rulebook.of(None, article), ())
        script.commit()
        script.reboot(*script.servers)
        script.expect_applied()
        assert all(server.last_applied >= 2 for server in cluster.servers.values())


@with_go
def test_a_busy_loop_is_named(tmp_path):
    file = changed_article(tmp_path, {ELECTED: "for rn.state != Leader { log.Flags() }"})
    node = MitRaft(file)
    node.timeout_s = 2
    assert place_of("log.Flags()", file) in error_of(node)


@with_go
def test_panics_at_different_lines_are_different_failures(tmp_path):
    panics = {
        "var saved savedState\n": "var saved savedState; log.Print(saved.Log[3])\n",
        "if index > rn.firstIndex {": "if index/rn.firstIndex > 0 {",
    }
    node = MitRaft(changed_article(tmp_path, panics))
    assert [one.like for one in failures(node, "restarts", "compaction", shrink=False)] == ["", ""]


@with_go
def test_a_deadlock_is_named(tmp_path):
    file = changed_article(tmp_path, {ELECTED: 'log.Print("mine"); log.Print(rn.GetState())'})
    with Cluster(size=3, node=MitRaft(file)) as cluster:
        with pytest.raises(RuleError, match="deadlock") as raised:
            cluster.run_for(5_000)
        printed = list(cluster.recording.printed.text)
    place = place_of("log.Print(rn.GetState())", file).removeprefix(f"{tmp_path}/")
    assert place in str(raised.value)
    assert str(tmp_path) not in str(raised.value)
    assert "mine" in printed
    assert not any("goroutine" in line for line in printed)


@pytest.mark.parametrize("name", ["", "missing", "notes.txt"])
def test_a_wrong_path_is_refused(tmp_path, name: str):
    (tmp_path / "notes.txt").touch()
    with pytest.raises(ConfigError, match="raft1"):
        MitRaft(tmp_path / name)


def test_without_go_it_says_what_to_install(monkeypatch):
    monkeypatch.setenv("PATH", "")
    with pytest.raises(RuleError, match="Install Go"):
        MitRaft(ARTICLE)
