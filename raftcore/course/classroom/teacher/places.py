"""Divides the folder of submissions among the assignments, and names what belongs to none."""

from collections.abc import Iterator
from pathlib import Path

from msgspec import Struct

from raftcore._support.hidden_files import is_hidden
from raftcore._support.portable_paths import in_order
from raftcore._support.printable import printable
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.uploads import (
    CACHE,
    TIMESTAMP,
    is_named,
    students_in,
    subfolder_for,
)
from raftcore.errors import ConfigError


class Places(Struct, frozen=True):
    """Where the submissions are.

    Attributes:
        classes: For each assignment, the downloads and folders with the work of several students.
        students: For each assignment, further folders with one student's work, as ID/ASSIGNMENT.
        strays: The paths that no assignment looks at.
    """

    classes: dict[str, list[Path]]
    students: dict[str, list[Path]]
    strays: list[str]


def find_places(submissions: Path, course: Course) -> Places:
    """Find each assignment's submissions. Raises ConfigError and OSError.

    An assignment uses NAME.zip, NAME and ID/NAME in `submissions`, in any case. If no assignment
    has one of the first two, all assignments use `submissions` itself.
    """
    if not submissions.is_dir() or not students_in(submissions):
        raise ConfigError(
            f"{submissions} is not a folder of submissions; it needs one folder or file per student"
        )
    if not course.students:
        raise ConfigError('the course has no students; add roster = "roster.csv"')
    paths = _contents(submissions)
    names = [assignment.name for assignment in course.assignments]
    classes = {name: _with_name(paths, f"{name}.zip") + _with_name(paths, name) for name in names}
    ids = {student.id for student in course.students}
    # If a student's id equals an assignment's name, a folder of that name may be the student's.
    is_divided = any(places and name not in ids for name, places in classes.items())
    if not is_divided:
        strays = _unknown_exchange_folders([path for path in paths if path.is_dir()], names)
        return Places(
            {name: [submissions] for name in names},
            {name: [] for name in names},
            sorted(set(strays)),
        )
    class_places = {place for places in classes.values() for place in places}
    other_paths = [path for path in paths if path not in class_places]
    students = {name: list[Path]() for name in names}
    stray_paths = list[Path]()
    for path in other_paths:
        subfolders = _subfolders(path, names)
        for name, subfolder in subfolders.items():
            students[name].append(subfolder)
        if subfolders:
            stray_paths += [part for part in _contents(path) if part not in subfolders.values()]
        else:
            stray_paths.append(path)
    stray_names = [printable(path.relative_to(submissions).as_posix()) for path in stray_paths]
    return Places(classes, students, stray_names)


def _contents(folder: Path) -> list[Path]:
    """The paths in a folder, without hidden ones and results."""
    paths = (path for path in in_order(folder.iterdir()) if not is_hidden(Path(path.name)))
    return [path for path in paths if not (path / CACHE).is_dir()]


def _with_name(paths: list[Path], name: str) -> list[Path]:
    return [path for path in paths if is_named(path, name)]


def _subfolders(path: Path, names: list[str]) -> dict[str, Path]:
    """The subfolders of a student's folder that are named after assignments, by those names."""
    if path.is_symlink() or not path.is_dir():
        return {}
    subfolders = {name: subfolder_for(name, path) for name in names}
    return {name: subfolder for name, subfolder in subfolders.items() if subfolder}


def _unknown_exchange_folders(student_folders: list[Path], names: list[str]) -> Iterator[str]:
    """What nbgrader has collected for other assignments, beside those of this course."""
    for folder in student_folders:
        if known_folders := _subfolders(folder, names).values():
            for path in _contents(folder):
                if path not in known_folders and (path / TIMESTAMP).is_file():
                    yield printable(f"*/{path.name}")
