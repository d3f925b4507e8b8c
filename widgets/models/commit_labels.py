"""The labels at the ends of a commit plot's lines, placed as in plot_geometry.js.

A label is a commit index and the servers that have it. One name is beside the number, and several
are below it, which leaves the width to the lines.
"""

from collections.abc import Callable, Iterator, Mapping
from math import ceil, inf

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId

ROW_PX = 14
DIGIT_PX = 8


class CommitLabel(Struct, frozen=True):
    """A commit index and rows of names. The first row also has the index, and its middle at `y`."""

    index: Index
    rows: list[list[ServerId]]
    y: float


def commit_labels(
    commits: Mapping[ServerId, Index], server_count: int, y: Callable[[Index], float], bottom: float
) -> Iterator[CommitLabel]:
    """The labels from the top down, each as near its line as the others allow.

    `y` gives a line's position in pixels, which grow downwards. No row is below `bottom`.
    """
    rows_by_index = {
        index: _rows([name for name in commits if commits[name] == index], server_count)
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


def labels_px(highest_index: float) -> int:
    """The width of the labels, with the gap before them."""
    return max(65, DIGIT_PX * len(f"{highest_index:.0f}") + 32)


def _rows(names: list[ServerId], server_count: int) -> list[list[str]]:
    """Split the names into rows of about equal length: four names make two rows of two."""
    if len(names) == 1:
        return [names]
    if len(names) == server_count:
        return [[], ["all servers"]]
    names_per_row = 2 if any(len(name) > len("S9") for name in names) else 3
    length = ceil(len(names) / ceil(len(names) / names_per_row))
    return [[], *(names[start : start + length] for start in range(0, len(names), length))]
