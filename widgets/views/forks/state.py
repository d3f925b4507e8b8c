"""What the browser gets to draw the tree of runs."""

from typing import TypedDict


class BranchState(TypedDict):
    """A run of the lab. It was forked from `parent` at `at_ms`, and lasts until `end_ms`."""

    number: int
    name: str
    parent: int | None
    at_ms: float
    end_ms: float


class RunDifferenceState(TypedDict):
    """Where two runs first differ; at_ms is None if they do not. `summary` has two lines."""

    at_ms: float | None
    summary: str
    text: str


class ForkTreeState(TypedDict):
    """The lab's runs in tree order. `branches` is empty if there is only one run."""

    branches: list[BranchState]
    now_ms: float
    selected: int
    compared_run: int | None
    first_difference: RunDifferenceState | None
