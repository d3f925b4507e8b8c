"""What the browser gets to draw the drawer."""

from typing import TypedDict


class TabState(TypedDict):
    """A tab of the drawer.

    Attributes:
        note: A count beside its title.
    """

    title: str
    note: str
    alarming: bool


class DrawerState(TypedDict):
    """The tabs, in order.

    Attributes:
        feedback_run: The run's number if a user's rule differs from Raft's in that run, which
            opens the Checks tab. Otherwise None.
    """

    tabs: list[TabState]
    feedback_run: int | None
