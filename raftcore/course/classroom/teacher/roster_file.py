"""Reads a list of students as Canvas, Moodle and Gradescope export it.

A row that could be a student's is either read or refused with its line, and never skipped.
"""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import TypeAlias

from raftcore._support.portable_paths import portable_name
from raftcore._support.reprs import short_repr
from raftcore.arguments.file_sizes import check_file_size
from raftcore.course.classroom.common.work_files import FOLDER_NAME, FOLDER_NAME_ADVICE
from raftcore.course.classroom.teacher.csv_table import DELIMITERS, CsvTable, column_name
from raftcore.errors import ConfigError

Row: TypeAlias = dict[str, str]

ID_COLUMNS = ("id", "email address", "email", "id number", "username", "sid")
"""The columns that may hold a student's id, in order of preference."""

ALL_ID_COLUMNS = (*ID_COLUMNS, "sis user id", "sis login id")

NAME_COLUMNS = (
    "student",
    "full name",
    "name",
    "first name",
    "firstname",
    "last name",
    "lastname",
    "surname",
)
GROUP_COLUMNS = ("group", "groups")

UPLOAD_COLUMNS = (*ALL_ID_COLUMNS, *NAME_COLUMNS, "integration id", "section")
"""The columns by which a platform recognises its students."""

CANVAS_COLUMNS = ("student", "lastname", "sis user id", "sis login id")
"""The columns that show that a roster is from Canvas."""

TEST_STUDENT = ("Student, Test", "Test Student")
"""The names under which Canvas lists the teacher's own trial account."""

EXCUSED = "EX"
"""What a cell of Canvas's gradebook holds if the student is excused from the assignment."""


REFORMATTED_NUMBER = re.compile(r"\d([.,]\d+)?E\+\d+|\d+\.0")
"""Matches what a spreadsheet makes of a numeric id, such as 1.23457E+11 or 1001.0."""


def folder_name(author: str) -> str:
    """The name of an id's or group's folder, with _ for what a file system would refuse or hide.

    >>> folder_name("Team #1"), folder_name("A/B?")
    ('Team #1', 'A_B_')
    """
    return portable_name(re.sub(r"^\.", "_", author[:100]))


def read_roster(path: Path) -> list[tuple[str, Row]]:
    """Each student's id and row. Raises ConfigError, FileError and OSError."""
    check_file_size(path, "a roster")
    table = CsvTable(path)
    headings = {column_name(heading): heading for heading in table.header.cells}
    id_column = next((headings[name] for name in ID_COLUMNS if name in headings), None)
    if id_column is None:
        raise _missing_id_column(path, table)
    students = []
    lines_by_id = dict[str, int]()
    for line, row in table.rows((*ALL_ID_COLUMNS, *NAME_COLUMNS, *GROUP_COLUMNS)):
        student_id = row[id_column]
        if not _is_student(student_id, row):
            continue
        if problem := _id_problem(student_id, id_column):
            raise table.error(line, problem)
        first_line = lines_by_id.setdefault(student_id.casefold(), line)
        if first_line != line:
            problem = f"has the same id as line {first_line}: {student_id!r} occurs twice"
            raise table.error(line, f"{problem}; give each student one row")
        students.append((student_id, row))
    return students


def _missing_id_column(path: Path, table: CsvTable) -> ConfigError:
    """The error for a first row without a column of ids. The real header may be further down."""
    first_row = short_repr(table.header.text.strip())
    for line, text in enumerate(table.lines, start=1):
        names = (column_name(cell).strip('"') for cell in re.split(f"[{DELIMITERS}]", text))
        if line > table.header.line and any(name in ID_COLUMNS for name in names):
            return table.error(
                table.header.line,
                f"is above the header in line {line}: {first_row}; delete what is above the "
                "header, or move it below if it lists students",
            )
    return ConfigError(
        f"{path.name} has no column with ids in its header, line {table.header.line}: {first_row}; "
        "name one 'ID' or 'Email address', and the one with names 'Name'"
    )


def _is_student(student_id: str, row: Row) -> bool:
    """Whether the row may be a student's, unlike those that Canvas adds to its gradebook."""
    name = cell_text(row, NAME_COLUMNS)
    columns = set(map(column_name, row))
    if name in TEST_STUDENT:
        return bool(student_id) and columns.isdisjoint(CANVAS_COLUMNS)
    if name.split() == ["Points", "Possible"]:
        return False
    # Without a known column of names, any cell could be a name.
    return bool(name or cell_text(row, ALL_ID_COLUMNS)) or columns.isdisjoint(NAME_COLUMNS)


def _id_problem(student_id: str, id_column: str) -> str:
    if not student_id:
        return f"has no {id_column!r}; fill it in, or delete the line"
    if REFORMATTED_NUMBER.fullmatch(student_id):
        return (
            f"has the id {student_id!r}, which a spreadsheet has reformatted; export the roster "
            "again, and open that column as text"
        )
    if not FOLDER_NAME.fullmatch(student_id):
        return (
            f"has the id {short_repr(student_id)}, which can't be the name of a folder; "
            f"{FOLDER_NAME_ADVICE}"
        )
    return ""


def excused_from(row: Row, assignments: Iterable[str]) -> tuple[str, ...]:
    """Those of the assignments from which a row of Canvas's gradebook excuses the student."""
    # Canvas adds its own id to an assignment's name, as in "Homework 1 (77)".
    excused_titles = [
        _words(re.sub(r"\(\d+\)$", "", column_name(heading)))
        for heading, cell in row.items()
        if cell.upper() == EXCUSED and column_name(heading) not in UPLOAD_COLUMNS
    ]
    return tuple(name for name in assignments if _words(name) in excused_titles)


def _words(title: str) -> list[str]:
    return re.findall(r"[^\W_]+", title.casefold())


def other_ids(student_id: str, row: Row) -> tuple[str, ...]:
    """The ids and email addresses in the row, except the one that is the student's id."""
    ids = (cell_text(row, (column,)) for column in ALL_ID_COLUMNS)
    return tuple(other_id for other_id in ids if other_id not in ("", student_id))


def cell_text(row: Row, columns: tuple[str, ...]) -> str:
    """The row's cells in these columns, joined by spaces. Column names are given in lower case."""
    cells_by_column = {column_name(heading): cell for heading, cell in row.items()}
    return " ".join(cells_by_column[name] for name in columns if cells_by_column.get(name))
