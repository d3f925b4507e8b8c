"""The file course.toml: who is in the class, what is assigned, and the teacher's own modules.

docs/teach/example/course.toml is an example with comments.

The author of a submission is a student, or a group if the assignment is done in groups. Raw points
are those that the tasks give; weighted points are scaled to the assignment's `weight`.
"""

import re
import sys
import tomllib
import unicodedata
from functools import cache
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from traceback import extract_tb
from typing import Annotated, Any

import msgspec
from msgspec import Meta, Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.file_sizes import check_file_size
from raftcore.course.classroom.common.assignment import (
    Assignment,
    Student,
    check_assignment,
    check_known,
    first_duplicate,
)
from raftcore.course.classroom.common.tasks import (
    Task,
)
from raftcore.course.classroom.common.work_files import FOLDER_NAME, FOLDER_NAME_ADVICE
from raftcore.course.classroom.teacher.project_seed import derived_seed, private_seed
from raftcore.course.classroom.teacher.roster_file import (
    GROUP_COLUMNS,
    NAME_COLUMNS,
    cell_text,
    excused_from,
    folder_name,
    other_ids,
    read_roster,
)
from raftcore.course.classroom.teacher.text_file import read_text
from raftcore.errors import ConfigError

CURLY_QUOTES = "\u2018\u2019\u201c\u201d\u201e"


class Override(Struct, frozen=True, forbid_unknown_fields=True):
    """Weighted points that the teacher has set by hand. `student` is an id or a group's name."""

    student: str
    assignment: str
    points: Annotated[float, Meta(ge=0, le=1_000_000)]
    reason: Annotated[str, Meta(pattern=r"\S")]


