"""The receipt of `hand_in` says what the grader gives for the ZIP file."""

import json
import re
import shutil
import time
from contextlib import chdir
from pathlib import Path
from random import Random
from zipfile import ZipFile

import pytest
from helpers.classes import QUESTION, answer, read_table, solve, write_files
from helpers.notebooks import write_notebook

from raftcore import ConfigError
from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course import CHALLENGES, EXERCISES, hand_in
from raftcore.course.student_seed import student_seed

CHALLENGE = "Two leaders"
RUN = "Two-leaders.parquet"
NOTEBOOK = "01_answer_request_vote.ipynb"
SOLUTION = EXERCISES["01"].given.replace("granted = False", "granted = request.term > 1")

ANSWERS = {
    "right": ("answered", 1),
    "wrong": ("answered", 0),
    "none": ("NOT ANSWERED", 0),
    "damaged": ("NOT ANSWERED", 0),
    "other id": ("ANOTHER ID ('eve')", 0),
}
RUNS = {
    "solved": ("solved", 10),
    "unsolved": ("NOT SOLVED", 0),
    "none": ("NOT SOLVED", 0),
    "damaged": ("NOT SOLVED", 0),
    "other id": ("ANOTHER ID", 0),
}


@pytest.fixture
def receipt(capsys, monkeypatch):
    monkeypatch.delenv("JUPYTERHUB_USER", raising=False)

    def print_receipt(student: str = "ada", **tasks: list[str]) -> str:
        capsys.readouterr()
        hand_in("week", student=student, **tasks)
        return capsys.readouterr().out

    return print_receipt


def do_homework(student: str, answer_state: str, run_state: str) -> None:
    if answer_state != "none":
        author = "eve" if answer_state == "other id" else student
        file = answer(Path(), author, right=answer_state != "wrong")
        if answer_state == "damaged":
            file.write_bytes(file.read_bytes()[:50])
    if run_state == "unsolved":
        CHALLENGES[CHALLENGE].start(student_seed(student, CHALLENGE)).recording.save(RUN)
    elif run_state != "none":
        file = solve(Path(), "eve" if run_state == "other id" else student, CHALLENGE).rename(RUN)
        if run_state == "damaged":
            file.write_bytes(file.read_bytes()[:500])


def test_the_receipt_and_the_grade_of_the_zip_file_agree(receipt, subtests) -> None:
    random = Random(173)
    answer_states = random.sample([*ANSWERS] * 3, 15)
    run_states = random.sample([*RUNS] * 3, 15)
    Path("submitted").mkdir()
    promises = {}
    for number, (answer_state, run_state) in enumerate(zip(answer_states, run_states, strict=True)):
        student = f"s{number}"
        Path(student).mkdir()
        with chdir(student), subtests.test(answer=answer_state, run=run_state):
            receipt(student, questions=[QUESTION], challenges=[CHALLENGE])  # an early Run All
            # Jupyter's checkpoints must not count.
            answer(Path(".ipynb_checkpoints"), student, right=random.random() < 0.5)
            do_homework(student, answer_state, run_state)
            typed_id = random.choice([student, student.upper(), f"{student} "])
            text = receipt(typed_id, questions=[QUESTION], challenges=[CHALLENGE])
            for state, points in (ANSWERS[answer_state], RUNS[run_state]):
                assert f"{state}, {points} of " in text
            assert ("predictions.json: CAN'T BE READ" in text) == (answer_state == "damaged")
            assert (f"{RUN}: CAN'T BE READ" in text) == (run_state == "damaged")
            points = sum(map(int, re.findall(r", (\d+) of \d+\.", text)))
            # The teacher decides about damaged work.
            promises[student] = "" if "CAN'T BE READ" in text else str(points)
        shutil.copy(f"{student}/week.zip", f"submitted/{student}.zip")

    students = ", ".join(f'{{ id = "{student}" }}' for student in promises)
    Path("course.toml").write_text(
        f'seed = 5821\nstudents = [{students}]\n[[assignments]]\nname = "week"\n'
        f'questions = ["{QUESTION}"]\nchallenges = ["{CHALLENGE}"]'
    )
    assert main(["grade", "submitted", "--course", "course.toml", "--cores", "1"]) == 1
    totals = read_table(Path("grades/totals.csv"))
    assert {student: row["total"] for student, row in totals.items()} == promises


