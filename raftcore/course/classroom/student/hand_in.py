"""Packs a student's work into one ZIP file, with a receipt that says what the grader will find.

The receipt asks the grader's own functions. It needs neither the roster nor the teacher's seed.
"""

import getpass
import os
import sys
import textwrap
from collections.abc import Iterator, Sequence
from pathlib import Path

from raftcore._support.atomic_files import save_atomically
from raftcore._support.portable_paths import in_order, portable_name, scratch_folder
from raftcore._support.printable import printable
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.course.classroom.common.archives import zip_bytes
from raftcore.course.classroom.common.assignment import Assignment, check_assignment
from raftcore.course.classroom.common.work_files import FOLDER_NAME, RECEIPT, why_skipped
from raftcore.course.classroom.student.best_work import best_work
from raftcore.course.classroom.student.earlier_work import back_up
from raftcore.course.student_seed import is_same_id, student_seed
from raftcore.errors import ConfigError
from raftcore.told_runs.layout import LINE_WIDTH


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

    Only what the tasks count is packed, with the files that this code imports. The receipt has the
    points for exercises, questions and challenges. Each exercise takes a few seconds. Nothing is
    sent to the teacher.

    If your earlier ZIP file has better work for a task, or if the code that you last graded is
    better than the saved code, that is packed instead, and the receipt says so. An earlier ZIP file
    with other contents moves to the folder `backups`.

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
    folder = Path.cwd()
    path = folder / portable_name(f"{name}.zip")
    with scratch_folder("raft-hand-in-") as scratch:
        files = in_order(_own_files(folder))
        contents, states = best_work(assignment, str(student), files, path, scratch)
    lines = [
        f"{name}: the work of {student}",
        *_hub_lines(str(student)),
        "",
        *(f"- {state}" for state in states),
        "",
        f"{path.name} contains:",
        *(f"  {file_name}" for file_name in (*contents, RECEIPT)),
    ]
    receipt = "".join(f"{printable(line)}\n" for line in lines)
    archive = zip_bytes([*contents.items(), (RECEIPT, receipt.encode())])
    note = back_up(path, contents)
    save_atomically(path, lambda file: file.write_bytes(archive))
    advice = f"Hand in {path.name}. After any change, run this cell again."
    sys.stdout.write(_broken_at_spaces(f"{receipt}\n{note}{advice}\n"))


def _broken_at_spaces(text: str) -> str:
    """The text for the screen. A notebook would break a long line within a word."""
    if not type(sys.stdout).__module__.startswith("ipykernel"):
        return text
    wrapper = textwrap.TextWrapper(
        LINE_WIDTH, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False
    )
    return "\n".join(map(wrapper.fill, text.split("\n")))


def _own_files(folder: Path) -> Iterator[Path]:
    """The files that the grader would read, in the subfolders that the student may open."""
    for parent, folder_names, file_names in folder.walk():
        folder_names[:] = [name for name in folder_names if not why_skipped(parent / name)]
        yield from (parent / name for name in file_names if not why_skipped(parent / name))


def _hub_lines(student: str) -> Iterator[str]:
    hub_name = os.environ.get("JUPYTERHUB_USER", student)
    # nbgrader collects under the name of the Unix account, which may differ from that on the hub.
    if not is_same_id(hub_name, student) and not is_same_id(getpass.getuser(), student):
        # The roster may have other ids, such as those of Canvas, so this is no error.
        yield (
            f"CHECK YOUR ID: your name on this hub is {hub_name!r}. Only the id on your teacher's "
            "list counts."
        )
