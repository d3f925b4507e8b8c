"""Reads earlier results, which the teacher may have published, so that no points change unnoticed.

A part of the project keeps the seed with which it was first graded, and outcomes are reused. Points
that change all the same, such as after a resubmission or an upgrade of the lab, are named.
"""

import csv
from collections.abc import Iterator, Sequence
from pathlib import Path

from raftcore._support.printable import printable
from raftcore._support.spreadsheet import ENCODING, escape_formulas
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.teacher.gradebook import NOT_GRADED, Gradebook
from raftcore.course.classroom.teacher.results import SEEDS, TOTALS, read_record
from raftcore.course.classroom.teacher.uploads import CACHE

DEFAULT_SEED_OF_1_X = 1
"""The seed with which the releases 1.x graded a project if the teacher gave none."""


def default_folder(assignment: str | None) -> Path:
    """Where the results of an assignment go, or those of the whole course."""
    return Path(f"grades-{assignment}" if assignment else "grades")


def earlier_results(
    assignment: Assignment, output: Path, submissions: Path, *, is_whole_course: bool
) -> list[Path]:
    """The folders that may have this assignment's results, the most authoritative first."""
    if is_whole_course:
        tables = {*output.parent.glob(f"*/{TOTALS}"), *Path().glob(f"*/{TOTALS}")}
        newest_first = sorted(tables, key=lambda table: -table.stat().st_mtime)
        folders = [default_folder(assignment.name), output]
        # A student's folder could imitate results.
        folders += [
            table.parent for table in newest_first if not submissions.samefile(table.parents[1])
        ]
    else:
        folders = [output, default_folder(assignment.name), default_folder(None)]
    return [folder for folder in dict.fromkeys(folders) if (folder / CACHE).is_dir()]


def earlier_seeds(folders: Sequence[Path]) -> dict[str, int]:
    """The seeds with which these results were graded, as in `Gradebook.seeds`. The first wins."""
    seeds = dict[str, int]()
    for folder in reversed(folders):
        seeds |= read_record(folder / SEEDS, int)
    return seeds


def has_unrecorded_seed(assignment: Assignment, folders: Sequence[Path]) -> bool:
    """Whether release 1.7.0 or an earlier one, which recorded no seeds, graded this assignment."""
    return any(
        not (folder / SEEDS).exists() and _read_points(folder / TOTALS, assignment)
        for folder in folders
    )


def changed_points(
    book: Gradebook, assignment: Assignment, folders: Sequence[Path], output: Path
) -> Iterator[str]:
    """Notes on points that differ from the first of these results that has the assignment.

    The results in `output` are about to be replaced, so they are compared too.
    """
    graded_folders = [folder for folder in folders if _read_points(folder / TOTALS, assignment)]
    known_changes: list[str] = []
    for folder in [*graded_folders[:1], output]:
        old_points = _read_points(folder / TOTALS, assignment)
        changes = []
        for student in book.course.students:
            old = old_points.get(escape_formulas(printable(student.id)))
            new = book.points_cell(assignment, student)
            if old and old != new:
                changes.append(f"{student.id} from {old} to {new or NOT_GRADED}")
        if changes and changes != known_changes:
            yield (
                f"{assignment.name}: Points have changed since the results in {folder}: "
                f"{', '.join(changes)}. The cause can be a resubmission, your course file, or an "
                "upgrade of the lab."
            )
        known_changes = changes


def _read_points(table: Path, assignment: Assignment) -> dict[str, str]:
    """The cells of the assignment's column in totals.csv that are not empty, by student."""
    if not table.is_file():
        return {}
    with table.open(encoding=ENCODING, errors="replace", newline="") as file:
        rows = list(csv.DictReader(file))
    return {
        row.get("student", ""): row[assignment.name] for row in rows if row.get(assignment.name)
    }
