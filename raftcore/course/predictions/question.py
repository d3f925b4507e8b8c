"""The form of a question, and all questions by their text.

@question("Which servers become candidates in the next term?", lab=1, start=leader_crashed)
def next_candidates(run: Cluster) -> Answer:
    \"\"\"All do, one after the other, or always only the first.\"\"\"

The function gets a fork of the cluster that the question is about. It lets this run continue, and
computes the answer from what happens. Its docstring is the mistake that the question addresses.
"""

from collections.abc import Callable
from difflib import get_close_matches
from inspect import getdoc

from msgspec import Struct

from raftcore._support.reprs import short_repr, summary
from raftcore.arguments.public import public_function
from raftcore.cluster.api.cluster import Cluster
from raftcore.course.predictions.answers import Answer
from raftcore.errors import ConfigError


class Question(Struct, frozen=True):
    """A question about how a run continues.

    Attributes:
        lab: The number of the lab that teaches the topic.
        mistake: The misconception that the question addresses.
        start: Builds the situation from a seed.
        answer: Lets a run continue, and computes the answer. Raises ControlError if the run is not
            in the situation that the question needs.
        in_words: Whether the question is fully stated in words (its text, and the answer's
            `facts`), so that the student need not see the cluster.
    """

    text: str
    lab: int
    mistake: str
    start: Callable[[int], Cluster]
    answer: Callable[[Cluster], Answer]
    in_words: bool = False

    def __repr__(self) -> str:
        return summary(self, "text", "lab")


QUESTIONS: dict[str, Question] = {}
"""All questions by their text, in the order of the labs."""


@public_function
def question(
    text: str, *, lab: int, start: Callable[[int], Cluster], in_words: bool = False
) -> Callable[[Callable[[Cluster], Answer]], Callable[[Cluster], Answer]]:
    """Return a decorator that adds a question to QUESTIONS.

    The decorated function gets a fork of the cluster, runs it, and returns the correct answer. Its
    docstring states the misconception that the question addresses.

    Args:
        text: The question as students see it, and its key in QUESTIONS.
        lab: The number of the lab that teaches the topic.
        start: Builds the cluster from a seed.
        in_words: Whether the question is fully stated in words (its text, and the answer's
            `facts`), so that the student need not see the cluster.
    """

    def add(answer: Callable[[Cluster], Answer]) -> Callable[[Cluster], Answer]:
        QUESTIONS[text] = Question(text, lab, getdoc(answer) or "", start, answer, in_words)
        return answer

    return add


def find_question(text: object) -> Question:
    """The question with this text or function. Raises ConfigError, with the most similar one."""
    advice = "raftcore.course.QUESTIONS has all of them"
    if callable(text):
        for candidate in QUESTIONS.values():
            if candidate.answer is text:
                return candidate
        advice = "decorate your function with @question(…), and pass its latest version"
    if isinstance(text, str):
        if text in QUESTIONS:
            return QUESTIONS[text]
        similar_texts = get_close_matches(text, QUESTIONS, n=1, cutoff=0.3)
        if similar_texts:
            advice = f"did you mean {similar_texts[0]!r}?"
    raise ConfigError(f"there is no question {short_repr(text)}; {advice}")
