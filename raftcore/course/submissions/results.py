"""The results of a class: a folder with the points of each student, a table as CSV and HTML, and a
replay for each mistake that has one.
"""

import os
from collections.abc import Iterator
from contextlib import suppress
from hashlib import sha256
from html import escape
from pathlib import Path
from urllib.parse import quote

import msgspec
from msgspec import Struct

from raftcore._support.atomic_files import save_atomically
from raftcore._support.hidden_files import is_hidden
from raftcore._support.spreadsheet import WITHOUT_ENCODING, write_csv
from raftcore.course.grading.report import Grade
from raftcore.course.submissions.grading_process import Outcome, Task
from raftcore.vocabulary.errors import UNREADABLE

FILE_TYPES = (".ipynb", ".py")

NOT_BY_STUDENTS = {"site-packages", "raftcore", "widgets", "tests"}
"""Folders of installed packages and of this project, which have Raft's own rules.

Some students submit all that they have.
"""

PARTS = "points", "replays"
"""The folders in a folder with results, which may be among the submissions."""


def find_submissions(folder: Path) -> dict[str, tuple[Path, ...]]:
    """The files of each student: all in the student's folder, however deep, or one file for each
    student. Leaves out results.
    """
    submissions: dict[str, tuple[Path, ...]] = {}
    for entry in sorted(folder.iterdir()):
        if is_hidden(Path(entry.name)):
            continue
        if entry.is_dir() and not all((entry / part).is_dir() for part in PARTS):
            submissions[entry.name] = submissions.get(entry.name, ()) + find_files(entry)
        elif is_submitted(entry):
            submissions[entry.stem] = (*submissions.get(entry.stem, ()), entry)
    return submissions


def find_files(work: Path) -> tuple[Path, ...]:
    """The notebooks and Python files in a folder, or a single one.

    Leaves out hidden files, installed packages, and this project's.
    """
    places = (
        (file, file.relative_to(work))
        for file in (sorted(work.rglob("*")) if work.is_dir() else [work])
    )
    return tuple(
        file
        for file, place in places
        if is_submitted(file) and not is_hidden(place) and NOT_BY_STUDENTS.isdisjoint(place.parts)
    )


def other_files(folder: Path) -> list[str]:
    """The names of files beside the submissions that can't be graded, such as an archive that a
    student has submitted.
    """
    files = (
        entry
        for entry in sorted(folder.iterdir())
        if entry.is_file() and not is_hidden(Path(entry.name))
    )
    return [file.name for file in files if not is_submitted(file)]


def is_submitted(file: Path) -> bool:
    """Whether it is a notebook or a Python file, and no link, which could lead to a file of
    somebody else.
    """
    return file.suffix in FILE_TYPES and file.is_file() and not file.is_symlink()


class Saved(Struct, frozen=True):
    """The points of a student as they are saved.

    digest: of what was graded, to see whether it is still the same.
    """

    digest: str
    grade: Grade


class Results:
    """The folder with the results of one exercise."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._points, self._replays = (folder / part for part in PARTS)
        for part in (self._points, self._replays):
            part.mkdir(parents=True, exist_ok=True)

    def grade_of(self, task: Task) -> Grade | None:
        """The points from an earlier run, if the same files were graded."""
        try:
            saved = msgspec.json.decode(
                (self._points / f"{task.student}.json").read_bytes(), type=Saved
            )
        except (OSError, *UNREADABLE):
            return None
        return saved.grade if saved.digest == _digest(task) else None

    def save(self, task: Task, outcome: Outcome) -> None:
        """Keep the points and the replay of a student."""
        replay = self._replays / f"{task.student}.html"
        if outcome.replay:
            save_atomically(replay, lambda path: path.write_bytes(outcome.replay))
        else:
            replay.unlink(missing_ok=True)
        saved = msgspec.json.encode(Saved(_digest(task), outcome.grade))
        save_atomically(self._points / f"{task.student}.json", lambda path: path.write_bytes(saved))

    def write_tables(self, grades: dict[str, Grade]) -> None:
        """Write grades.csv and grades.html."""
        write_csv(self.folder / "grades.csv", _csv_rows(grades))
        (self.folder / "grades.html").write_text(
            "".join(self._html(grades)), encoding="utf-8", errors=WITHOUT_ENCODING
        )

    def _html(self, grades: dict[str, Grade]) -> Iterator[str]:
        yield PAGE_START
        for student, grade in grades.items():
            replay = f"replays/{student}.html"
            link = (
                f'<a href="{escape(quote(os.fsencode(replay)))}">Watch it</a>'
                if (self.folder / replay).exists()
                else ""
            )
            mistake = escape(grade.first_difference or "No mistake found")
            text = f"<details><summary>{mistake}</summary>{grade.criteria_table()}</details>"
            yield (
                f"<tr><th>{escape(student)}</th><td>{grade.points} of "
                f"{grade.max_points}</td><td>{text}</td><td>{link}</td></tr>\n"
            )
        yield "</tbody></table>\n"


PAGE_START = """<!DOCTYPE html>
<html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width"><title>Grades</title>
<style>
  body { font: 1rem/1.5 system-ui, sans-serif; margin: 2rem; color-scheme: light dark }
  table { border-collapse: collapse }
  th, td { text-align: left; vertical-align: top; padding: .3rem 1rem .3rem 0;
    border-bottom: 1px solid #8884 }
  td:nth-child(2), td:last-child a { white-space: nowrap }
</style>
<table>
<thead><tr><th>Student</th><th>Points</th><th>First mistake</th><th>Replay</th></tr></thead>
<tbody>
"""


def _csv_rows(grades: dict[str, Grade]) -> Iterator[list[str | int]]:
    criteria = (
        [criterion.name for criterion in next(iter(grades.values())).criteria] if grades else []
    )
    yield ["student", "points", "max_points", "first_difference", *criteria]
    for student, grade in grades.items():
        yield [
            student,
            grade.points,
            grade.max_points,
            grade.first_difference,
            *(criterion.points for criterion in grade.criteria),
        ]


def _digest(task: Task) -> str:
    """Identifies the files, the exercise and the seed."""
    digest = sha256(f"{task.exercise} {task.seed} {task.replays}".encode())
    for file in task.files:
        with suppress(OSError):  # the student reads that it can't be read
            digest.update(file.read_bytes())
    return digest.hexdigest()
