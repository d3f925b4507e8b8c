"""The teacher's page, and the page of each student. All text from a submission is escaped."""

import re
from base64 import b64encode
from collections.abc import Iterator
from html import escape
from urllib.parse import quote

from raftcore.course.classroom.class_grading import Mark, NotGraded
from raftcore.course.classroom.course_file import Assignment, Student
from raftcore.course.classroom.gradebook import NOT_GRADED, Gradebook, number
from raftcore.course.classroom.tasks import Task
from raftcore.course.submissions.outcome import Outcome

FEEDBACK = "feedback"
MISTAKES_SHOWN = 15

STYLE = """
:root { color-scheme: light dark }
body { font: 1rem/1.5 system-ui, sans-serif; margin: 2rem auto; padding: 0 1rem; max-width: 90rem }
table { border-collapse: collapse }
th, td { text-align: left; vertical-align: top; padding: .3rem 1rem .3rem 0;
  border-bottom: 1px solid #8884 }
p, li { overflow-wrap: anywhere }
h2 { margin-top: 2.5rem }
h3, h4 { margin: 1rem 0 .3rem }
section { display: flex; flex-wrap: wrap; gap: 0 2rem; border-top: 1px solid #8884 }
section > div { flex: 1 1 30rem; min-width: 0 }
section p { margin: .3rem 0 }
pre { max-height: 28rem; overflow: auto; margin: 0 0 1rem; padding: .5rem; background: #8882;
  font-size: .85rem; white-space: pre-wrap }
mark { padding: 0 .2rem }
"""


def slug(title: str) -> str:
    """A title as the name of a file.

    >>> slug("exercise 01")
    'exercise-01'
    """
    return re.sub(r"\W+", "-", title).strip("-")


def replay_name(assignment: Assignment, task: Task) -> str:
    """The replay's file in a student's folder."""
    return f"{assignment.name}-{slug(task.title)}.html"


def teacher_page(book: Gradebook) -> str:
    """All points and remarks, the frequent mistakes, and each submission's source."""
    parts = [f"<h1>{escape(book.course.title)}: grades</h1>"]
    if book.notes:
        notes = "".join(f"<li>{escape(note)}</li>" for note in book.notes)
        parts.append(f"<h2>Look at these</h2><ul>{notes}</ul>")
    parts += [*_overview(book), *_mistakes(book)]
    for place, student in enumerate(book.course.students):
        folder = f"{FEEDBACK}/{quote(student.id)}/"
        parts.append(
            f'<h2 id="student-{place}">{_heading(book, student)}</h2>'
            f'<p><a href="{folder}index.html">The student\'s page</a></p>'
        )
        parts += _sections(book, student, folder, for_teacher=True)
    return _page("Grades", parts)


def student_page(book: Gradebook, student: Student, *, is_one_file: bool = False) -> str:
    """One student's points and mistakes, without the remarks for the teacher.

    is_one_file: whether the replays are in the page, rather than beside it.
    """
    parts = [f"<h1>{escape(book.course.title)}</h1><h2>{_heading(book, student)}</h2><ul>"]
    for assignment in book.course.assignments:
        points = _out_of(
            book.weighted(assignment, student), assignment.weighted(assignment.max_points)
        )
        scaled = (
            ""
            if assignment.weight is None
            else f" (scaled; its tasks have {assignment.max_points} points)"
        )
        if override := book.override(assignment, student):
            scaled = f", set by your teacher: {escape(override.reason)}"
        parts.append(f"<li>{escape(assignment.name)}: {points}{scaled}</li>")
    sections = _sections(book, student, None if is_one_file else "", for_teacher=False)
    return _page("Feedback", [*parts, "</ul>", *sections])


def _page(title: str, parts: list[str]) -> str:
    head = (
        '<!DOCTYPE html>\n<html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width">'
        f"<title>{title}</title><style>{STYLE}</style>"
    )
    return "\n".join([head, *parts, ""])


