"""Finds a student's work outside the files of their folder, so that `hand_in` can pack the best."""

import shutil
import zlib
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import count
from pathlib import Path
from typing import NamedTuple
from zipfile import BadZipFile, ZipFile

from raftcore._support.atomic_files import save_atomically
from raftcore._support.portable_paths import portable_name
from raftcore._support.printable import printable
from raftcore.course.classroom.common.archives import has_member
from raftcore.course.classroom.common.needed_files import notebook_name, notebook_of
from raftcore.course.classroom.common.work_files import RECEIPT
from raftcore.course.grading.exercise import Exercise
from raftcore.course.student_seed import is_same_id
from raftcore.course.submissions.last_graded import LastGraded

BACKUPS = "backups"


class Source(NamedTuple):
    """Files by their names, and what the receipt says if a task's work is taken from them."""

    contents: dict[str, bytes]
    remark: str


def earlier_hand_ins(path: Path, student: str, files: Sequence[Path]) -> Iterator[Source]:
    """This student's ZIP file, copies of it such as "week (1).zip", and those that are unpacked."""
    folder = path.parent
    places = {file: _members(file) for file in sorted(folder.glob(f"{path.stem}*.zip"))}
    receipts = (file for file in files if file.name == RECEIPT and file.parent != folder)
    for receipt in (file for file in receipts if not file.is_relative_to(folder / BACKUPS)):
        places[receipt.parent] = {
            file.relative_to(receipt.parent).as_posix(): file.read_bytes()
            for file in files
            if file.is_relative_to(receipt.parent)
        }
    for place, contents in places.items():
        heading = contents.pop(RECEIPT, b"").decode(errors="replace").partition("\n")[0]
        name, _, author = heading.partition(": the work of ")
        if portable_name(name) == path.stem and is_same_id(author, printable(student)):
            label = place.relative_to(folder).as_posix()
            names = " and ".join(dict.fromkeys([label, path.name]))
            remark = (
                f"It is FROM {label}, which has better work than this folder. To hand in this "
                f"folder's instead, move {names} to a folder named {BACKUPS}, and run this again."
            )
            yield Source(contents, remark)


def graded_code(exercise: Exercise, graded: LastGraded, files: Sequence[Path]) -> Source:
    """The code that `grade` last saw, as a notebook beside the modules that it may import."""
    folder = Path(graded.folder)
    contents = {
        file.relative_to(folder).as_posix(): file.read_bytes()
        for file in files
        if file.suffix == ".py" and file.is_relative_to(folder)
    }
    notebook = notebook_of({1: graded.code}, is_answer=True)
    remark = (
        "It is THE CODE THAT YOU LAST GRADED, since the saved notebook gets fewer points. To hand "
        "in the notebook, put that code into its first code cell, save it, and run this again."
    )
    return Source(contents | {notebook_name(exercise): notebook}, remark)


def back_up(path: Path, contents: dict[str, bytes]) -> str:
    """Copy an earlier file to the backups, unless its work is in `contents`. Returns a note or "".

    Raises OSError.
    """
    members = _members(path)
    is_ours = members.pop(RECEIPT, None) is not None
    if not path.exists() or (is_ours and members.items() <= contents.items()):
        return ""
    backups = (path.parent / BACKUPS / f"{path.stem}-{number}.zip" for number in count(1))
    backup = next(file for file in backups if not file.exists())
    backup.parent.mkdir(exist_ok=True)
    save_atomically(backup, partial(shutil.copyfile, path))
    return f"The earlier {path.name} is now {BACKUPS}/{backup.name}.\n"


def _members(file: Path) -> dict[str, bytes]:
    """The contents of a ZIP file from `hand_in`; nothing for a missing, damaged or other file."""
    with suppress(BadZipFile, zlib.error):
        if has_member(file, RECEIPT):
            with ZipFile(file) as archive:
                return {name: archive.read(name) for name in archive.namelist()}
    return {}
