"""What the browser gets to draw a story's captions."""

from typing import Literal, TypedDict


class StepState(TypedDict):
    """A step (play/story_steps.py).

    Attributes:
        from_ms, speed: From when, and how fast, the run plays to reach this step.
        entry: The index of the log entry that the step is about, or 0.
        link: Where the whole lab opens at this step; "" for in place.
    """

    at_ms: float
    from_ms: float
    speed: float
    caption: str
    show: list[str]
    servers: list[str]
    entry: int
    task: str
    link: str


class CaptionState(TypedDict):
    """A story at one of its steps.

    Attributes:
        mode: "" once an introduction has ended.
        arrived: Whether the step's moment is shown.
    """

    title: str
    steps: list[StepState]
    mode: Literal["story", "lab", "introduction", ""]
    index: int
    arrived: bool
