"""What the browser gets to draw the stores."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId


class StoreHeading(TypedDict):
    """A server before its row."""

    id: ServerId
    alive: bool
    applied: Index


class KeyState(TypedDict):
    """A key's column.

    cells: for each server a position in `values` ([short, full]), None where the key is absent.
    """

    key: str
    title: str
    cells: list[int | None]
    values: list[list[str]]
    differs: list[bool]


class StoresState(TypedDict):
    """The key-value stores.

    more: how many keys are not shown. discontinuity: counts the jumps in time and from run to run.
    """

    servers: list[StoreHeading]
    keys: list[KeyState]
    more: int
    filter: str
    discontinuity: int
    leader: ServerId | None
