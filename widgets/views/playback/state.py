"""What the browser gets to draw the playback bar."""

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
    """The moment shown, and the run around it.

    Attributes:
        frame: The frame's number.
        past: Whether the moment shown is before the end of the run.
        can_continue: Whether the run can advance beyond its end, which a recording can't.
        is_real_time: Whether the present of a live cluster is shown, where `speed` has no effect.
        is_repeatable: Whether the run is simulated. Undo needs that.
        workload_rate: Automatic commands per simulated second; 0 without a workload.
        nemesis_every_ms: The interval between automatic faults; 0 if they are off.
        has_programs: Whether the workload consists of client programs, which have no rate.
        is_always_busy: Whether the workload's clients are always busy, and so have no rate.
        seed: The run's seed in decimal digits, or "" if it is not shown.
        settings: How the runs shown differ from the paper's Raft, in words, or "".
        recipe: The name of the recipe that the run began with, or "".
        undo_text: What Undo would take back, or "".
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
    """

    frame: int
    now_ms: float
    end_ms: float
    past: bool
    can_continue: bool
    playing: bool
    speed: float
    is_real_time: bool
    is_repeatable: bool
    workload_rate: float
    has_programs: bool
    is_always_busy: bool
    nemesis_every_ms: float
    seed: str
    settings: str
    recipe: str
    undo_text: str
    clipboard: ClipboardState
    available_commands: list[str] | None


class OverviewState(TypedDict):
    """A summary of a whole run, for the scrubber.

    Attributes:
        terms: (begin_ms, term) for each term.
        periods: (begin_ms, end_ms or None, leader, term) while a leader can commit.
        omitted: (begin_ms, end_ms) of each span in which periods were left out.
        marks: (at_ms, kind, text) for each fault and violation.
    """

    terms: list[tuple[float, int]]
    periods: list[tuple[float, float | None, str, int]]
    omitted: list[tuple[float, float]]
    marks: list[tuple[float, Literal["fault", "violation"], str]]
