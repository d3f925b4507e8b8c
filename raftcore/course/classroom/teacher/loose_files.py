"""Combines a student's ZIP files and loose files, so that of two versions the newer counts.

`nbgrader submit` sends a whole folder: the ZIP file of the notebook's last cell, and the files from
which it was made. Those may be newer, or unsolved if the student has worked on another computer.

An older version moves to the folder OLD. The graders take that for a backup, so its work counts
only for a task that has no newer version.
"""

import filecmp
import re
from collections.abc import Collection
from itertools import permutations
from pathlib import Path, PurePosixPath
from typing import NamedTuple

import msgspec
from msgspec import Struct

from raftcore.course.classroom.common.archives import has_member
from raftcore.course.classroom.common.work_files import RECEIPT
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.project.project_files import decode_source, is_raft, is_starter
from raftcore.errors import UNREADABLE

DIFFERS = "it differs from"
"""How the reason begins for code in the ZIP file that a loose file has replaced."""


OLD = "old version"

CODE = ".py", ".go", ".ipynb"

COPY_NUMBER = re.compile(r" ?\((\d{1,4})\)(?=\.\w+\Z)")
"""What Moodle and browsers add to the name of a second file, as in "week-1 (1).zip"."""

SAME_TIME_S = 60
"""Files whose dates are this close may have been copied together, in any order."""


class HandIn(NamedTuple):
    """The ZIP file of a notebook's last cell, with its unpacked members."""

    name: str
    file: Path
    members: dict[str, Path]

    @property
    def made_s(self) -> float:
        """When it was made, in seconds since 1970."""
        return self.members[RECEIPT].stat().st_mtime


class _Cell(Struct):
    cell_type: str
    source: str | list[str]


class _Notebook(Struct):
    cells: list[_Cell]


def set_aside_copies(files: dict[str, Path]) -> None:
    """Move each upload to OLD that was uploaded again, unless it is a hand-in or not code."""
    names_by_original = dict[str, list[str]]()
    for name, file in files.items():
        original = COPY_NUMBER.sub("", name)
        if name.lower().endswith((*CODE, ".zip")) and not has_member(file, RECEIPT):
            names_by_original.setdefault(original, []).append(name)
    for original, names in names_by_original.items():
        names.sort(key=_copy_number)
        *older_names, newest_name = names
        files |= {f"{OLD}/{name}": files.pop(name) for name in older_names}
        if older_names and original.endswith((".py", ".go")):  # other files import it by that name
            files[original] = files.pop(newest_name)


def set_aside_earlier_uploads(
    files: dict[str, Path], canvas_numbers: dict[Path, int], loose_files: Collection[Path]
) -> None:
    """Move code to OLD whose task a later upload solves too, if either came in an archive.

    Two loose files were usually uploaded together, in any order.
    """
    tasks = {file: _solved_tasks(file) for file in files.values() if canvas_numbers.get(file)}
    solutions = [file for file in tasks if tasks[file]]
    replaced_files = {
        file
        for file, later_file in permutations(solutions, 2)
        if canvas_numbers[file] < canvas_numbers[later_file]
        and tasks[file] & tasks[later_file]
        and not (file in loose_files and later_file in loose_files)
    }
    for name, file in list(files.items()):
        if file in replaced_files and not name.startswith(f"{OLD}/"):
            files[f"{OLD}/{name}"] = files.pop(name)


def _copy_number(name: str) -> int:
    number = COPY_NUMBER.search(name)
    return int(number[1]) if number else 0


def merge_hand_ins(
    files: dict[str, Path], hand_ins: list[HandIn], canvas_numbers: dict[Path, int]
) -> dict[str, str]:
    """Add the members of the hand-ins to the loose `files`, and say why any file does not count."""
    if not hand_ins:
        return {}
    *older_hand_ins, newest = sorted(
        hand_ins,
        key=lambda zipped: (
            canvas_numbers.get(zipped.file, 0),
            zipped.made_s,
            _copy_number(zipped.name),
        ),
    )
    for name, file in list(files.items()):
        if _is_older(file, newest, canvas_numbers) and _is_replaced(name, file, newest):
            files[f"{OLD}/{name}"] = files.pop(name)
    reasons = _merge(files, newest.name, newest.members)
    for hand_in in older_hand_ins:
        for member, file in hand_in.members.items():
            if member != RECEIPT:
                files[f"{OLD}/{hand_in.name}/{member}"] = file
    return reasons


def _is_older(file: Path, hand_in: HandIn, canvas_numbers: dict[Path, int]) -> bool:
    """Whether a loose file is known to be older than the ZIP file."""
    if canvas_numbers.get(file) and canvas_numbers.get(hand_in.file):
        return canvas_numbers[file] < canvas_numbers[hand_in.file]
    # A ZIP file may be copied long after it was made, and its inner date has no time zone.
    made_s = min(hand_in.made_s, hand_in.file.stat().st_mtime)
    return file.stat().st_mtime < made_s - SAME_TIME_S


def _is_replaced(name: str, file: Path, hand_in: HandIn) -> bool:
    """Whether the ZIP file has another version of this loose file's code."""
    if file.suffix not in CODE:
        return False
    if namesake := hand_in.members.get(name):
        return not _has_same_work(file, namesake)
    return any(_solved_tasks(file) & _solved_tasks(member) for member in hand_in.members.values())


def _solved_tasks(file: Path) -> set[str]:
    """The rules that a file defines, and "project" if it has a Raft."""
    if file.suffix not in CODE:
        return set()
    names = set(re.findall(r"def (\w+)", decode_source(file.read_bytes())))
    rules = names.intersection(exercise.rule for exercise in EXERCISES.values())
    has_raft = is_raft(file) and not is_starter(file, f"raft{file.suffix}")
    return rules | ({"project"} if has_raft else set())


def _merge(files: dict[str, Path], archive: str, members: dict[str, Path]) -> dict[str, str]:
    """Add the members of an archive to the loose `files`, and say why any file does not count.

    A Python or Go file is imported by its name, so only one version of it can count. Other files
    that differ are both kept, and each task chooses between them.
    """
    reasons = {}
    has_loose_notebook = any(name.endswith(".ipynb") for name in files)
    for member, file in members.items():
        name = str(PurePosixPath(archive).parent / member)
        if has_loose_notebook and name not in files and file.suffix == ".ipynb":
            # It may have been renamed and changed since. The longer path lets that version win.
            files[f"{archive}/{member}"] = file
            continue
        loose_file = files.setdefault(name, file)
        if member == RECEIPT and loose_file == file:
            del files[name]
        elif member == RECEIPT or _has_same_work(loose_file, file):
            continue
        elif file.suffix not in (".py", ".go"):
            files[f"{archive}/{member}"] = file
        elif is_starter(loose_file, member):
            files[name] = file
            reasons[f"{name} beside {archive}"] = "it is the unchanged starter"
        else:
            reasons[f"{archive}/{member}"] = f"{DIFFERS} {name}, which is graded instead"
    return reasons


def _has_same_work(first: Path, second: Path) -> bool:
    """Whether two files are equal, apart from the outputs and metadata of a notebook."""
    if filecmp.cmp(first, second, shallow=False):
        return True
    try:
        return second.suffix == ".ipynb" and _cells(first) == _cells(second)
    except UNREADABLE:  # both are kept, so the task reports the damaged one
        return False


def _cells(notebook: Path) -> list[_Cell]:
    return msgspec.json.decode(notebook.read_bytes(), type=_Notebook).cells
