"""The four kinds of work that can be assigned, each with its criteria and how it is graded.

Every task has a `title`, and a method `grade` for one student's files. Its `no_points` returns a
grade of zero with the given reason, which is also the way to list the task's criteria. Its
`suffixes` are those of the files that it reads.
"""

from collections.abc import Iterable
from pathlib import Path
from typing import ClassVar, TypeAlias

from msgspec import Struct

from raftcore.course import project
from raftcore.course.classroom.common import homework
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import no_points
from raftcore.course.grading.report import Grade
from raftcore.course.project.project_files import decode_source
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.outcome import Outcome
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.sandbox import Sandbox


class Settings(Struct, frozen=True):
    """The settings for grading a whole class. `modules` are the teacher's own Python files."""

    seed: int
    modules: tuple[Path, ...]
    sandbox: Sandbox
    replays: bool


def is_teachers(file: Path, modules: Iterable[str | Path]) -> bool:
    """Whether a submitted file is an unchanged copy of one of the teacher's modules."""
    return any(
        module.name == file.name
        and decode_source(module.read_bytes()) == decode_source(file.read_bytes())
        for module in map(Path, modules)
    )


class ExerciseTask(Struct, frozen=True):
    suffixes: ClassVar[tuple[str, ...]] = (".py", ".ipynb")
    name: str

    @property
    def title(self) -> str:
        return f"exercise {self.name}"

    def no_points(self, why: str) -> Grade:
        return no_points(EXERCISES[self.name], why)

    def grade(self, _student: str, files: tuple[Path, ...], settings: Settings) -> Outcome:
        exercise = EXERCISES[self.name]
        teachers_files = [file for file in files if is_teachers(file, settings.modules)]
        return grade_exercise(
            files,
            exercise,
            settings.sandbox,
            replay=settings.replays,
            teachers_files=teachers_files,
        )


class PartTask(Struct, frozen=True):
    """A part of the project. `points` lists the criteria whose points the teacher has changed."""

    suffixes: ClassVar[tuple[str, ...]] = (".py", ".go")
    name: str
    points: tuple[tuple[str, int], ...] = ()

    @property
    def title(self) -> str:
        return f"project {self.name}"

    def no_points(self, why: str) -> Grade:
        return project.no_points(self.name, why, dict(self.points))

    def grade(self, _student: str, files: tuple[Path, ...], settings: Settings) -> Outcome:
        return grade_project_part(
            tuple(file for file in files if not is_teachers(file, settings.modules)),
            self.name,
            settings.seed,
            settings.sandbox,
            replay=settings.replays,
            points=dict(self.points),
        )


class QuestionTask(Struct, frozen=True):
    suffixes: ClassVar[tuple[str, ...]] = (".json",)
    name: str

    @property
    def title(self) -> str:
        return self.name

    def no_points(self, why: str) -> Grade:
        return homework.answer_grade(self.name, 0, why)

    def grade(self, student: str, files: tuple[Path, ...], _settings: Settings) -> Outcome:
        return homework.grade_question(files, self.name, student)


class ChallengeTask(Struct, frozen=True):
    suffixes: ClassVar[tuple[str, ...]] = (".parquet",)
    name: str

    @property
    def title(self) -> str:
        return f"challenge {self.name}"

    def no_points(self, why: str) -> Grade:
        return homework.challenge_grade(self.name, 0, why)

    def grade(self, student: str, files: tuple[Path, ...], _settings: Settings) -> Outcome:
        return homework.grade_challenge(files, self.name, student)


Task: TypeAlias = ExerciseTask | PartTask | QuestionTask | ChallengeTask


def max_points(task: Task) -> int:
    return task.no_points("").max_points
