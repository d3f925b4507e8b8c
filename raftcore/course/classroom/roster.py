"""Finds out which files in a folder or a platform's download belong to which student or group.

A submission is a folder or a file that is named after the student's id, or what Moodle, Canvas or
Gradescope export. If a submission matches two students, or two different ones match one student,
they are not assigned.
"""

import filecmp
import os
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TypeAlias
from unicodedata import normalize

from msgspec import Struct

from raftcore._support.hidden_files import is_hidden
from raftcore.course.classroom.archives import ARCHIVES, Unpacker, UnreadableArchive
from raftcore.course.classroom.course_file import Assignment, Student
from raftcore.course.classroom.gradescope import EXPORT, METADATA, SUBMISSION, read_submitters
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.project.project_files import DEFINES_RAFT
from raftcore.vocabulary.errors import ConfigError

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
    r"(?P<name>.+?)(?P<late>_LATE|_late)?_(?P<user>\d+)_(?P<upload>\d+)_(?P<file>.+)"
)
"""As "lovelaceada_4711_815_raft-1.py", with the user's id first."""

REPEATED = re.compile(r"-([1-9]\d?|[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})(?=(\.\w+)*\Z)")
"""What Canvas adds to the name of a file that is uploaded again: a number, and later a UUID."""

NOT_AN_ID = re.compile(rf"{SUBMISSION.pattern}|.*\d{{4}}-\d\d-\d\d.*")
"""Gradescope's folder without its metadata, or a name with a date, as other platforms write."""

LAYOUTS = (
    "use an unchanged download from Canvas, Moodle or Gradescope, or a folder that directly "
    "contains one folder or file per student, named after the id"
)


class Upload(Struct, frozen=True):
    """A file or folder among the submissions, and what its name says.

    label: the same for all entries of a sender. file: what the student called it. feedback: the
    name by which the platform recognises feedback. ids: the sender's, at the platform.
    upload: the file's number at Canvas.
    """

    path: Path
    label: str
    file: str
    feedback: str = ""
    name: str = ""
    ids: tuple[str, ...] = ()
    upload: int = 0
    is_late: bool = False


class Submission(Struct):
    """One author's files, with messages about `unread` files and `replaced` earlier uploads."""

    files: Files = {}
    unread: list[str] = []
    replaced: list[str] = []
    is_late: bool = False


class Collected(Struct):
    """The submissions for one assignment, by their authors, who are students or groups.

    undecided: those who may have one. feedback: the author for each name in the archive of
    feedback. notes: what the teacher should look at, in sentences.
    """

    submissions: dict[str, Submission] = {}
    undecided: set[str] = set()
    feedback: dict[str, str] = {}
    notes: list[str] = []


def students_in(folder: Path) -> tuple[Student, ...]:
    """A roster with a student for each submission."""
    return tuple(map(Student, sorted(_senders([folder])[0])))


