"""What the browser gets to draw a run's title."""

from typing import TypedDict


class RunTitleState(TypedDict):
    """The title of a run that is shown beside another one.

    Attributes:
        is_comparing: Whether two runs are shown. Otherwise the title is hidden.
        end: A remark such as "ends at 900 ms" when a recording has ended, or when this run lags
            behind the other one; otherwise "".
    """

    is_comparing: bool
    run: int
    name: str
    end: str
    selected: bool
