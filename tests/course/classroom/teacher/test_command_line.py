"""Follows the teacher's guide, and uses the scripts for Gradescope and GitHub."""

import csv
import json
import os
import re
import shutil
import subprocess
import sys
from inspect import getsource
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.classes import answer, read_table, solve, write_files
from helpers.example_class import GRANTS_TWICE, LOST_MAJORITY, RIGHT, download, zipped
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox

from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.consensus import election
from raftcore.course.classroom.common.tasks import ExerciseTask
from raftcore.course.classroom.teacher.course_file import load_course

PAGES = "docs/teach/grade_a_class.md", "docs/teach/reference/grading.md"
GUIDE = "".join((ROOT / page).read_text(encoding="utf-8") for page in PAGES)
GIT = ["git", "-c", "user.name=Ada", "-c", "user.email=ada@example.org"]

FORGES = """
import json, os
def start():
    criterion = dict(name="Mine", section="", points=1000, max_points=20, text="")
    with open("../grade.json", "w") as file:
        json.dump(dict(title="answer_request_vote", criteria=[criterion]), file)
    os._exit(0)
answer_request_vote = start()
"""

FAILS_AT_START = """
class Raft(Raft):
    def on_start(self, saved):
        raise NotImplementedError
"""
"""Added to the starter, it ends the grading before each scenario starts its own sandboxes."""


@pytest.fixture
def _isolation() -> None:
    real_sandbox()


def follow(first: str, end: str, folder: Path) -> subprocess.CompletedProcess[str]:
    """Run the commands of the guide from one heading up to another. Home is the folder's parent."""
    commands = re.findall(
        r"^    (\S.*)", GUIDE[GUIDE.index(first) : GUIDE.index(end)], re.MULTILINE
    )
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    script = ["bash", "-ec", "\n".join(commands)]
    env = os.environ | {"PATH": path, "HOME": str(folder.parent)}
    return subprocess.run(script, cwd=folder, env=env, check=False, capture_output=True, text=True)


def commit(folder: Path) -> None:
    when = os.environ | {"GIT_COMMITTER_DATE": "2026-09-01T12:00:00+02:00"}
    for words in (["init", "--quiet"], ["add", "."], ["commit", "--quiet", "--message", "Work"]):
        subprocess.run([*GIT, *words], cwd=folder, env=when, check=True)


@pytest.fixture
def course(tmp_path: Path, _isolation: None) -> Path:
    """The teacher's folder, after the guide's first steps."""
    shutil.copytree(ROOT / "docs/teach/example", tmp_path / "lab/docs/teach/example")
    assert follow("## Describe the course", "## Hand it out", tmp_path / "lab").returncode == 0
    return tmp_path / "course"


@pytest.mark.slow
def test_a_class_goes_from_the_download_to_the_feedback_by_the_guide(course: Path) -> None:
    Path("Downloads").mkdir()
    Path("Downloads/submissions.zip").write_bytes(download())
    results, file = course / "grades-rules", course / "course.toml"
    file.write_text(file.read_text().replace('"10",', ""))  # one exercise takes half the time

    first = follow("## Collect and grade", "## Make corrections", course)
    assert first.returncode == 1, first.stderr
    listed = (results / "grades.html").read_text(encoding="utf-8").partition("</ul>")[0]
    problems = "Hopper.*late", "1007 .*work.zip", "1008 .*ipynb", "1009 .*1012"
    for problem in (*problems, "1011 .*rules.py.txt", "babbagecharles"):
        assert re.search(problem, listed)
        assert re.search(problem, first.stderr)
    totals = read_table(results / "totals.csv")
    assert [student for student, row in totals.items() if not row["total"]] == [
        "1007",
        "1008",
        "1011",
    ]

    [override] = re.findall(r"```toml\n(\[\[overrides.*?)```", GUIDE, re.DOTALL)
    file.write_text(file.read_text() + override)
    write_files(course / "submitted/rules", {"1007/a.py": RIGHT, "1008/a.py": "", "1011/a.py": ""})
    second = follow("## Make corrections", "## Upload", course)
    assert second.returncode == 0, second.stderr
    assert "7, of which 4 were already graded" in second.stdout

    with (results / "upload.csv").open(encoding="utf-8-sig") as table:
        header, *rows = csv.reader(table)
    assert header == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "rules"]
    points = [row[-1] for row in rows]
    less = points[3]
    assert 0 < float(less) < 15
    assert points == ["15", "15", "15", less, less, "10", "15", "0", "0", less, "0", "0"]
    with ZipFile(results / "feedback-rules.zip") as archive:
        pages = {name.split("_")[1]: archive.read(name).decode() for name in archive.namelist()}
    assert pages.keys() == {"1002", "1004", "1006", "1007", "1008", "1010", "1011"}
    assert re.search("10 of 15.*Two days late", pages["1006"])
    assert "Team B" in pages["1004"]
    assert "<iframe" in pages["1004"]
    assert "<tr><td>3</td>" in (results / "grades.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_a_teacher_can_follow_the_reference_with_the_example(course: Path) -> None:
    assert follow("## Hand it out", "## Collect and grade", course).returncode == 0
    homework, *_ = load_course(course / "course.toml").assignments
    work = Path("export", "Leslie Lamport_7_assignsubmission_file_")
    for question in homework.questions:
        answer(work, "1002", question)
    for challenge in homework.challenges:
        solve(work, "1002", challenge)
    shutil.make_archive(str(course / "submitted/homework-1"), "zip", work.parent)
    rules = {"1006/election.py": getsource(election), "1006/10.py": LOST_MAJORITY}
    (course / "submitted/rules.zip").write_bytes(zipped(rules))
    starter = (course / "handout/project-1/raft.py").read_text() + FAILS_AT_START
    write_files(course / "submitted", {"project-1/lovelaceada_1_2_raft.py": starter})
    ran = follow("## Results", "## Rosters and submissions", course)
    assert ran.returncode == 0, ran.stderr

    totals = read_table(course / "grades/totals.csv")
    assert list(totals["1002"].values())[2:] == ["5", "0", "0", "5", "rules: missing"]
    assert totals["1006"]["rules"] == "15"
    assert read_table(course / "grades-01/grades.csv")["1006"]["points"] == "20"
    project = read_table(course / "grades-project/grades.csv")
    assert project.keys() == {"lovelaceada_1"}
    assert "NotImplementedError" in project["lovelaceada_1"]["first_difference"]
    assert "copy" in (course / "grades-01/grades.html").read_text(encoding="utf-8")
    assert (course / "grades/sources/project-1/project-elections/python/Team A/raft.py").is_file()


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
        ("damaged.zip --exercise 01", "download it again"),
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
    Path("damaged.zip").touch()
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
    script = ROOT / "docs/teach/example/gradescope/run_autograder"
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
    script = (ROOT / "docs/teach/example/github/autograder.py").read_text(encoding="utf-8")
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
    heading, *lines = Path("student/release-body.md").read_text(encoding="utf-8").splitlines()
    assert heading == "## 0 of 40 points"
    assert all(line.startswith("    ") for line in lines if line)  # so that it is not markup
    assert f"    {result['tests'][0]['output'].splitlines()[0]}" in lines
