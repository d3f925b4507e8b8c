"""Saves a student's answers to a file, and scores them by replaying each one's scenario."""

import json
from collections.abc import Callable
from pathlib import Path

import msgspec
from msgspec import Struct

from raftcore._support.atomic_files import save_atomically
from raftcore._support.file_lock import locked
from raftcore._support.reprs import short_repr
from raftcore._support.stopwatch import Stopwatch
from raftcore.arguments.file_sizes import check_file_size
from raftcore.arguments.paths import check_path
from raftcore.arguments.public import public_function
from raftcore.cluster.api.cluster import Cluster
from raftcore.course.predictions.answers import GivenAnswer
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.question import QUESTIONS
from raftcore.course.student_seed import is_same_id
from raftcore.errors import (
    UNREADABLE,
    ConfigError,
    ControlError,
    FileError,
    RaftLabError,
    describe_damage,
)
from raftcore.formats.migrations.scenarios import (
    migrate_answered_scenario,
    repeating_snapshots,
    without_any_pins,
)
from raftcore.formats.migrations.tasks import config_as_saved, situation_as_saved
from raftcore.formats.scenario import Scenario, ScenarioHolder, check_scenario
from raftcore.trace.identity import run_digest
from raftcore.user_code.common.timeout import limited

FORMAT = "raftlab predictions"
VERSION = 4
FILE_NAME = "predictions.json"
"""The name of the file, in the folder of the notebook."""


REPEAT_LIMIT_S = 20.0
"""The limit on processor time for replaying the run up to a question.

Ten simulated minutes take about a second, but a file may claim a run of any length.
"""

TOTAL_LIMIT_S = 300.0
"""After this time, no further answer of a student is judged.

A file may have any number of long runs.
"""


