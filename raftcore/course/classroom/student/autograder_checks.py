"""What the grading cells for nbgrader and Otter-Grader call.

While a student works, they judge the function that is in the kernel. While one of those tools
grades, they take it from the handed-in files, as `raft-lab grade` does. That is because the tools
run every cell, so the kernel may hold an experiment instead of the solution.
"""

import os
import sys
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from raftcore._support.console import call_unattended
from raftcore._support.portable_paths import in_order
from raftcore.arguments.public import public_function
from raftcore.course import grading, project
from raftcore.course.classroom.common.work_files import PROJECT_FILE
from raftcore.course.grading.grade import find_exercise, no_points
from raftcore.course.grading.report import Grade, Report
from raftcore.course.project.project_files import read_sources
from raftcore.course.submissions.definitions import NotFound, find_function
from raftcore.course.submissions.notebook_grading import executed_cells, grade
from raftcore.course.submissions.source_text import read_submission


@public_function
def autograde(task: str, variables: Mapping[str, Any] | None = None) -> Report:
    """Grade an exercise, or a part of the project in raft.py, in a cell for nbgrader.

    Nothing that the student's code prints or logs is shown, since nbgrader gives no points to a
    cell that writes to standard error.

    Args:
        task: The name of the exercise's rule, or of the part, such as "elections".
        variables: For an exercise, the notebook's `globals()`.

    Raises:
        ConfigError: The task is unknown, raft.py is missing, or the function does not accept the
            rule's arguments.
        RuleError: raft.py can't be loaded.
    """
    if variables is None:
        return call_unattended(lambda: project.grade_part(project.load_raft(PROJECT_FILE), task))
    return call_unattended(_grade_exercise, task, variables.get(task))


def _grade_exercise(rule: str, function: Any) -> Report:
    """Grade the handed-in files, or else `function`, which is None if no cell has defined it."""
    exercise = find_exercise({rule: function})
    try:
        if files := _handed_in_files():
            return grading.grade(**{rule: find_function(read_submission(files), exercise)})
    except NotFound as error:
        return Report(no_points(exercise, str(error)), lambda: None)
    if function is None:
        why = f"The function {rule} is not defined. Run its cell first."
        return Report(no_points(exercise, why), lambda: None)
    return grade(**{rule: function})


def _handed_in_files() -> list[Path]:
    """The notebooks and Python files that nbgrader or Otter is grading; none if neither is."""
    cwd = Path.cwd()
    otter_notebook = getattr(sys.modules.get("otter"), "Notebook", None)
    if getattr(otter_notebook, "_grading_mode", False):
        return [file for file in _code_files(cwd) if file.parent != cwd / "tests"]  # Otter's own
    if os.environ.get("NBGRADER_EXECUTION") == "autograde":
        # The kernel runs in autograded/STUDENT/ASSIGNMENT, which does not have the notebook yet.
        return _code_files(cwd.parent.parent.parent / "submitted" / cwd.parent.name / cwd.name)
    return []


def _code_files(folder: Path) -> list[Path]:
    """The notebooks and Python files, except hidden ones such as Jupyter's checkpoints."""
    return [
        file
        for file in in_order(folder.rglob("*"))
        if file.suffix in (".ipynb", ".py")
        and not any(part.startswith(".") for part in file.relative_to(folder).parts)
    ]


class _Check(NamedTuple):
    """A call of `check_criterion`. `cell_count` is the number of cells that had run by then."""

    solution: dict[str, Callable[..., Any]]
    cell_count: int
    number: int
    point: int

    def follows(self, previous: _Check) -> bool:
        """Whether this is the next test of the same series, so that the code can't have changed."""
        is_same_cell = (self.solution, self.cell_count) == (previous.solution, previous.cell_count)
        is_next_point = (self.number, self.point) == (previous.number, previous.point + 1)
        return is_same_cell and (is_next_point or self.number == previous.number + 1)


class _Series:
    """Grades once for a series of tests, since grading takes seconds and Otter runs twenty."""

    def __init__(self) -> None:
        self._latest: tuple[_Check, Grade] | None = None

    def grade_for(self, check: _Check) -> Grade:
        if self._latest and check.follows(self._latest[0]):
            _, overall_grade = self._latest
        else:
            rule = find_exercise(check.solution).rule
            report = call_unattended(_grade_exercise, rule, check.solution[rule])
            overall_grade = report.grade.with_path_in_criterion()
        self._latest = check, overall_grade
        return overall_grade


_series = _Series()


@public_function
def check_criterion(number: int, point: int | None = None, **solution: Callable[..., Any]) -> None:
    """Assert one criterion of an exercise, in a test cell for nbgrader or Otter.

    If one cell checks the criteria in their order, the function is graded only once. While one of
    those tools grades, the function is taken from the handed-in notebook.

    Args:
        number: The criterion's position in the report, from 0.
        point: Which of its points must be earned, from 1. By default, all must be.
        **solution: The student's function, under the name of its rule.

    Raises:
        AssertionError: The function does not earn this, or is unsafe and would exceed its cap.
        ConfigError: The exercise is unknown, or the function does not accept the rule's arguments.
    """
    overall_grade = _series.grade_for(_Check(solution, len(executed_cells()), number, point or 0))
    criterion = overall_grade.criteria[number]
    counted_points = _counted_points(overall_grade)[number]
    if counted_points >= (point or criterion.max_points):
        return
    if point and point > counted_points + 1:  # the first lost point has the explanation
        raise AssertionError(f"{criterion.name}: see above.")
    if counted_points < criterion.points == criterion.max_points:
        raise AssertionError(
            f"{criterion.name}: this is right, but not counted in full. {overall_grade.why_unsafe}"
        )
    raise AssertionError(f"{criterion.name}: {criterion.text}")


def _counted_points(overall_grade: Grade) -> list[int]:
    """The points of each criterion, lowered so that they add up to the grade.

    A function that breaks Raft's safety gets only a limited total, the cap, whichever criteria it
    meets. Otter simply adds up the tests that pass, so the tests beyond the cap must fail.
    """
    earned_points = [criterion.points for criterion in overall_grade.criteria]
    counted_points = [0] * len(earned_points)
    points_left = overall_grade.points
    # Whole criteria come first, since a test of a whole criterion gets nothing for a part.
    for number, points in sorted(enumerate(earned_points), key=lambda pair: -pair[1]):
        if points <= points_left:
            counted_points[number] = points
            points_left -= points
    for number, points in enumerate(earned_points):
        share = min(points - counted_points[number], points_left)
        counted_points[number] += share
        points_left -= share
    return counted_points


@public_function
def check_part(number: int, part: str) -> None:
    """Assert one criterion of the project in raft.py, in a test cell for nbgrader or Otter.

    Args:
        number: The criterion's position in the report, from 0.
        part: "elections", "replication", "persistence" or "snapshots".

    Raises:
        AssertionError: The file gets no points for this criterion.
    """
    sources = read_sources(Path(PROJECT_FILE).absolute())
    criterion = _cached_part_grade(part, tuple(sources.items())).criteria[number]
    if criterion.points < criterion.max_points:
        raise AssertionError(f"{criterion.name}: {criterion.text}")


@cache
def _cached_part_grade(part: str, _sources: tuple[tuple[str, bytes], ...]) -> Grade:
    """Grade a part. `_sources` is in the cache's key, so any edited file is graded again."""
    # Use one core, since worker processes would run Otter's own script again.
    return project.grade_part(project.load_raft(PROJECT_FILE), part, cores=1).grade
