"""What the browser gets to draw a challenge."""

from typing import Literal, TypedDict


class ChallengeState(TypedDict):
    """A challenge, and the progress of the run that is shown in it.

    points, lesson: "" until it is solved. allowed: "" from then on.
    """

    name: str
    goal: str
    allowed: str
    hints: list[str]
    status: str
    actions: str
    points: str
    lesson: str
    verdict: Literal["open", "solved", "over"]