def collect(
    folders: Sequence[Path], students: Sequence[Student], assignment: Assignment, scratch: Path
) -> Collected:
    """Give each submission to its author, and unpack archives into scratch.

    Raises ConfigError if the layout is not understood, and OSError.
    """
    senders, others = _senders(folders)
    found = Collected(notes=[f"{name} is not a readable submission." for name in others])
    claims = defaultdict[str, list[str]](list)
    # where the roster has the platform's ids, somebody with another one is at most a namesake
    has_numbers = any(
        _has_id(sender, student) and _letters(sender.name) in _spellings(student.name)
        for sender, *_ in senders.values()
        for student in students
    )
    ids = {student.id for student in students}
    for label, (sender, *_) in senders.items():
        is_stranger = (
            has_numbers and sender.ids and not any(_has_id(sender, one) for one in students)
        )
        match _candidates(sender, students, assignment):
            case []:
                found.notes.append(f"{label} is not in the roster, and was not graded.")
            case [author] if not (is_stranger and author in ids):
                claims[author].append(label)
            case several:
                found.undecided.update(several)
                found.notes.append(
                    f"{label} could be {' or '.join(several)}. Copy these files into a "
                    "folder named after the right id."
                )
    for author, labels in claims.items():
        names = [senders[label][-1].feedback for label in labels if senders[label][-1].feedback]
        if len(names) > 1 and author in ids:
            names = []  # the page has the student's code and points
            found.notes.append(f"Several senders match {author}. Send {author}.html yourself.")
        # what the teacher has put under the exact id replaces what the platform has
        first, *rest = (
            read_entries(senders[label], scratch)
            for label in ([author] if author in labels else labels)
        )
        if all(_is_same(first, other) for other in rest):  # Moodle repeats a group's
            first.is_late = any(entry.is_late for label in labels for entry in senders[label])
            found.submissions[author] = first
            found.feedback |= dict.fromkeys(names or [f"{author}.html"], author)
            late = ["It was handed in late."] if first.is_late else []
            named = assignment.named(author, students)
            found.notes += (f"{named}: {note}" for note in first.unread + first.replaced + late)
        else:
            found.undecided.add(author)
            found.notes.append(
                f"{' and '.join(labels)} match {author}, and differ. Copy the right files into a "
                f"folder named {author}."
            )
    found.notes += _joint_work(claims, senders)
    authors = dict.fromkeys(map(assignment.author, students))
    found.undecided -= found.submissions.keys()
    if not (found.submissions or found.undecided):
        if unknown := [*senders, *others]:
            raise ConfigError(
                f"nothing for {assignment.name}, such as {unknown[0]!r}, belongs to a student in "
                f"the roster; {LAYOUTS}"
            )
        found.undecided.update(authors)
        found.notes.append(f"No student's work was found. Is {assignment.name}.zip the download?")
    present = found.submissions.keys() | found.undecided
    if missing := [assignment.named(one, students) for one in authors if one not in present]:
        found.notes.append(f"Nothing was handed in by {', '.join(missing)}.")
    return found


def _joint_work(claims: dict[str, list[str]], senders: dict[str, list[Upload]]) -> list[str]:
    """Notes about students who handed in together in Gradescope without being a group."""
    authors = defaultdict[Path, list[str]](list)
    for author, labels in claims.items():
        for path in {senders[label][0].path for label in labels}:
            authors[path].append(author)
    return [f"{' and '.join(names)} handed in together." for names in authors.values() if names[1:]]


def check_layout(found: Collected, assignment: Assignment) -> None:
    """Without a roster, raise ConfigError if no submission looks like a single student's."""
    works = found.submissions
    if works and all(
        NOT_AN_ID.fullmatch(name) or _is_class(work.files, assignment)
        for name, work in works.items()
    ):
        raise ConfigError(
            f"{min(works)!r} does not look like one student; {LAYOUTS}. If it is one, grade with "
            "--course and a roster"
        )


def _is_class(files: Files, assignment: Assignment) -> bool:
    """Whether the files look like a whole class's submissions rather than one student's."""
    parts = {part for name in files for part in name.split("/")}
    if any(form.fullmatch(part) for form in (MOODLE, CANVAS, SUBMISSION) for part in parts):
        return True
    rules = "|".join(f"def {EXERCISES[number].rule}" for number in assignment.exercises).encode()
    defines = dict.fromkeys((".py", ".ipynb"), re.compile(rules)) if rules else DEFINES_RAFT
    answers = Counter(
        file.suffix
        for file in files.values()
        if file.suffix in defines and defines[file.suffix].search(file.read_bytes())
    )
    return max([*answers.values(), sum(part.endswith(ARCHIVES) for part in parts)]) > 1


def _is_same(one: Submission, other: Submission) -> bool:
    return (one.files.keys(), one.unread) == (other.files.keys(), other.unread) and all(
        filecmp.cmp(file, other.files[name], shallow=False) for name, file in one.files.items()
    )


def _candidates(sender: Upload, students: Sequence[Student], assignment: Assignment) -> list[str]:
    """The students or groups that a sender may be."""
    by_id = set[str]()
    by_name = set[str]()
    for student in students:
        author = assignment.author(student)
        if sender.label in (student.id, author):
            return [author]
        is_named = _folded(sender.label) in map(_folded, (student.id, author))
        if is_named or _has_id(sender, student):
            by_id.add(author)
        names = _spellings(student.name)
        if author != student.id:  # a platform writes the group's name, or "Group-Student"
            names |= {_letters(author) + name for name in (*names, "")}
        if _letters(sender.name) in names:
            by_name.add(author)
    # a number at Canvas may be another student's id by chance
    return sorted(by_id & by_name or by_id | by_name)


