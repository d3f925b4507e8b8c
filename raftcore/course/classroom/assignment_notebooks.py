"""Turns the notebook of an exercise, or of a part of the project, into the teacher's source
notebook for nbgrader or Otter-Grader.

Both give points for each criterion. For the project they grade the file raft.py beside the
notebook. Notebooks are dictionaries, as in their JSON files.
"""

import ast
import re
from collections.abc import Callable, Iterator
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Any

from raftcore.course import project
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import grade, no_points
from raftcore.course.grading.report import Grade, Result
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.public import public_function

PROJECT_FILE = "raft.py"


def nbgrader_notebook(notebook: dict[str, Any]) -> dict[str, Any]:
    """The source notebook for `nbgrader generate_assignment`. Raises ConfigError."""
    made = deepcopy(notebook)
    if found := _find_part(made):
        part, own = found
        most = project.MAX_POINTS
        imports = "grade_project, load_raft"
        grading = f'report = grade_project(load_raft("{PROJECT_FILE}"), "{part}")\n'
    else:
        exercise, position = _find_answer(made)
        answer = made["cells"][position]
        answer["source"] = _with_solution_region("".join(answer["source"]), exercise.rule)
        answer["metadata"]["nbgrader"] = _nbgrader_cell("answer", solution=True)
        most = no_points(exercise, "").max_points
        imports = "grade"
        grading = f"report = grade({exercise.rule}={exercise.rule})\n"
        sources = ["".join(cell["source"]) for cell in made["cells"]]
        own = next((place for place, text in enumerate(sources) if grading in text), len(sources))
    points = new_cell(
        "code", f"from raftcore.course import {imports}\n\n{grading}print(report)\nreport.points"
    )
    points["metadata"]["nbgrader"] = _nbgrader_cell("points", solution=False) | {"points": most}
    # in place of the notebook's own, so that each submission is graded once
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
    """The cell with nbgrader's marks around the function's body, which students receive blank."""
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
    if found := _find_part(made):
        part, position = found
        name = f"project_{part}"
        criteria = project.no_points(part, "").criteria
        parameter = ""
        check = "check_part"
        arguments = f'"{part}"'
        made["cells"][position] = new_cell("code", f"# The next cell grades {PROJECT_FILE}.")
    else:
        exercise, position = _find_answer(made)
        name = f"exercise_{exercise.number}"
        criteria = no_points(exercise, "").criteria
        parameter = exercise.rule
        check = "check_criterion"
        arguments = f"{parameter}={parameter}"
    config = (
        f"# ASSIGNMENT CONFIG\nname: {name}\ninit_cell: true\nexport_cell: false\n"
        "generate: true\ntests:\n    ok_format: false"
    )
    points = sum(criterion.max_points for criterion in criteria)
    begin = f"# BEGIN QUESTION\nname: {name}\npoints: {points}"
    tests = (
        f'""" # BEGIN TEST CONFIG\npoints: {criterion.max_points}\n""" # END TEST CONFIG\n'
        f"def test_criterion_{number}({parameter}):\n"
        f"    from raftcore.course import {check}\n"
        f"    {check}({number}, {arguments})"
        for number, criterion in enumerate(criteria)
    )
    made["cells"][position : position + 1] = [
        new_cell("raw", begin),
        made["cells"][position],
        new_cell("raw", "# BEGIN TESTS"),
        *(new_cell("code", test) for test in tests),
        new_cell("raw", "# END TESTS"),
        new_cell("raw", "# END QUESTION"),
    ]
    made["cells"].insert(0, new_cell("raw", config))
    return _with_cell_ids(made)


@public_function
def check_criterion(number: int, **solution: Callable[..., Any]) -> None:
    """Assert one criterion of an exercise, in a test cell for nbgrader or Otter.

    Args:
        number: The criterion's position in the report, from 0.
        **solution: The student's function, under the name of its rule.

    Raises:
        AssertionError: The function gets no points for this criterion, or is unsafe and would
            exceed its cap with them.
    """
    ((rule, function),) = solution.items()
    total = _graded_once(rule, function)
    criterion = total.criteria[number]
    _require_points(criterion)
    if criterion in _criteria_above_cap(total):
        raise AssertionError(
            f"{criterion.name}: this is right, but not counted. {total.why_unsafe}"
        )


def _criteria_above_cap(total: Grade) -> Iterator[Result]:
    """The met criteria whose tests must fail, since Otter only adds up the tests that pass."""
    points_left = total.points
    for criterion in sorted(total.criteria, key=lambda result: -result.points):
        if criterion.points > points_left:
            yield criterion
        else:
            points_left -= criterion.points


@public_function
def check_part(number: int, part: str) -> None:
    """Assert one criterion of the project in raft.py, in a test cell for nbgrader or Otter.

    Args:
        number: The criterion's position in the report, from 0.
        part: "elections", "replication", "persistence" or "snapshots".

    Raises:
        AssertionError: The file gets no points for this criterion.
    """
    _require_points(_part_graded_once(part, Path(PROJECT_FILE).read_bytes()).criteria[number])


def _require_points(criterion: Result) -> None:
    if criterion.points < criterion.max_points:
        raise AssertionError(f"{criterion.name}: {criterion.text}")


@cache
def _part_graded_once(part: str, _source: bytes) -> Grade:
    """Grade a part, cached. `_source` is in the cache key, so an edited file is graded again."""
    # worker processes would run Otter's own script again
    return project.grade_part(project.load_raft(PROJECT_FILE), part, cores=1).grade


@cache
def _graded_once(rule: str, function: Callable[..., Any]) -> Grade:
    return grade(**{rule: function}).grade


def _find_part(notebook: dict[str, Any]) -> tuple[str, int] | None:
    """The part of the project that a notebook is about, and the position of the cell that grades
    it. That is the last such cell, since others may check the parts before it.
    """
    calls = [
        (call[1], position)
        for position, cell in enumerate(notebook["cells"])
        if cell["cell_type"] == "code"
        for call in re.finditer(r'grade_project\(\s*[^\n]*?,\s*"(\w+)"', "".join(cell["source"]))
    ]
    return calls[-1] if calls else None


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
        "this is not a project or exercise notebook: no cell calls grade_project, and no cell "
        f"defines a function named {rules}"
    )


def _statements(text: str) -> Iterator[ast.stmt]:
    try:
        yield from ast.parse(text).body
    except SyntaxError:  # a cell with a line for IPython
        return


def _defines(node: ast.stmt, name: str) -> bool:
    return isinstance(node, ast.FunctionDef) and node.name == name


def new_cell(kind: str, text: str) -> dict[str, Any]:
    cell: dict[str, Any] = {"cell_type": kind, "metadata": {}, "source": text}
    return cell | {"outputs": [], "execution_count": None} if kind == "code" else cell


def _with_cell_ids(notebook: dict[str, Any]) -> dict[str, Any]:
    """The notebook with an id for each new cell, which its format requires since 4.5."""
    if (notebook["nbformat"], notebook["nbformat_minor"]) >= (4, 5):
        for position, cell in enumerate(notebook["cells"]):
            cell.setdefault("id", f"assignment-{position}")
    return notebook


NOTEBOOKS: dict[str, Callable[[dict[str, Any]], dict[str, Any]]] = {
    "nbgrader": nbgrader_notebook,
    "otter": otter_notebook,
}
"""By the name that the command line uses."""