def test_the_zip_file_has_the_work_and_the_receipt_without_a_top_folder(receipt) -> None:
    work = {"raft.py": "import mine.log", "mine/log.py": ""}
    write_files(Path(), work | {"notes.docx": "", ".venv/a.py": "", "feedback/homework.html": ""})
    text = receipt(project=["elections"])
    with ZipFile("week.zip") as archive:
        assert set(archive.namelist()) == {*work, "receipt.txt"}
        assert text.startswith(archive.read("receipt.txt").decode())
    assert all(name in text for name in (*work, "ada", "week.zip"))


@pytest.mark.parametrize("number", EXERCISES)
def test_an_exercise_as_it_was_handed_out_is_unchanged(receipt, number: str) -> None:
    shutil.copy(next(LABS.glob(f"exercises/{number}_*.ipynb")), ".")
    assert "UNCHANGED" in receipt(exercises=[number])


@pytest.mark.parametrize(
    "cell, state",
    [
        (SOLUTION, "graded, 0 of 20"),
        (SOLUTION.replace("> 1", ">"), "syntax error"),
        (SOLUTION.replace("request.term", "numpy.e") + "\nimport numpy", "needs numpy"),
    ],
)
def test_the_state_of_an_edited_exercise(receipt, cell: str, state: str) -> None:
    write_notebook(Path(NOTEBOOK), cell)
    assert state in receipt(exercises=["01"])


def test_a_missing_or_damaged_notebook_is_named(receipt) -> None:
    assert f"MISSING. There is no {NOTEBOOK}" in receipt(exercises=["01"])
    Path(NOTEBOOK).write_text(json.dumps({"cells": []})[:-1])
    assert f"{NOTEBOOK} is not a notebook" in receipt(exercises=["01"])


@pytest.mark.parametrize(
    "name, addition, state",
    [
        ("raft.py", "\n", "UNCHANGED"),
        ("raft.py", "mine = 1", "found, 1 line of your own in raft.py"),
        ("raft.go", "var mine = 1", "of your own in raft.go"),
        ("raft.py", "def mine(:", "syntax error"),
    ],
)
def test_the_state_of_the_project(receipt, name: str, addition: str, state: str) -> None:
    assert "MISSING" in receipt(project=["elections"])
    for starter in ("raft.py", "raft.go", "protocol.go"):
        shutil.copy(LABS / "project" / starter, ".")
    Path(name).write_bytes(Path(name).read_bytes() + addition.encode())
    assert state in receipt(project=["elections"])


def test_a_file_without_permission_is_named(receipt, monkeypatch) -> None:
    answer(Path(), "ada")

    def refuse(_path: Path) -> bytes:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(Path, "read_bytes", refuse)  # root may read any file
    text = receipt(questions=[QUESTION])
    assert "predictions.json: NOT PACKED" in text
    assert "0 of 1" in text


def test_on_a_hub_an_id_other_than_the_user_name_is_pointed_out(receipt, monkeypatch) -> None:
    monkeypatch.setenv("JUPYTERHUB_USER", "lovelace")
    assert "'lovelace'" in receipt("ada", questions=[QUESTION])
    assert "hub" not in receipt("Lovelace", questions=[QUESTION])


def test_without_an_id_there_is_no_zip_file(receipt) -> None:
    with pytest.raises(ConfigError):
        receipt("", exercises=["01"])
    assert not Path("week.zip").exists()


@pytest.mark.parametrize("student, is_doubted", [("ada", False), ("u-ada", False), ("bo", True)])
def test_an_id_is_doubted_unless_the_hub_or_the_account_has_it(
    student, is_doubted, monkeypatch, capsys
):
    monkeypatch.setenv("JUPYTERHUB_USER", "ada")
    monkeypatch.setattr("getpass.getuser", lambda: "u-ada")
    hand_in("hw", student=student, challenges=["Two leaders"])
    assert ("CHECK YOUR ID" in capsys.readouterr().out) == is_doubted


@pytest.mark.parametrize("epoch", ["1", "315532800", "never"])
def test_the_zip_file_has_todays_date_whatever_a_build_system_has_set(receipt, monkeypatch, epoch):
    monkeypatch.setenv("SOURCE_DATE_EPOCH", epoch)
    Path("vote.py").write_text(SOLUTION, encoding="utf-8")
    year = time.localtime().tm_year
    receipt(exercises=["01"])

    with ZipFile("week.zip") as archive:
        assert min(member.date_time[0] for member in archive.infolist()) >= year
