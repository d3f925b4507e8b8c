"""Experiments and backups don't replace a solution, and the teacher learns what did not count."""

import json
import sys
from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox

from raftcore.course.classroom.teacher.handout import _exercise_cells, _notebook
from raftcore.course.grading import EXERCISES, Exercise
from raftcore.course.submissions.definitions import NotFound, find_definition, find_function
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.exercise_sources import counted
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.source_text import SourceCell, read_submission

VOTE = EXERCISES["01"]
SOLUTION = """from math import floor
LIMITS = [7]
def end(): return floor(max(LIMITS))
def RULE(): return end()
"""
BROKEN = "def RULE(): return 0"


@pytest.fixture(autouse=True)
def _forget_submitted_modules(monkeypatch: pytest.MonkeyPatch) -> None:
    """Outside of tests, each submission has a process of its own."""
    monkeypatch.setattr(sys, "meta_path", sys.meta_path.copy())


def lab_notebook(exercise: Exercise = VOTE) -> str:
    return (ROOT / f"labs/exercises/{exercise.number}_{exercise.rule}.ipynb").read_text("utf-8")


def solved(notebook: str, answer: str, new_cell: str = "", position: int = 99) -> str:
    cells = json.loads(notebook)["cells"]
    next(cell for cell in cells if cell["cell_type"] == "code")["source"] = answer
    cells.insert(position, {"cell_type": "code", "id": "new", "source": new_cell})
    return json.dumps({"cells": cells})


def submit(folder: Path, texts: dict[str, str], exercise: Exercise = VOTE) -> list[SourceCell]:
    write_files(folder, {name: text.replace("RULE", exercise.rule) for name, text in texts.items()})
    return read_submission(sorted(folder / name for name in texts))


@pytest.mark.parametrize("exercise", EXERCISES.values(), ids=EXERCISES)
def test_the_exercises_own_cell_counts_wherever_a_copy_is(exercise, tmp_path):
    teachers_notebook = json.dumps(_notebook(_exercise_cells(exercise, [])))
    for notebook in (lab_notebook(exercise), teachers_notebook):
        for position in range(7):
            text = solved(notebook, SOLUTION, BROKEN, position)
            cells = submit(tmp_path, {"a.ipynb": text}, exercise)
            assert find_function(cells, exercise)() == 7
            assert f"cell {position + 1} " in counted(find_definition(cells, exercise))


@pytest.mark.parametrize("has_ids", [True, False])
@pytest.mark.parametrize(
    "experiment",
    [
        BROKEN,
        "RULE = lambda: 0",
        "def other(): return 0\ngrade(RULE=other)",
        "end = cluster.now_ms",
        "def end(): return 0",
        "for end in range(3): pass",
        "from math import ceil as end",
        "floor = 1",
        "max = 1",
        "LIMITS += [8]",
        "LIMITS[0] = 8",
    ],
)
def test_an_experiment_below_the_grading_cell_is_only_named(experiment, has_ids, tmp_path):
    text = solved(lab_notebook(), SOLUTION, experiment)
    cells = submit(tmp_path, {"a.ipynb": text if has_ids else text.replace('"id"', '"lost"')})
    assert find_function(cells, VOTE)() == 7
    assert cells[-1].place in counted(find_definition(cells, VOTE))


@pytest.mark.parametrize(
    "answer, new_cell",
    [
        (VOTE.given, SOLUTION),
        ("def RULE(): return LIMITS[0]", "LIMITS = []\nLIMITS.append(7)"),
        (SOLUTION, SOLUTION),
        (SOLUTION, "from math import ceil, floor"),
    ],
)
def test_nothing_competes_with_the_only_version(answer, new_cell, tmp_path):
    texts = {"a.ipynb": solved(lab_notebook(), answer, new_cell), "plot.py": "end = max = 3"}
    cells = submit(tmp_path, texts)
    assert find_function(cells, VOTE)() == 7
    definition = find_definition(cells, VOTE)
    assert counted(definition) == definition.statement.place


@pytest.mark.parametrize("suffix", [".py", ".ipynb"])
@pytest.mark.parametrize(
    "current, backup",
    [("01", "old/01"), ("01", "v1/01"), ("01", "01_old"), ("a/01", "Copy of 01"), ("gold", "a/01")],
)
def test_a_backup_is_only_named(current, backup, suffix, tmp_path):
    texts = {current + suffix: SOLUTION, backup + suffix: SOLUTION.replace("7", "0")}
    if suffix == ".ipynb":
        texts = {name: solved(lab_notebook(), text) for name, text in texts.items()}
    cells = submit(tmp_path, texts)
    assert find_function(cells, VOTE)() == 7
    assert backup + suffix in counted(find_definition(cells, VOTE))


def test_a_rule_that_a_lab_breaks_is_not_a_solution():
    cells = read_submission([ROOT / "labs/00_tour.ipynb"])
    with pytest.raises(NotFound):
        find_definition(cells, VOTE)


@pytest.mark.parametrize(
    "texts",
    [
        {"a.ipynb": "damaged", "old.py": BROKEN},
        {"lib/aids.py": "A = 7", "bak/aids.py": "A = 0", "a.py": "def RULE(): import aids"},
    ],
)
def test_a_file_that_may_have_been_meant_is_named(texts, tmp_path):
    assert next(iter(texts)) in counted(find_definition(submit(tmp_path, texts), VOTE))


@pytest.mark.slow
def test_competing_exercises_and_rafts_are_listed_if_points_are_lost(tmp_path):
    submit(tmp_path, {"raft.py": BROKEN, "old/raft.py": SOLUTION})
    files = tuple(tmp_path.rglob("*.py"))
    for outcome in (
        grade_exercise(files, VOTE, real_sandbox(), replay=False),
        grade_project_part(files, "elections", 0, real_sandbox(), replay=False),
    ):
        [remark] = outcome.remarks
        assert "old/raft.py" in remark
        assert "LIMITS" not in str(outcome.sources)
