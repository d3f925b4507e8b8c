"""A question that was asked about one moment of a run."""

from collections.abc import Callable

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.cluster.api.cluster import Cluster
from raftcore.course.predictions.answers import Answer, Choice, GivenAnswer, feedback
from raftcore.course.predictions.key_moments import KeyMoment, at_end
from raftcore.course.predictions.preparation import prepare
from raftcore.course.predictions.question import Question, find_question
from raftcore.course.predictions.situations import UnsuitableRun
from raftcore.course.student_seed import student_seed
from raftcore.errors import ConditionNotReached, ConfigError, ControlError, RuleError
from raftcore.formats.scenario import Scenario
from raftcore.trace.view import ClusterView
from raftcore.user_code.common.timeout import limited

ANSWER_LIMIT_S = 20.0
"""The limit on processor time for computing an answer.

In some runs, the event that a question waits for never happens.
"""


@public_class
class Prediction:
    """A question about a cluster as it is now.

    The student commits to an answer, and then learns how the run continues.

    prediction = Prediction("Who can win the election?", seed=3)
    prediction.options
    prediction.commit(["S1", "S3"])

    Without a cluster, the question makes its own situation, from a seed or a student's name. Raises
    ConfigError for an unknown question, and ControlError if the cluster is not in the situation
    that the question needs.

    Attributes:
        seed: The seed from which the question made its situation; None if it was given a cluster.
        student: The student's name, or "".
        cluster: The cluster that the question is about.
        scenario: The run up to the moment of the question.
        at_ms: The moment of the question.
        view: The cluster's state at that moment.
        run: A fork of the cluster, which has run on to find the answer.
        key_moments: Where "Show it" stops, in order. Empty only if nothing happens in `run`.
        answer: The right answer, with its explanations.
        given: The student's answer, or None before `commit`.
    """

    question: Question
    student: str
    seed: int | None
    cluster: Cluster
    scenario: Scenario
    at_ms: float
    view: ClusterView
    run: Cluster
    key_moments: tuple[KeyMoment, ...]
    answer: Answer
    given: GivenAnswer | None

    def __init__(
        self,
        text: str | Callable[[Cluster], Answer],
        cluster: Cluster | None = None,
        seed: int | None = None,
        student: str | None = None,
    ) -> None:
        if sum(argument is not None for argument in (cluster, seed, student)) > 1:
            raise ConfigError(
                "give only one of a cluster, a seed or a student: with a seed or a student, the "
                "question makes its own cluster"
            )
        if cluster is not None and not isinstance(cluster, Cluster):
            raise ConfigError(
                f"{short_repr(cluster)} is not a cluster; give one, or only a seed: seed=3"
            )
        self.question = find_question(text)
        self.student = ""
        if student is not None:
            seed = student_seed(student, self.question.text)
            self.student = str(student)
        self.seed = None
        if cluster is None:
            # Scenario validates the seed, and raises ConfigError.
            self.seed = Scenario(size=1, seed=1 if seed is None else seed).seed
            cluster = self.question.start(self.seed)
        self.cluster = cluster
        self.scenario = cluster.scenario
        self.at_ms = cluster.now_ms
        self.view = cluster.view
        self.run = self.cluster.fork()
        try:
            prepare_in_time = limited(prepare, ANSWER_LIMIT_S, "the question")
            answer_in_time = limited(self.question.answer, ANSWER_LIMIT_S, "the question")
            notes = prepare_in_time(self.run, self.question.answer) if self.seed is None else []
            start_ms = self.run.now_ms
            self.answer = answer_in_time(self.run)
        except UnsuitableRun:
            raise
        except (ConditionNotReached, ConfigError, ControlError, RuleError) as error:
            raise ControlError(f"this question does not fit the run: {error}") from None
        except StopIteration:  # the question called `next` for an event that never came
            raise ControlError(
                "this question does not fit the run: what it asks about does not happen"
            ) from None
        if notes:
            facts = "\n".join([self.answer.facts, *notes]).strip()
            self.answer = replace(self.answer, facts=facts)
        self.key_moments = self._key_moments(start_ms)
        self.given = None

    def _key_moments(self, start_ms: float) -> tuple[KeyMoment, ...]:
        """The moments that the question marks, or else the end of its run."""
        moments = self.answer.moments
        if not moments and self.run.now_ms > self.at_ms:
            moments = at_end(self.run, self.answer.reason or "The run ends here.")
        if not (isinstance(self.answer, Choice) and self.answer.example):
            moments = [replace(moment, at_ms=max(start_ms, moment.at_ms)) for moment in moments]
        return tuple(sorted(moments, key=lambda moment: moment.at_ms))

    @property
    def options(self) -> tuple[str, ...]:
        """The answers to choose from; empty if the answer is a number."""
        return self.answer.options

    def commit(self, given: object) -> str:
        """Give a final answer.

        Returns whether that is right, and the reason. Raises ConfigError and ControlError.
        """
        if self.given is not None:
            raise ControlError(
                "this question has already been answered; another seed makes a new one: "
                f"seed={(self.seed or 0) + 1}"
            )
        self.given = self.answer.parse(given)
        return self.verdict

    @property
    def is_right(self) -> bool:
        """Whether the given answer is right; False without one."""
        return self.given is not None and self.answer.is_right(self.given)

    @property
    def verdict(self) -> str:
        """What a student is told about the given answer. ControlError without one."""
        if self.given is None:
            raise ControlError("commit to an answer first; then you will see whether it is right")
        return " ".join(feedback(self.answer, self.given))

    def __repr__(self) -> str:
        lines = [self.answer.facts, self.question.text]
        lines += [f"- {option}" for option in self.options]
        return "\n".join(line for line in lines if line)
