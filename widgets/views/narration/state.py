"""What the browser gets to draw the narration."""

from typing import TypedDict


class NarrationState(TypedDict):
    """A sentence on what has just happened, and the things to highlight for it.

    Attributes:
        text: The sentence. If it is "", the status is shown instead.
        message: The id of the message that it is about, or 0.
        entry: An index in the log of `servers[0]`, 0 for none.
        refusal: The position in the trace of the refusal that it is about, or None.
        differs: Whether it says that a user's rule differs from Raft's.
        is_compared: Whether it is about the compared run, on the right.
    """

    text: str
    servers: list[str]
    message: int
    entry: int
    refusal: int | None
    differs: bool
    is_compared: bool
    playing: bool
    has_previous: bool
    has_next: bool
