"""Renders the teacher's page and each student's page from the Jinja templates in `templates`.

Jinja escapes every value, so text from a submission can't become markup.
"""

from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import unquote

from raftcore._support.portable_paths import portable_name
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.homework import slug
from raftcore.course.classroom.common.tasks import Task
from raftcore.course.classroom.teacher.gradebook import NOT_GRADED, Gradebook, number
from raftcore.course.classroom.teacher.roster_file import folder_name
from raftcore.course.classroom.teacher.teacher_notes import teacher_notes
from raftcore.course.submissions.outcome import Outcome

if TYPE_CHECKING:
    from jinja2 import Environment

TEMPLATES = Path(__file__).with_name("templates")

FEEDBACK = "feedback"
"""The folder in the results that has a subfolder for each student."""

MISTAKES_SHOWN = 15


def replay_name(assignment: Assignment, task: Task) -> str:
    """The name of a task's replay in a student's folder."""
    return portable_name(f"{assignment.name}-{slug(task.title)}.html")


def teacher_page(book: Gradebook) -> str:
    """The page with all points and remarks, the frequent mistakes, and each submission's source."""
    template = _environment().get_template("teacher.html.jinja")
    return template.render(
        book=book, notes=teacher_notes(book), mistakes=book.mistakes()[:MISTAKES_SHOWN]
    )


def student_page(book: Gradebook, student: Student) -> str:
    """The page with one student's points, mistakes and replays, without the teacher's remarks."""
    template = _environment().get_template("student.html.jinja")
    return template.render(book=book, student=student)


@cache
def _environment() -> "Environment":
    # Autograders and the lab in the browser don't install Jinja, and never render these pages.
    from jinja2 import Environment, FileSystemLoader, StrictUndefined  # noqa: PLC0415

    environment = Environment(
        loader=FileSystemLoader(TEMPLATES),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.globals.update(
        FEEDBACK=FEEDBACK,
        NOT_GRADED=NOT_GRADED,
        folder_name=folder_name,
        number=number,
        out_of=_out_of,
        remarks_on=_remarks_on,
        replay_name=replay_name,
        unquote=unquote,
    )
    environment.tests["graded"] = lambda mark: isinstance(mark, Outcome)
    return environment


def _out_of(points: float | None, max_points: float) -> str:
    return NOT_GRADED if points is None else f"{number(points)} of {number(max_points)}"


def _remarks_on(book: Gradebook, student: Student) -> list[str]:
    """The student's status and the remarks on all tasks, without duplicates."""
    remarks = [book.status(student)]
    for _, _, mark in book.marks_of(student):
        if isinstance(mark, Outcome):
            remarks += mark.remarks
    return [remark for remark in dict.fromkeys(remarks) if remark]
