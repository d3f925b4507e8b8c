"""What the browser gets to draw the narration."""

from typing import TypedDict


class NarrationState(TypedDict):
    """What has just happened, and what that is about.

    text: "" leaves the line to the status.
    message: 0 for none. entry: an index in the log of `servers[0]`, 0 for none.
    """

    text: str
    servers: list[str]
    message: int
    entry: int
    playing: bool
    has_previous: bool
    has_next: bool
