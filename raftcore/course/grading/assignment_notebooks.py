"""Turns the notebook of an exercise into the teacher's source notebook for nbgrader or
Otter-Grader.

Both call `grade`, with points for each criterion. Notebooks are dictionaries, as in their JSON
files.
"""

import ast
from collections.abc import Callable, Iterator
from copy import deepcopy
from functools import cache
from typing import Any

from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import grade, no_points
from raftcore.course.grading.report import Grade
from raftcore.vocabulary.errors import ConfigError


def nbgrader_notebook(notebook: dict[str, Any]) -> dict[str, Any]:
    """The source notebook for `nbgrader generate_assignment`. Raises ConfigError."""
    made = deepcopy(notebook)
    exercise, position = _find_answer(made)
    answer = made["cells"][position]
    answer["source"] = _with_solution_region("".join(answer["source"]), exercise.rule)
    answer["metadata"]["nbgrader"] = _nbgrader_cell("answer", solution=True)
    grading = f"report = grade({exercise.rule}={exercise.rule})\n"
    points = _cell(
        "code", f"from raftcore.course import grade\n\n{grading}print(report)\nreport.points"
    )
    points["metadata"]["nbgrader"] = _nbgrader_cell("points", solution=False) | {
        "points": no_points(exercise, "").max_points
    }
    own = next(
        (number for number, cell in enumerate(made["cells"]) if grading in "".join(cell["source"])),
        len(made["cells"]),
    )
    # in place of the exercise's own, so that each submission is graded once
    made["cells"][own : own + 1] = [points]
    return _with_cell_ids(made)


def _nbgrader_cell(name: str, *, solution: bool) -> dict[str, Any]:
    return {
        "grade_id": name,
        "solution": solution,
        "grade": not solution,
        "locked": not solution,
        "task": False,
        "schema_version": 3,
    }


def _with_solution_region(text: str, rule: str) -> str:
    """The cell with nbgrader's marks around the function's body, which students get empty."""
    function = next(node for node in ast.parse(text).body if _defines(node, rule))
    assert isinstance(function, ast.FunctionDef)
    has_docstring = ast.get_docstring(function) is not None
    first = (function.body[0].end_lineno or 0) + 1 if has_docstring else function.body[0].lineno
    last = function.end_lineno or first
    lines = text.splitlines()
    body = lines[first - 1 : last]
    return "\n".join(
        [
            *lines[: first - 1],
            "    ### BEGIN SOLUTION",
            *body,
            "    ### END SOLUTION",
            *lines[last:],
        ]
    )


def otter_notebook(notebook: dict[str, Any]) -> dict[str, Any]:
    """The master notebook for `otter assign`, with a test for each criterion.

    Raises ConfigError.
    """
    made = deepcopy(notebook)
    exercise, position = _find_answer(made)
    criteria = no_points(exercise, "").criteria
    name = f"exercise_{exercise.number}"
    config = (
        f"# ASSIGNMENT CONFIG\nname: {name}\ninit_cell: true\nexport_cell: false\ngenerate: true\n"
        "tests:\n    ok_format: false"
    )
    begin = f"# BEGIN QUESTION\nname: {name}\npoints: {sum(it.max_points for it in criteria)}"
    made["cells"][position : position + 1] = [
        _cell("raw", begin),
        made["cells"][position],
        _cell("raw", "# BEGIN TESTS"),
        *(
            _cell("code", _otter_test(exercise, number, criterion.max_points))
            for number, criterion in enumerate(criteria)
        ),
        _cell("raw", "# END TESTS"),
        _cell("raw", "# END QUESTION"),
    ]
    made["cells"].insert(0, _cell("raw", config))
    return _with_cell_ids(made)


def _otter_test(exercise: Exercise, number: int, points: int) -> str:
    return (
        f'""" # BEGIN TEST CONFIG\npoints: {points}\n""" # END TEST CONFIG\n'
        f"def test_criterion_{number}({exercise.rule}):\n"
        f"    from raftcore.course import check_criterion\n"
        f"    check_criterion({number}, {exercise.rule}={exercise.rule})"
    )


def check_criterion(number: int, **solution: Callable[..., Any]) -> None:
    """Raise AssertionError if the solution has no points for this criterion, counted from 0."""
    ((rule, function),) = solution.items()
    criterion = _graded_once(rule, function).criteria[number]
    if criterion.points < criterion.max_points:
        raise AssertionError(f"{criterion.name}: {criterion.text}")


@cache
def _graded_once(rule: str, function: Callable[..., Any]) -> Grade:
    return grade(0, **{rule: function}).grade


def _find_answer(notebook: dict[str, Any]) -> tuple[Exercise, int]:
    """The exercise of a notebook, and the position of the cell in which students write the
    function. Raises ConfigError.
    """
    for position, cell in enumerate(notebook["cells"]):
        statements = (
            list(_statements("".join(cell["source"]))) if cell["cell_type"] == "code" else []
        )
        for exercise in EXERCISES.values():
            if any(_defines(node, exercise.rule) for node in statements):
                return exercise, position
    rules = ", ".join(exercise.rule for exercise in EXERCISES.values())
    raise ConfigError(
        f"this is no notebook of an exercise: no cell defines a function named {rules}"
    )


def _statements(text: str) -> Iterator[ast.stmt]:
    try:
        yield from ast.parse(text).body
    except SyntaxError:  # a cell with a line for IPython
        return


def _defines(node: ast.stmt, name: str) -> bool:
    return isinstance(node, ast.FunctionDef) and node.name == name


def _cell(kind: str, text: str) -> dict[str, Any]:
    cell: dict[str, Any] = {"cell_type": kind, "metadata": {}, "source": text}
    return cell | {"outputs": [], "execution_count": None} if kind == "code" else cell


def _with_cell_ids(notebook: dict[str, Any]) -> dict[str, Any]:
    """The notebook with an id for each new cell, which its format demands from 4.5 on."""
    if (notebook["nbformat"], notebook["nbformat_minor"]) >= (4, 5):
        for position, cell in enumerate(notebook["cells"]):
            cell.setdefault("id", f"assignment-{position}")
    return notebook


NOTEBOOKS: dict[str, Callable[[dict[str, Any]], dict[str, Any]]] = {
    "nbgrader": nbgrader_notebook,
    "otter": otter_notebook,
}
"""By the name that the command line uses."""