class SavedAnswer(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """An answer with its question, and the run up to the moment of the question.

    Attributes:
        cell: The notebook cell that asked the question, or "".
        student: The name from which the run was generated, or "".
        digest: Identifies the run and its continuation. It is "" in files of 1.0.0, and for a
            user's own cluster, which may have scheduled actions that `scenario` does not hold.
        was_right: What the student was told. Like `digest`, it never decides the points.
    """

    question: str
    given: GivenAnswer
    cell: str
    at_ms: float
    scenario: Scenario
    student: str = ""
    digest: str = ""
    was_right: bool = False

    def answers(self, prediction: Prediction, cell: str) -> bool:
        """Whether this answer belongs to `prediction`, which `cell` has asked.

        The question and the scenario must be the same. So must the moment of the question, unless
        the same cell asks again: a lab may have advanced the cluster's time since the first call.
        A named student has only one answer to a question, even if a release has changed its start.
        """
        if self.student and is_same_id(self.student, prediction.student):
            return self.question == prediction.question.text
        config = config_as_saved(prediction.scenario.config, self.scenario.config)
        scenario = msgspec.structs.replace(prediction.scenario, config=config)
        if self.question != prediction.question.text or not self._has_scenario(scenario):
            return False
        is_same_cell = cell != "" and self.cell == cell
        return self.at_ms == prediction.at_ms or is_same_cell

    def _has_scenario(self, scenario: Scenario) -> bool:
        return _comparable(self.scenario) == _comparable(scenario)

    def has_situation(self, prediction: Prediction) -> bool:
        """Whether this answer is about the same run and moment as `prediction`."""
        return self._has_scenario(prediction.scenario) and self.at_ms == prediction.at_ms

    def as_asked(self, cluster: Cluster | None = None, student: str | None = None) -> Prediction:
        """The question about a cluster or for a student, as the release of this answer asked it."""
        return self._as_saved(lambda: Prediction(self.question, cluster, student=student))

    def _as_saved(self, ask: Callable[[], Prediction]) -> Prediction:
        return situation_as_saved(
            ask,
            lambda prediction: self.has_situation(prediction) and not self.why_outdated(prediction),
            self.scenario.config,
        )

    def is_for(self, student: str) -> bool:
        """Whether this answer has the student's id, or is about the student's situation."""
        if self.student:
            return is_same_id(self.student, student)
        return self.has_situation(self.as_asked(student=student))

    def why_outdated(self, prediction: Prediction) -> str:
        """How the question has changed since this answer; "" if it hasn't, or this is right."""
        try:
            given_answer = prediction.answer.parse(self.given)
        except ConfigError:
            return f"the saved answer {short_repr(self.given)} is not a possible answer now"
        if prediction.answer.is_right(given_answer):
            return ""
        if self.was_right:
            return "the answer was saved as right, but this release finds it wrong"
        if self.digest and self.digest != run_digest(prediction.run.trace):
            return "the answer was saved for a run that goes differently now"
        return ""

    def commit_to(self, prediction: Prediction) -> None:
        """Give this answer. Raises ControlError if it is outdated."""
        if why := self.why_outdated(prediction):
            raise ControlError(f"{why}; answer again")
        prediction.commit(self.given)

    def restore(self) -> Prediction:
        """Rebuild the Prediction, and commit this answer to it.

        Raises RaftLabError, for example if the run used rules that can't be imported.
        """
        if self.student:
            prediction = self.as_asked(student=self.student)
            if not self.has_situation(prediction):
                raise ControlError(
                    f"the saved answer is for a different situation than {self.student} gets now; "
                    "answer again"
                )
        else:
            repeat = limited(self._repeat_run, REPEAT_LIMIT_S, "the run up to the question")
            prediction = self._as_saved(lambda: Prediction(self.question, repeat()))
        self.commit_to(prediction)
        return prediction

    def _repeat_run(self) -> Cluster:
        cluster = Cluster.from_scenario(self.scenario)
        cluster.run_to(self.at_ms)
        return cluster


def _comparable(scenario: Scenario) -> Scenario:
    """The scenario as it is with or without the settings that a migration may have added."""
    config = repeating_snapshots(scenario.config)
    return without_any_pins(msgspec.structs.replace(scenario, config=config))


class AnswerFile(Struct, kw_only=True):
    format: str
    version: int = 1
    answers: tuple[SavedAnswer, ...] = ()


class _SettingsOfAnswers(Struct):
    answers: tuple[ScenarioHolder, ...] = ()


def load_answers(path: str | Path) -> tuple[SavedAnswer, ...]:
    """The answers in this file; none if there is no file.

    Raises FileError, OSError, and ConfigError for an invalid path.
    """
    checked_path = check_path(path)
    try:
        check_file_size(checked_path, "a file of answers", FORMAT.encode())
        contents = checked_path.read_bytes()
    except FileNotFoundError:
        return ()
    try:
        # Unlike msgspec, json accepts a byte order mark, and names the line of a syntax error.
        text = json.dumps(json.loads(contents))
        file = msgspec.json.decode(text, type=AnswerFile)
        holders = msgspec.json.decode(text, type=_SettingsOfAnswers).answers
        answers = []
        for answer, holder in zip(file.answers, holders, strict=True):
            scenario = migrate_answered_scenario(
                answer.scenario, holder.scenario.config, file.version
            )
            check_scenario(scenario)
            answers.append(msgspec.structs.replace(answer, scenario=scenario))
    except (*UNREADABLE, ValueError, RaftLabError) as error:
        raise FileError(
            f"{path} does not contain answers to predictions, or is damaged: "
            f"{describe_damage(error)}"
        ) from None
    if file.format != FORMAT or not 1 <= file.version <= VERSION:
        raise FileError(
            f"{path} has the format {file.format!r}, version {file.version}; "
            f"this lab reads {FORMAT!r}, up to version {VERSION}"
        )
    return tuple(answers)


def is_meant_as_answers(file: Path) -> bool:
    """Whether a file that `load_answers` refuses is ours. Other programs use its name too."""
    with file.open("rb") as stream:
        beginning = stream.read(100)
    return FORMAT.encode() in beginning or (file.name == FILE_NAME and not beginning)


def save_answer(path: str | Path, prediction: Prediction, cell: str = "") -> None:
    """Add the answer to the file, or replace the one to the same question.

    Raises what `load_answers` raises.
    """
    assert prediction.given is not None
    answer = SavedAnswer(
        question=prediction.question.text,
        given=prediction.given,
        cell=cell,
        at_ms=prediction.at_ms,
        scenario=prediction.scenario,
        student=prediction.student,
        digest="" if prediction.seed is None else run_digest(prediction.run.trace),
        was_right=prediction.is_right,
    )
    checked_path = check_path(path)
    with locked(checked_path):  # another kernel may be saving an answer too
        others = (other for other in load_answers(path) if not other.answers(prediction, cell))
        document = AnswerFile(format=FORMAT, version=VERSION, answers=(*others, answer))
        text = msgspec.json.format(msgspec.json.encode(document), indent=1)
        save_atomically(checked_path, lambda file: file.write_bytes(text))


class JudgedAnswer(Struct, frozen=True, kw_only=True):
    """An answer and what would have been right.

    Attributes:
        seed: The seed of the run.
        student: The name from which the run was generated, or "".
        problem: Why the answer does not count, or "".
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
    """A student's judged answers, and how many of them were right."""

    answers: tuple[JudgedAnswer, ...]

    @property
    def right(self) -> int:
        return sum(answer.is_right for answer in self.answers)

    def __repr__(self) -> str:
        lines = [f"You got {self.right} of {len(self.answers)} predictions right."]
        for lab in sorted({answer.lab for answer in self.answers}):
            lab_answers = [answer for answer in self.answers if answer.lab == lab]
            right_count = sum(answer.is_right for answer in lab_answers)
            lines.append(f"  lab {lab:02}: {right_count} of {len(lab_answers)}")
        lines += [
            f"No point for {answer.question!r}: {answer.problem}"
            for answer in self.answers
            if answer.problem
        ]
        return "\n".join(lines)


@public_function
def score(path: str | Path = FILE_NAME, *, student: str | int | None = None) -> Score:
    """Score the saved answers to predictions.

    Each run is repeated, so the results stored in the file earn nothing. The result also lists the
    answers that can't be judged, for example because a release has changed their question.

    Args:
        path: The file of answers. A missing file counts as empty.
        student: Count only answers to the questions that this student was asked.

    Raises:
        ConfigError: `path` is not a path.
        FileError: The file is damaged, or does not contain answers.
        OSError: The file can't be read.
    """
    answers = [
        answer
        for answer in load_answers(path)
        if student is None or is_same_id(answer.student, student)
    ]
    watch = Stopwatch()
    judged_answers = [
        _judge(answer, is_out_of_time=watch.seconds > TOTAL_LIMIT_S) for answer in answers
    ]
    return Score(tuple(judged_answers))


def _judge(answer: SavedAnswer, *, is_out_of_time: bool) -> JudgedAnswer:
    lab = QUESTIONS[answer.question].lab if answer.question in QUESTIONS else 0
    unjudged_answer = JudgedAnswer(
        question=answer.question,
        lab=lab,
        seed=answer.scenario.seed,
        student=answer.student,
        given=answer.given,
    )
    if is_out_of_time:
        return msgspec.structs.replace(
            unjudged_answer,
            problem=f"was not judged: the answers before it took {TOTAL_LIMIT_S:g} s",
        )
    try:
        prediction = answer.restore()
    except RaftLabError as error:
        return msgspec.structs.replace(unjudged_answer, problem=str(error))
    return msgspec.structs.replace(
        unjudged_answer, solution=prediction.answer.solution, is_right=prediction.is_right
    )
