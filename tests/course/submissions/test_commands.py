"""Grades a class, with fewer recorded calls and runs than usual, and uses the scripts for
Gradescope and GitHub.
"""

import csv
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.paths import ROOT
from helpers.solutions.answer_request_vote import FIRST, SOURCE

from raftcore.__main__ import main
from raftcore.course.grading import EXERCISES
from raftcore.course.grading.grade import no_points
from raftcore.course.submissions.grading_process import Outcome, Task
from raftcore.course.submissions.isolation import missing_isolation
from raftcore.course.submissions.results import Results, find_files, find_submissions

LITTLE_WORK = """
from raftcore.course.grading import grade, recorded_calls, solution
solution.TIMEOUT_S = 0.5
recorded_calls.RECORDED_RUNS = 2, 2
grade.__globals__["run_clusters"].__globals__["RANDOM_RUNS"] = 2
"""
QUICK_GRADE = f"""
import sys
from raftcore.cluster import viewers
from widgets import to_html
viewers.viewer = lambda name: to_html  # the installed project offers it too
{LITTLE_WORK}
from raftcore.__main__ import main
sys.exit(main())
"""

RIGHT = """
def answer_request_vote(me, ask):
    fresh = (ask.last_log_term, ask.last_log_index) >= (me.log.last_term, me.log.last_index)
    granted = ask.term >= me.current_term and me.voted_for in (None, ask.candidate_id) and fresh
    if granted:
        me.vote_for(ask.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
"""
GRANTS_TWICE = RIGHT.replace("me.voted_for in (None, ask.candidate_id) and", "")
LOOPS = """
def answer_request_vote(me, ask):
    while True:
        pass
"""
CRASHES = """
import ctypes, sys

def answer_request_vote(me, ask):
    frame = sys._getframe()
    while "folder" not in frame.f_locals:
        frame = frame.f_back
    # the parent process reads this
    (frame.f_locals["folder"] / "grade.json").write_text('{"x": ' + "[" * 100_000)
    ctypes.string_at(0)
"""


