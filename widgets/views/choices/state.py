"""What the browser gets to draw a model's choices."""

from typing import TypedDict


class ChoicesState(TypedDict):
    """The successors of a state of the model, and the path to it.

    Attributes:
        choices: A description of each step that is possible now.
        history: A description of each step that has been taken.
        path: The steps taken, as a Python list of the choices' indexes.
    """

    choices: list[str]
    history: list[str]
    path: str
    violation: str
    notice: str
