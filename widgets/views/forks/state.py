"""What the browser gets to draw the tree of runs."""

from typing import TypedDict


class BranchState(TypedDict):
    """A run of the lab, from `at_ms` of its parent to `end_ms`."""

    number: int
    name: str
    parent: int | None
    at_ms: float
    end_ms: float


class DifferenceState(TypedDict):
    """Where two runs first differ; at_ms is None if they do not."""

    at_ms: float | None
    text: str


class ForkTreeState(TypedDict):
    """All runs, if there are several."""

    branches: list[BranchState]
    now_ms: float
    selected: int
    compared: int | None
    first_difference: DifferenceState | None
