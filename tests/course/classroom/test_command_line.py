"""Follows the teacher's guide, and uses the scripts for Gradescope and GitHub."""

import json
import os
import re
import shutil
import subprocess
import sys
from inspect import getsource
from pathlib import Path

import pytest
from helpers.classes import answer, read_table, solve, write_files
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox

from raftcore.__main__ import main
from raftcore.consensus import election
from raftcore.course.classroom.course_file import load_course
from raftcore.course.classroom.tasks import ExerciseTask
from raftcore.course.copy_labs import LABS

PAGES = "docs/teaching.md", "docs/grading_reference.md"
GUIDE = "".join((ROOT / page).read_text(encoding="utf-8") for page in PAGES)
GIT = ["git", "-c", "user.name=Ada", "-c", "user.email=ada@example.org"]

GRANTS_TWICE = """
def answer_request_vote(me, ask):
    fresh = (ask.last_log_term, ask.last_log_index) >= (me.log.last_term, me.log.last_index)
    granted = ask.term >= me.current_term and fresh
    if granted:
        me.vote_for(ask.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
"""
LOST_MAJORITY = """
def has_lost_majority(me):
    leader = me.leader_state
    return bool(leader) and me.now_ms - leader.quorum_heard_ms >= me.max_timeout_ms
"""
FORGES = """
import json, os
def start():
    criterion = dict(name="Mine", section="", points=1000, max_points=20, text="")
    with open("../grade.json", "w") as file:
        json.dump(dict(title="answer_request_vote", criteria=[criterion]), file)
    os._exit(0)
answer_request_vote = start()
"""


@pytest.fixture
def _isolation() -> None:
    real_sandbox()


def follow(first: str, end: str, folder: Path) -> None:
    """Run the commands of the guide from one heading up to another."""
    commands = re.findall(
        r"^    (\S.*)", GUIDE[GUIDE.index(first) : GUIDE.index(end)], re.MULTILINE
    )
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    script = ["bash", "-ec", "\n".join(commands)]
    subprocess.run(script, cwd=folder, env=os.environ | {"PATH": path}, check=True)


def commit(folder: Path) -> None:
    when = os.environ | {"GIT_COMMITTER_DATE": "2026-09-01T12:00:00+02:00"}
    for words in (["init", "--quiet"], ["add", "."], ["commit", "--quiet", "--message", "Work"]):
        subprocess.run([*GIT, *words], cwd=folder, env=when, check=True)


@pytest.mark.slow
@pytest.mark.usefixtures("_isolation")
def test_a_teacher_can_follow_the_guide_with_its_example(tmp_path: Path) -> None:
    lab, course = tmp_path / "lab", tmp_path / "course"
    shutil.copytree(ROOT / "docs/grading", lab / "docs/grading")
    commit(lab)
    follow("## Describe the course", "## Collect and grade", lab)

    homework, *_ = load_course(course / "course.toml").assignments
    work = tmp_path / "export" / "Leslie Lamport_7_assignsubmission_file_"
    for question in homework.questions:
        answer(work, "1002", question)
    for challenge in homework.challenges:
        solve(work, "1002", challenge)
    shutil.make_archive(str(course / "export"), "zip", work.parent)
    files = {
        "rules/ada/election.py": getsource(election),
        "rules/ada/10.py": LOST_MAJORITY,
        "project-1/lovelaceada_1_2_raft.py": (course / "handout/project-1/raft.py").read_text(),
    }
    write_files(course / "submitted", files)
    follow("## Collect and grade", "## How an exercise is graded", course)

    assert [list(row.values()) for row in read_table(course / "grades/totals.csv").values()] == [
        ["ada", "Ada Lovelace", "0", "15", "0", "15", "homework-1: missing"],
        ["1002", "Leslie Lamport", "5", "0", "0", "5", "rules: missing; project-1: missing"],
        ["barbara", "", *"0000", "homework-1: missing; rules: missing; project-1: missing"],
    ]
    assert read_table(course / "grades-01/grades.csv")["ada"]["points"] == "20"
    assert read_table(course / "grades-project/grades.csv").keys() == {"lovelaceada_1"}
    assert "copy" in (course / "grades-01/grades.html").read_text(encoding="utf-8")
    assert (course / "grades/sources/project-1/project-elections/python/ada/raft.py").is_file()


