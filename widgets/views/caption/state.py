"""What the browser gets to draw a story's captions."""

from typing import Literal, TypedDict


class StepState(TypedDict):
    """A step (play/story_steps.py).

    from_ms, speed: how the run plays to it. entry: 0 for none. link: where the whole lab opens at
    this step; "" for in place.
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
    """A story at one of its steps. mode: "" once an introduction has ended.

    arrived: whether the step's moment is shown.
    """

    title: str
    steps: list[StepState]
    mode: Literal["story", "lab", "introduction", ""]
    index: int
    arrived: bool
