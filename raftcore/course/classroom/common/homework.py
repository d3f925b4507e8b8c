"""Grades questions and challenges. No student code is run.

The id in the roster decides a student's situation. An answer or a run counts only if it is about
that situation, whatever name the file has or contains. If a file shows that a release may have
changed the task, the teacher gets a remark. It earns no points, since anyone can edit a file.
"""

import re
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.portable_paths import portable_name
from raftcore._support.reprs import short_repr
from raftcore.course.challenges import verify
from raftcore.course.challenges.challenge import MAX_POINTS
from raftcore.course.grading.report import Grade, Result
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.question import QUESTIONS
from raftcore.course.predictions.saved_answers import (
    FILE_NAME,
    SavedAnswer,
    is_meant_as_answers,
    load_answers,
)
from raftcore.course.student_seed import is_student_id, student_seed
from raftcore.course.submissions.outcome import Outcome
from raftcore.errors import FileError

CAUSES = "Another release of the lab can cause this (see its changelog), and so can an edited file."
ASK_TEACHER = "Ask your teacher whether you both use the same release of the lab."
NO_DIGEST = (
    "Wrong answers saved by 1.0.0 don't record their run. Check them if the changelog says that "
    "their question has changed."
)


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
    unknown_questions = set[str]()
    unreadable_files = list[str]()
    unread = ""
    for file in (file for file in files if file.suffix == ".json"):
        try:
            answers = load_answers(file)
        except FileError as error:
            cause = str(error).replace(str(file), "it")
            unreadable_files.append(f"{file.name} ({cause})")
            if is_meant_as_answers(file):
                unread = f"{file.name} can't be read: {cause}"
            continue
        saved_answers += [(file, answer) for answer in answers if answer.question == question]
        unknown_questions |= {answer.question for answer in answers} - QUESTIONS.keys()
    outcomes = []
    for file, answer in saved_answers:
        prediction = answer.as_asked(student=student)
        if answer.has_situation(prediction):
            outcomes.append(_answer_outcome(prediction, answer, file))
    if outcomes:
        return min(outcomes, key=lambda outcome: outcome.grade.points)
    if saved_answers:
        why = f"The answer is for a different situation than the one for the id {student!r}."
        names = {answer.student for _, answer in saved_answers if answer.student.strip()}
        # The student may have mistyped their id, so show the teacher what they typed.
        remarks = [
            f"The answer is for a different situation, and names {short_repr(name)}."
            for name in sorted(names)
        ]
        seeds = {student_seed(name, question) for name in names if is_student_id(name)}
        if student_seed(student, question) in seeds:
            finding = "The answer has the right id, but is for a different situation."
            why = f"{finding} {ASK_TEACHER}"
            remarks = [f"{finding} {CAUSES}"]
    else:
        why = f"No {FILE_NAME} has an answer to this question."
        remarks = [
            f"There is an answer to the unknown question {title!r}. {CAUSES}"
            for title in sorted(unknown_questions)
        ]
    grade = answer_grade(question, 0, why + _unreadable_note(unreadable_files))
    return Outcome(grade, remarks=tuple(remarks), unread=unread)


def _answer_outcome(prediction: Prediction, saved_answer: SavedAnswer, file: Path) -> Outcome:
    if why := saved_answer.why_outdated(prediction):
        text = f"No point, since {why}."
        grade = answer_grade(saved_answer.question, 0, text)
        return Outcome(grade, file.name, remarks=(f"{text} {CAUSES}",))
    prediction.given = prediction.answer.parse(saved_answer.given)
    grade = answer_grade(saved_answer.question, int(prediction.is_right), prediction.verdict)
    remarks: tuple[str, ...] = ()
    if not saved_answer.digest and not prediction.is_right:
        remarks = (NO_DIGEST,)
    elif saved_answer.digest and prediction.is_right and not saved_answer.was_right:
        remarks = (f"The answer is right, but was saved as wrong. {CAUSES}",)
    return Outcome(grade, file.name, remarks=remarks)


def run_file(challenge: str) -> str:
    """The name under which a homework challenge saves its run."""
    return portable_name(f"{slug(challenge)}.parquet")


def slug(title: str) -> str:
    """Convert a title to a file name.

    >>> slug("exercise 01")
    'exercise-01'
    """
    return re.sub(r"\W+", "-", title).strip("-")


def grade_challenge(files: tuple[Path, ...], challenge: str, student: str) -> Outcome:
    """The points for this student's run. If there are several, the best one counts."""
    # This imports pandas, which the other kinds of task don't need.
    from raftcore.recording import Recording  # noqa: PLC0415

    seed = student_seed(student, challenge)
    attempts = list[Outcome]()
    remarks = list[str]()
    unreadable_files = list[str]()
    recordings = [file for file in files if file.suffix == ".parquet"]
    for file in recordings:
        try:
            run = Recording.load(file)
        except FileError:
            unreadable_files.append(file.name)
            continue
        if run.scenario.seed == seed:
            judgement = verify(run, challenge, seed)
            text = f"{judgement.text.rstrip('.')}. Actions used: {judgement.actions}."
            attempts.append(Outcome(challenge_grade(challenge, judgement.points, text), file.name))
            if judgement.differs:
                remarks.append(
                    f"{file.name} starts or runs differently from this challenge. {CAUSES}"
                )
    why = "No saved run matches this challenge."
    if len(recordings) > len(unreadable_files):
        # A run has only a seed, which does not tell whether the id or the title was different.
        why += (
            f" If you handed one in, it may have been made with an id other than {student!r},"
            " or with a release of the lab in which the challenge has another title."
        )
    why += _unreadable_note(unreadable_files)
    own_names = [name for name in unreadable_files if slug(challenge).lower() in name.lower()]
    unread = f"{own_names[0]} is damaged." if own_names else ""
    no_attempt = Outcome(challenge_grade(challenge, 0, why), unread=unread)
    best = max(attempts, key=lambda attempt: attempt.grade.points, default=no_attempt)
    return best if best.grade.points == MAX_POINTS else replace(best, remarks=tuple(remarks))


def _unreadable_note(names: list[str]) -> str:
    return f" Damaged, or of another kind: {', '.join(names)}." if names else ""
