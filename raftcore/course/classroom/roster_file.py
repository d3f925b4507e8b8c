"""Reads a list of students as Canvas, Moodle and Gradescope export it."""

import csv
from io import StringIO
from pathlib import Path
from typing import TypeAlias

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.file_sizes import check_file_size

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

NOT_STUDENTS = ("Points Possible", "Student, Test", "Test Student")
"""The names in the rows that Canvas adds to its list of students."""


def read_roster(path: Path) -> list[tuple[str, Row]]:
    """Each student's id and row. Raises ConfigError, FileError and OSError."""
    check_file_size(path, "a roster")
    try:
        text = path.read_text(encoding="utf-8-sig")
        header = text.partition("\n")[0]
        delimiter = max(",;\t", key=header.count)  # the one that is most frequent in the header
        table = csv.DictReader(StringIO(text), delimiter=delimiter, restval="")
        # Maps each column's name in lower case to its spelling in the file.
        columns = {name.strip().casefold(): name for name in table.fieldnames or ()}
        rows = [{name: row[name].strip() for name in columns.values()} for row in table]
    except (UnicodeError, csv.Error) as error:
        raise ConfigError(f"{path.name} can't be read ({error}); save it as CSV in UTF-8") from None
    id_column = next((columns[name] for name in ID_COLUMNS if name in columns), None)
    if id_column is None:
        raise ConfigError(
            f"{path.name} has no column with ids; name one 'ID' or 'Email address', and the one "
            "with names 'Name'"
        )
    students = []
    for row in rows:
        name = cell_text(row, NAME_COLUMNS)
        student_id = row[id_column]
        is_blank = not name and not student_id
        if is_blank or name in NOT_STUDENTS:
            continue
        if not student_id:
            raise ConfigError(f"{name} has no {id_column!r} in {path.name}; fill it in")
        students.append((student_id, row))
    return students


def other_ids(student_id: str, row: Row) -> tuple[str, ...]:
    """The ids and email addresses in the row, except the one that is the student's id."""
    ids = (cell_text(row, (column,)) for column in ALL_ID_COLUMNS)
    return tuple(other_id for other_id in ids if other_id not in ("", student_id))


def cell_text(row: Row, columns: tuple[str, ...]) -> str:
    """The row's cells in these columns, joined by spaces. Column names are given in lower case."""
    cells_by_column = {name.strip().casefold(): cell for name, cell in row.items()}
    return " ".join(cells_by_column[name] for name in columns if cells_by_column.get(name))
