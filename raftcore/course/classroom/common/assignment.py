"""An assignment's tasks, and the students who hand it in."""

from collections import Counter
from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Annotated, Any

from msgspec import Meta, Struct

from raftcore.course.challenges import CHALLENGES
from raftcore.course.classroom.common.tasks import (
    ChallengeTask,
    ExerciseTask,
    PartTask,
    QuestionTask,
    Task,
    max_points,
)
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.predictions import QUESTIONS
from raftcore.course.project import PARTS
from raftcore.course.project.parts import weights_of
from raftcore.errors import ConfigError

MAX_LISTED_CHOICES = 12
"""An error message lists up to this many valid names. Beyond that, it lists only similar ones."""


class Student(Struct, frozen=True, forbid_unknown_fields=True):
    """A student on the roster.

    id: the id at the learning platform, from which the student's questions are generated.
    other_ids: ids that Gradescope may use, if the roster is from another platform.
    excused: the names of the assignments that the student need not do.
    """

    id: str
    name: str = ""
    group: str = ""
    other_ids: tuple[str, ...] = ()
    excused: tuple[str, ...] = ()


class Assignment(Struct, frozen=True, forbid_unknown_fields=True):
    """Tasks that are handed in together.

    Attributes:
        weight: The assignment's share of the final grade. None uses the raw points.
        groups: Whether each group hands in one submission.
        points: For each part of the project, the teacher's points for scenarios or safety.
    """

    name: str
    weight: Annotated[float, Meta(ge=0, le=1_000_000)] | None = None
    exercises: tuple[str, ...] = ()
    project: tuple[str, ...] = ()
    questions: tuple[str, ...] = ()
    challenges: tuple[str, ...] = ()
    groups: bool = False
    points: dict[str, dict[str, Any]] = {}

    def display_name(self, author: str, students: Iterable[Student]) -> str:
        """The author's id or group name, followed by the students' names from the roster."""
        members = (student for student in students if self.author(student) == author)
        names = "; ".join(student.name for student in members if student.name not in ("", author))
        return f"{author} ({names})" if names else author

    def author(self, student: Student) -> str:
        """The author whose work counts for this student: the group's name, or the student's id."""
        return student.group if self.groups and student.group else student.id

    @property
    def tasks(self) -> tuple[Task, ...]:
        return (
            *map(ExerciseTask, self.exercises),
            *(PartTask(part, tuple(self.points.get(part, {}).items())) for part in self.project),
            *map(QuestionTask, self.questions),
            *map(ChallengeTask, self.challenges),
        )

    @property
    def max_points(self) -> int:
        return sum(map(max_points, self.tasks))

    def weighted(self, points: int) -> float:
        """Convert raw points in this assignment to points of the final grade."""
        return points if self.weight is None else round(self.weight * points / self.max_points, 2)


def check_assignment(assignment: Assignment) -> None:
    """Raise ConfigError unless the assignment has tasks, all of which exist and occur once."""
    if not assignment.tasks:
        raise ConfigError(
            f"the assignment {assignment.name!r} is empty; "
            "give it exercises, project, questions or challenges"
        )
    check_known("exercise", assignment.exercises, EXERCISES)
    check_known("part of the project", assignment.project, PARTS)
    for part, points in assignment.points.items():
        weights_of(part, points)  # raises ConfigError if the points are not valid
        if part not in assignment.project:
            raise ConfigError(
                f"the assignment {assignment.name!r} has points for {part!r}; "
                "add that part to its project list, or remove them"
            )
    check_known("question", assignment.questions, QUESTIONS)
    check_known("challenge", assignment.challenges, CHALLENGES)
    if duplicate := first_duplicate(task.title for task in assignment.tasks):
        raise ConfigError(f"the assignment {assignment.name!r} has {duplicate!r} twice; remove one")


def check_known(kind: str, names: Iterable[str], known_names: Collection[str]) -> None:
    for name in names:
        if name not in known_names:
            if len(known_names) <= MAX_LISTED_CHOICES:
                choices = list(known_names)
                advice = "choose from"
            else:
                choices = get_close_matches(name, known_names, cutoff=0)
                advice = "the most similar are"
            raise ConfigError(
                f"there is no {kind} {name!r}; {advice} {', '.join(map(repr, choices))}"
            )


def first_duplicate(names: Iterable[str]) -> str:
    return next((name for name, count in Counter(names).items() if count > 1), "")
