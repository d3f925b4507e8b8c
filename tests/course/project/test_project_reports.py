"""What a student with a typical mistake gets: the points, the sentence and the replay."""

import re
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from helpers.paths import ROOT

from raftcore.course import grade_project, load_raft
from raftcore.course.grading import report as report_module
from raftcore.course.project.parts import Part

CORRECT = (ROOT / "tests/solutions/student_raft.txt").read_text(encoding="utf-8")

FOLLOWER_SAVE = "self.save_entries(i, m.entries[k:])"
LEADER_SAVE = "self.save_entries(self.last_index(), [e])"
TERM_SAVE = "self.save_term_and_vote(self.current_term, self.voted_for)"
CUT = "        self.log = self.log[snapshot.last_included_index - self.base():]\n"
KEEP = "        self.snap = snapshot\n"
INSTALL_CUT = "self.log = self.log[n - self.base():] if keep else []"

NEVER_SAVES = {
    "no entries": {FOLLOWER_SAVE: "pass", LEADER_SAVE: "pass"},
    "no entries as a follower": {FOLLOWER_SAVE: "pass"},
    "no entries as a leader": {LEADER_SAVE: "pass"},
    "no term": {TERM_SAVE: "pass"},
    "no vote": {TERM_SAVE: "self.save_term_and_vote(self.current_term, None)"},
    "nothing": {FOLLOWER_SAVE: "pass", LEADER_SAVE: "pass", TERM_SAVE: "pass"},
}
SAVES_WRONGLY = {
    "from the request's start": {
        FOLLOWER_SAVE: "self.save_entries(m.prev_log_index + 1, m.entries[k:])"
    },
    "from index 0": {LEADER_SAVE: "self.save_entries(self.last_index() - 1, [e])"},
    "one entry of several": {FOLLOWER_SAVE: "self.save_entries(i, [e])"},
    "the previous term": {
        TERM_SAVE: "self.save_term_and_vote(self.current_term - 1, self.voted_for)"
    },
}
LOADS_WRONGLY = {
    "no log": {"list(saved.entries)": "[]"},
    "all but the last entry": {"list(saved.entries)": "saved.entries[:-1]"},
    "the log twice": {"list(saved.entries)": "saved.entries * 2"},
}
KEEPS_COVERED_ENTRIES = {
    "cut too late": {CUT + KEEP: KEEP + CUT},
    "not cut": {CUT: ""},
    "cut too little": {CUT: CUT.replace("self.base()", "self.base() - 1")},
    "cut only in memory": {
        CUT: f"        old = self.log\n{CUT}",
        "self.save_snapshot(snapshot, self.log)": "self.save_snapshot(snapshot, old)",
    },
    "not cut in an install": {INSTALL_CUT: "self.log = self.log if keep else []"},
}
IN_SNAPSHOTS = KEEPS_COVERED_ENTRIES | {
    "no installed snapshot": {"self.save_snapshot(self.snap, self.log)": "pass"},
    "no loaded snapshot": {"self.snap = saved.snapshot": "self.snap = None"},
    "an exception": {KEEP: "        self.snap = snapshot.index\n"},
}
MISTAKES = NEVER_SAVES | SAVES_WRONGLY | LOADS_WRONGLY | IN_SNAPSHOTS


def write_raft(folder, edits):
    text = CORRECT
    for old, new in edits.items():
        assert old in text
        text = text.replace(old, new)
    file = Path(folder, "raft.py")
    file.write_text(text, encoding="utf-8")
    return file


@cache
def report_of(mistake):
    """The report of the part on persistence, or of three scenarios of that on snapshots."""
    with TemporaryDirectory() as folder:
        node = load_raft(write_raft(folder, MISTAKES[mistake]))
    if mistake not in IN_SNAPSHOTS:
        return grade_project(node, "persistence", cores=1)
    with pytest.MonkeyPatch.context() as patch:
        scenarios = ["restart-from-snapshot", "snapshot-within-log", "install-snapshot"]
        patch.setattr(Part, "scenarios", scenarios)
        return grade_project(node, "snapshots", cores=1)


@pytest.mark.parametrize("mistake", NEVER_SAVES)
def test_a_raft_that_never_saves_scores_no_more_than_one_that_saves_wrongly(mistake):
    assert report_of(mistake).points <= min(report_of(slip).points for slip in SAVES_WRONGLY)


@pytest.mark.parametrize("mistake", [*LOADS_WRONGLY, "no loaded snapshot"])
def test_a_log_that_is_loaded_wrongly_is_not_called_saved_wrongly(mistake):
    report = report_of(mistake)
    assert "start from what it has saved" in report.first_difference
    assert "saved wrongly" not in str(report)
    assert report.criteria[-1].points == 0


@pytest.mark.parametrize(
    "mistake", [*NEVER_SAVES, *SAVES_WRONGLY, *LOADS_WRONGLY, "no loaded snapshot"]
)
def test_a_raft_that_forgets_in_a_restart_is_told_that_this_is_unsafe(mistake):
    """Figure 2: the term, the vote and the log must survive a restart."""
    report = report_of(mistake)
    safety = report.criteria[-1]
    assert (safety.points, safety.text) == (0, report.first_difference)


@pytest.mark.parametrize("mistake", KEEPS_COVERED_ENTRIES)
def test_entries_that_a_snapshot_covers_are_blamed_on_the_snapshot(mistake):
    assert re.search("entries that follow (it|the snapshot)", report_of(mistake).first_difference)


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_report_has_no_internal_fields_raw_bytes_or_unrounded_times(mistake):
    report = report_of(mistake)
    assert report.first_difference
    assert not re.findall(r"sequence_num|session_id|at_ms|extra|learners|\\x|\.\d\d", str(report))


@pytest.mark.parametrize("mistake", MISTAKES)
def test_the_replay_shows_what_the_report_says(mistake):
    report = report_of(mistake)
    assert report.first_difference.endswith(f": {report.counterexample.diagnosis}")


def test_a_replay_says_that_the_file_has_changed_since(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(Part, "scenarios", ["restarts"])
    monkeypatch.setattr(report_module, "viewer", lambda _: lambda _run, _path: None)
    file = write_raft(tmp_path, NEVER_SAVES["nothing"])
    report = grade_project(load_raft(file), "persistence", cores=1)
    report.to_html("replay.html")
    assert not capsys.readouterr().out

    write_raft(tmp_path, {})
    report.to_html("replay.html")
    assert "raft.py has changed" in capsys.readouterr().out


@pytest.mark.slow
def test_an_endless_loop_is_reported_with_the_line_of_the_loop(tmp_path):
    start = "    def on_timer(self, name):\n"
    helper = "    def helper(self):\n        return sum(range(300_000))\n\n"
    loop = "        while True: self.helper()\n"
    file = write_raft(tmp_path, {start: helper + start + loop})
    line = file.read_text(encoding="utf-8").splitlines(keepends=True).index(loop) + 1
    assert f"line {line}" in grade_project(load_raft(file), "elections", cores=1).first_difference
