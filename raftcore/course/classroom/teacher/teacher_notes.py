"""The list "Look at these": one line for each cause, with all students and tasks that share it."""

from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from raftcore._support.hidden_files import is_hidden
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.common.homework import NO_DIGEST
from raftcore.course.classroom.common.tasks import ChallengeTask, Task
from raftcore.course.classroom.teacher.class_grading import NotGraded
from raftcore.course.classroom.teacher.gradebook import NOT_GRADED, Gradebook, has_no_usable_work
from raftcore.course.classroom.teacher.loose_files import DIFFERS
from raftcore.course.submissions.outcome import Outcome

MAX_NAMED = 3
"""A line names up to this many tasks or files, and counts more."""


def teacher_notes(book: Gradebook) -> list[str]:
    """The gradebook's own notes, followed by those on the marks."""
    notes = list(book.notes)
    for assignment in book.course.assignments:
        lines = (*_shared_findings(book, assignment), *_copies(book, assignment))
        notes += [f"{assignment.name}: {line}" for line in lines]
    outcomes = (mark for mark in book.marks.values() if isinstance(mark, Outcome))
    if any(NO_DIGEST in outcome.remarks for outcome in outcomes):
        notes.append(NO_DIGEST)
    return notes


def _shared_findings(book: Gradebook, assignment: Assignment) -> Iterator[str]:
    names_by_finding = defaultdict[str, list[str]](list)
    for author in book.collected[assignment.name].submissions:
        for finding in _findings(book, assignment, author):
            names_by_finding[finding].append(assignment.display_name(author, book.course.students))
    for finding, names in names_by_finding.items():
        yield f"{', '.join(names)}: {finding}"


def _findings(book: Gradebook, assignment: Assignment, author: str) -> Iterator[str]:
    """What the teacher should know about one submission."""
    marks = [book.marks[assignment.name, author, task] for task in assignment.tasks]
    # The collection's own notes already name the archives that could not be unpacked.
    known_reason = " ".join(book.collected[assignment.name].submissions[author].unread)
    for why in dict.fromkeys(mark.why for mark in marks if isinstance(mark, NotGraded)):
        if why != known_reason:
            yield f"{NOT_GRADED}. {why}"
    if book.is_empty(assignment, author):
        yield f"0 points, since the submission is empty.{_unused(book, assignment, author)}"
        return
    outcomes = book.outcomes(assignment, author)
    unusable_tasks = [task for task, outcome in outcomes.items() if has_no_usable_work(outcome)]
    if unusable_tasks:
        reasons = dict.fromkeys(
            reason for task in unusable_tasks for reason in _reasons_for_no_work(outcomes[task])
        )
        yield (
            f"0 points in {_titles(unusable_tasks)}, where nothing could be graded. "
            f"{' '.join(reasons)}{_unused(book, assignment, author)}"
        )
    tasks_by_remark = defaultdict[str, list[Task]](list)
    for task, outcome in outcomes.items():
        if task not in unusable_tasks:
            for remark in _remarks(task, outcome):
                tasks_by_remark[remark].append(task)
    for remark, tasks in tasks_by_remark.items():
        yield f"{_titles(tasks)}: {remark}"
    if any(outcome.grade.points < outcome.grade.max_points for outcome in outcomes.values()):
        for name, reason in book.unused_files(assignment, author).items():
            if reason.startswith(DIFFERS):
                yield f"Points were lost, and {name} was not graded: {reason}."


def _reasons_for_no_work(outcome: Outcome) -> tuple[str, ...]:
    """If no work was found, the remarks give the reason more exactly than the student's page."""
    if outcome.remarks and not outcome.counted:
        return outcome.remarks
    return outcome.grade.first_difference, *outcome.remarks


def _remarks(task: Task, outcome: Outcome) -> Iterator[str]:
    """The remarks on work that was graded. A zero is worth one, unless it is a wrong answer."""
    grade = outcome.grade
    if not grade.points and outcome.sources:
        yield f"0 points, although code was handed in. {grade.first_difference}"
    elif not grade.points and isinstance(task, ChallengeTask):
        yield "0 points, since the saved run does not solve it."
    yield from (remark for remark in outcome.remarks if remark != NO_DIGEST)


def _titles(tasks: list[Task]) -> str:
    if len(tasks) > MAX_NAMED:
        return f"{len(tasks)} tasks"
    return ", ".join(repr(task.title) for task in tasks)


def _unused(book: Gradebook, assignment: Assignment, author: str) -> str:
    """A sentence that names the files that no task has read, which may hold the work."""
    suffixes = {suffix for task in assignment.tasks for suffix in task.suffixes}
    paths = map(Path, book.unused_files(assignment, author))
    names = [path.name for path in paths if path.suffix not in suffixes and not is_hidden(path)]
    others = f" and {len(names) - MAX_NAMED} more" if len(names) > MAX_NAMED else ""
    return f" Not read: {', '.join(names[:MAX_NAMED])}{others}." if names else ""


def _copies(book: Gradebook, assignment: Assignment) -> Iterator[str]:
    """A line for each set of authors whose graded code is identical."""
    authors_by_code = defaultdict[tuple[Task, tuple[str, ...]], list[str]](list)
    for author in book.collected[assignment.name].submissions:
        for task, outcome in book.outcomes(assignment, author).items():
            if outcome.sources and outcome.grade.points:  # an unchanged starter has no points
                authors_by_code[task, _submitted_lines(outcome)].append(author)
    tasks_by_authors = defaultdict[tuple[str, ...], list[Task]](list)
    for (task, _), authors in authors_by_code.items():
        if len(authors) > 1:
            tasks_by_authors[tuple(authors)].append(task)
    for copiers, tasks in tasks_by_authors.items():
        names = (assignment.display_name(author, book.course.students) for author in copiers)
        yield f"{', '.join(names)}: exactly the same code in {_titles(tasks)}."


def _submitted_lines(outcome: Outcome) -> tuple[str, ...]:
    """The graded code, without the lines in which the grader names its cell and file."""
    lines = list[str]()
    for name, text in outcome.sources.items():
        if numbers := outcome.line_numbers.get(name):
            numbered_lines = zip(numbers, text.split("\n"), strict=False)
            lines += [line for number, line in numbered_lines if number]
        else:
            lines += text.splitlines()
    return tuple(lines)
