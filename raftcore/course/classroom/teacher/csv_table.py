"""Splits a CSV file into its header and rows, and refuses rows that would be misread.

A stray quote swallows later rows, and a stray comma shifts the columns. Both are often valid CSV,
so the module `csv` does not object to them.
"""

import csv
import re
from collections.abc import Collection, Iterator
from pathlib import Path
from unicodedata import normalize

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.course.classroom.teacher.text_file import read_text
from raftcore.errors import ConfigError

DELIMITERS = ",;\t"

EMPTY_LINE = re.compile(r'[\s,;"]*|"?sep=.[\s,;"]*', re.IGNORECASE)
"""Matches a line without contents. Excel takes the delimiter from a first line such as `sep=;`."""

QUOTED_TEXT = re.compile(r'"[^"]*"')

UNCLOSED_QUOTE = 'has a quote (") that is not closed at the end of its cell; close it or remove it'


class Record(Struct, frozen=True):
    """A row with the number of its first line, and its text as it is in the file."""

    line: int
    text: str
    cells: list[str]


class CsvTable:
    """A CSV file, whose header is its first line with contents. Raises ConfigError and OSError."""

    def __init__(self, path: Path) -> None:
        self._name = path.name
        text = normalize("NFC", read_text(path, "CSV UTF-8"))
        lines = [f"{line}\n" for line in text.split("\n")]
        start = next((n for n, line in enumerate(lines) if not EMPTY_LINE.fullmatch(line)), None)
        if start is None:
            raise ConfigError(f"{path.name} is empty; export it again")
        self.lines = lines
        self._delimiter = max(DELIMITERS, key=lines[start].count)
        self.header, *records = self._split(start)
        self._records = [record for record in records if any(record.cells)]

    def error(self, line: int, problem: str) -> ConfigError:
        return ConfigError(f"line {line} of {self._name} {problem}")

    def rows(self, key_columns: Collection[str]) -> Iterator[tuple[int, dict[str, str]]]:
        """Each row's line, and its cells by heading. Raises ConfigError.

        `key_columns` are the `column_name`s of the columns that hold one short value for each row.
        """
        records = [record for record in self._records if record.cells != self.header.cells]
        are_padded_alike = len({len(record.cells) for record in records}) == 1
        for record in records:
            self._check_line_breaks(record, key_columns)
            self._check_width(record, are_padded_alike=are_padded_alike)
            row = dict.fromkeys(self.header.cells, "")
            for heading, cell in zip(self.header.cells, record.cells, strict=False):
                differs = cell and row[heading] not in ("", cell)
                if differs and column_name(heading) in key_columns:
                    problem = f"has different values in the two columns {heading!r}; rename one"
                    raise self.error(record.line, problem)
                row[heading] = cell or row[heading]
            yield record.line, row

    def _split(self, start: int) -> Iterator[Record]:
        reader = csv.reader(self.lines[start:], delimiter=self._delimiter, skipinitialspace=True)
        position = start
        try:
            for cells in reader:
                lines = self.lines[position : start + reader.line_num]
                text = "".join(lines)
                if len(lines) > 1 or text.count('"') % 2:
                    # Only these rows are read strictly, since that also refuses `"Ada" ,1001`.
                    next(csv.reader(lines, reader.dialect, strict=True))
                yield Record(position + 1, text, [cell.strip() for cell in cells])
                position += len(lines)
        except csv.Error:
            raise self.error(position + 1, UNCLOSED_QUOTE) from None

    def _check_line_breaks(self, record: Record, key_columns: Collection[str]) -> None:
        """Refuse a cell that holds other rows. A note may have several lines."""
        delimiters_in_a_row = len(self.header.cells) - 1
        for heading, cell in zip(self.header.cells, record.cells, strict=False):
            delimiters = cell.count(self._delimiter)
            is_key_with_delimiter = delimiters > 0 and column_name(heading) in key_columns
            if "\n" in cell and (is_key_with_delimiter or delimiters >= delimiters_in_a_row):
                raise self.error(record.line, UNCLOSED_QUOTE)

    def _check_width(self, record: Record, *, are_padded_alike: bool) -> None:
        """Refuse a row whose surplus cells may come from a delimiter within a name."""
        headings = self.header.cells
        named_width = max((n for n, heading in enumerate(headings, start=1) if heading), default=0)
        surplus = record.cells[len(headings) :]
        if surplus:
            is_shifted = any(surplus) or not are_padded_alike or self._has_split_name(record)
        else:
            is_shifted = any(record.cells[named_width:]) and self._has_split_name(record)
        if is_shifted:
            raise self.error(
                record.line,
                f"has {len(record.cells)} cells, but the header names {named_width} columns: "
                f"{short_repr(record.text.strip())}; remove the extra cell, or put quotes around "
                f"a cell that contains {self._delimiter!r}",
            )

    def _has_split_name(self, record: Record) -> bool:
        """Whether a space follows a delimiter outside quotes, as in `Lovelace, Ada`."""
        return f"{self._delimiter} " in QUOTED_TEXT.sub('""', record.text)


def column_name(heading: str) -> str:
    """A heading in lower case, with plain characters and single spaces."""
    return " ".join(normalize("NFKC", heading).casefold().split())
