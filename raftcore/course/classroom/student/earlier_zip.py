"""Keeps `hand_in` from replacing a ZIP file with less, or from losing what is in it."""

import re
import shutil
import zlib
from contextlib import suppress
from functools import partial
from itertools import count
from pathlib import Path
from zipfile import BadZipFile, ZipFile

from raftcore._support.atomic_files import save_atomically
from raftcore._support.portable_paths import portable_name
from raftcore._support.printable import printable
from raftcore.course.classroom.common.archives import has_member
from raftcore.course.classroom.common.work_files import RECEIPT
from raftcore.course.student_seed import is_same_id
from raftcore.errors import ControlError

BACKUPS = "backups"


def check_nothing_is_better(path: Path, student: str, states: dict[str, str]) -> None:
    """Raise ControlError if this ZIP file, or a copy such as "week (1).zip", has more for a task.

    `states` are those of the new receipt.
    """
    for file in sorted(path.parent.glob(f"{path.stem}*.zip")):
        heading, *lines = _members(file).get(RECEIPT, b"").decode(errors="replace").split("\n")
        name, _, author = heading.partition(": the work of ")
        is_own = portable_name(name) == path.stem and is_same_id(author, printable(student))
        if is_own and (better_titles := _better_tasks(lines, states)):
            raise ControlError(
                f"nothing was packed: {file.name} has better work than this folder for "
                f"{', '.join(better_titles)}. Hand it in as it is, or unpack it into a new "
                "subfolder and run this cell again. To hand in this folder's work instead, first "
                f"move {file.name} to a folder named {BACKUPS}"
            )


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


def _better_tasks(lines: list[str], states: dict[str, str]) -> list[str]:
    """The titles of the tasks for which these lines of an earlier receipt have more."""
    return [
        title
        for title, state in states.items()
        for line in lines
        if line.startswith(prefix := printable(f"- {title}: "))
        and _is_better(line.removeprefix(prefix), state)
    ]


def _is_better(earlier_state: str, state: str) -> bool:
    """Whether a task had more points. The project has none, so there it is twice the code."""
    factor = 2 if state.startswith("found") else 1
    return _amount(earlier_state) > factor * _amount(state)


def _amount(state: str) -> int:
    """The points or lines with which a task's state begins. Code in a receipt of 2.0.0 has none."""
    number = re.match(r"\w+, (\d+) ", state)
    return int(number[1]) if number else int(state.startswith("found"))
