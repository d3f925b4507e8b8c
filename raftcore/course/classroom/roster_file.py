"""Reads a list of students as Canvas, Moodle and Gradescope export it."""

import csv
from io import StringIO
from pathlib import Path
from typing import TypeAlias

from raftcore.vocabulary.errors import ConfigError

Row: TypeAlias = dict[str, str]

IDS = ("id", "email address", "email", "id number", "username", "sid")
"""The first of these columns that the file has is the id."""

ALL_IDS = (*IDS, "sis user id", "sis login id")

NAMES = (
    "student",
    "full name",
    "name",
    "first name",
    "firstname",
    "last name",
    "lastname",
    "surname",
)
GROUPS = ("group", "groups")

FOR_UPLOAD = (*ALL_IDS, *NAMES, "integration id", "section")
"""The columns by which a platform recognises its students."""

NOT_STUDENTS = ("Points Possible", "Student, Test", "Test Student")
"""The names in the rows that Canvas adds to its list of students."""


def read_roster(path: Path) -> list[tuple[str, Row]]:
    """Each student's id and row. Raises ConfigError and OSError."""
    try:
        text = path.read_text(encoding="utf-8-sig")
        delimiter = max(",;\t", key=text.partition("\n")[0].count)
        table = csv.DictReader(StringIO(text), delimiter=delimiter, restval="")
        columns = {name.strip().casefold(): name for name in table.fieldnames or ()}
        rows = [{name: row[name].strip() for name in columns.values()} for row in table]
    except (UnicodeError, csv.Error) as error:
        raise ConfigError(f"{path.name} can't be read ({error}); save it as CSV in UTF-8") from None
    id_column = next((columns[name] for name in IDS if name in columns), None)
    if id_column is None:
        raise ConfigError(
            f"{path.name} has no column with ids; name one 'ID' or 'Email address', and the one "
            "with names 'Name'"
        )
    students = []
    for row in rows:
        name = cells(row, NAMES)
        student = row[id_column]
        is_blank = not name and not student
        if is_blank or name in NOT_STUDENTS:
            continue
        if not student:
            raise ConfigError(f"{name} has no {id_column!r} in {path.name}; fill it in")
        students.append((student, row))
    return students


def other_ids(student: str, row: Row) -> tuple[str, ...]:
    """The ids and email addresses in the row, except the one that is the student's id."""
    return tuple(key for name in ALL_IDS if (key := cells(row, (name,))) not in ("", student))


def cells(row: Row, columns: tuple[str, ...]) -> str:
    """What the row has in these columns, joined by spaces."""
    folded = {name.strip().casefold(): cell for name, cell in row.items()}
    return " ".join(folded[name] for name in columns if folded.get(name))
