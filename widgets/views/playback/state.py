"""What the browser gets to draw the toolbar."""

from typing import Literal, TypedDict


class ClipboardState(TypedDict):
    """The latest text to be copied, and how many there have been."""

    text: str
    number: int


class RecipeState(TypedDict):
    """A situation to start from, and what to watch in it."""

    name: str
    group: str
    watch: str


class PlaybackState(TypedDict):
    """The moment shown, and the run around it. frame: its number.

    seed: in decimal digits, or "" if it is not shown. recipe: the name of the one that the run
    began with, or "". workload_rate, nemesis_every_ms: 0 while none is running.
    """

    frame: int
    now_ms: float
    end_ms: float
    past: bool
    can_continue: bool
    playing: bool
    speed: float
    workload_rate: float
    nemesis_every_ms: float
    seed: str
    recipe: str
    clipboard: ClipboardState


class OverviewState(TypedDict):
    """A whole run.

    terms: (begin_ms, term, leader, led from, led until); marks: (at_ms, kind, text).
    """

    terms: list[tuple[float, int, str, float | None, float | None]]
    marks: list[tuple[float, Literal["fault", "violation"], str]]
