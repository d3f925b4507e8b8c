"""Writes tables for spreadsheets."""

import csv
import re
from collections.abc import Iterable
from io import StringIO

from raftcore._support.printable import printable

ENCODING = "utf-8-sig"
"""Includes the byte order mark that Excel needs to recognise UTF-8."""

_NEEDS_APOSTROPHE = re.compile(r"(?![+-][0-9]+(\.[0-9]+)?(e[+-]?[0-9]+)?\Z)(\s*[=+@-]|['\t\r])")
"""Matches the start of a formula, or an apostrophe, but not a signed number."""

_BEFORE_INNER_FORMULA = re.compile(r'[,;](?=[ "]*[=+@-])')
"""Matches a separator within a cell that is followed by the start of a formula."""


def rows_as_csv(rows: Iterable[Iterable[str | int]]) -> bytes:
    """The contents of a CSV file with these rows."""
    text = StringIO(newline="")
    csv.writer(text).writerows([_safe_cell(cell) for cell in row] for row in rows)
    return text.getvalue().encode(ENCODING)


def _safe_cell(cell: str | int) -> str | int:
    """Escape formulas, also where a spreadsheet with another separator would split the cell."""
    return escape_formula(_BEFORE_INNER_FORMULA.sub(r"\g<0>'", printable(cell)))


def escape_formula(cell: str | int) -> str | int:
    """Put an apostrophe before a cell that a spreadsheet would take for a formula.

    A cell that starts with an apostrophe gets one too, so that the escaping can be undone.

    >>> escape_formula("=1+1"), escape_formula("-1"), escape_formula("-1+A1"), escape_formula("'a")
    ("'=1+1", '-1', "'-1+A1", "''a")
    """
    return f"'{cell}" if isinstance(cell, str) and _NEEDS_APOSTROPHE.match(cell) else cell
