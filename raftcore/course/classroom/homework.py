"""Grades questions and challenges. No student code is run.

The id in the roster decides a student's situation. An answer or a run counts only if it is about
that situation, whatever name the file has or contains.
"""

from pathlib import Path

from raftcore._support.reprs import short_repr
from raftcore.course.challenges import verify
from raftcore.course.challenges.challenge import MAX_POINTS
from raftcore.course.grading.report import Grade, Result
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.saved_answers import FILE_NAME, SavedAnswer, load_answers
from raftcore.course.student_seed import student_seed
from raftcore.course.submissions.outcome import Outcome
from raftcore.vocabulary.errors import ConfigError, FileError


def answer_grade(question: str, points: int, text: str) -> Grade:
    return _grade(question, Result("Right answer", "", points, 1, text))


def challenge_grade(challenge: str, points: int, text: str) -> Grade:
    return _grade(challenge, Result("Goal reached in few actions", "", points, MAX_POINTS, text))


def _grade(title: str, result: Result) -> Grade:
    return Grade(title, (result,), result.text if result.points < result.max_points else "")


def grade_question(files: tuple[Path, ...], question: str, student: str) -> Outcome:
    """The point for this student's answer. If there are several, any wrong one counts."""
    saved = list[tuple[Path, SavedAnswer]]()
    unread = list[str]()
    for file in (file for file in files if file.suffix == ".json"):
        try:
            saved += [
                (file, answer) for answer in load_answers(file) if answer.question == question
            ]
        except FileError:
            unread.append(file.name)
    asked = Prediction(question, student=student)
    own = [
        (_judge_answer(asked, answer), file)
        for file, answer in saved
        if (answer.scenario, answer.at_ms) == (asked.scenario, asked.at_ms)
    ]
    if own:
        grade, file = min(own, key=lambda judged: judged[0].points)
        return Outcome(grade, counted=file.name)
    why = (
        f"The answer is for a different situation than the one for the id {student!r}."
        if saved
        else f"No {FILE_NAME} has an answer to this question."
    )
    typed = sorted({short_repr(answer.student) for _, answer in saved if answer.student})
    remarks = tuple(f"The answer is for a different situation, and names {name}." for name in typed)
    return Outcome(answer_grade(question, 0, why + _unread(unread)), remarks=remarks)


def _judge_answer(asked: Prediction, saved: SavedAnswer) -> Grade:
    try:
        asked.given = asked.answer.parse(saved.given)
    except ConfigError as error:
        return answer_grade(saved.question, 0, f"{error}.")
    return answer_grade(saved.question, int(asked.is_right), asked.verdict)


def grade_challenge(files: tuple[Path, ...], challenge: str, student: str) -> Outcome:
    """The points for this student's run. If there are several, the best one counts."""
    # imports pandas, which the other kinds of work do not need
    from raftcore.recording import Recording  # noqa: PLC0415

    seed = student_seed(student, challenge)
    attempts = list[Outcome]()
    unread = list[str]()
    for file in (file for file in files if file.suffix == ".parquet"):
        try:
            run = Recording.load(file)
        except FileError:
            unread.append(file.name)
            continue
        if run.scenario.seed == seed:
            judged = verify(run, challenge, seed)
            text = f"{judged.text.rstrip('.')}. Actions used: {judged.actions}."
            attempts.append(Outcome(challenge_grade(challenge, judged.points, text), file.name))
    why = f"No saved run matches this challenge and the id {student!r}.{_unread(unread)}"
    nothing = Outcome(challenge_grade(challenge, 0, why))
    return max(attempts, key=lambda attempt: attempt.grade.points, default=nothing)


def _unread(names: list[str]) -> str:
    return f" Damaged, or of another kind: {', '.join(names)}." if names else ""
