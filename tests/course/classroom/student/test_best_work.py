"""`hand_in` always ends with a ZIP file that has the best work, and the teacher counts it."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from random import Random
from zipfile import ZipFile

import pytest
from helpers.classes import QUESTION, answer, read_table, solve
from helpers.mentions import Mentions
from helpers.notebooks import write_notebook
from helpers.seeds import seeds
from helpers.votes import RIGHT, WRONG

from raftcore.cli.main import main
from raftcore.course import hand_in

CHALLENGE = "Two leaders"
NOTEBOOK = "01_answer_request_vote.ipynb"
OTHER_QUESTION = "How many more servers may crash without stopping commits?"
TASKS = {"questions": [QUESTION, OTHER_QUESTION], "challenges": [CHALLENGE]}
NEEDS_FLOOR = RIGHT.replace("request.term ==", "floor(request.term) ==")

ELECTION = """
def start_election(me: NodeState) -> None:
    me.current_term += 1
    me.role = CANDIDATE
    me.voted_for = me.id
    me.votes = {me.id}
    me.reset_election_timer()
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term))
"""

KERNEL = """
import sys
from IPython import InteractiveShell
from raftcore.course import grade
from raftcore.course.grading import cluster_runs
cluster_runs.RANDOM_RUNS = (2, 2)
shell = InteractiveShell.instance(user_ns={"grade": grade})
for cell in sys.argv[1:]:
    shell.run_cell(cell, store_history=True).raise_error()
    shell.run_cell("grade(answer_request_vote=answer_request_vote)", store_history=True)
