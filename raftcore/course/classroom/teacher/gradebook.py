"""The marks of a class, and what is derived from them: totals, tables and frequent mistakes.

The course file alone determines the rows and columns of the tables, whatever was submitted.

A mark is the result of one task: an `Outcome` with points, or `NotGraded` if the grader failed. Its
author is a student, or a group if the assignment is done in groups. Weighted points are an
assignment's points, scaled to its share of the final grade.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from msgspec import Struct

from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.tasks import PartTask, Task, is_teachers, max_points
from raftcore.course.classroom.teacher.class_grading import (
    GradingJob,
    Mark,
    NotGraded,
    unless_unread,
)
from raftcore.course.classroom.teacher.course_file import Course, Override
from raftcore.course.classroom.teacher.csv_table import column_name
from raftcore.course.classroom.teacher.roster_file import EXCUSED, UPLOAD_COLUMNS, read_roster
from raftcore.course.classroom.teacher.uploads import Collected
from raftcore.course.grading.grade import CONSEQUENCES
from raftcore.course.grading.report import Grade
from raftcore.course.submissions.outcome import Outcome

NOT_GRADED = "not graded"
NO_POINTS = "No points at all"

FILES_AND_NUMBERS = re.compile(r"(?<!\S)\S+\.(py|ipynb|go|json|parquet)\b|\d+")
"""Matches file names and numbers, which differ between messages about the same mistake."""


class CommonMistake(Struct, frozen=True):
    """A reason why students lost points, with one student's message as an `example`."""

    task: str
    cause: str
    students: int
    example: str


