"""What the browser gets to draw the stores."""

from typing import NotRequired, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId
from widgets.models.store_rows import KeyRow
from widgets.models.stores import Condition


class StoreHeading(TypedDict):
    """The heading of a server's column.

    Attributes:
        labels: The texts to choose from, the longest first.
    """

    id: ServerId
    applied: Index
    condition: Condition
    labels: list[str]


class StoresState(TypedDict):
    """The most important keys, after the first `skip`.

    Attributes:
        keys: In the order in which they are shown.
        ranked: Positions in `keys`, the most important first.
        total, differing: How many keys contain the filter, and how many of those differ.
        remarks: Ways to say which stores are in trouble, the longest first.
        filter: The text that the user searches the keys for. An exported page has none.
        discontinuity: Counts the jumps in time and from run to run.
    """

    servers: list[StoreHeading]
    keys: list[KeyRow]
    ranked: list[int]
    skip: int
    total: int
    differing: int
    remarks: list[str]
    filter: NotRequired[str]
    discontinuity: NotRequired[int]
