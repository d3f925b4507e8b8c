"""Runs an exercise and a part of the project through nbgrader and Otter-Grader, as a teacher would.

`make course-check` installs them, and sets COURSE_TOOLS.
"""

import csv
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import pytest
from helpers.paths import ROOT
from helpers.student_habits import SOLUTIONS, with_habits

from raftcore._support.lab_files import LABS

TOOLS = os.environ.get("COURSE_TOOLS", "")
pytestmark = pytest.mark.skipif(not TOOLS, reason="make course-check runs this")

STUDENTS = 6
"""nbgrader needs 6 s of processor time for each."""

RIGHT = '''def answer_request_vote(me, ask):
    """Answer a candidate."""
    fresh = (ask.last_log_term, ask.last_log_index) >= (me.log.last_term, me.log.last_index)
    granted = ask.term >= me.current_term and me.voted_for in (None, ask.candidate_id) and fresh
    if granted:
        me.vote_for(ask.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
'''
GRANTS_TWICE = RIGHT.replace("me.voted_for in (None, ask.candidate_id) and", "")
ANSWERS = {RIGHT: 20, GRANTS_TWICE: 12, "def answer_request_vote(me, ask): ...": 0}
"""Solutions, and their points."""

EXERCISE = ["from raftcore.vocabulary.messages import RequestVoteReply", RIGHT]


def run(*command: str | Path, folder: Path) -> None:
    environment = os.environ | {
        "PATH": f"{TOOLS}{os.pathsep}{os.environ['PATH']}",
        "PYTHONPATH": str(ROOT),
    }
    done = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def write_exercise(path: Path) -> None:
    cells = [
        {
            "cell_type": "code",
            "metadata": {},
            "source": text,
            "outputs": [],
            "execution_count": None,
        }
        for text in EXERCISE
    ]
    kernel = {"name": "python3", "display_name": "Python 3", "language": "python"}
    path.write_text(
        json.dumps(
            {"cells": cells, "metadata": {"kernelspec": kernel}, "nbformat": 4, "nbformat_minor": 4}
        )
    )


def nbgrader_config() -> str:
    """The configuration that the teacher's guide recommends."""
    guide = (ROOT / "docs" / "teach" / "autograders.md").read_text(encoding="utf-8")
    return next(
        code
        for code in re.findall(r"```python\n(.*?)```", guide, re.DOTALL)
        if "get_config()" in code
    )


def answered(notebook: Path, answer: str) -> dict[str, Any]:
    """The student's notebook with this answer."""
    made: dict[str, Any] = json.loads(notebook.read_text())
    next(cell for cell in made["cells"] if "def answer_request_vote" in "".join(cell["source"]))[
        "source"
    ] = answer
    return made


def test_nbgrader_grades_a_class(tmp_path: Path) -> None:
    write_exercise(tmp_path / "exercise.ipynb")
    (tmp_path / "nbgrader_config.py").write_text(nbgrader_config())
    source = tmp_path / "source" / "exercise" / "01.ipynb"
    run(
        "python",
        "-m",
        "raftcore",
        "assignment",
        "exercise.ipynb",
        "--for",
        "nbgrader",
        "--output",
        source,
        folder=tmp_path,
    )
    run("nbgrader", "generate_assignment", "exercise", folder=tmp_path)
    released = tmp_path / "release" / "exercise" / "01.ipynb"
    assert "fresh" not in released.read_text()
    points = {}
    for number in range(STUDENTS):
        answer, points[f"student{number:02}"] = list(ANSWERS.items())[number % len(ANSWERS)]
        submitted = tmp_path / "submitted" / f"student{number:02}" / "exercise" / "01.ipynb"
        submitted.parent.mkdir(parents=True)
        notebook = answered(released, answer)
        if number == 0:
            notebook["cells"] *= 2  # a student has copied all cells
        elif number == 1:
            notebook["cells"].pop()  # and another one has deleted the points
        submitted.write_text(json.dumps(notebook))
    run("nbgrader", "autograde", "exercise", folder=tmp_path)
    run("nbgrader", "generate_feedback", "exercise", folder=tmp_path)
    run("nbgrader", "export", folder=tmp_path)
    with (tmp_path / "grades.csv").open(newline="") as file:
        assert {row["student_id"]: float(row["score"]) for row in csv.DictReader(file)} == points
    assert (
        "in this term (§5.2)"
        in (tmp_path / "feedback" / "student01" / "exercise" / "01.html").read_text()
    )


def test_otter_grades_in_a_fresh_process_with_partial_credit(tmp_path: Path) -> None:
    write_exercise(tmp_path / "exercise.ipynb")
    run(
        "python",
        "-m",
        "raftcore",
        "assignment",
        "exercise.ipynb",
        "--for",
        "otter",
        "--output",
        "01.ipynb",
        folder=tmp_path,
    )
    run("otter", "assign", "--no-run-tests", "01.ipynb", "made", folder=tmp_path)
    [autograder] = (tmp_path / "made" / "autograder").glob("*.zip")
    for answer, points in ANSWERS.items():
        (tmp_path / "submission.ipynb").write_text(
            json.dumps(answered(tmp_path / "made" / "student" / "01.ipynb", answer))
        )
        run("otter", "run", "--autograder", autograder, "submission.ipynb", folder=tmp_path)
        assert otter_points(tmp_path / "results.json") == points


