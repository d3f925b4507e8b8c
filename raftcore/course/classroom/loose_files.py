"""Combines a student's ZIP file with the loose files beside it, so that no work counts twice.

`nbgrader submit` sends a whole folder: the ZIP file of the notebook's last cell, and the files from
which it was made. Those may be newer, or unsolved if the student has worked on another computer.
"""

import filecmp
from pathlib import Path, PurePosixPath

import msgspec
from msgspec import Struct

from raftcore.course.project.project_files import is_starter
from raftcore.vocabulary.errors import UNREADABLE

RECEIPT = "receipt.txt"
"""The file that marks a ZIP file as made by a notebook's last cell. Its text is not read."""

DIFFERS = "it differs from"
"""How the reason begins for code in the ZIP file that a loose file has replaced."""


class _Cell(Struct):
    cell_type: str
    source: str | list[str]


class _Notebook(Struct):
    cells: list[_Cell]


def merge_hand_in(files: dict[str, Path], archive: str, members: dict[str, Path]) -> dict[str, str]:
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
