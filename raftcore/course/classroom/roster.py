"""Finds out which files in a folder of submissions belong to which student.

A submission is a folder or a file that is named after the student's id, or what Moodle or Canvas
export. If a submission matches two students, or two submissions match one student, they are not
assigned.
"""

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TypeAlias
from unicodedata import normalize

from msgspec import Struct

from raftcore._support.hidden_files import is_hidden
from raftcore.course.classroom.course_file import Student

Files: TypeAlias = dict[str, Path]
"""The files of a student, by the paths that they had on the student's computer."""

CACHE = ".graded"
"""A folder that contains this one holds results, and may be among the submissions."""

NOT_BY_STUDENTS = {"site-packages", "raftcore", "widgets", "tests", "__pycache__"}
"""Folders of installed packages and of this project. Some students submit everything."""

WORK = (".ipynb", ".py", ".go", ".json", ".parquet")
"""Other files beside the submissions, such as a platform's index.html, belong to no student."""

ENDING = re.compile(rf"({'|'.join(map(re.escape, WORK))})(\.txt|\.json)?\Z", re.IGNORECASE)
"""Also matches "RAFT.PY", and "raft.py.txt" or "01.ipynb.json" from an editor or a browser."""

MOODLE = re.compile(r"(?P<label>(?P<name>.+?)_\d+)_assignsubmission_[a-z]+_?(?P<file>.*)")
"""As "Ada Lovelace_4711_assignsubmission_file_". The number differs between assignments."""

CANVAS = re.compile(
    r"(?P<name>[^_]+)(_LATE|_late)?_(?P<user>\d+)_\d+_(?P<file>.+?)(-\d+)?(?P<end>\.\w+)"
)
"""As "lovelaceada_4711_815_raft-1.py", with the user's id first; -1 marks a second upload."""


class Sender(Struct, frozen=True):
    """The sender of a submission, judging by its name. user: the id at Canvas."""

    label: str
    name: str = ""
    user: str = ""


class Collected(Struct):
    """The submissions for one assignment.

    files: by the id of each student who has one. undecided: ids of those who may have one.
    notes: what the teacher should look at, in sentences.
    """

    files: dict[str, Files]
    undecided: set[str]
    notes: list[str]


def students_in(folder: Path) -> tuple[Student, ...]:
    """A roster with a student for each submission."""
    labels = {sender.label for sender in _submissions(folder)[0]}
    return tuple(map(Student, sorted(labels)))


def collect(folder: Path, students: Sequence[Student]) -> Collected:
    """Give each submission to its student. Raises OSError."""
    submissions, others = _submissions(folder)
    found = Collected({}, set(), [f"{name} is not a readable submission." for name in others])
    claims = defaultdict[str, list[Sender]](list)
    for sender in submissions:
        match _candidates(sender, students):
            case []:
                found.notes.append(f"{sender.label} is not in the roster, and was not graded.")
            case [student]:
                claims[student].append(sender)
            case several:
                found.undecided.update(several)
                found.notes.append(
                    f"{sender.label} could be {' or '.join(several)}. Move these files into a "
                    "folder named after the right id."
                )
    for student, senders in claims.items():
        if len(senders) == 1:
            found.files[student] = submissions[senders[0]]
        else:
            found.undecided.add(student)
            labels = " and ".join(sender.label for sender in senders)
            found.notes.append(f"{labels} both match {student}. Remove or rename one of them.")
    found.undecided -= found.files.keys()
    found.notes += _gaps(found, students)
    return found


def _gaps(found: Collected, students: Sequence[Student]) -> Iterator[str]:
    present = found.files.keys() | found.undecided
    if missing := [student.id for student in students if student.id not in present]:
        yield f"Nothing was handed in by {', '.join(missing)}."
    for student, files in found.files.items():
        for name in files:
            if name.lower().endswith((".zip", ".tar", ".gz", ".tgz", ".7z", ".rar")):
                yield f"{name} from {student} is an archive; unpack it for it to count."
            elif (meant := ENDING.search(name)) and meant[0] not in WORK:
                yield f"{name} from {student} counts only if its name ends with {meant[1].lower()}."


def _candidates(sender: Sender, students: Sequence[Student]) -> list[str]:
    """The ids of the students that it matches."""
    if any(student.id == sender.label for student in students):
        return [sender.label]
    by_id = {
        student.id
        for student in students
        if _folded(student.id) in (_folded(sender.label), sender.user)
    }
    by_name = {
        student.id for student in students if _letters(sender.name) in _spellings(student.name)
    }
    # a number at Canvas may be another student's id by chance
    return sorted(by_id & by_name or by_id | by_name)


def _spellings(name: str) -> set[str]:
    """The name's letters, beginning with any of its words: Canvas has the last name first.

    >>> sorted(_spellings("Zoë O'Neil"))
    ['oneilzoe', 'zoeoneil']
    """
    words = [_letters(word) for word in name.split()]
    return {"".join(words[first:] + words[:first]) for first in range(len(words))} - {""}


def _letters(text: str) -> str:
    return "".join(filter(str.isalnum, normalize("NFKD", text.casefold())))


def _folded(text: str) -> str:
    return normalize("NFC", text.casefold())


def _submissions(folder: Path) -> tuple[dict[Sender, Files], list[str]]:
    """The files of each sender, and the names of the entries that are not submissions."""
    submissions, others = defaultdict[Sender, Files](dict), list[str]()
    for entry in sorted(folder.iterdir()):
        name = _text(entry.name)
        if is_hidden(Path(name)) or (entry / CACHE).is_dir():
            continue
        sender, own_name = _sender(name, is_folder=entry.is_dir())
        if entry.is_symlink() or not (entry.is_dir() or sender.name or entry.suffix in WORK):
            others.append(name)
            continue
        files = submissions[sender]
        for place, file in (files_in(entry) if entry.is_dir() else {own_name: entry}).items():
            files[f"{name}/{place}" if place in files else place] = file
    return submissions, others


def _sender(name: str, *, is_folder: bool) -> tuple[Sender, str]:
    """The sender of an entry, and what a file was called before a platform renamed it."""
    if parts := MOODLE.fullmatch(name):
        own_name = parts["file"] if parts["file"].strip(".") else name
        return Sender(parts["label"], parts["name"]), own_name
    if parts := CANVAS.fullmatch(name):
        sender = Sender(f"{parts['name']}_{parts['user']}", parts["name"], parts["user"])
        return sender, parts["file"] + parts["end"]
    return Sender(name if is_folder else Path(name).stem), name


def files_in(work: Path) -> Files:
    """The files in one student's folder, however deep, or the single file.

    Leaves out hidden files, installed packages, this project's, and links, which could lead to a
    file of somebody else.
    """
    if not work.is_dir():
        return {_text(work.name): work}
    places = {file.relative_to(work): file for file in sorted(work.rglob("*"))}
    return {
        _text(place.as_posix()): file
        for place, file in places.items()
        if not is_hidden(place) and NOT_BY_STUDENTS.isdisjoint(place.parts)
        if file.is_file() and not file.is_symlink()
    }


def _text(name: str) -> str:
    """A name that can be written as UTF-8, even if it comes from an archive that Windows made."""
    return os.fsencode(name).decode(errors="backslashreplace")