@pytest.mark.slow
@pytest.mark.usefixtures("_isolation")
def test_a_submission_changes_neither_its_points_nor_the_columns(tmp_path: Path) -> None:
    write_files(tmp_path, {"class/a.py": FORGES})
    assert main(["grade", "class", "--exercise", "01"]) == 0
    row = read_table(Path("grades-01/grades.csv"))["a"]
    criteria = [criterion.name for criterion in ExerciseTask("01").no_points("").criteria]
    assert list(row) == ["student", "points", "max_points", "first_difference", *criteria]
    assert (row["points"], row["max_points"]) == ("0", "20")


@pytest.mark.slow
def test_without_bubblewrap_code_is_graded_only_with_a_flag(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    write_files(tmp_path, {"class/a.py": ""})
    monkeypatch.setenv("PATH", "")
    assert main(["grade", "class", "--exercise", "01"]) == 2
    assert "add --no-isolation" in capsys.readouterr().err
    assert not Path("grades-01").exists()
    assert main(["grade", "class", "--exercise", "01", "--no-isolation"]) == 0
    assert "Without isolation" in capsys.readouterr().err


@pytest.mark.parametrize(
    "words, said",
    [
        ("empty --exercise 01", "not a folder of submissions"),
        ("lost --exercise 01 --one gradescope", "lost does not exist"),
        ("class --project voting", "choose from 'elections'"),
        ("class --course course.toml", "has no students"),
        ("class --course course.toml --one github", "need a student's id"),
    ],
)
def test_what_can_not_be_graded_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], words: str, said: str
) -> None:
    course = '[[assignments]]\nname = "one"\nchallenges = ["Two leaders"]'
    write_files(tmp_path, {"class/a.py": "", "empty/.hidden": "", "course.toml": course})
    assert main(["grade", *words.split()]) == 2
    assert said in capsys.readouterr().err


def copy_lab(folder: Path) -> None:
    for package in (ROOT / "raftcore", LABS):
        shutil.copytree(package, folder / package.name)


@pytest.mark.slow
@pytest.mark.usefixtures("_isolation")
def test_the_autograder_for_gradescope_writes_results_json(tmp_path: Path) -> None:
    write_files(tmp_path, {"submission/01.py": GRANTS_TWICE, "results/results.json": ""})
    copy_lab(tmp_path / "source")
    (tmp_path / "python").symlink_to(sys.prefix)
    script = ROOT / "docs/grading/gradescope/run_autograder"
    subprocess.run([script], env=os.environ | {"AUTOGRADER": str(tmp_path)}, check=True)
    results = json.loads(Path("results/results.json").read_text(encoding="utf-8"))
    points = {test["name"]: test["score"] for test in results["tests"]}
    assert 0 < results["score"] == sum(points.values()) < 20
    assert points["Vote for one candidate in a term §5.2"] == 0


@pytest.mark.slow
@pytest.mark.usefixtures("_isolation")
def test_the_autograder_for_github_grades_the_project_with_the_time_of_the_commit(
    tmp_path: Path,
) -> None:
    script = (ROOT / "docs/grading/github/autograder.py").read_text(encoding="utf-8")
    files = {
        "teacher/autograder.py": script.replace('["--exercise", "01"]  # or ', ""),
        "student/msgspec.py": "raise SystemExit('a file of the student has run')",
        "student/raft.py": (LABS / "project/raft.py").read_text(encoding="utf-8"),
    }
    write_files(tmp_path, files)
    copy_lab(tmp_path / "teacher")
    commit(tmp_path / "student")
    subprocess.run([sys.executable, tmp_path / "teacher/autograder.py"], cwd="student", check=True)
    result = json.loads(Path("student/result.json").read_text(encoding="utf-8"))
    assert (result["score"], result["max-score"]) == (0, 40)
    assert result["tests"][-1]["test-name"].startswith("replication: ")
    assert result["datetime"] == "2026-09-01T10:00:00Z"