class Gradebook(Struct, frozen=True):
    """The marks of a class, by assignment, author and task, and the collected submissions.

    `seeds` has the seed of each part of the project that was graded, by "assignment: task".
    """

    course: Course
    marks: dict[tuple[str, str, Task], Mark] = {}
    collected: dict[str, Collected] = {}
    notes: list[str] = []
    seeds: dict[str, int] = {}

    def enter(self, job: GradingJob, mark: Mark) -> Mark:
        """Record the mark and return it. Work that could not be read counts as not graded."""
        mark = unless_unread(mark, self.collected[job.assignment].submissions[job.student].unread)
        self.marks[job.assignment, job.student, job.task] = mark
        return mark

    def outcomes(self, assignment: Assignment, author: str) -> dict[Task, Outcome]:
        """The author's marks in this assignment, except those that are not graded."""
        marks = {task: self.marks[assignment.name, author, task] for task in assignment.tasks}
        return {task: mark for task, mark in marks.items() if isinstance(mark, Outcome)}

    def is_empty(self, assignment: Assignment, author: str) -> bool:
        """Whether the author's submission has no files that the tasks could look at."""
        submission = self.collected[assignment.name].submissions[author]
        outcomes = self.outcomes(assignment, author).values()
        has_no_work = all(map(has_no_usable_work, outcomes))
        return has_no_work and not submission.files and not submission.unread

    def unused_files(self, assignment: Assignment, author: str) -> dict[str, str]:
        """The author's files and folders that no outcome is based on, each with the reason."""
        submission = self.collected[assignment.name].submissions.get(author)
        if not submission:
            return {}
        outcomes = self.outcomes(assignment, author)
        mentions = "\n".join(map(_file_mentions, outcomes.values()))
        reasons = {}
        for name, file in submission.files.items():
            path = Path(name)
            readers = [task for task in assignment.tasks if path.suffix in task.suffixes]
            if is_teachers(file, self.course.modules):
                continue
            if path.name == "homework.ipynb" and (assignment.questions or assignment.challenges):
                reasons[name] = "its answers and runs are graded from the files that it saves"
            elif not readers:
                reasons[name] = "no task reads this type of file"
            elif not all(task in outcomes for task in readers):
                continue  # a task that is not graded may yet use it
            elif not re.search(rf"(?<![^\s/]){re.escape(path.name)}(?![^\s,])", mentions):
                reasons[name] = "no task took its work from this file"
        return reasons | dict(sorted(submission.skipped.items()))

    @property
    def tasks(self) -> list[tuple[Assignment, Task]]:
        return [
            (assignment, task)
            for assignment in self.course.assignments
            for task in assignment.tasks
        ]

    def title(self, assignment: Assignment, task: Task) -> str:
        """What a task is called, with its assignment if there are several."""
        is_only_assignment = len(self.course.assignments) == 1
        return task.title if is_only_assignment else f"{assignment.name}: {task.title}"

    def marks_of(self, student: Student) -> list[tuple[Assignment, Task, Mark]]:
        return [
            (assignment, task, self.marks[assignment.name, assignment.author(student), task])
            for assignment, task in self.tasks
        ]

    def costliest_first(self, student: Student) -> list[tuple[Assignment, Task, Mark]]:
        """The student's marks, in each assignment those that lost the most points first."""
        assignments = self.course.assignments

        def position(entry: tuple[Assignment, Task, Mark]) -> tuple[int, int]:
            assignment, task, mark = entry
            points = mark.grade.points if isinstance(mark, Outcome) else 0
            return assignments.index(assignment), points - max_points(task)

        return sorted(self.marks_of(student), key=position)

    def override(self, assignment: Assignment, student: Student) -> Override | None:
        """The points set by hand for this student, or else for the group."""
        overrides = {
            override.student: override
            for override in self.course.overrides
            if override.assignment == assignment.name
        }
        return overrides.get(student.id) or overrides.get(assignment.author(student))

    def is_excused(self, student: Student, *assignments: Assignment) -> bool:
        """Whether the student is excused from all these assignments, or else from the whole course.

        Points set by hand for the student replace an excuse, but those for the group do not.
        """
        overrides = (
            override for override in self.course.overrides if override.student == student.id
        )
        excused = set(student.excused) - {override.assignment for override in overrides}
        return excused >= {assignment.name for assignment in assignments or self.course.assignments}

    def max_total(self, student: Student) -> float:
        """The weighted points of the assignments from which the student is not excused."""
        return sum(
            assignment.weighted(assignment.max_points)
            for assignment in self.course.assignments
            if not self.is_excused(student, assignment)
        )

    def weighted(self, assignment: Assignment, student: Student) -> float | None:
        """The student's weighted points; 0 if excused, and None if a task is not graded."""
        if self.is_excused(student, assignment):
            return 0
        if override := self.override(assignment, student):
            return override.points
        author = assignment.author(student)
        marks = [self.marks[assignment.name, author, task] for task in assignment.tasks]
        points = [mark.grade.points for mark in marks if isinstance(mark, Outcome)]
        return assignment.weighted(sum(points)) if len(points) == len(marks) else None

    def total(self, student: Student) -> float | None:
        """The sum over all assignments; None if a task is not graded."""
        assignment_points = [
            self.weighted(assignment, student) for assignment in self.course.assignments
        ]
        if None in assignment_points:
            return None
        return sum(points for points in assignment_points if points)

    def totals_table(self) -> Iterator[list[str]]:
        """The rows of totals.csv: weighted points, or an empty cell if a task is not graded."""
        names = (assignment.name for assignment in self.course.assignments)
        yield ["student", "name", *names, "total", "status"]
        for student in self.course.students:
            total = EXCUSED if self.is_excused(student) else number(self.total(student))
            yield [student.id, student.name, *self._points(student), total, self.status(student)]

    def upload_table(self) -> Iterator[list[str]]:
        """The rows of upload.csv: the roster's identifying columns, and the weighted points.

        A student with a task that is not graded has no row, since Moodle's import reads an empty
        cell as "no grade", and would remove one that is published.
        """
        rows = dict(read_roster(Path(self.course.roster)))
        header = next(iter(rows.values()), {})
        columns = [name for name in header if column_name(name) in UPLOAD_COLUMNS]
        yield [*columns, *(assignment.name for assignment in self.course.assignments)]
        for student in self.course.students:
            if (row := rows.get(student.id)) and all(self._points(student)):
                yield [*(row[name] for name in columns), *self._points(student)]

    def _points(self, student: Student) -> list[str]:
        return [self.points_cell(assignment, student) for assignment in self.course.assignments]

    def points_cell(self, assignment: Assignment, student: Student) -> str:
        """The student's weighted points as the tables have them."""
        if self.is_excused(student, assignment):
            return EXCUSED
        return number(self.weighted(assignment, student))

    def status(self, student: Student) -> str:
        """What is missing, unusable, late, excused, not graded or set by hand; "" if nothing."""
        remarks = []
        for assignment in self.course.assignments:
            submission = self.collected[assignment.name].submissions.get(assignment.author(student))
            if submission and submission.is_late:
                remarks.append(f"{assignment.name}: late")
            if self.is_excused(student, assignment):
                remarks.append(f"{assignment.name}: excused")
            elif override := self.override(assignment, student):
                remarks.append(f"{assignment.name}: set by hand ({override.reason})")
            elif self.weighted(assignment, student) is None:
                remarks.append(f"{assignment.name}: {NOT_GRADED}")
            elif not submission:
                remarks.append(f"{assignment.name}: missing")
            elif gap := self._unusable_work(assignment, assignment.author(student)):
                remarks.append(f"{assignment.name}: {gap}")
        return "; ".join(remarks)

    def _unusable_work(self, assignment: Assignment, author: str) -> str:
        """The status of a submission that is empty, broken or incomplete; otherwise ""."""
        if self.is_empty(assignment, author):
            return "empty"
        count = sum(map(has_no_usable_work, self.outcomes(assignment, author).values()))
        if count == len(assignment.tasks):
            return "no usable work"
        return f"no usable work for {count} of {len(assignment.tasks)} tasks" if count else ""

    def criteria_table(self) -> Iterator[list[str | int]]:
        """The rows of grades.csv: the total, the first mistake, and each criterion's raw points."""
        is_only_task = len(self.tasks) == 1
        names = [
            criterion.name if is_only_task else f"{self.title(assignment, task)}: {criterion.name}"
            for assignment, task in self.tasks
            for criterion in task.no_points("").criteria
        ]
        yield ["student", "points", "max_points", "first_difference", *names]
        for student in self.course.students:
            total = self.total(student)
            yield [
                student.id,
                EXCUSED if self.is_excused(student) else number(total),
                number(self.max_total(student)),
                NOT_GRADED if total is None else self._first_difference(student),
                *(cell for _, task, mark in self.marks_of(student) for cell in _cells(task, mark)),
            ]

    def _first_difference(self, student: Student) -> str:
        outcomes = (mark for _, _, mark in self.marks_of(student) if isinstance(mark, Outcome))
        return next(filter(None, (outcome.grade.first_difference for outcome in outcomes)), "")

    def mistakes(self) -> list[CommonMistake]:
        """The reasons why submissions lost points, the most frequent first."""
        # For each task, cause and message pattern, this maps students' ids to their messages.
        messages_by_mistake = defaultdict[tuple[str, str, str], dict[str, str]](dict)
        for student in self.course.students:
            for assignment, task, mark in self.marks_of(student):
                if isinstance(mark, Outcome) and _is_attempt(mark):
                    for cause, message in _losses(task, mark.grade):
                        # NO_POINTS covers many mistakes, which only their messages tell apart.
                        pattern = FILES_AND_NUMBERS.sub("", message) if cause == NO_POINTS else ""
                        key = self.title(assignment, task), cause, pattern
                        messages_by_mistake[key][student.id] = message
        mistakes = [
            CommonMistake(task, cause, len(messages), next(iter(messages.values())))
            for (task, cause, _), messages in messages_by_mistake.items()
        ]
        return sorted(mistakes, key=lambda mistake: -mistake.students)


