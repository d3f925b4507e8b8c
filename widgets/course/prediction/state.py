"""What the browser gets to draw a prediction."""

from typing import Literal, TypeAlias, TypedDict

AnswerKind: TypeAlias = Literal["choice", "several", "number", "order"]


class VerdictState(TypedDict):
    """Whether an answer is right, and why. solution: the right options."""

    right: bool
    title: str
    sentences: list[str]
    solution: list[str]


class PredictionState(TypedDict):
    """A question, and its verdict once it is answered.

    seed: None if a cluster was given. facts: information that the picture lacks. unit: for a
    numeric answer. has_picture: whether its cluster is drawn above it. can_show: whether there is a
    continuation to play.
    """

    question: str
    seed: int | None
    facts: str
    has_picture: bool
    kind: AnswerKind
    options: list[str]
    unit: str
    given: str | float | list[str] | None
    verdict: VerdictState | None
    can_show: bool
    notice: str
