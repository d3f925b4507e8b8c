"""What the browser gets to draw a run's title."""

from typing import TypedDict


class RunTitleState(TypedDict):
    """The title of a run that is shown beside another one."""

    shown: bool
    run: int
    name: str
    at: str
    selected: bool