def _has_id(sender: Upload, student: Student) -> bool:
    # Canvas writes only its own id, which may be somebody else's number at the school
    keys = (student.id,) if sender.upload else (student.id, *student.other_ids)
    return any(_folded(key) in sender.ids for key in keys)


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


def _senders(folders: Sequence[Path]) -> tuple[dict[str, list[Upload]], list[str]]:
    """The entries by their label, the latest upload last, and the names of other files."""
    senders = defaultdict[str, list[Upload]](list)
    others = list[str]()
    entries = (entry for folder in folders for entry in _entries(folder))
    for entry in sorted(entries, key=lambda entry: entry.upload):
        path = entry.path
        if is_hidden(Path(path.name)) or (path / CACHE).is_dir():
            continue
        is_work = path.is_dir() or entry.name or path.suffix.lower() in (*WORK, *ARCHIVES)
        if is_work and not path.is_symlink():
            senders[entry.label].append(entry)
        else:
            others.append(_text(path.name))
    return senders, others


def _entries(folder: Path) -> Iterator[Upload]:
    """The entries in a folder. A Gradescope submission gives one for each group member."""
    submitters = read_submitters(folder) if (folder / METADATA).is_file() else {}
    for path in sorted(folder.iterdir()):
        if EXPORT.fullmatch(path.name):
            yield from _entries(path)
        elif submitters.get(path.name):
            for one in submitters[path.name]:
                # without a roster, the label becomes the name of a folder
                sender = re.sub(r"[^\w@.+-]", "_", one.email or one.sid or one.name)[:50]
                label = sender + path.name.removeprefix("submission")
                ids = tuple(_folded(key) for key in (one.sid, one.email) if key)
                yield Upload(path, label, path.name, name=one.name, ids=ids)
        elif path.name != METADATA:
            yield entry_of(path)


def entry_of(path: Path) -> Upload:
    name = _text(path.name)
    if parts := MOODLE.fullmatch(name):
        file = parts["file"] if parts["file"].strip(".") else name
        feedback = f"{parts['label']}_assignsubmission_file_/feedback.html"
        return Upload(path, parts["label"], file, feedback, parts["name"])
    if parts := CANVAS.fullmatch(name):
        label = f"{parts['name']}_{parts['user']}"
        return Upload(
            path,
            label,
            file=REPEATED.sub("", parts["file"]).lstrip(".") or name,
            feedback=f"{label}_{parts['upload']}_feedback.html",
            name=parts["name"],
            ids=(parts["user"],),
            upload=int(parts["upload"]),
            is_late=bool(parts["late"]),
        )
    return Upload(path, name if path.is_dir() else Path(name).stem.removesuffix(".tar"), name)


def read_entries(entries: Sequence[Upload], scratch: Path) -> Submission:
    """The files of one sender, with the archives among them unpacked into scratch."""
    work = Submission()
    unpacker = Unpacker(scratch)
    latest = {entry.file: entry for entry in entries}
    for entry in entries:
        name = _text(entry.path.name)
        if entry.upload < latest[entry.file].upload:
            work.replaced.append(f"{name} does not count, since it was uploaded again.")
            continue
        files = files_in(entry.path) if entry.path.is_dir() else {entry.file: entry.path}
        for place, file in files.items():
            work.files[f"{name}/{place}" if place in work.files else place] = file
    for name in [name for name in work.files if name.lower().endswith(ARCHIVES)]:
        try:
            inside = files_in(unpacker.unpack(work.files.pop(name)))
        except UnreadableArchive as error:
            work.unread.append(f"{name} can't be unpacked: {error}.")
        else:
            work.files |= {f"{name}/{place}": file for place, file in inside.items()}
    for name in work.files:
        if name.lower().endswith(ARCHIVES):
            work.unread.append(f"{name} is an archive in an archive, and was not unpacked.")
        elif (meant := ENDING.search(name)) and meant[0] not in WORK:
            work.unread.append(f"{name} counts only if its name ends with {meant[1].lower()}.")
    return work


def files_in(work: Path) -> Files:
    """The files in one student's folder, however deep.

    Leaves out hidden files, installed packages, this project's, and links, which could lead to a
    file of somebody else.
    """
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
