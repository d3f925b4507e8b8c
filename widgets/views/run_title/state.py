"""What the browser gets to draw a run's title."""

from typing import TypedDict


class RunTitleState(TypedDict):
    """The title of a run that is shown beside another one.

    Attributes:
        end: Where a recording ends, if that end is shown; otherwise "".
    """

    shown: bool
    run: int
    name: str
    end: str
    selected: bool
