"""Tries a teacher's own tasks as students will meet them, before they are handed out."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from traceback import extract_tb

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import definition_place, is_user_function, line_of
from raftcore._support.stopwatch import Stopwatch
from raftcore.course.challenges import CHALLENGES, verify
from raftcore.course.challenges.catalogue import BY_LAB
from raftcore.course.challenges.challenge import Start
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.grading.exercises import BUILT_IN, EXERCISES
from raftcore.course.grading.grade import grade_solution
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.grading.solution import Solution
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Answer
from raftcore.course.student_seed import student_seed
from raftcore.errors import ConfigError, RaftLabError
from raftcore.user_code.common.timeout import limited
from raftcore.vocabulary.wording import join_with_and

TASK_LIMIT_S = 30.0
"""After this time, a task is tried with no further id."""

ID_LIMIT_S = 60.0
"""The limit on processor time for one task and one id, which ends an endless loop."""

IDLE_MS = 2_000.0
"""The simulated time for which a challenge runs without any action."""

SAMPLE_IDS = ("ada", "bob", "cy")
"""The ids for a course that has no students yet."""

MAX_NAMED_IDS = 3

USE_THE_SEED = "pass the seed to the cluster, and draw random numbers only from Random(seed)"


def try_own_tasks(course: Course, assignment: Assignment) -> list[str]:
    """Try each task that is not built in, and return notes for the teacher. Raises ConfigError."""
    ids = list(dict.fromkeys(map(assignment.author, course.students)) or SAMPLE_IDS)
    notes = list[str]()
    for number in assignment.exercises:
        if EXERCISES[number] not in BUILT_IN:
            with _blaming(f"the exercise {number!r} fails", course):
                _grade_starter(number)
    for text in assignment.questions:
        question = QUESTIONS[text]
        if is_user_function(question.start) or is_user_function(question.answer):
            ids_by_key = defaultdict[str, list[str]](list)
            notes += _try_ids("question", text, partial(_ask, ids_by_key), ids, course)
            notes.append(_spread_text(text, ids_by_key))
    built_in_challenges = {spec.name: spec for topic in BY_LAB.values() for spec in topic}
    for name in assignment.challenges:
        if CHALLENGES[name] is not built_in_challenges.get(name):
            notes += _try_ids("challenge", name, _play, ids, course)
    return notes


def _try_ids(
    kind: str, name: str, attempt: Callable[[str, str], str], ids: Sequence[str], course: Course
) -> list[str]:
    """Try a task with each id. `attempt` returns why the teacher's solution failed, or ""."""
    task = f"{kind} {name!r}"
    watch = Stopwatch()
    failures = dict[str, str]()
    tried_count = 0
    for student in ids:
        with _blaming(f"the {task} fails for the id {student!r}", course):
            failure = limited(attempt, ID_LIMIT_S, f"the {kind}")(name, student)
        if failure:
            failures[student] = failure
        tried_count += 1
        if watch.seconds > TASK_LIMIT_S:
            break
    if len(failures) == tried_count:
        raise ConfigError(f"the {task} is solved for no id: {failures[ids[0]]}")
    notes = list[str]()
    # A split vote may spoil a right solution, so a few failures are no error.
    if failures:
        notes.append(
            f"Your solution does not solve the {task} for {', '.join(failures)}. "
            "Check that it can be solved with these ids."
        )
    if tried_count < len(ids):
        notes.append(f"The {task} is slow, and was tried for only {tried_count} of {len(ids)} ids.")
    return notes


def _grade_starter(number: str) -> None:
    exercise = EXERCISES[number]
    if exercise.number != number:
        raise ConfigError(f"its number is {exercise.number!r}; use that as its key in EXERCISES")
    recorded_calls(exercise)
    grade_solution(exercise, Solution(exercise, exercise.given_names()[exercise.rule]))


def _spread_text(question: str, ids_by_key: dict[str, list[str]]) -> str:
    """The right answers, the rarest last. A rare one may be a mistake, so its ids are named."""
    parts = [
        f"“{key}” for {join_with_and(ids) if len(ids) <= MAX_NAMED_IDS else f'{len(ids)} ids'}"
        for key, ids in sorted(ids_by_key.items(), key=lambda item: -len(item[1]))
    ]
    return f"The right answers to the question {question!r}: {'; '.join(parts)}."


def _ask(ids_by_key: dict[str, list[str]], text: str, student: str) -> str:
    prediction = Prediction(text, student=student)
    answer: object = prediction.answer
    if not isinstance(answer, Answer):
        raise ConfigError(
            f"the function in {definition_place(prediction.question.answer)} returned "
            f"{short_repr(answer)}; return a Choice, Several, Number or Order"
        )
    prediction.commit(answer.right)
    ids_by_key[answer.solution].append(student)
    repetition = Prediction(text, student=student)
    is_same_start = (repetition.scenario, repetition.at_ms) == (
        prediction.scenario,
        prediction.at_ms,
    )
    if not is_same_start or repetition.answer.solution != answer.solution:
        place = definition_place(prediction.question.start)
        raise ConfigError(
            f"the grader can't repeat its start in {place}, or its answer; {USE_THE_SEED}"
        )
    return ""


def _play(name: str, student: str) -> str:
    spec = CHALLENGES[name]
    if spec.name != name:  # the lab takes the seed from the name, and the grader from the key
        raise ConfigError(f"its name is {spec.name!r}; write name={name!r}, as in CHALLENGES")
    seed = student_seed(student, name)
    idle_cluster = spec.start(seed)
    next(Start(spec, idle_cluster).new_judge())  # `verify` would hide some errors of these calls
    idle_cluster.run_for(IDLE_MS)
    idle_judgement = verify(idle_cluster, spec, seed)
    if idle_judgement.differs or idle_cluster.scenario.seed != seed:
        raise ConfigError(f"the grader can't repeat its start; {USE_THE_SEED}")
    if idle_judgement.solved:
        raise ConfigError("it is solved without any action; change its start or its goal")
    if spec.solution is None:
        return ""
    cluster = spec.start(seed)
    spec.solution(cluster)
    judgement = verify(cluster, spec, seed)
    if judgement.solved:
        return ""
    return f"after the solution in {definition_place(spec.solution)}, it says {judgement.text!r}"


@contextmanager
def _blaming(failure: str, course: Course) -> Iterator[None]:
    """Turn any error into a ConfigError that names the task, and the line of the teacher's code."""
    try:
        yield
    except Exception as error:  # noqa: BLE001  the teacher's code may raise anything
        place = _place_of(error, course.modules)
        where = f" in {place}" if place else ""
        kind = "" if isinstance(error, RaftLabError) else f"{type(error).__name__}: "
        raise ConfigError(f"{failure}{where}: {kind}{error}") from None


def _place_of(error: BaseException | None, modules: Sequence[str]) -> str:
    """The innermost line of these modules that led to the error or to an earlier one, or ""."""
    place = ""
    while error is not None:
        for frame in extract_tb(error.__traceback__):
            if frame.filename in modules and frame.lineno:
                place = line_of(Path(frame.filename).name, frame.lineno)
        error = error.__context__
    return place