def has_no_usable_work(outcome: Outcome) -> bool:
    """Whether the task got no points because its work was not found or could not be loaded."""
    return not outcome.grade.points and (outcome.is_refused or not outcome.counted)


def _is_attempt(outcome: Outcome) -> bool:
    """Whether the student has worked on the task, even if the code has a syntax error."""
    return bool(outcome.counted or outcome.sources) and not outcome.is_untouched


def _file_mentions(outcome: Outcome) -> str:
    """The texts in which an outcome names the files that it is based on, or has chosen between."""
    texts = [outcome.counted]
    for name, source in outcome.sources.items():
        # Excerpts name their files in comments.
        texts.append(source if name in outcome.line_numbers else name)
    return "\n".join(texts)


def _losses(task: Task, grade: Grade) -> list[tuple[str, str]]:
    """The cause and message of each mistake. Code that does not even run has just one mistake."""
    failed_criteria = [
        criterion for criterion in grade.criteria if criterion.points < criterion.max_points
    ]
    if not grade.points and not failed_criteria[0].cause:
        return [(NO_POINTS, grade.first_difference)]
    if isinstance(task, PartTask):
        # a mistake counts once, however many scenarios it costs
        by_cause = {criterion.cause: criterion for criterion in failed_criteria if criterion.cause}
        failed_criteria = list(by_cause.values())
    # A text in CONSEQUENCES says that the criterion failed only because of another mistake.
    mistakes = [criterion for criterion in failed_criteria if criterion.text not in CONSEQUENCES]
    return [(criterion.cause or criterion.name, criterion.text) for criterion in mistakes]


def _cells(task: Task, mark: Mark) -> list[str | int]:
    """A task's cells in grades.csv: the points of each criterion, or blanks if it is not graded."""
    if isinstance(mark, NotGraded):
        return [""] * len(task.no_points("").criteria)
    return [criterion.points for criterion in mark.grade.criteria]


def number(points: float | None) -> str:
    """Format points without trailing zeros. None becomes an empty string.

    >>> number(20), number(0.1 + 0.2), number(0), number(None)
    ('20', '0.3', '0', '')
    """
    return "" if points is None else f"{points:.2f}".rstrip("0").rstrip(".")
