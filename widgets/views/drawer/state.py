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
    """The tabs, in order."""

    tabs: list[TabState]
