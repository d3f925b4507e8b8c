"""Runs an exercise and a part of the project through nbgrader and Otter-Grader, as a teacher would.

`make course-check` installs them, and sets COURSE_TOOLS.
"""

import csv
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import pytest
from helpers.paths import ROOT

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
        results = json.loads((tmp_path / "results.json").read_text())
        assert sum(test.get("score", 0) for test in results["tests"]) == points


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
        shutil.copy(raft, submitted / "raft.py")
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
        results = json.loads((tmp_path / "results.json").read_text())
        assert sum(test.get("score", 0) for test in results["tests"]) == points