def _heading(book: Gradebook, student: Student) -> str:
    return f"{_called(student)}: {_out_of(book.total(student), book.course.max_total)}"


def _called(student: Student) -> str:
    return escape(f"{student.name} ({student.id})" if student.name else student.id)


def _out_of(points: float | None, most: float) -> str:
    return NOT_GRADED if points is None else f"{number(points)} of {number(most)}"


def _overview(book: Gradebook) -> Iterator[str]:
    assignments = book.course.assignments if len(book.course.assignments) > 1 else ()
    yield "<h2>Points</h2><table>"
    yield _row(
        "th",
        "Student",
        *(escape(assignment.name) for assignment in assignments),
        "Total",
        "Remarks",
    )
    for place, student in enumerate(book.course.students):
        remarks = [
            remark
            for _, _, mark in book.marks_of(student)
            if isinstance(mark, Outcome)
            for remark in mark.remarks
        ]
        said = dict.fromkeys(filter(None, [book.status(student), *remarks]))
        yield _row(
            "td",
            f'<a href="#student-{place}">{_called(student)}</a>',
            *(
                number(book.weighted(assignment, student)) or NOT_GRADED
                for assignment in assignments
            ),
            _out_of(book.total(student), book.course.max_total).replace(" ", "&nbsp;"),
            "<br>".join(map(escape, said)),
        )
    yield "</table>"


def _mistakes(book: Gradebook) -> Iterator[str]:
    if mistakes := book.mistakes()[:MISTAKES_SHOWN]:
        yield "<h2>Most frequent mistakes</h2><table>"
        yield _row("th", "Students", "Task", "Cause", "Example")
        for mistake in mistakes:
            yield _row(
                "td",
                str(mistake.students),
                *map(escape, (mistake.task, mistake.cause, mistake.example)),
            )
        yield "</table>"


def _row(tag: str, *cells: str) -> str:
    return f"<tr>{''.join(f'<{tag}>{cell}</{tag}>' for cell in cells)}</tr>"


def _sections(
    book: Gradebook, student: Student, folder: str | None, *, for_teacher: bool
) -> Iterator[str]:
    """For each task the points, and beside them the code. folder: of the replays, if any."""
    for assignment, task, mark in book.marks_of(student):
        title = escape(book.title(assignment, task))
        name = quote(replay_name(assignment, task))
        replay = f'href="{folder}{name}"'
        if folder is None and isinstance(mark, Outcome):
            content = b64encode(mark.replay).decode()
            replay = f'download="{name}" href="data:text/html;base64,{content}"'
        points = "".join(_points(title, mark, replay, for_teacher=for_teacher))
        yield f"<section><div>{points}</div>"
        if isinstance(mark, Outcome) and mark.sources:
            code = "".join(
                f'<h4>{escape(name)}</h4><pre tabindex="0">{escape(text)}</pre>'
                for name, text in mark.sources.items()
            )
            yield f"<div>{code}</div>"
        yield "</section>"


def _points(title: str, mark: Mark, replay: str, *, for_teacher: bool) -> Iterator[str]:
    if isinstance(mark, NotGraded):
        why = mark.why if for_teacher else "There are no points for this yet. Ask your teacher."
        yield f"<h3>{title} — {NOT_GRADED}</h3><p><mark>{escape(why)}</mark></p>"
        return
    grade = mark.grade
    yield f"<h3>{title} — {grade.points} of {grade.max_points}</h3>"
    if for_teacher:
        yield from (f"<p><mark>{escape(remark)}</mark></p>" for remark in mark.remarks)
    for headline in grade.headlines:
        yield f"<p>{escape(headline)}</p>"
    if mark.replay:
        yield f"<p><a {replay}>Watch the mistake</a></p>"
    if mark.counted:
        yield f"<p>Counted: {escape(mark.counted)}</p>"
    if len(grade.criteria) > 1:
        summary = "<summary>Points for each criterion</summary>"
        yield f"<details>{summary}{grade.criteria_table()}</details>"
