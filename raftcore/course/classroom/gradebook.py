"""The marks of a class, and what is derived from them: totals, tables and frequent mistakes.

Rows and columns come from the course alone.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from msgspec import Struct

from raftcore.course.classroom.class_grading import GradingJob, Mark, NotGraded
from raftcore.course.classroom.course_file import Assignment, Course, Override, Student
from raftcore.course.classroom.roster import Collected
from raftcore.course.classroom.roster_file import FOR_UPLOAD, read_roster
from raftcore.course.classroom.tasks import PartTask, Task
from raftcore.course.grading.grade import CONSEQUENCES
from raftcore.course.grading.report import Grade
from raftcore.course.submissions.outcome import Outcome

NOT_GRADED = "not graded"
NO_POINTS = "No points at all"

PLACES = re.compile(r"(?<!\S)\S+\.(py|ipynb|go|json|parquet)\b|\d+")
"""The names of files and the numbers in a message, which differ for the same mistake."""


class CommonMistake(Struct, frozen=True):
    """A reason why students lost points, with one student's message as an `example`."""

    task: str
    cause: str
    students: int
    example: str


class Gradebook(Struct, frozen=True):
    """The marks of a class, by assignment, author and task, and the collected submissions."""

    course: Course
    marks: dict[tuple[str, str, Task], Mark] = {}
    collected: dict[str, Collected] = {}
    notes: list[str] = []

    def enter(self, job: GradingJob, mark: Mark) -> Mark:
        """Record the mark and return it. Work that may be in an unread file is not graded."""
        if isinstance(mark, Outcome) and not mark.grade.points:
            unread = self.collected[job.assignment].submissions[job.student].unread
            if unread and not mark.counted:
                mark = NotGraded(" ".join(unread))
            elif mark.is_refused or not mark.counted:
                self.notes.append(
                    f"{job.assignment}: {self._named(job)}: 0 points in {job.task.title!r}, where "
                    f"nothing could be graded. {mark.grade.first_difference}"
                )
        if isinstance(mark, Outcome):
            about = f"{job.assignment}: {self._named(job)}, {job.task.title}"
            self.notes.extend(f"{about}: {remark}" for remark in mark.remarks)
        self.marks[job.assignment, job.student, job.task] = mark
        return mark

    def _named(self, job: GradingJob) -> str:
        [work] = self.course.only(job.assignment).assignments
        return work.named(job.student, self.course.students)

    @property
    def tasks(self) -> list[tuple[Assignment, Task]]:
        return [
            (assignment, task)
            for assignment in self.course.assignments
            for task in assignment.tasks
        ]

    def title(self, assignment: Assignment, task: Task) -> str:
        """What a task is called, with its assignment if there are several."""
        is_alone = len(self.course.assignments) == 1
        return task.title if is_alone else f"{assignment.name}: {task.title}"

    def marks_of(self, student: Student) -> list[tuple[Assignment, Task, Mark]]:
        return [
            (assignment, task, self.marks[assignment.name, assignment.author(student), task])
            for assignment, task in self.tasks
        ]

    def override(self, assignment: Assignment, student: Student) -> Override | None:
        """The points set by hand for this student, or else for the group."""
        given = {
            one.student: one for one in self.course.overrides if one.assignment == assignment.name
        }
        return given.get(student.id) or given.get(assignment.author(student))

    def weighted(self, assignment: Assignment, student: Student) -> float | None:
        """The student's weighted points; None if a task is not graded."""
        if override := self.override(assignment, student):
            return override.points
        author = assignment.author(student)
        marks = [self.marks[assignment.name, author, task] for task in assignment.tasks]
        points = [mark.grade.points for mark in marks if isinstance(mark, Outcome)]
        return assignment.weighted(sum(points)) if len(points) == len(marks) else None

    def total(self, student: Student) -> float | None:
        """The sum over all assignments; None if a task is not graded."""
        parts = [self.weighted(assignment, student) for assignment in self.course.assignments]
        return None if None in parts else sum(filter(None, parts))

    def totals_table(self) -> Iterator[list[str]]:
        """Weighted points, and an empty cell where they are unknown."""
        names = (assignment.name for assignment in self.course.assignments)
        yield ["student", "name", *names, "total", "status"]
        for student in self.course.students:
            total = number(self.total(student))
            yield [student.id, student.name, *self._points(student), total, self.status(student)]

    def upload_table(self) -> Iterator[list[str]]:
        """The roster's columns that identify a student, and the weighted points."""
        rows = dict(read_roster(Path(self.course.roster)))
        header = next(iter(rows.values()), {})
        columns = [name for name in header if name.strip().casefold() in FOR_UPLOAD]
        yield [*columns, *(assignment.name for assignment in self.course.assignments)]
        for student in self.course.students:
            if row := rows.get(student.id):
                yield [*(row[name] for name in columns), *self._points(student)]

    def _points(self, student: Student) -> list[str]:
        return [number(self.weighted(work, student)) for work in self.course.assignments]

    def status(self, student: Student) -> str:
        """Which assignments are missing, late, not graded or set by hand; "" if none."""
        said = []
        for assignment in self.course.assignments:
            work = self.collected[assignment.name].submissions.get(assignment.author(student))
            if work and work.is_late:
                said.append(f"{assignment.name}: late")
            if override := self.override(assignment, student):
                said.append(f"{assignment.name}: set by hand ({override.reason})")
            elif self.weighted(assignment, student) is None:
                said.append(f"{assignment.name}: {NOT_GRADED}")
            elif not work:
                said.append(f"{assignment.name}: missing")
        return "; ".join(said)

    def criteria_table(self) -> Iterator[list[str | int]]:
        """The total, the first mistake, and the points for each criterion before weighting."""
        is_alone = len(self.tasks) == 1
        names = [
            result.name if is_alone else f"{self.title(assignment, task)}: {result.name}"
            for assignment, task in self.tasks
            for result in task.no_points("").criteria
        ]
        yield ["student", "points", "max_points", "first_difference", *names]
        for student in self.course.students:
            total = self.total(student)
            yield [
                student.id,
                number(total),
                number(self.course.max_total),
                NOT_GRADED if total is None else self._first_difference(student),
                *(cell for _, task, mark in self.marks_of(student) for cell in _cells(task, mark)),
            ]

    def _first_difference(self, student: Student) -> str:
        outcomes = (mark for _, _, mark in self.marks_of(student) if isinstance(mark, Outcome))
        return next(filter(None, (outcome.grade.first_difference for outcome in outcomes)), "")

    def mistakes(self) -> list[CommonMistake]:
        """The reasons why submissions lost points, the most frequent first."""
        told = defaultdict[tuple[str, str, str], dict[str, str]](dict)
        for student in self.course.students:
            for assignment, task, mark in self.marks_of(student):
                handed_in = self.collected[assignment.name].submissions
                if isinstance(mark, Outcome) and assignment.author(student) in handed_in:
                    for cause, text in _losses(task, mark.grade):
                        kind = PLACES.sub("", text) if cause == NO_POINTS else ""
                        told[self.title(assignment, task), cause, kind][student.id] = text
        found = [
            CommonMistake(task, cause, len(texts), next(iter(texts.values())))
            for (task, cause, _), texts in told.items()
        ]
        return sorted(found, key=lambda mistake: -mistake.students)


def _losses(task: Task, grade: Grade) -> list[tuple[str, str]]:
    """Causes and messages. Code that does not even run has one mistake, not one per criterion."""
    lost = [result for result in grade.criteria if result.points < result.max_points]
    if not grade.points and not lost[0].cause:
        return [(NO_POINTS, grade.first_difference)]
    if isinstance(task, PartTask):
        # a mistake counts once, however many scenarios it costs
        lost = list({result.cause: result for result in lost if result.cause}.values())
    mistakes = [result for result in lost if result.text not in CONSEQUENCES]
    return [(result.cause or result.name, result.text) for result in mistakes]


def _cells(task: Task, mark: Mark) -> list[str | int]:
    if isinstance(mark, NotGraded):
        return [""] * len(task.no_points("").criteria)
    return [result.points for result in mark.grade.criteria]


def number(points: float | None) -> str:
    """Points as text.

    >>> number(20), number(0.1 + 0.2), number(0), number(None)
    ('20', '0.3', '0', '')
    """
    return "" if points is None else f"{points:.2f}".rstrip("0").rstrip(".")
