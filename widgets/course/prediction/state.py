"""The state from which the browser draws a prediction."""

from typing import Literal, TypeAlias, TypedDict

AnswerKind: TypeAlias = Literal["choice", "several", "number", "order"]


class VerdictState(TypedDict):
    """Whether an answer is right, and why. `solution` has the right options."""

    right: bool
    title: str
    sentences: list[str]
    solution: list[str]


class PredictionState(TypedDict):
    """A question, and its verdict once it is answered.

    Attributes:
        seed: None if the question is about a cluster that the user gave.
        student: The id from which the situation was made, or "".
        facts: Information that the picture lacks.
        has_picture: Whether the cluster is drawn above the question.
        unit: The unit of a numeric answer.
        given: The student's answer, or None until there is one.
        can_show: Whether there is a continuation to play.
    """

    question: str
    seed: int | None
    student: str
    facts: str
    has_picture: bool
    kind: AnswerKind
    options: list[str]
    unit: str
    given: str | float | list[str] | None
    verdict: VerdictState | None
    can_show: bool
    notice: str
