"""The labels at the ends of a commit plot's lines, placed as in plot_geometry.js.

A label is a commit index and the servers that have it. Names that wrap stay to the right of the
number, so that they don't look like another value.
"""

from collections.abc import Callable, Iterator, Mapping
from math import ceil, inf

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId

NAMES_PER_ROW = 3
ROW_PX = 14
DIGIT_PX = 8
NAMES_PX = 62
"""The width of a row of names, with the gaps on both sides of the number."""


class CommitLabel(Struct, frozen=True):
    """A commit index, the rows of its servers' names, and the y of the first row's middle."""

    index: Index
    rows: list[list[ServerId]]
    y: float


def commit_labels(
    commits: Mapping[ServerId, Index], y: Callable[[Index], float], bottom: float
) -> Iterator[CommitLabel]:
    """The labels from the top down, each as near its line as the others allow.

    `y` gives a line's position in pixels, which grow downwards. No row is below `bottom`.
    """
    rows_by_index = {
        index: _rows([name for name in commits if commits[name] == index])
        for index in sorted(set(commits.values()), reverse=True)
    }
    remaining_rows = sum(map(len, rows_by_index.values()))
    free_y = -inf
    for index, rows in rows_by_index.items():
        # Stay below the previous label, but leave room above `bottom` for all remaining rows.
        lowest_y = bottom - (remaining_rows - 1) * ROW_PX
        label_y = min(max(y(index), free_y), lowest_y)
        yield CommitLabel(index, rows, label_y)
        free_y = label_y + len(rows) * ROW_PX
        remaining_rows -= len(rows)


def number_px(index: float) -> int:
    """The width of a label's number."""
    return DIGIT_PX * len(f"{index:.0f}")


def _rows(names: list[ServerId]) -> list[list[ServerId]]:
    """Split the names into rows of about equal length: four names make two rows of two."""
    row_count = ceil(len(names) / NAMES_PER_ROW)
    row_length = ceil(len(names) / row_count)
    return [names[start : start + row_length] for start in range(0, len(names), row_length)]
