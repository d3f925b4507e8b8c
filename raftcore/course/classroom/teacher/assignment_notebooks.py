"""Converts an exercise or project notebook to a source notebook for nbgrader or Otter-Grader.

The cells that grade call the functions of `autograder_checks`. For the project they grade the file
raft.py beside the notebook. Notebooks are dictionaries, as in their JSON files.
"""

import ast
import re
from collections.abc import Callable, Iterator
from copy import deepcopy
from typing import Any

from raftcore.course import project
from raftcore.course.classroom.common.work_files import PROJECT_FILE
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import no_points
from raftcore.errors import ConfigError


def nbgrader_notebook(notebook: dict[str, Any]) -> dict[str, Any]:
    """The source notebook for `nbgrader generate_assignment`. Raises ConfigError."""
    source_notebook = deepcopy(notebook)
    if part_and_position := _find_part(source_notebook):
        part, grading_position = part_and_position
        max_points = project.MAX_POINTS
        arguments = f'"{part}"'
    else:
        exercise, position = _find_answer(source_notebook)
        answer_cell = source_notebook["cells"][position]
        answer_cell["source"] = _with_solution_region("".join(answer_cell["source"]), exercise.rule)
        answer_cell["metadata"]["nbgrader"] = _nbgrader_cell("answer", solution=True)
        max_points = no_points(exercise, "").max_points
        arguments = f'"{exercise.rule}", globals()'
        grading_line = f"report = grade({exercise.rule}={exercise.rule})\n"
        sources = ["".join(cell["source"]) for cell in source_notebook["cells"]]
        # If the notebook has no grading cell, the new one goes at the end.
        grading_position = next(
            (position for position, text in enumerate(sources) if grading_line in text),
            len(sources),
        )
    points_cell = new_cell(
        "code",
        "from raftcore.course import autograde\n\n"
        f"report = autograde({arguments})\nprint(report)\nreport.points",
    )
    metadata = _nbgrader_cell("points", solution=False)
    points_cell["metadata"]["nbgrader"] = metadata | {"points": max_points}
    # This replaces the notebook's own grading cell, so that each submission is graded once.
    source_notebook["cells"][grading_position : grading_position + 1] = [points_cell]
    return _with_cell_ids(source_notebook)


def _nbgrader_cell(name: str, *, solution: bool) -> dict[str, Any]:
    """A cell's metadata for nbgrader: a student's solution, or else a locked cell that grades."""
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
    first_statement = function.body[0]
    # The solution begins after the docstring, which students keep.
    if ast.get_docstring(function) is None:
        first_line = first_statement.lineno
    else:
        first_line = (first_statement.end_lineno or 0) + 1
    last_line = function.end_lineno or first_line
    lines = text.splitlines()
    body = lines[first_line - 1 : last_line]
    return "\n".join(
        [
            *lines[: first_line - 1],
            "    ### BEGIN SOLUTION",
            *body,
            "    ### END SOLUTION",
            *lines[last_line:],
        ]
    )


def otter_notebook(notebook: dict[str, Any]) -> dict[str, Any]:
    """The master notebook for `otter assign`, with its tests. Raises ConfigError."""
    master_notebook = deepcopy(notebook)
    if part_and_position := _find_part(master_notebook):
        part, position = part_and_position
        name = f"project_{part}"
        criteria = project.no_points(part, "").criteria
        tests = [
            _otter_test(f"{number}()", "check_part", f'{number}, "{part}"', criterion.max_points)
            for number, criterion in enumerate(criteria)
        ]
        master_notebook["cells"][position] = new_cell(
            "code", f"# The next cell grades {PROJECT_FILE}."
        )
    else:
        exercise, position = _find_answer(master_notebook)
        name = f"exercise_{exercise.number}"
        criteria = no_points(exercise, "").criteria
        rule = exercise.rule
        # A test passes or fails as a whole, but a criterion of an exercise may count in part.
        tests = [
            _otter_test(
                f"{number}_point_{point}({rule})",
                "check_criterion",
                f"{number}, point={point}, {rule}={rule}",
                points=1,
            )
            for number, criterion in enumerate(criteria)
            for point in range(1, criterion.max_points + 1)
        ]
    config = (
        f"# ASSIGNMENT CONFIG\nname: {name}\ninit_cell: true\nexport_cell: false\n"
        "generate: true\ntests:\n    ok_format: false"
    )
    points = sum(criterion.max_points for criterion in criteria)
    question_header = f"# BEGIN QUESTION\nname: {name}\npoints: {points}"
    master_notebook["cells"][position : position + 1] = [
        new_cell("raw", question_header),
        master_notebook["cells"][position],
        new_cell("raw", "# BEGIN TESTS"),
        *(new_cell("code", test) for test in tests),
        new_cell("raw", "# END TESTS"),
        new_cell("raw", "# END QUESTION"),
    ]
    master_notebook["cells"].insert(0, new_cell("raw", config))
    return _with_cell_ids(master_notebook)


def _otter_test(signature: str, check: str, arguments: str, points: int) -> str:
    """The text of a test cell that calls `check`. `signature` is the end of the test's own."""
    return (
        f'""" # BEGIN TEST CONFIG\npoints: {points}\n""" # END TEST CONFIG\n'
        f"def test_criterion_{signature}:\n"
        f"    from raftcore.course import {check}\n"
        f"    {check}({arguments})"
    )


def _find_part(notebook: dict[str, Any]) -> tuple[str, int] | None:
    """The notebook's part of the project and the position of its grading cell, or None.

    A grading cell has a call such as `grade_project(load_raft(FILE), "elections")`. The last one
    counts, since earlier ones may check the previous parts.
    """
    calls = [
        (call[1], position)
        for position, cell in enumerate(notebook["cells"])
        if cell["cell_type"] == "code"
        for call in re.finditer(r'grade_project\(\s*[^\n]*?,\s*"(\w+)"', "".join(cell["source"]))
    ]
    return calls[-1] if calls else None


def _find_answer(notebook: dict[str, Any]) -> tuple[Exercise, int]:
    """The notebook's exercise and the position of its answer cell. Raises ConfigError."""
    for position, cell in enumerate(notebook["cells"]):
        if cell["cell_type"] != "code":
            continue
        statements = list(_statements("".join(cell["source"])))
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
    except SyntaxError:  # the cell may use IPython's syntax, such as %time
        return


def _defines(node: ast.stmt, name: str) -> bool:
    return isinstance(node, ast.FunctionDef) and node.name == name


def new_cell(kind: str, text: str) -> dict[str, Any]:
    cell: dict[str, Any] = {"cell_type": kind, "metadata": {}, "source": text}
    if kind == "code":
        cell |= {"outputs": [], "execution_count": None}
    return cell


def _with_cell_ids(notebook: dict[str, Any]) -> dict[str, Any]:
    """Give each new cell an id, which notebook format 4.5 requires, and return the notebook."""
    if (notebook["nbformat"], notebook["nbformat_minor"]) >= (4, 5):
        for position, cell in enumerate(notebook["cells"]):
            cell.setdefault("id", f"assignment-{position}")
    return notebook


NOTEBOOKS: dict[str, Callable[[dict[str, Any]], dict[str, Any]]] = {
    "nbgrader": nbgrader_notebook,
    "otter": otter_notebook,
}
"""Maps each tool's name on the command line to its converter."""