FIRST_EXERCISE = LABS / "exercises/01_answer_request_vote.ipynb"
STUDENT_SOLUTIONS = {
    "right": "as in Figure 2",
    "capped": "compares only the last terms",
    "halved": "misspells a method",
}


def our_points(submission: Path) -> int:
    command = sys.executable, "-m", "raftcore", "grade", submission, "--exercise", "01"
    output = subprocess.check_output([*command, "--one", "gradescope", "--no-isolation"])
    return int(json.loads(output)["score"])


def hand_in(handout: Path, student: str, file: Path) -> None:
    notebook = with_habits(json.loads(handout.read_bytes()), SOLUTIONS[STUDENT_SOLUTIONS[student]])
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(notebook))


def test_nbgrader_gives_our_points_despite_students_habits(tmp_path: Path) -> None:
    (tmp_path / "nbgrader_config.py").write_text(nbgrader_config())
    words = "--for", "nbgrader", "--output", "source/one/01.ipynb"
    run("python", "-m", "raftcore", "assignment", FIRST_EXERCISE, *words, folder=tmp_path)
    run("nbgrader", "generate_assignment", "one", folder=tmp_path)
    points = {}
    for student in STUDENT_SOLUTIONS:
        file = tmp_path / "submitted" / student / "one/01.ipynb"
        hand_in(tmp_path / "release/one/01.ipynb", student, file)
        points[student] = our_points(file)
    run("nbgrader", "autograde", "one", folder=tmp_path)
    run("nbgrader", "export", folder=tmp_path)
    with (tmp_path / "grades.csv").open(newline="") as table:
        assert {row["student_id"]: float(row["score"]) for row in csv.DictReader(table)} == points
    assert (points["right"], points["capped"]) == (20, 12)


def test_otter_gives_our_points_whatever_the_file_is_called(tmp_path: Path) -> None:
    words = "--for", "otter", "--output", "01.ipynb"
    run("python", "-m", "raftcore", "assignment", FIRST_EXERCISE, *words, folder=tmp_path)
    run("otter", "assign", "--no-run-tests", "01.ipynb", "made", folder=tmp_path)
    [autograder] = (tmp_path / "made" / "autograder").glob("*.zip")
    points = {}
    for student in STUDENT_SOLUTIONS:
        file = tmp_path / "submitted" / f"{student}.ipynb"
        hand_in(tmp_path / "made/student/01.ipynb", student, file)
        points[student] = our_points(file)
    assert (points["right"], points["capped"]) == (20, 12)

    run("otter", "run", "--autograder", autograder, "submitted/right.ipynb", folder=tmp_path)
    assert otter_points(tmp_path / "results.json") == 20

    guide = (ROOT / "docs/teach/autograders.md").read_text(encoding="utf-8")
    [loop] = re.findall(r"(?s)mkdir results current.*?done", guide)
    run("bash", "-c", loop, folder=tmp_path)
    assert {file.stem: otter_points(file) for file in tmp_path.glob("results/*")} == points


def otter_points(file: Path) -> float:
    return float(sum(test.get("score", 0) for test in json.loads(file.read_bytes())["tests"]))


PART = LABS / "project/01_elections.ipynb"
RAFTS = {ROOT / "tests/solutions/project_part_1.py": 20, LABS / "project/raft.py": 0}
"""Files of students, and their points."""


def test_nbgrader_grades_raft_py(tmp_path: Path) -> None:
    (tmp_path / "nbgrader_config.py").write_text(nbgrader_config())
    words = "--for", "nbgrader", "--output", "source/part/01.ipynb"
    run("python", "-m", "raftcore", "assignment", PART, *words, folder=tmp_path)
    run("nbgrader", "generate_assignment", "part", folder=tmp_path)
    for raft, points in RAFTS.items():
        submitted = tmp_path / "submitted" / f"with{points}" / "part"
        shutil.copytree(tmp_path / "release" / "part", submitted)
        logging = "import logging\nlogging.basicConfig()\nlogging.warning('loaded')\n"
        (submitted / "raft.py").write_text(raft.read_text("utf-8") + logging, "utf-8")
    run("nbgrader", "autograde", "part", folder=tmp_path)
    run("nbgrader", "export", folder=tmp_path)
    with (tmp_path / "grades.csv").open(newline="") as file:
        scores = {row["student_id"]: float(row["score"]) for row in csv.DictReader(file)}
    assert scores == {f"with{points}": points for points in RAFTS.values()}


def test_otter_grades_raft_py_in_an_archive(tmp_path: Path) -> None:
    words = "--for", "otter", "--output", "01.ipynb"
    run("python", "-m", "raftcore", "assignment", PART, *words, folder=tmp_path)
    run("otter", "assign", "--no-run-tests", "01.ipynb", "made", folder=tmp_path)
    [autograder] = (tmp_path / "made" / "autograder").glob("*.zip")
    for raft, points in RAFTS.items():
        with ZipFile(tmp_path / "submission.zip", "w") as archive:
            archive.write(tmp_path / "made" / "student" / "01.ipynb", "01.ipynb")
            archive.write(raft, "raft.py")
        run("otter", "run", "--autograder", autograder, "submission.zip", folder=tmp_path)
        assert otter_points(tmp_path / "results.json") == points