"""


def members() -> dict[str, bytes]:
    with ZipFile("week.zip") as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def receipt_points() -> int:
    return sum(map(int, re.findall(r", (\d+) of \d+\.", members()["receipt.txt"].decode())))


def teachers_points(archive: Path, sender: str, tasks: dict, students='[{ id = "ada" }]') -> float:
    Path("submitted").mkdir(exist_ok=True)
    shutil.copy(archive, f"submitted/{sender}.zip")
    lines = [f"{kind} = {json.dumps(value)}" for kind, value in tasks.items()]
    course = [f"students = {students}", "[[assignments]]", 'name = "week"', *lines]
    Path("course.toml").write_text("\n".join(course))
    options = ["--course", "course.toml", "--cores", "1", "--no-replays", "--no-isolation"]
    assert main(["grade", "submitted", *options]) == 0
    return float(read_table(Path("grades/totals.csv"))["ada"]["total"])


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_the_work_of_two_computers_is_joined_however_the_file_travels(seed, monkeypatch, tmp_path):
    random = Random(seed)
    tasks_done = set()
    for step, computer in enumerate(random.choices("ab", k=5)):
        (tmp_path / computer).mkdir(exist_ok=True)
        monkeypatch.chdir(tmp_path / computer)
        if (tmp_path / "week.zip").exists():
            match random.choice(["replace", "download", "unpack"]):
                case "replace":
                    shutil.copy(tmp_path / "week.zip", ".")
                case "download":
                    shutil.copy(tmp_path / "week.zip", f"week ({step}).zip")
                case "unpack":
                    shutil.unpack_archive(tmp_path / "week.zip", f"week {step}")
        if tasks_left := sorted({QUESTION, OTHER_QUESTION, CHALLENGE} - tasks_done):
            task = random.choice(tasks_left)
            tasks_done.add(task)
            solve(Path(), "ada", task) if task == CHALLENGE else answer(Path(), "ada", task)
        hand_in("week", student="ada", **TASKS)
        assert receipt_points() == len(tasks_done) + 9 * (CHALLENGE in tasks_done)
        shutil.copy("week.zip", tmp_path)
    monkeypatch.chdir(tmp_path)
    assert teachers_points(Path("week.zip"), "ada", TASKS) == 12


@pytest.mark.slow
@pytest.mark.parametrize("is_unpacked", [False, True])
def test_an_earlier_solution_is_packed_and_the_advice_replaces_it(is_unpacked, capsys):
    write_notebook(Path(NOTEBOOK), RIGHT)
    hand_in("week", student="ada", exercises=["01"])
    write_notebook(Path(NOTEBOOK), WRONG)
    if is_unpacked:
        shutil.unpack_archive("week.zip", "other computer")
        Path("week.zip").unlink()
    capsys.readouterr()

    hand_in("week", student="ada", exercises=["01"])
    source = "other computer" if is_unpacked else "week.zip"
    assert capsys.readouterr().out == Mentions(f"20 of 20 … FROM {source} … move … backups")
    assert teachers_points(Path("week.zip"), "ada", {"exercises": ["01"]}) == 20

    Path("backups").mkdir(exist_ok=True)
    for name in {source, "week.zip"}:
        shutil.move(name, "backups")
    for name in "submitted", "grades":
        shutil.rmtree(name)
    hand_in("week", student="ada", exercises=["01"])
    assert 0 < receipt_points() < 20


@pytest.mark.slow
@pytest.mark.parametrize(
    "saved, graded, is_full",
    [
        ([WRONG], [WRONG, RIGHT], True),
        ([WRONG, "## What to try next", RIGHT], [WRONG, RIGHT], True),
        ([""], [RIGHT], True),
        ([NEEDS_FLOOR], [f"from math import floor\n{NEEDS_FLOOR}"], True),
        ([WRONG], [RIGHT, WRONG], False),
        ([RIGHT], [RIGHT, WRONG], True),
    ],
    ids=[
        "unsaved",
        "in a copied cell",
        "never saved",
        "an unsaved import",
        "undone",
        "an unsaved experiment",
    ],
)
def test_no_less_is_handed_in_than_was_last_graded(saved, graded, is_full, tmp_path):
    cells = [
        {"cell_type": "markdown" if "##" in text else "code", "id": str(number), "source": text}
        for number, text in enumerate(saved, 1)
    ]
    Path(NOTEBOOK).write_text(json.dumps({"cells": cells, "metadata": {}}))
    environment = os.environ | {"IPYTHONDIR": str(tmp_path / ".ipython")}
    subprocess.run([sys.executable, "-c", KERNEL, *graded], env=environment, check=True)

    hand_in("week", student="ada", exercises=["01"])
    assert (receipt_points() == 20) == is_full
    assert teachers_points(Path("week.zip"), "ada", {"exercises": ["01"]}) == receipt_points()


@pytest.mark.slow
@pytest.mark.parametrize(
    "code, points", [(RIGHT, 20), ("def answer_request_vote(me, request): 1 / 0", 0)]
)
def test_of_another_notebook_only_the_cells_that_earn_points_are_packed(code, points):
    write_notebook(Path("diary.ipynb"), "salary = 'private'", code, "print('private')")
    hand_in("week", student="ada", exercises=["01"])
    assert receipt_points() == points
    assert ("diary.ipynb" in members()) == bool(points)
    assert not any(b"private" in contents for contents in members().values())


def test_the_file_of_another_student_is_not_packed():
    answer(Path(), "bob")
    Path("raft.py").write_text("from raftcore.nodes import Node\nclass Raft(Node): ...\n" * 40)
    hand_in("week", student="bob", questions=[QUESTION], project=["elections"])
    Path("raft.py").unlink()
    hand_in("week", student="ada", questions=[QUESTION], project=["elections"])
    assert members().keys() == {"receipt.txt"}


@pytest.mark.parametrize("typed_id", ["Team 1", "ada", "BOB", "cy"])
def test_a_group_gets_the_receipts_points_for_its_name_and_for_the_id_of_a_member(typed_id):
    answer(Path(), typed_id)
    solve(Path(), typed_id, CHALLENGE)
    hand_in("week", student=typed_id, **TASKS)
    groups = {"ada": "Team 1", "bob": "Team 1", "cy": "Team 2"}
    students = ", ".join(f'{{ id = "{name}", group = "{it}" }}' for name, it in groups.items())
    points = teachers_points(Path("week.zip"), "ada", TASKS | {"groups": True}, f"[{students}]")
    assert (receipt_points(), points) == (11, 0 if typed_id == "cy" else 11)

    one_group = f"[{students}]".replace("Team 2", "Team 1")
    assert teachers_points(Path("week.zip"), "ada", TASKS | {"groups": True}, one_group) == 11


@pytest.mark.slow
def test_two_versions_of_one_notebook_each_keep_their_better_exercise():
    write_notebook(Path("homework.ipynb"), RIGHT)
    hand_in("week", student="ada", exercises=["01", "02"])
    write_notebook(Path("homework.ipynb"), WRONG, ELECTION)
    hand_in("week", student="ada", exercises=["01", "02"])
    assert receipt_points() == 40
    assert teachers_points(Path("week.zip"), "ada", {"exercises": ["01", "02"]}) == 40


def test_damaged_work_is_named_on_the_students_page_and_clears_no_published_grade():
    answer(Path("submitted/ada"), "ada")
    damaged_file = answer(Path("submitted/bob"), "bob")
    damaged_file.write_bytes(damaged_file.read_bytes()[:-50])
    Path("roster.csv").write_text("id,name\nada,Ada\nbob,Bob\n")
    assignment = f'[[assignments]]\nname = "week"\nquestions = ["{QUESTION}"]'
    Path("course.toml").write_text(f'roster = "roster.csv"\n{assignment}')
    assert main(["grade", "submitted", "--course", "course.toml", "--no-isolation"]) == 1
    page = Path("grades/feedback/bob/index.html").read_text(encoding="utf-8")
    assert page == Mentions("not graded … predictions.json … be read")
    rows = Path("grades/upload.csv").read_text(encoding="utf-8-sig").split()
    assert rows[1:] == ["ada,Ada,1"]
