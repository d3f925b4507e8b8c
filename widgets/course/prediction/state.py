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
    """A question, and once it is answered the verdict.

    seed: that of the situation; None if a cluster was given.
    facts: what one must know besides the picture.
    unit: that of a number.
    can_show: whether the run continues.
    """

    question: str
    seed: int | None
    facts: str
    kind: AnswerKind
    options: list[str]
    unit: str
    given: str | float | list[str] | None
    verdict: VerdictState | None
    can_show: bool
    notice: str
