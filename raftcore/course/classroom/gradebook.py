"""The marks of a class, and what is derived from them: totals, tables and frequent mistakes.

Rows and columns come from the course alone.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator

from msgspec import Struct

from raftcore.course.classroom.class_grading import Mark, NotGraded
from raftcore.course.classroom.course_file import Assignment, Course
from raftcore.course.classroom.tasks import Task
from raftcore.course.submissions.outcome import Outcome

NOT_GRADED = "not graded"
NO_POINTS = "No points at all"


class Mistake(Struct, frozen=True):
    """A criterion on which students lost points. example: what most of them were told."""

    task: str
    criterion: str
    students: int
    example: str


class Gradebook(Struct, frozen=True):
    """marks: by assignment, student and task. missing: assignments and students without files."""

    course: Course
    marks: dict[tuple[str, str, Task], Mark] = {}
    missing: set[tuple[str, str]] = set()
    notes: list[str] = []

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

    def marks_of(self, student: str) -> list[tuple[Assignment, Task, Mark]]:
        return [
            (assignment, task, self.marks[assignment.name, student, task])
            for assignment, task in self.tasks
        ]

    def weighted(self, assignment: Assignment, student: str) -> float | None:
        """The student's weighted points; None if a task is not graded."""
        marks = [self.marks[assignment.name, student, task] for task in assignment.tasks]
        points = [mark.grade.points for mark in marks if isinstance(mark, Outcome)]
        return assignment.weighted(sum(points)) if len(points) == len(marks) else None

    def total(self, student: str) -> float | None:
        """The sum over all assignments; None if a task is not graded."""
        parts = [self.weighted(assignment, student) for assignment in self.course.assignments]
        return None if None in parts else sum(filter(None, parts))

    def totals_table(self) -> Iterator[list[str | int]]:
        """For a learning platform: weighted points, and an empty cell where they are unknown."""
        assignments = self.course.assignments
        yield [
            "student",
            "name",
            *(assignment.name for assignment in assignments),
            "total",
            "status",
        ]
        for student in self.course.students:
            points = [
                *(self.weighted(assignment, student.id) for assignment in assignments),
                self.total(student.id),
            ]
            yield [student.id, student.name, *map(number, points), self.status(student.id)]

    def status(self, student: str) -> str:
        """Which assignments are missing or not graded; "" if none."""
        return "; ".join(
            f"{assignment.name}: "
            f"{'missing' if (assignment.name, student) in self.missing else NOT_GRADED}"
            for assignment in self.course.assignments
            if (assignment.name, student) in self.missing
            or self.weighted(assignment, student) is None
        )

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
            total = self.total(student.id)
            yield [
                student.id,
                number(total),
                number(self.course.max_total),
                NOT_GRADED if total is None else self._first_difference(student.id),
                *(
                    cell
                    for _, task, mark in self.marks_of(student.id)
                    for cell in _cells(task, mark)
                ),
            ]

    def _first_difference(self, student: str) -> str:
        outcomes = (mark for _, _, mark in self.marks_of(student) if isinstance(mark, Outcome))
        return next(filter(None, (outcome.grade.first_difference for outcome in outcomes)), "")

    def mistakes(self) -> list[Mistake]:
        """Where those who handed something in have lost points, the most frequent first."""
        told = defaultdict[tuple[str, str], list[str]](list)
        for student in self.course.students:
            for assignment, task, mark in self.marks_of(student.id):
                if isinstance(mark, Outcome) and (assignment.name, student.id) not in self.missing:
                    for criterion, text in _losses(mark):
                        told[self.title(assignment, task), criterion].append(text)
        found = [
            Mistake(task, criterion, len(texts), Counter(texts).most_common(1)[0][0])
            for (task, criterion), texts in told.items()
        ]
        return sorted(found, key=lambda mistake: -mistake.students)


def _losses(outcome: Outcome) -> list[tuple[str, str]]:
    """Code that does not even run counts as one mistake, not one per criterion."""
    grade = outcome.grade
    if not grade.points and len(grade.criteria) > 1:
        return [(NO_POINTS, grade.first_difference)]
    return [
        (criterion.name, criterion.text)
        for criterion in grade.criteria
        if criterion.points < criterion.max_points
    ]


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
