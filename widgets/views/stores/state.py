"""What the browser gets to draw the stores."""

from typing import NotRequired, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId
from widgets.models.stores import Condition


class StoreHeading(TypedDict):
    """The heading of a server's row. standing: such as "4 behind", or ""."""

    id: ServerId
    applied: Index
    condition: Condition
    standing: str


class KeyState(TypedDict):
    """A key's column.

    values: each as a label and in full (None: absent). The first is that of the reference server.
    cells: for each server, a position in `values`.
    """

    key: str
    cells: list[int]
    values: list[tuple[str, str | None]]


class StoresState(TypedDict):
    """The most important keys, after the first `skip`.

    ranked: positions in `keys`, the most important first.
    total, differing: how many keys contain the filter, and how many of those differ.
    trouble: a remark on diverged or stale stores, or "". filter: absent in an exported page.
    discontinuity: counts the jumps in time and from run to run.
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