class Course(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A course file. `modules` and `roster` are paths.

    `seed` selects the project's runs. `is_seed_private` says that it comes from `private_seed`, and
    that each part of each assignment derives its own from it.
    """

    title: str = "Raft"
    seed: int = 1
    is_seed_private: bool = False
    modules: tuple[str, ...] = ()
    roster: str = ""
    students: tuple[Student, ...] = ()
    assignments: tuple[Assignment, ...]
    overrides: tuple[Override, ...] = ()

    def with_private_seed(self, folder: Path) -> Course:
        """The course with this folder's seed, if it has a project. Raises ConfigError, OSError."""
        if not any(assignment.project for assignment in self.assignments):
            return self
        return replace(self, seed=private_seed(folder), is_seed_private=True)

    def seed_for(self, assignment: str, task: Task) -> int:
        """The seed that grades a task of this assignment. A replay may show it."""
        if self.is_seed_private:
            return derived_seed(self.seed, assignment, task.title)
        return self.seed

    def only(self, name: str | None) -> Course:
        """The course with only this assignment, or with all if it is None. Raises ConfigError."""
        if name is None:
            return self
        check_known("assignment", [name], [assignment.name for assignment in self.assignments])
        return replace(
            self,
            assignments=tuple(
                assignment for assignment in self.assignments if assignment.name == name
            ),
        )


def load_course(path: Path) -> Course:
    """Read and check the file, and run its modules. Raises ConfigError, FileError and OSError.

    If the course has a project and no seed, a private seed is kept in a file beside this one.
    """
    check_file_size(path, "a course file")
    try:
        content = _parse(read_text(path, "plain text in UTF-8"))
        course = _decode(content)
        modules = tuple((path.parent / name).resolve() for name in course.modules)
        load_modules(modules)
        if course.roster:
            course = _with_roster(course, path.parent / course.roster)
        _check_course(course)
        _check_overrides(course)
        if "seed" not in content:
            course = course.with_private_seed(path.parent)
    except ConfigError as error:
        raise ConfigError(f"{path}: {error}") from None
    return replace(course, modules=tuple(map(str, modules)))


def _with_roster(course: Course, roster: Path) -> Course:
    assignment_names = [assignment.name for assignment in course.assignments]
    students = [
        Student(
            student_id,
            cell_text(row, NAME_COLUMNS),
            cell_text(row, GROUP_COLUMNS),
            other_ids(student_id, row),
            excused_from(row, assignment_names),
        )
        for student_id, row in read_roster(roster)
    ]
    return replace(course, roster=str(roster), students=(*students, *course.students))


def _parse(text: str) -> dict[str, Any]:
    try:
        # With a final line break, an error in the last line has a number too.
        return tomllib.loads(f"{text}\n")
    except RecursionError:
        raise ConfigError("its lists are nested too deeply; remove the extra brackets") from None
    except ValueError as error:
        place = re.search(r"at line (\d+), column (\d+)", str(error))
        if not place:
            advice = "look for a quote or a [ that is not closed"
            is_syntax_error = isinstance(error, tomllib.TOMLDecodeError)
            raise ConfigError(f"{error}; {advice}" if is_syntax_error else str(error)) from None
        line = text.split("\n")[int(place[1]) - 1]
        advice = _syntax_advice(line, int(place[2]))
        raise ConfigError(f"{error}: {short_repr(line.strip())}; {advice}") from None


def _syntax_advice(line: str, column: int) -> str:
    """What to write instead of a line that is not valid TOML. The first column is 1."""
    character = line[column - 1 : column]
    if any(quote in line for quote in CURLY_QUOTES):
        return 'write straight quotes (") instead of curly ones, in an editor for plain text'
    if not character.isprintable():
        name = unicodedata.name(character, repr(character))
        return f"delete the invisible character {name} in that column"
    if "\\" in line:
        return 'write a path with /, as in "lists/roster.csv"'
    return (
        "write each setting once, with text in quotes, numbers like 2.5, true or false in lower "
        'case, and commas between the items of a list, as in exercises = ["01", "02"]'
    )


def _decode(content: dict[str, Any]) -> Course:
    try:
        return msgspec.convert(content, Course)
    except msgspec.ValidationError as error:
        key_path = str(error).partition("`$")[2]  # msgspec ends with: at `$.students[0].id`
        raise ConfigError(f"{error}. {_example_for(key_path)}") from None


def _example_for(key_path: str) -> str:
    """Advice on how to write the part of the file at this path, such as ".students[0].id"."""
    if key_path.startswith(".seed"):
        return "A seed is a whole number without quotes. Leave it out to get a private one."
    if key_path.startswith(".students"):
        return 'A student is written as { id = "1234", name = "Ada Lovelace" }, or without a name.'
    if key_path.startswith(".overrides"):
        return "Each [[overrides]] has a student in quotes, an assignment, points and a reason."
    if ".points" in key_path:
        return "Points are given by part, such as points.elections = { safety = 5 }."
    if key_path.startswith(".assignments"):
        return (
            "Below its [[assignments]] line, an assignment has a name, a weight of 0 or more, "
            "and the lists exercises, project, questions and challenges, such as exercises = "
            '["01"]. All other settings go above the first assignment.'
        )
    return (
        'A course has title = "…", modules = ["ours.py"] and roster = "roster.csv", and '
        "below them an [[assignments]] table for each assignment."
    )


def _check_course(course: Course) -> None:
    if not course.assignments:
        raise ConfigError("nothing is assigned; add an [[assignments]] table")
    groups = {student.group for student in course.students} - {""}
    has_groups = any(assignment.groups for assignment in course.assignments)
    if has_groups and not groups:
        raise ConfigError("groups = true needs groups; add a column 'Group' to the roster")
    names = [
        *(student.id for student in course.students),
        *(assignment.name for assignment in course.assignments),
    ]
    for name in names:
        if not FOLDER_NAME.fullmatch(name):
            raise ConfigError(f"{name!r} can't be the name of a folder; {FOLDER_NAME_ADVICE}")
    names += sorted(groups) if has_groups else ()
    if duplicate := first_duplicate(folder_name(name).casefold() for name in names):
        raise ConfigError(
            f"{duplicate!r} occurs twice; each student needs a unique id, and each group and "
            "assignment a unique name"
        )
    for assignment in course.assignments:
        check_assignment(assignment)


def _check_overrides(course: Course) -> None:
    for override in course.overrides:
        [assignment] = course.only(override.assignment).assignments
        known_names = {
            name for student in course.students for name in (student.id, assignment.author(student))
        }
        check_known("student or group", [override.student], sorted(known_names))
        available_points = assignment.weighted(assignment.max_points)
        if override.points > available_points:
            raise ConfigError(
                f"{override.student} is given {override.points:g} points in {assignment.name}, "
                f"which has only {available_points:g}"
            )
    targets = (f"{override.student} in {override.assignment}" for override in course.overrides)
    if duplicate := first_duplicate(targets):
        raise ConfigError(f"there are two overrides for {duplicate}; remove one")


@cache
def load_modules(paths: tuple[Path, ...]) -> None:
    """Run the teacher's modules, once in each process. Raises ConfigError and FileError.

    They add to EXERCISES, QUESTIONS and CHALLENGES. A module may import the ones before it.
    """
    for path in paths:
        spec = spec_from_file_location(path.stem, path)
        is_importable = path.stem.isidentifier() and path.stem not in sys.stdlib_module_names
        if not (spec and spec.loader and path.is_file() and is_importable):
            raise ConfigError(
                f"{path} is not a usable module; name a Python file next to the course file, such "
                'as "our_tasks.py", whose name is not that of a Python module'
            )
        check_file_size(path, "a Python module")
        module = module_from_spec(spec)
        sys.modules[path.stem] = module
        try:
            spec.loader.exec_module(module)
        except Exception as error:  # noqa: BLE001  the teacher's code may raise anything
            lines = [
                frame.lineno
                for frame in extract_tb(error.__traceback__)
                if frame.filename == str(path)
            ]
            place = f"line {lines[-1]} of {path.name}" if lines else path.name
            raise ConfigError(f"{place} raised {type(error).__name__}: {error}") from None
