"""The state from which the browser draws a challenge."""

from typing import Literal, TypedDict


class ChallengeState(TypedDict):
    """A challenge, and the progress of the run that is shown in it.

    `points` and `lesson` are "" until the challenge is solved, and `allowed` is "" afterwards.
    `student` is the id, `saved` says in a few words what is saved, and `saving` says it in full.
    These three are "" in a challenge for practice. `is_unsaved` means that saving has failed.
    """

    name: str
    goal: str
    allowed: str
    scoring: str
    hints: list[str]
    status: str
    actions: str
    points: str
    lesson: str
    verdict: Literal["open", "solved", "over"]
    student: str
    saved: str
    saving: str
    is_unsaved: bool
