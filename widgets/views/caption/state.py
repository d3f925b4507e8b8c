"""What the browser gets to draw a story's captions."""

from typing import Literal, TypedDict


class StepState(TypedDict):
    """A step (play/story_steps.py).

    Attributes:
        from_ms, speed: From when, and how fast, the run plays to reach this step.
        entry: The index of the log entry that the step is about, or 0.
        link: The URL that opens the whole lab at this step, or "" if the lab opens in place.
    """

    at_ms: float
    from_ms: float
    speed: float
    caption: str
    show: list[str]
    servers: list[str]
    entry: int
    task: str
    hide_fates: bool
    link: str


class CaptionState(TypedDict):
    """A story at one of its steps.

    Attributes:
        mode: "story" shows one step, "lab" the whole lab, and "introduction" a line of text in a
            normal lab. It is "" if there is no story, or once an introduction has ended.
        arrived: Whether the run has reached the moment that the step describes.
        fates_covered: Whether the step still hides what will happen; None if it hides nothing.
    """

    title: str
    steps: list[StepState]
    mode: Literal["story", "lab", "introduction", ""]
    index: int
    arrived: bool
    fates_covered: bool | None