def grade(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", QUICK_GRADE, "grade", *map(str, arguments)]
    as_on_windows = os.environ | {"PYTHONIOENCODING": "ascii"}
    return subprocess.run(command, capture_output=True, text=True, check=False, env=as_on_windows)


@pytest.fixture(scope="module")
def graded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of a class, graded in the folder `results`."""
    folder = tmp_path_factory.mktemp("class")
    for student, text in {
        "ada/deep/01.py": RIGHT,
        "=bob.py": GRANTS_TWICE,
        "eve.py": CRASHES,
        "ivy.py": LOOPS,
        "ada/.old/01.py": "syntax error",
    }.items():
        file = folder / "submitted" / student
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    done = grade(folder / "submitted", "--exercise", "01", "--output", folder / "results")
    assert "Graded 4 of 4." in done.stdout, done.stderr
    return folder


@pytest.mark.slow
def test_the_table_has_the_points_and_the_first_mistake_of_each_student(graded: Path) -> None:
    with (graded / "results" / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        rows = {row["student"]: row for row in csv.DictReader(file)}
    # the mark keeps a spreadsheet from computing it
    assert rows.keys() == {"ada", "'=bob", "eve", "ivy"}
    points = {student: int(row["points"]) for student, row in rows.items()}
    assert points["ada"] > points["'=bob"] > points["eve"] == points["ivy"] == 0
    assert rows["ivy"]["first_difference"] == "Your function does not return (line 3 of ivy.py)."
    assert rows["'=bob"]["Vote for one candidate in a term"] == "0"
    assert "in this term already (§5.2)" in rows["'=bob"]["first_difference"]
    assert "ended the process that graded it" in rows["eve"]["first_difference"]
    assert "in this term already (§5.2)" in (graded / "results" / "grades.html").read_text()


@pytest.mark.slow
def test_a_mistake_can_be_watched(graded: Path) -> None:
    assert {replay.name for replay in (graded / "results" / "replays").iterdir()} == {
        "=bob.html",
        "ivy.html",
    }
    assert 'href="replays/%3Dbob.html"' in (graded / "results" / "grades.html").read_text()


@pytest.mark.slow
def test_only_what_changed_is_graded_again(graded: Path) -> None:
    (graded / "submitted" / "eve.py").write_text("def other(): ...")
    (graded / "submitted" / "zoë").mkdir()
    (graded / "submitted" / "zoë" / "answer.docx").write_text("")
    (graded / "submitted" / "joe.zip").write_text("")
    done = grade(graded / "submitted", "--exercise", "01", "--output", graded / "results")
    assert "Graded 2 of 5; the others have not changed." in done.stdout
    assert "Not graded, since they are neither notebooks nor Python files: joe.zip\n" in done.stderr
    table = (graded / "results" / "grades.csv").read_text()
    assert "The function answer_request_vote is missing or empty." in table
    assert "zoë,0,20,The submission has no notebook and no Python file." in table


def test_results_and_hidden_files_among_the_submissions_are_no_student(tmp_path: Path) -> None:
    Results(tmp_path / "grades-01")
    (tmp_path / "__MACOSX").mkdir()  # archives and memory sticks from a Mac
    for name in ("ada.py", "._ada.py", "__MACOSX/._ada.py"):
        (tmp_path / name).touch()
    assert find_submissions(tmp_path) == {"ada": (tmp_path / "ada.py",)}


def test_a_file_that_can_not_be_read_stops_no_other_student(tmp_path: Path) -> None:
    lost = Task("ada", (tmp_path / "lost.py",), "01", 1, replays=False)
    results, grade = Results(tmp_path), no_points(EXERCISES["01"], "The file lost.py can't be read")
    results.save(lost, Outcome("ada", grade))
    assert results.grade_of(lost) == grade


def test_the_work_of_one_student_is_a_folder_or_a_file(tmp_path: Path) -> None:
    (tmp_path / "01.py").touch()
    assert find_files(tmp_path) == find_files(tmp_path / "01.py") == (tmp_path / "01.py",)
    assert (
        main(["grade", str(tmp_path / "missing"), "--exercise", "01", "--one", "gradescope"]) == 2
    )


def test_a_copy_of_this_project_is_not_taken_for_the_students_answer(tmp_path: Path) -> None:
    """Some students submit the whole folder in which they have worked."""
    answer = tmp_path / "ada" / "raft-lab" / "labs" / "exercises" / "01_answer_request_vote.ipynb"
    for file in (answer, tmp_path / "ada" / "raft-lab" / "raftcore" / "consensus" / "election.py"):
        file.parent.mkdir(parents=True)
        file.touch()
    assert find_submissions(tmp_path) == {"ada": (answer,)}


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, each name has an encoding")
def test_a_name_that_is_not_in_utf_8_stops_no_other_student(tmp_path: Path) -> None:
    """As from an archive that was made on Windows."""
    name = os.fsdecode("müller".encode("latin-1"))
    results, grade = Results(tmp_path), no_points(EXERCISES["01"], "It is wrong.")
    results.save(Task(name, (), "01", 1, replays=True), Outcome(name, grade, b"a replay"))
    results.write_tables({name: grade, "zoë": grade})
    assert r"m\udcfcller,0,20" in (tmp_path / "grades.csv").read_text()
    assert 'href="replays/m%FCller.html"' in (tmp_path / "grades.html").read_text()


def test_a_folder_without_submissions_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["grade", str(tmp_path), "--exercise", "01"]) == 2
    assert "is no folder with submissions" in capsys.readouterr().err


@pytest.mark.parametrize("words", [["grade", "--exercise", "01"], ["score"]])
def test_results_that_can_not_be_written_are_one_sentence(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], words: list[str]
) -> None:
    (tmp_path / "class" / "ada").mkdir(parents=True)
    (tmp_path / "file").touch()
    assert (
        main([*words, str(tmp_path / "class"), "--output", str(tmp_path / "file" / "results")]) == 2
    )
    assert re.fullmatch(r"\[Errno \d+\] .*file.*\n", capsys.readouterr().err)


def write_submission(folder: Path, grader: Path) -> None:
    """A submission that is half right.

    grader: the folder with raftcore, which then grades with little work.
    """
    folder.mkdir()
    (folder / "01.py").write_text(GRANTS_TWICE)
    (grader / "raftcore").symlink_to(ROOT / "raftcore")
    (grader / "sitecustomize.py").write_text(LITTLE_WORK)  # Python executes it before the command


@pytest.mark.slow
def test_the_autograder_for_gradescope_writes_results_json(tmp_path: Path) -> None:
    for folder in ("results", "source"):
        (tmp_path / folder).mkdir()
    write_submission(tmp_path / "submission", tmp_path / "source")
    (tmp_path / "python").symlink_to(sys.prefix)
    subprocess.run(
        [ROOT / "docs/grading/gradescope/run_autograder"],
        env=os.environ | {"AUTOGRADER": str(tmp_path)},
        check=True,
    )
    results = json.loads((tmp_path / "results" / "results.json").read_text())
    points = {test["name"]: test["score"] for test in results["tests"]}
    assert 0 < results["score"] == sum(points.values()) < 20
    assert (
        points["Vote for one candidate in a term §5.2"],
        points["Otherwise grant the vote §5.2"],
    ) == (0, 1)


@pytest.mark.slow
def test_the_autograder_for_github_writes_result_json_with_the_time_of_the_commit(
    tmp_path: Path,
) -> None:
    student, teacher = tmp_path / "student", tmp_path / "teacher"
    teacher.mkdir()
    write_submission(student, teacher)
    shutil.copy(ROOT / "docs/grading/github/autograder.py", teacher)
    git = ["git", "-C", student, "-c", "user.name=Ada", "-c", "user.email=ada@example.org"]
    subprocess.run([*git, "init", "--quiet"], check=True)
    when = os.environ | {"GIT_COMMITTER_DATE": "2026-09-01T12:00:00+02:00"}
    subprocess.run(
        [*git, "commit", "--quiet", "--allow-empty", "--message", "Solve it"], env=when, check=True
    )
    subprocess.run([sys.executable, teacher / "autograder.py"], cwd=student, check=True)
    result = json.loads((student / "result.json").read_text())
    assert (result["schema"], result["max-score"]) == ("classroom50/result/v1", 20)
    assert 0 < result["score"] == sum(test["score"] for test in result["tests"]) < 20
    assert result["datetime"] == "2026-09-01T10:00:00Z"


WRITES = """
import logging, tempfile
from pathlib import Path

LOG = open("debug.log", "w")
HANDLER = logging.FileHandler(Path.home() / "raft.log")
FOLDER = Path("logs").mkdir(exist_ok=True), tempfile.mkdtemp(), HANDLER

def note(text):
    print(text, FOLDER, file=LOG)
    beside = Path(__file__).with_name("log")
    for name in ("replay.html", beside, "/home/ada/raft/debug.log", TEACHERS):
        with open(name, "a") as file:
            file.write(text)
"""


@pytest.mark.slow
@pytest.mark.skipif(
    bool(missing_isolation()), reason="the submission would write the teacher's file"
)
def test_a_solution_may_write_files_and_import_its_own(tmp_path: Path) -> None:
    teachers = tmp_path / "notes.txt"
    teachers.write_text("of the teacher")
    for name, text in {
        "ada/01.py": f"{WRITES}TEACHERS = {str(teachers)!r}"
        + SOURCE.replace(FIRST, f"    note('asked')\n{FIRST}"),
        "bob/01.py": (
            "import helpers as h\ndef answer_request_vote(me, ask): return h.vote(me, ask)"
        ),
        "bob/helpers.py": SOURCE.replace("answer_request_vote", "vote"),
        "cy/01.py": SOURCE,
        "eve/01.py": (
            "import helpers\ndef answer_request_vote(me, ask): return helpers.vote(me, ask)"
        ),
        "eve/helpers.py": (
            "from raftcore.consensus import election\ndef vote(me, ask): "
            "return election.answer_request_vote(me, ask)"
        ),
    }.items():
        (tmp_path / "class" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "class" / name).write_text(text)
    done = grade(
        tmp_path / "class", "--exercise", "01", "--output", tmp_path / "results", "--cores", "1"
    )
    points = dict(re.findall(r"(\w+): (\d+) of", done.stdout))
    assert points["ada"] == points["bob"] == points["cy"] != points["eve"] == "0"
    assert (
        "uses Raft's own answer_request_vote" in (tmp_path / "results" / "grades.csv").read_text()
    )
    assert teachers.read_text() == "of the teacher"
