"""Chooses each task's best work among the folder, earlier hand-ins, and the code last graded."""

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path, PurePosixPath
from tempfile import mkdtemp
from typing import NamedTuple

from msgspec.structs import replace

from raftcore._support.portable_paths import in_order
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.common.needed_files import notebook_of
from raftcore.course.classroom.student.earlier_work import Source, earlier_hand_ins, graded_code
from raftcore.course.classroom.student.receipt import Survey, Work, title_of
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.submissions.last_graded import last_graded


class BestWork(NamedTuple):
    """The contents of the ZIP file by name, and the receipt's lines about them."""

    contents: dict[str, bytes]
    lines: list[str]


class _Choice(NamedTuple):
    work: Work
    survey: Survey
    remark: str = ""


def best_work(
    assignment: Assignment, student: str, files: Sequence[Path], path: Path, scratch: Path
) -> BestWork:
    """Look at the `files` in the folder of the ZIP file `path`. `scratch` is an empty folder."""
    own = Survey(path.parent, files, student, Path(mkdtemp(dir=scratch)))
    own_works = dict(own.works(assignment))
    choices = {title: _Choice(work, own) for title, work in own_works.items()}
    own_contents = own.contents_for(choices)
    for source, tasks in _other_sources(assignment, student, files, path, choices):
        open_tasks = _only(tasks, [title for title, it in choices.items() if not it.work.is_full])
        if open_tasks.tasks and not source.contents.items() <= own_contents.items():
            survey = _survey_of(source.contents, student, scratch)
            for title, work in survey.works(open_tasks):
                if work.is_better_than(choices[title].work):
                    choices[title] = _Choice(work, survey, source.remark)
    contents = own_contents
    states = {title: work.state for title, work in own_works.items()}
    if any(choice.survey is not own for choice in choices.values()):
        # Files from two places may affect each other, so the points are those of the joined ones.
        joined_contents = _joined(choices, own)
        tasks = _only(assignment, [title for title, it in choices.items() if it.work.amount])
        works = dict(_survey_of(joined_contents, student, scratch).works(tasks))
        if all(work.amount >= own_works[title].amount for title, work in works.items()):
            contents = joined_contents
            for title, work in works.items():
                has_gained = work.amount > own_works[title].amount
                states[title] = (
                    f"{work.state} {choices[title].remark}" if has_gained else work.state
                )
    lines = [f"{title}: {state}" for title, state in states.items()]
    return BestWork(dict(sorted(contents.items())), lines + own.problems)


def _other_sources(
    assignment: Assignment,
    student: str,
    files: Sequence[Path],
    path: Path,
    choices: dict[str, _Choice],
) -> Iterator[tuple[Source, Assignment]]:
    """Each source, the latest first, with the tasks for which it may have better work."""
    folders = {path.parent, *(file.parent for file in files)}
    for number in assignment.exercises:
        title = title_of("exercises", number)
        graded = last_graded(EXERCISES[number], folders)
        if graded and graded.points > choices[title].work.amount:
            yield graded_code(EXERCISES[number], graded, files), _only(assignment, [title])
    for source in earlier_hand_ins(path, student, files):
        yield source, assignment


def _only(assignment: Assignment, titles: Collection[str]) -> Assignment:
    """The assignment with only the tasks that have these titles."""
    kept = {
        kind: tuple(name for name in getattr(assignment, kind) if title_of(kind, name) in titles)
        for kind in ("questions", "challenges", "exercises")
    }
    has_project = title_of("project", ", ".join(assignment.project)) in titles
    return replace(assignment, project=assignment.project if has_project else (), **kept)


def _survey_of(contents: dict[str, bytes], student: str, scratch: Path) -> Survey:
    folder = Path(mkdtemp(dir=scratch))
    # A ZIP file may have been edited, and its names must not lead out of the folder.
    files = {
        folder / name: data
        for name, data in contents.items()
        if (folder / name).resolve().is_relative_to(folder.resolve()) and not name.endswith("/")
    }
    for file, data in files.items():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
    return Survey(folder, in_order(files), student, Path(mkdtemp(dir=scratch)))


def _joined(choices: dict[str, _Choice], own: Survey) -> dict[str, bytes]:
    """The files of all choices. Code keeps its names, by which it is imported."""
    contents = own.contents_for([title for title, it in choices.items() if it.survey is own])
    for title, (work, survey, _) in choices.items():
        for name, data in survey.contents_for([title]).items() if survey is not own else ():
            free_name = PurePosixPath(name)
            while str(free_name) in contents and free_name.suffix in (".json", ".parquet"):
                free_name = "earlier" / free_name
            if contents.setdefault(str(free_name), data) != data and work.own_notebook:
                # Another task needs the other version of this file, so the solution moves out.
                notebook_name, code = work.own_notebook
                contents[notebook_name] = notebook_of({1: code}, is_answer=True)
    return contents
