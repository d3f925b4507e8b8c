"""Writes tables for spreadsheets."""

import csv
import re
from collections.abc import Iterable
from pathlib import Path

WITHOUT_ENCODING = "backslashreplace"
"""What is left of a file name that is not valid UTF-8, as in an archive made on Windows."""

ENCODING = "utf-8-sig"
"""Includes the byte order mark that Excel needs to recognise UTF-8."""

_NEEDS_APOSTROPHE = re.compile(r"(?![+-][0-9]+(\.[0-9]+)?\Z)(\s*[=+@-]|['\t\r])")


def write_csv(path: Path, rows: Iterable[Iterable[str | int]]) -> None:
    """Write rows as a CSV file. Raises OSError."""
    with path.open("w", encoding=ENCODING, newline="", errors=WITHOUT_ENCODING) as file:
        csv.writer(file).writerows([escape_formula(cell) for cell in row] for row in rows)


def escape_formula(cell: str | int) -> str | int:
    """The cell with an apostrophe in front if a spreadsheet would take it for a formula, or if it
    already starts with one, so that this can be undone.

    >>> escape_formula("=1+1"), escape_formula("-1"), escape_formula("-1+A1"), escape_formula("'a")
    ("'=1+1", '-1', "'-1+A1", "''a")
    """
    return f"'{cell}" if isinstance(cell, str) and _NEEDS_APOSTROPHE.match(cell) else cell
