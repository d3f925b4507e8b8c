"""What the browser gets to draw the stores."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId
from widgets.models.store_rows import KeyRow
from widgets.models.stores import Condition


class StoreHeading(TypedDict):
    """The heading of a server's column."""

    id: ServerId
    applied: Index
    condition: Condition


class KeysRequest(TypedDict):
    """Which keys the browser wants.

    Attributes:
        number: Counts the requests, so that the browser knows when its last one has been answered.
        text, only_differing: The filter.
        around: The place in the list that the user has scrolled to, or None to follow the key that
            changed last.
        reach: How many keys are wanted on each side of that place.
        opened: The key whose values the user is reading in full, if any.
    """

    number: int
    text: str
    only_differing: bool
    around: int | None
    reach: int
    opened: str | None


class StoresSummary(TypedDict):
    """The part of the stores' state that does not depend on the scroll position.

    Attributes:
        latest: The key that changed last. While a lab plays, it is up to a second old.
        remark: A sentence on the stores that have a problem, or "".
    """

    servers: list[StoreHeading]
    latest: str | None
    remark: str


class StoresState(StoresSummary):
    """A window of the sorted list of the keys that pass the filter.

    Attributes:
        keys, first: The rows of the window, and the place of its first one in the list.
        total, differing: How many keys contain the filter's text, and how many of those differ.
        left_out: How many of the run's keys an exported page lacks.
    """

    request: KeysRequest
    keys: list[KeyRow]
    first: int
    total: int
    differing: int
    left_out: int
