"""Writes tables in which a spreadsheet finds no formula.

A spreadsheet that expects another separator ignores our quotes, and splits a cell at each
semicolon, tab or line break. So a formula can begin after any separator within a cell.
"""

import csv
import re
from collections.abc import Iterable
from io import StringIO

from raftcore._support.printable import printable

ENCODING = "utf-8-sig"
"""Includes the byte order mark that Excel needs to recognise UTF-8."""

_NUMBER = r"[+-][0-9]+(?:\.[0-9]+)?(?:e[+-]?[0-9]+)?"
_SIGN = r"[=+@\uff1d\uff0b\uff20\uff0d-]"
_BLANK = r"(?![\t\r\n])[\s\x00-\x1f]"
"""A character that a spreadsheet may skip before a formula, and that is not a separator."""

_NEEDS_APOSTROPHE = re.compile(
    rf"""
    \A (?! {_NUMBER} \Z ) (?= ['\t\r] | (?:{_BLANK})* {_SIGN} )
    | (?: [;\t\r\n] | , (?! {_NUMBER} (?: [,\]] | \Z ) ) )  # a list of numbers stays as it is
      (?= ' | (?: {_BLANK} | " )* {_SIGN} )
    """,
    re.VERBOSE,
)
"""Matches the start of a cell, or a separator, if a formula or an apostrophe follows."""


def rows_as_csv(rows: Iterable[Iterable[str | int]]) -> bytes:
    """The contents of a CSV file with these rows."""
    text = StringIO(newline="")
    csv.writer(text).writerows([escape_formulas(printable(cell)) for cell in row] for row in rows)
    return text.getvalue().encode(ENCODING)


def escape_formulas(cell: str) -> str:
    """Put an apostrophe before each part of a cell that a spreadsheet could take for a formula.

    A part that starts with an apostrophe gets one too, so that the escaping can be undone.

    >>> [escape_formulas(cell) for cell in ("=1+1", "a;=1+1", "-1", "-1+A1", "'a")]
    ["'=1+1", "a;'=1+1", '-1', "'-1+A1", "''a"]
    """
    return _NEEDS_APOSTROPHE.sub(r"\g<0>'", cell)
