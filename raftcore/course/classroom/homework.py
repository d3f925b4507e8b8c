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
    """A grade with this result as its only criterion."""
    first_difference = result.text if result.points < result.max_points else ""
    return Grade(title, (result,), first_difference)


def grade_question(files: tuple[Path, ...], question: str, student: str) -> Outcome:
    """Grade this student's answer. If the files have several answers, all must be right."""
    saved_answers = list[tuple[Path, SavedAnswer]]()
    unreadable_files = list[str]()
    for file in (file for file in files if file.suffix == ".json"):
        try:
            saved_answers += [
                (file, answer) for answer in load_answers(file) if answer.question == question
            ]
        except FileError:
            unreadable_files.append(file.name)
    prediction = Prediction(question, student=student)
    grades_and_files = [
        (_judge_answer(prediction, answer), file)
        for file, answer in saved_answers
        if (answer.scenario, answer.at_ms) == (prediction.scenario, prediction.at_ms)
    ]
    if grades_and_files:
        grade, file = min(grades_and_files, key=lambda grade_and_file: grade_and_file[0].points)
        return Outcome(grade, counted=file.name)
    if saved_answers:
        why = f"The answer is for a different situation than the one for the id {student!r}."
    else:
        why = f"No {FILE_NAME} has an answer to this question."
    # The student may have mistyped their id in the notebook, so show the teacher what they typed.
    typed_ids = sorted(
        {short_repr(answer.student) for _, answer in saved_answers if answer.student}
    )
    remarks = tuple(
        f"The answer is for a different situation, and names {name}." for name in typed_ids
    )
    return Outcome(
        answer_grade(question, 0, why + _unreadable_note(unreadable_files)), remarks=remarks
    )


def _judge_answer(prediction: Prediction, saved_answer: SavedAnswer) -> Grade:
    try:
        prediction.given = prediction.answer.parse(saved_answer.given)
    except ConfigError as error:
        return answer_grade(saved_answer.question, 0, f"{error}.")
    return answer_grade(saved_answer.question, int(prediction.is_right), prediction.verdict)


def grade_challenge(files: tuple[Path, ...], challenge: str, student: str) -> Outcome:
    """The points for this student's run. If there are several, the best one counts."""
    # This imports pandas, which the other kinds of task don't need.
    from raftcore.recording import Recording  # noqa: PLC0415

    seed = student_seed(student, challenge)
    attempts = list[Outcome]()
    unreadable_files = list[str]()
    for file in (file for file in files if file.suffix == ".parquet"):
        try:
            run = Recording.load(file)
        except FileError:
            unreadable_files.append(file.name)
            continue
        if run.scenario.seed == seed:
            judgement = verify(run, challenge, seed)
            text = f"{judgement.text.rstrip('.')}. Actions used: {judgement.actions}."
            attempts.append(Outcome(challenge_grade(challenge, judgement.points, text), file.name))
    why = f"No saved run matches this challenge and the id {student!r}."
    why += _unreadable_note(unreadable_files)
    no_attempt = Outcome(challenge_grade(challenge, 0, why))
    return max(attempts, key=lambda attempt: attempt.grade.points, default=no_attempt)


def _unreadable_note(names: list[str]) -> str:
    return f" Damaged, or of another kind: {', '.join(names)}." if names else ""
