"""Says for each task of an assignment what the grader will find in a student's files.

What needs the student's attention is in capitals, since a receipt is plain text.
"""

from collections.abc import Iterator
from pathlib import Path
from unicodedata import normalize

from msgspec import Struct

from raftcore._support.printable import printable
from raftcore._support.reprs import short_repr
from raftcore.course.classroom.course_file import Assignment
from raftcore.course.classroom.homework import grade_challenge, grade_question
from raftcore.course.classroom.pages import slug
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.predictions.saved_answers import SavedAnswer, load_answers
from raftcore.course.project.project_files import find_raft, is_starter
from raftcore.course.submissions.definitions import NotFound, check_imports, find_definition
from raftcore.course.submissions.exercise_sources import counted
from raftcore.course.submissions.source_text import read_submission
from raftcore.vocabulary.errors import FileError

REDO = "If your id is right now, run this task's cell again, and do it once more."


class Work(Struct, frozen=True):
    """A copy of a student's files. `ages_s` has the time since each was saved, by its path."""

    folder: Path
    ages_s: dict[str, float]

    def files(self, *suffixes: str) -> tuple[Path, ...]:
        return tuple(self.folder / name for name in self.ages_s if name.endswith(suffixes))

    def name_of(self, file: Path) -> str:
        return file.relative_to(self.folder).as_posix()

    def when_saved(self, file: Path) -> str:
        """A phrase such as "saved 2 min ago"."""
        age_s = max(0, int(self.ages_s[self.name_of(file)]))
        for unit, unit_s in (("d", 86_400), ("h", 3_600), ("min", 60)):
            if age_s >= unit_s:
                return f"saved {age_s // unit_s} {unit} ago"
        return f"saved {age_s} s ago"


def task_lines(assignment: Assignment, student: str, work: Work) -> Iterator[str]:
    """A line for each task, and for each file of answers or saved run that is damaged."""
    # This imports pandas, which the other commands of a teacher don't need.
    from raftcore.recording import Recording  # noqa: PLC0415

    answers = list[SavedAnswer]()
    run_names = set[str]()
    damaged_names = list[str]()
    for file in work.files(".json", ".parquet"):
        try:
            if file.suffix == ".json":
                answers += load_answers(file)
            else:
                Recording.load(file)
                run_names.add(work.name_of(file))
        except FileError:
            damaged_names.append(work.name_of(file))
    for question in assignment.questions:
        yield f'Question "{question}": {_question_state(question, student, work, answers)}'
    for challenge in assignment.challenges:
        yield f'Challenge "{challenge}": {_challenge_state(challenge, student, work, run_names)}'
    for number in assignment.exercises:
        yield f"Exercise {number}: {_exercise_state(EXERCISES[number], work)}"
    if assignment.project:
        yield f"Project ({', '.join(assignment.project)}): {_project_state(work)}"
    for name in damaged_names:
        yield f"{name}: CAN'T BE READ. It is damaged, or has neither answers nor a run."
    if assignment.exercises or assignment.project:
        yield "Code is not graded here, and only what you have saved is packed."


def _question_state(question: str, student: str, work: Work, answers: list[SavedAnswer]) -> str:
    outcome = grade_question(work.files(".json"), question, student)
    points = f"{outcome.grade.points} of {outcome.grade.max_points}"
    if outcome.counted:
        return f"answered, {points}."
    ids = {answer.student for answer in answers if answer.question == question}
    other_ids = [name for name in sorted(ids) if name and not is_same_id(name, student)]
    if other_ids:
        return f"DONE WITH ANOTHER ID ({', '.join(map(short_repr, other_ids))}), {points}. {REDO}"
    if ids:
        return f"DOES NOT COUNT, {points}. {outcome.grade.first_difference}"
    return f"NOT ANSWERED, {points}."


def _challenge_state(challenge: str, student: str, work: Work, run_names: set[str]) -> str:
    outcome = grade_challenge(work.files(".parquet"), challenge, student)
    points = f"{outcome.grade.points} of {outcome.grade.max_points}"
    if outcome.grade.points:
        return f"solved, {points}."
    if outcome.counted:
        return f"NOT SOLVED, {points}. {outcome.grade.first_difference}"
    if run_file(challenge) in run_names:
        return f"DONE WITH ANOTHER ID, {points}. {REDO}"
    return f"NOT SOLVED, {points}. No run is saved for this id."


def _exercise_state(exercise: Exercise, work: Work) -> str:
    files = work.files(".ipynb", ".py")
    cells = read_submission(files)
    try:
        definition = find_definition(cells, exercise)
        check_imports(definition, definition.modules)
    except NotFound as error:
        notebook = work.folder / notebook_name(exercise)
        if notebook not in files:
            return f"MISSING. There is no {notebook.name}. {error}"
        texts = [cell.text.strip() for cell in cells if cell.file == notebook]
        if exercise.given.strip() in texts:
            return f"UNCHANGED since the handout. If you have solved it, save {notebook.name}."
        return f"CAN'T BE GRADED. {error}"
    state = f"found in {counted(definition)}; {work.when_saved(definition.statement.file)}."
    if definition.rivals:
        state += " CHECK that this is the version that you mean; if not, remove it."
    return state


def _project_state(work: Work) -> str:
    files = work.files(".py", ".go")
    raft = find_raft(files)
    if raft is None:
        return "MISSING. There is neither a raft.py nor a raft.go."
    # `counted` is relative to the folder that all files have in common.
    main = min(
        (file for file in files if printable(file.as_posix()).endswith(f"/{raft.counted}")),
        key=lambda file: len(file.parts),
    )
    if is_starter(main, f"raft{main.suffix}"):
        return "UNCHANGED since the handout. Save your raft.py or raft.go in this folder."
    if main.suffix == ".py":
        for cell in read_submission(main.parent / name for name in raft.sources):
            if cell.error:
                return f"CAN'T BE GRADED. {cell.error}."
    rivals = "".join(f", and not in {name}" for name in raft.ignored)
    return f"found in {work.name_of(main)}{rivals}; {work.when_saved(main)}."


def is_same_id(first: str, second: str) -> bool:
    """Whether two ids give the same situations."""
    first_key, second_key = (normalize("NFC", name.strip().casefold()) for name in (first, second))
    return first_key == second_key


def notebook_name(exercise: Exercise) -> str:
    return f"{exercise.number}_{exercise.rule}.ipynb"


def run_file(challenge: str) -> str:
    return f"{slug(challenge)}.parquet"
