"""Exercises as assignments for nbgrader and Otter-Grader.

tests/course grades them with these tools.
"""

import ast
import json
from typing import Any

import pytest

from raftcore._support.lab_files import LABS
from raftcore.course.classroom.teacher.assignment_notebooks import nbgrader_notebook, otter_notebook
from raftcore.course.project import PARTS
from raftcore.course.project.parts import weights_of
from raftcore.errors import ConfigError

ANSWER = (
    'def answer_request_vote(me, ask):\n    """Answer a candidate."""\n    return None\n\n'
    'print("next")'
)

OWN_GRADE = "report = grade(answer_request_vote=answer_request_vote)\nreport"


def notebook(*cells: str) -> dict[str, Any]:
    made = [
        {"cell_type": "code", "metadata": {}, "source": cell, "id": f"cell-{number}"}
        for number, cell in enumerate(cells)
    ]
    return {"cells": made, "nbformat": 4, "nbformat_minor": 5}


def test_nbgrader_empties_only_the_body_of_the_function() -> None:
    original = notebook("import math", ANSWER, OWN_GRADE, "1")
    _, answer, points, _ = nbgrader_notebook(original)["cells"]
    kept, _, rest = answer["source"].partition("    ### BEGIN SOLUTION\n")
    assert kept == 'def answer_request_vote(me, ask):\n    """Answer a candidate."""\n'
    assert rest == '    return None\n    ### END SOLUTION\n\nprint("next")'
    assert points["metadata"]["nbgrader"]["points"] == 20
    assert original == notebook("import math", ANSWER, OWN_GRADE, "1")


def test_otter_has_a_test_for_each_point() -> None:
    cells = otter_notebook(notebook("%pip list", ANSWER))["cells"]
    tests = [
        ast.parse(cell["source"]).body[-1] for cell in cells if "check_criterion" in cell["source"]
    ]
    names = {test.name for test in tests if isinstance(test, ast.FunctionDef)}
    assert len(names) == len(tests) == 20  # Otter would keep only the last of equal names
    assert "points: 20" in next(
        cell["source"] for cell in cells if "BEGIN QUESTION" in cell["source"]
    )
    assert len({cell["id"] for cell in cells}) == len(cells)


def test_a_notebook_without_an_exercise_is_refused() -> None:
    with pytest.raises(ConfigError, match=r"no cell defines.*answer_request_vote"):
        nbgrader_notebook(notebook("import math"))


@pytest.mark.parametrize("part", PARTS)
def test_the_notebook_of_a_part_grades_raft_py_once(part: str) -> None:
    original = json.loads((LABS / "project" / PARTS[part].notebook).read_text("utf-8"))
    (points,) = (cell for cell in nbgrader_notebook(original)["cells"] if is_grading(cell))
    assert f'autograde("{part}")' in points["source"]
    assert points["metadata"]["nbgrader"]["points"] == 20
    cells = otter_notebook(original)["cells"]
    assert not any(map(is_grading, cells))
    assert sum("check_part(" in cell["source"] for cell in cells) == len(weights_of(part))


def is_grading(cell: dict[str, Any]) -> bool:
    text = "".join(cell["source"])
    return cell["cell_type"] == "code" and ("grade_project(" in text or "autograde(" in text)
