"""Grades an exercise in a notebook, whose executed cells are checked like a submission."""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from raftcore._support.console import call_unattended
from raftcore._support.source_lines import code_of, is_user_module
from raftcore.arguments.public import public_function
from raftcore.course import grading
from raftcore.course.grading.grade import find_exercise, no_points
from raftcore.course.submissions.definitions import NotFound, check_imports, find_definition
from raftcore.course.submissions.last_graded import LastGraded, remember, whole_code
from raftcore.course.submissions.source_text import SourceCell, parsed, read_submission


@public_function
def grade(**solution: Callable[..., Any]) -> grading.Report:
    """Grade a student's function: `grade(answer_request_vote=mine)`. Takes about 5 s.

    A function gets no points if it is far too slow, or if the teacher's command would not find it
    in this notebook or would refuse its imports.

    Args:
        **solution: The function, under the name of its rule.

    Raises:
        ConfigError: The exercise is unknown, or the function does not accept the rule's arguments.
    """
    exercise = find_exercise(solution)
    report = grading.grade(**solution)
    if not _is_graded_in_cell(exercise):
        return report
    code = ""
    try:
        if report.points:  # otherwise the report has the more useful advice
            # Compiling the cells again would repeat their warnings.
            code = call_unattended(_check_notebook, exercise, solution[exercise.rule])
    except NotFound as error:
        report = grading.Report(no_points(exercise, str(error)), lambda: None)
    remember(exercise, LastGraded(report.points, code))
    return report


def executed_cells() -> list[str]:
    """The text of each cell that has run in this kernel, in order; none outside a notebook."""
    shell = _shell()
    return shell.history_manager.input_hist_raw if shell else []


def _shell() -> Any:
    # Don't import IPython: if it is not loaded already, this is not a notebook.
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    return get_ipython() if get_ipython else None


def _is_graded_in_cell(exercise: grading.Exercise) -> bool:
    """Whether a notebook's cell is running that names the rule, or else Otter's question."""
    names = exercise.rule, f"exercise_{exercise.number}"
    return any(name in text for text in executed_cells()[-1:] for name in names)


def _check_notebook(exercise: grading.Exercise, function: Callable[..., Any]) -> str:
    """Return the function's `whole_code`.

    Raises NotFound if the teacher's grading would miss the function, or refuse its imports.
    """
    shell = _shell()
    cell_texts = executed_cells()
    code = code_of(function)
    # The function may come from a Python file rather than from a cell.
    cells = read_submission([Path(code.co_filename).absolute()] if code else [])
    cells += [
        parsed(SourceCell(Path.cwd() / "notebook", "the notebook", text)) for text in cell_texts
    ]
    definition = find_definition([cell for cell in cells if cell.tree], exercise)
    # The definition that was found is the latest one, so its imports say nothing about an older
    # version of the function.
    is_latest_version = shell.user_ns.get(definition.name, function) is function
    if is_latest_version:
        user_modules = [
            name for name, module in sys.modules.copy().items() if is_user_module(module)
        ]
        check_imports(definition, [*user_modules, *(file.stem for file in Path().glob("*.py"))])
    return whole_code(definition, exercise)
