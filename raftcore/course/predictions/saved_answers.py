"""The file with a student's answers, and the score: each answer is judged again, from
its scenario.
"""

from collections.abc import Iterable
from pathlib import Path

import msgspec
from msgspec import Struct

from raftcore._support.atomic_files import save_atomically
from raftcore._support.reprs import shortened
from raftcore._support.stopwatch import Stopwatch
from raftcore.cluster.cluster import Cluster
from raftcore.course.predictions.answers import GivenAnswer
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.question import QUESTIONS
from raftcore.user_code.timeout import limited
from raftcore.vocabulary.errors import UNREADABLE, ControlError, FileError, RaftLabError
from raftcore.vocabulary.paths import check_path
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.scenario import Scenario, check_scenario

FORMAT = "raftlab predictions"
FILE_NAME = "predictions.json"
"""The name of the file, in the folder of the notebook."""


REPEAT_LIMIT_S = 20.0
"""Processor time for the run up to a question, which takes a second for ten simulated minutes.

The file says when that run ends.
"""

TOTAL_LIMIT_S = 300.0
"""After this time, no further answer of a student is judged.

A file may have any number of long runs.
"""


class SavedAnswer(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """An answer with its question, and the run up to the moment of the question.

    cell: the notebook cell that asked it, or "". student: the name that decided the run, or "".
    """

    question: str
    given: GivenAnswer
    cell: str
    at_ms: float
    scenario: Scenario
    student: str = ""

    def answers(self, prediction: Prediction, cell: str) -> bool:
        """Whether this is the answer to the same question.

        A cell that runs again may ask it later in a run that a lab plays.
        """
        if (self.question, self.scenario) != (prediction.question.text, prediction.scenario):
            return False
        return self.at_ms == prediction.at_ms or self.cell == cell != ""

    def restore(self) -> Prediction:
        """The answered question.

        Raises RaftLabError, for example if the run used rules that can't be imported.
        """
        if self.student:
            prediction = Prediction(self.question, student=self.student)
            if (prediction.scenario, prediction.at_ms) != (self.scenario, self.at_ms):
                raise ControlError(f"this was not asked about the run of {self.student}")
        else:
            repeat = limited(self._repeat_run, REPEAT_LIMIT_S, "the run up to the question")
            prediction = Prediction(self.question, repeat())
        prediction.commit(self.given)
        return prediction

    def _repeat_run(self) -> Cluster:
        cluster = Cluster.from_scenario(self.scenario)
        cluster.run_to(self.at_ms)
        return cluster


class AnswerFile(Struct, kw_only=True):
    format: str = FORMAT
    version: int = 1
    answers: tuple[SavedAnswer, ...] = ()


def load_answers(path: str | Path) -> tuple[SavedAnswer, ...]:
    """The answers in this file; none if there is no file.

    Raises FileError, OSError, and ConfigError for an invalid path.
    """
    place = check_path(path)
    try:
        file = msgspec.json.decode(place.read_bytes(), type=AnswerFile)
        for answer in file.answers:
            check_scenario(answer.scenario)
    except FileNotFoundError:
        return ()
    except (*UNREADABLE, RaftLabError) as error:
        raise FileError(
            f"{path} does not contain answers to predictions, or is damaged: {shortened(error)}"
        ) from None
    if file.format != FORMAT or file.version != 1:
        raise FileError(
            f"{path} has the format {file.format!r}, version {file.version}; "
            f"this lab reads {FORMAT!r}, version 1"
        )
    return file.answers


def save_answer(path: str | Path, prediction: Prediction, cell: str = "") -> None:
    """Add the answer to the file, or replace the one to the same question.

    Raises what `load_answers` raises.
    """
    assert prediction.given is not None
    others = (answer for answer in load_answers(path) if not answer.answers(prediction, cell))
    answer = SavedAnswer(
        question=prediction.question.text,
        given=prediction.given,
        cell=cell,
        at_ms=prediction.at_ms,
        scenario=prediction.scenario,
        student=prediction.student,
    )
    text = msgspec.json.format(msgspec.json.encode(AnswerFile(answers=(*others, answer))), indent=1)
    save_atomically(check_path(path), lambda file: file.write_bytes(text))


class JudgedAnswer(Struct, frozen=True, kw_only=True):
    """An answer and what would have been right.

    seed: that of the run. student: whose run it is, or "". problem: why it does not count.
    """

    question: str
    lab: int = 0
    seed: int
    student: str = ""
    given: GivenAnswer
    solution: str = ""
    is_right: bool = False
    problem: str = ""


class Score(Struct, frozen=True):
    """How many predictions were right. answers: each of them."""

    answers: tuple[JudgedAnswer, ...]

    @property
    def right(self) -> int:
        return sum(answer.is_right for answer in self.answers)

    def __repr__(self) -> str:
        lines = [f"You got {self.right} of {len(self.answers)} predictions right."]
        for lab in sorted({answer.lab for answer in self.answers}):
            judged = [answer for answer in self.answers if answer.lab == lab]
            lines.append(
                f"  lab {lab:02}: {sum(answer.is_right for answer in judged)} of {len(judged)}"
            )
        return "\n".join(lines)


@public_function
def score(path: str | Path = FILE_NAME, *, student: str | None = None) -> Score:
    """Score the saved answers to predictions.

    Each run is repeated, so the results stored in the file are ignored.

    Args:
        path: The file of answers. A missing file counts as empty.
        student: Count only answers to the questions that this student was asked.

    Raises:
        ConfigError: `path` is not a path.
        FileError: The file is damaged, or does not contain answers.
        OSError: The file can't be read.
    """
    return Score(
        judge_answers(answer for answer in load_answers(path) if student in (None, answer.student))
    )


def judge_answers(answers: Iterable[SavedAnswer]) -> tuple[JudgedAnswer, ...]:
    """Judge all of a student's answers, which may be in several files."""
    watch = Stopwatch()
    return tuple(_judge(answer, is_late=watch.seconds > TOTAL_LIMIT_S) for answer in answers)


def _judge(answer: SavedAnswer, *, is_late: bool) -> JudgedAnswer:
    lab = QUESTIONS[answer.question].lab if answer.question in QUESTIONS else 0
    asked = JudgedAnswer(
        question=answer.question,
        lab=lab,
        seed=answer.scenario.seed,
        student=answer.student,
        given=answer.given,
    )
    if is_late:
        return msgspec.structs.replace(
            asked, problem=f"was not judged: the answers before it took {TOTAL_LIMIT_S:g} s"
        )
    try:
        prediction = answer.restore()
    except RaftLabError as error:
        return msgspec.structs.replace(asked, problem=str(error))
    return msgspec.structs.replace(
        asked, solution=prediction.answer.solution, is_right=prediction.is_right
    )
