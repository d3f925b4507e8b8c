"""What the browser gets to draw a model's choices."""

from typing import TypedDict


class ChoicesState(TypedDict):
    """The successors of a state of the model, and the path to it."""

    choices: list[str]
    taken: list[str]
    path: str
    violation: str
    notice: str
