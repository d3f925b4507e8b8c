"""The commands `python -m raftcore grade` and `python -m raftcore assignment`."""

import argparse
import json
import sys
from pathlib import Path

from raftcore.course.grading.assignment_notebooks import NOTEBOOKS
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.submissions.formats import FORMATS
from raftcore.course.submissions.grading_process import Task, grade_all, prepare
from raftcore.course.submissions.isolation import missing_isolation
from raftcore.course.submissions.results import (
    Results,
    find_files,
    find_submissions,
    other_files,
)
from raftcore.fuzz.progress_line import ProgressLine
from raftcore.vocabulary.errors import ConfigError
from raftcore.workers import count_cores


def add_commands(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Describe both commands."""
    command = commands.add_parser("grade", help="grade the submissions of a class for one exercise")
    command.set_defaults(run=grade)
    command.add_argument(
        "submissions",
        type=Path,
        help="a folder with a folder or a file (.ipynb or .py) for each student",
    )
    command.add_argument(
        "--exercise", required=True, choices=EXERCISES, help="number of the exercise"
    )
    command.add_argument(
        "--output",
        type=Path,
        default=None,
        metavar="FOLDER",
        help="where to write the results (grades-EXERCISE)",
    )
    command.add_argument(
        "--seed", type=int, default=1, help="another one grades with other calls and runs (1)"
    )
    command.add_argument(
        "--cores",
        type=int,
        default=count_cores(None),
        metavar="N",
        help="submissions at the same time (all cores)",
    )
    command.add_argument(
        "--no-replays", action="store_true", help="make no replays of mistakes, which is faster"
    )
    command.add_argument(
        "--one",
        choices=FORMATS,
        help="the folder or file is the work of one student: print the result for this system",
    )
    command = commands.add_parser(
        "assignment",
        help="turn the notebook of an exercise into an assignment for nbgrader or Otter-Grader",
    )
    command.set_defaults(run=write_assignment)
    command.add_argument("notebook", type=Path, help="the notebook of an exercise")
    command.add_argument(
        "--for",
        dest="system",
        choices=NOTEBOOKS,
        required=True,
        help="the system that will grade it",
    )
    command.add_argument(
        "--output", type=Path, required=True, metavar="NOTEBOOK", help="the notebook to write"
    )


def write_assignment(wanted: argparse.Namespace) -> int:
    """Write the teacher's notebook.

    Returns the exit code: 0, or 2 where the given file is no notebook of an exercise.
    """
    try:
        made = NOTEBOOKS[wanted.system](json.loads(wanted.notebook.read_text(encoding="utf-8")))
        wanted.output.parent.mkdir(parents=True, exist_ok=True)
        wanted.output.write_text(
            json.dumps(made, indent=1, ensure_ascii=False) + "\n", encoding="utf-8"
        )
    except (OSError, ValueError, LookupError, ConfigError) as error:
        sys.stderr.write(f"{wanted.notebook}: {error}\n")
        return 2
    return 0


def grade(wanted: argparse.Namespace) -> int:
    """Grade, and return the exit code: 0, 2 where there is nothing to grade, or 130 after an
    interrupt.
    """
    submissions = find_submissions(wanted.submissions) if wanted.submissions.is_dir() else {}
    if not submissions and not (wanted.one and wanted.submissions.exists()):
        sys.stderr.write(
            f"{wanted.submissions} is no folder with submissions: .ipynb or .py files, "
            "or a folder of them for each student\n"
        )
        return 2
    try:
        if wanted.one:
            _grade_one(wanted)
        else:
            _grade_class(wanted, submissions)
    except KeyboardInterrupt:
        sys.stderr.write("\ninterrupted; the same command grades the rest\n")
        return 130
    return 0


def _grade_one(wanted: argparse.Namespace) -> None:
    for outcome in grade_all(
        [Task("", find_files(wanted.submissions), wanted.exercise, wanted.seed, replays=False)],
        cores=1,
    ):
        sys.stdout.write(FORMATS[wanted.one](outcome.grade))


def _grade_class(wanted: argparse.Namespace, submissions: dict[str, tuple[Path, ...]]) -> None:
    replays = not wanted.no_replays
    results = Results(wanted.output or Path(f"grades-{wanted.exercise}"))
    tasks = {
        student: Task(student, files, wanted.exercise, wanted.seed, replays)
        for student, files in submissions.items()
    }
    grades = {student: results.grade_of(task) for student, task in tasks.items()}
    to_do = [task for student, task in tasks.items() if grades[student] is None]
    if missing := missing_isolation():
        sys.stderr.write(
            f"Warning: on this system, submissions can reach your {', '.join(missing)}. "
            "See docs/teaching.md.\n"
        )
    if others := other_files(wanted.submissions):
        sys.stderr.write(
            f"Not graded, since they are neither notebooks nor Python files: {', '.join(others)}\n"
        )
    progress = ProgressLine(sys.stderr)
    if to_do:
        progress(f"{len(to_do)} submissions to grade; preparing …")
        prepare(EXERCISES[wanted.exercise], wanted.seed, replays=replays)
    for number, outcome in enumerate(grade_all(to_do, max(1, wanted.cores)), start=1):
        results.save(tasks[outcome.student], outcome)
        grades[outcome.student] = outcome.grade
        progress.clear()
        sys.stdout.write(
            f"{outcome.student}: {outcome.grade.points} of {outcome.grade.max_points}\n"
        )
        sys.stdout.flush()
        progress(f"{number} of {len(to_do)} graded")
    progress.clear()
    results.write_tables({student: grade for student, grade in grades.items() if grade})
    rest = "; the others have not changed" if len(to_do) < len(tasks) else ""
    sys.stdout.write(
        f"Graded {len(to_do)} of {len(tasks)}{rest}. Table: {results.folder / 'grades.html'}\n"
    )
