"""Packs a student's work into one ZIP file, with a receipt that says what the grader will find.

The receipt asks the grader's own functions about a copy of exactly the files that are packed. It
runs none of the student's code, and needs neither the roster nor the teacher's seed.
"""

import getpass
import os
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore._support.atomic_files import save_atomically
from raftcore._support.printable import printable
from raftcore._support.reprs import short_repr
from raftcore.course.classroom.archives import zip_bytes
from raftcore.course.classroom.course_file import Assignment, check_assignment
from raftcore.course.classroom.loose_files import RECEIPT
from raftcore.course.classroom.receipt import Work, is_same_id, task_lines
from raftcore.course.classroom.roster_file import FOLDER_NAME
from raftcore.course.classroom.uploads import files_in
from raftcore.course.student_seed import student_seed
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.public import public_function


@public_function
def hand_in(
    name: str,
    *,
    student: str,
    exercises: Sequence[str] = (),
    project: Sequence[str] = (),
    questions: Sequence[str] = (),
    challenges: Sequence[str] = (),
) -> None:
    """Pack the work in the current folder into `<name>.zip`, and print a receipt.

    The receipt has the points for questions and challenges. Code is found, but not graded.
    An earlier ZIP file is replaced. Nothing is sent to the teacher.

    Args:
        name: The name of the assignment.
        student: Your id, or your group's name, as your teacher has it.
        exercises: The numbers of the assigned exercises, such as ["01"].
        project: The assigned parts of the project, such as ["elections"].
        questions: The assigned questions.
        challenges: The assigned challenges.

    Raises:
        ConfigError: The id is missing, or a task is unknown.
        OSError: The ZIP file can't be written.
    """
    student_seed(student, name)  # raises ConfigError for a missing id
    if not FOLDER_NAME.fullmatch(name):
        raise ConfigError(f"{short_repr(name)} is not the name of an assignment, such as 'week-1'")
    assignment = Assignment(
        name,
        exercises=tuple(exercises),
        project=tuple(project),
        questions=tuple(questions),
        challenges=tuple(challenges),
    )
    check_assignment(assignment)
    with TemporaryDirectory(prefix="raft-hand-in-") as scratch:
        now_s = Path(scratch).stat().st_mtime  # raftcore imports no clock
        contents, ages_s, problems = _read_work(assignment, now_s)
        work = Work(Path(scratch), ages_s)
        for file_name, content in contents.items():
            (work.folder / file_name).parent.mkdir(parents=True, exist_ok=True)
            (work.folder / file_name).write_bytes(content)
        lines = [
            f"{name}: the work of {student}",
            *_hub_lines(str(student)),
            "",
            *(f"- {line}" for line in (*task_lines(assignment, str(student), work), *problems)),
            "",
            f"{name}.zip contains:",
            *(f"  {file_name}" for file_name in (*contents, RECEIPT)),
        ]
    receipt = "".join(f"{printable(line)}\n" for line in lines)
    archive = zip_bytes([*contents.items(), (RECEIPT, receipt.encode())])
    save_atomically(Path.cwd() / f"{name}.zip", lambda path: path.write_bytes(archive))
    sys.stdout.write(f"{receipt}\nHand in {name}.zip. After any change, run this cell again.\n")


def _read_work(
    assignment: Assignment, now_s: float
) -> tuple[dict[str, bytes], dict[str, float], list[str]]:
    """The contents and the age of each file that the grader reads, and why others are left out."""
    suffixes = set(_suffixes(assignment))
    contents = {}
    ages_s = {}
    problems = []
    for name, file in files_in(Path.cwd()).items():
        if file.suffix not in suffixes:
            continue
        try:
            age_s = now_s - file.stat().st_mtime
            contents[name] = file.read_bytes()
        except OSError as error:
            problems.append(f"{name}: NOT PACKED, since it can't be read ({error.strerror}).")
        else:
            ages_s[name] = age_s
    return contents, ages_s, problems


def _suffixes(assignment: Assignment) -> Iterator[str]:
    if assignment.exercises:
        yield from (".ipynb", ".py")
    if assignment.project:
        yield from (".py", ".go")
    if assignment.questions:
        yield ".json"
    if assignment.challenges:
        yield ".parquet"


def _hub_lines(student: str) -> Iterator[str]:
    hub_name = os.environ.get("JUPYTERHUB_USER", student)
    # nbgrader collects under the name of the Unix account, which may differ from that on the hub.
    if not is_same_id(hub_name, student) and not is_same_id(getpass.getuser(), student):
        # The roster may have other ids, such as those of Canvas, so this is no error.
        yield (
            f"CHECK YOUR ID: your name on this hub is {hub_name!r}. Only the id on your teacher's "
            "list counts."
        )
