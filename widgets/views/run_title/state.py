"""What the browser gets to draw a run's title."""

from typing import TypedDict


class RunTitleState(TypedDict):
    """The title of a run that is shown beside another one.

    Attributes:
        end: The time of the run's end, if it is shown and the run is a recording or is behind the
            other one; otherwise "".
    """

    shown: bool
    run: int
    name: str
    end: str
    selected: bool
