"""The cells for nbgrader and Otter give the points of `raft-lab grade`.

These tests stand in for the tools; tests/course/test_integrations.py runs the real ones.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from helpers.paths import ROOT
from helpers.samples import sample
from helpers.student_habits import NOISE, RULE, SOLUTIONS, with_habits
from solutions.exercises import compiled, with_lines

from raftcore._support.lab_files import LABS
from raftcore.course import EXERCISES, autograde, check_criterion, check_part, grade
from raftcore.course.classroom.teacher.assignment_notebooks import nbgrader_notebook, otter_notebook
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.sandbox import Sandbox

EXERCISE = json.loads((LABS / "exercises/01_answer_request_vote.ipynb").read_bytes())
RIGHT = "as in Figure 2"
CAPPED = "compares only the last terms"
HALVED = "misspells a method"
USUAL = [RIGHT, CAPPED, HALVED]
OTHERS = [
    pytest.param(name, marks=pytest.mark.slow)
    for name in sample([name for name in SOLUTIONS if name not in USUAL], every=12)
]

AS_OTTER = """
import sys, types
sys.modules["otter"] = types.ModuleType("otter")
sys.modules["otter"].Notebook = types.SimpleNamespace(_grading_mode=True)
"""


def code_cells(notebook: dict[str, Any]) -> list[str]:
    return ["".join(cell["source"]) for cell in notebook["cells"] if cell["cell_type"] == "code"]


def run_cells(cells: list[str], folder: Path, **variables: str) -> subprocess.CompletedProcess[str]:
    folder.mkdir(parents=True, exist_ok=True)
    return subprocess.run(
        [sys.executable, "-c", "\n".join(cells)],
        cwd=folder,
        env=os.environ | variables | {"PYTHONPATH": str(ROOT)},
        capture_output=True,
        encoding="utf-8",
        check=True,
    )


def otter_tests() -> list[str]:
    """Otter's tests, each followed by a call that adds its points to `total` if it passes."""
    tests = []
    for text in code_cells(otter_notebook(EXERCISE)):
        if test := re.search(r"(?s)points: (\d+).*def (test_\w+\(\w+\))", text):
            call = f"with suppress(AssertionError):\n    {test[2]}\n    total += {test[1]}"
            tests.append(f"{text}\n{call}")
    return tests


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("name", [*USUAL, *OTHERS])
def test_both_tools_give_our_points_despite_a_students_habits(name: str, tmp_path: Path) -> None:
    notebook = with_habits(EXERCISE, SOLUTIONS[name])
    file = tmp_path / "submitted/ada/week-1/any name.ipynb"
    file.parent.mkdir(parents=True)
    file.write_text(json.dumps(notebook))
    points = grade_exercise((file,), EXERCISES["01"], Sandbox(None), replay=False).grade.points
    if name == RIGHT:
        assert points == 20
    own_cells = [text for text in code_cells(notebook) if "def " in text]

    [grading_cell] = (text for text in code_cells(nbgrader_notebook(EXERCISE)) if ".points" in text)
    marker = "import sys; print('grading', file=sys.stderr)"
    cells = [*own_cells, marker, grading_cell, "print(report.points)"]
    run = run_cells(cells, tmp_path / "autograded/ada/week-1", NBGRADER_EXECUTION="autograde")
    assert run.stderr.endswith("grading\n")  # or else nbgrader would give no points
    assert int(run.stdout.split()[-1]) == points

    start = "from contextlib import suppress\ntotal = 0"
    run = run_cells([AS_OTTER, *own_cells, start, *otter_tests(), "print(total)"], file.parent)
    assert int(run.stdout.split()[-1]) == points


@pytest.mark.parametrize("name", [CAPPED, HALVED])
def test_a_students_own_check_counts_the_points_of_grade(name: str) -> None:
    function = compiled(name, SOLUTIONS[name], RULE)
    variables = {RULE: function, "suppress": suppress, "total": 0}
    exec("\n".join(otter_tests()), variables)
    assert 0 < variables["total"] == grade(answer_request_vote=function).points < 20


def test_a_check_notices_that_a_helper_has_changed() -> None:
    function = compiled("with a helper", SOLUTIONS["with one condition"], RULE)
    right_helper = function.__globals__["is_behind"]
    last = len(EXERCISES["01"].criteria) + 1  # the runs with faults
    check_criterion(0, answer_request_vote=function)
    function.__globals__["is_behind"] = lambda _request, _log: False
    with pytest.raises(AssertionError):
        check_criterion(last, answer_request_vote=function)
    function.__globals__["is_behind"] = right_helper
    check_criterion(last, answer_request_vote=function)


def test_grade_shows_nothing_that_a_right_function_logs(tmp_path: Path) -> None:
    solution = with_lines(SOLUTIONS[RIGHT], "from raftcore import RequestVoteReply", "note(me)")
    grading = f"from raftcore.course import grade\nprint(grade({RULE}={RULE}).points)"
    run = run_cells([NOISE, solution, grading], tmp_path)
    assert run.stdout == "20\n"
    assert run.stderr.endswith("ready\n")


def test_a_function_whose_cell_has_not_run_is_named() -> None:
    report = autograde(RULE, {})
    assert report.points == 0
    assert RULE in report.first_difference


@pytest.mark.slow
def test_a_check_notices_that_a_file_beside_raft_py_has_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("raft.py").write_text("import mine\n\nclass Raft(mine.Raft):\n    pass\n")
    shutil.copy(LABS / "project/raft.py", "mine.py")
    with pytest.raises(AssertionError):
        check_part(0, "elections")
    shutil.copy(ROOT / "tests/solutions/project_part_1.py", "mine.py")
    check_part(0, "elections")
