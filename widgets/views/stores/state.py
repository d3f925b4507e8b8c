"""What the browser gets to draw the stores."""

from typing import NotRequired, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId
from widgets.models.stores import Condition


class StoreHeading(TypedDict):
    """The heading of a server's row.

    Attributes:
        standing: How up to date its store is, such as "4 behind", or "".
    """

    id: ServerId
    applied: Index
    condition: Condition
    standing: str


class KeyState(TypedDict):
    """A key's column.

    Attributes:
        cells: For each server, a position in `values`.
        values: Each as a label and in full (None: absent). The first is that of the reference
            server.
    """

    key: str
    cells: list[int]
    values: list[tuple[str, str | None]]


class StoresState(TypedDict):
    """The most important keys, after the first `skip`.

    Attributes:
        ranked: Positions in `keys`, the most important first.
        total, differing: How many keys contain the filter, and how many of those differ.
        trouble: A remark on diverged or stale stores, or "".
        filter: The text that the user searches the keys for. An exported page has none.
        discontinuity: Counts the jumps in time and from run to run.
    """

    servers: list[StoreHeading]
    keys: list[KeyState]
    ranked: list[int]
    skip: int
    total: int
    differing: int
    trouble: str
    filter: NotRequired[str]
    discontinuity: NotRequired[int]
