"""Finds out which files in a folder or a platform's download belong to which student or group.

An upload is a folder or file that is named after a student's id, or that Moodle, Canvas or
Gradescope exported. Its name tells who sent it. Each sender is matched with an author: the student
or group in the roster that gets the grade. If a sender matches two authors, or two senders with
different files match one author, the teacher has to decide.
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

WORK_SUFFIXES = (".ipynb", ".py", ".go", ".json", ".parquet")
"""Other files beside the submissions, such as a platform's index.html, belong to no student."""

ENDING = re.compile(rf"({'|'.join(map(re.escape, WORK_SUFFIXES))})(\.txt|\.json)?\Z", re.IGNORECASE)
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

    Attributes:
        label: Identifies the sender. All uploads of one sender have the same label.
        file: The name that the student gave it.
        feedback: The file name by which the platform recognises feedback for it, or "".
        name: The sender's name on the platform, or "".
        ids: The sender's ids on the platform.
        canvas_number: Canvas's number for the file, higher for later uploads; 0 on other platforms.
    """

    path: Path
    label: str
    file: str
    feedback: str = ""
    name: str = ""
    ids: tuple[str, ...] = ()
    canvas_number: int = 0
    is_late: bool = False


Senders: TypeAlias = dict[str, list[Upload]]
"""The uploads of each sender, by label. No list is empty, and the latest upload is last."""


class Submission(Struct):
    """One author's files, with messages about `unread` files and `replaced` earlier uploads."""

    files: Files = {}
    unread: list[str] = []
    replaced: list[str] = []
    is_late: bool = False


class Collected(Struct):
    """The submissions for one assignment.

    Attributes:
        submissions: The submission of each author who clearly has one.
        undecided: The other authors who may have submitted something.
        feedback: The author for each file name in the archive of feedback.
        notes: What the teacher should look at, in sentences.
    """

    submissions: dict[str, Submission] = {}
    undecided: set[str] = set()
    feedback: dict[str, str] = {}
    notes: list[str] = []


def students_in(folder: Path) -> tuple[Student, ...]:
    """A roster with a student for each submission."""
    senders, _ = _find_senders([folder])
    return tuple(Student(label) for label in sorted(senders))


def collect(
    folders: Sequence[Path], students: Sequence[Student], assignment: Assignment, scratch: Path
) -> Collected:
    """Give each submission to its author, and unpack archives into scratch.

    Raises ConfigError if the layout is not understood, and OSError.
    """
    senders, others = _find_senders(folders)
    collector = _Collector(senders, students, assignment)
    found = collector.found
    found.notes += [f"{name} is not a readable submission." for name in others]
    labels_by_author = collector.match_senders()
    for author, labels in labels_by_author.items():
        collector.add_submission(author, labels, scratch)
    found.notes += _joint_work(labels_by_author, senders)
    found.undecided -= found.submissions.keys()

    authors = dict.fromkeys(map(assignment.author, students))
    if not found.submissions and not found.undecided:
        unknown = [*senders, *others]
        if unknown:
            raise ConfigError(
                f"nothing for {assignment.name}, such as {unknown[0]!r}, belongs to a student in "
                f"the roster; {LAYOUTS}"
            )
        found.undecided.update(authors)
        found.notes.append(f"No student's work was found. Is {assignment.name}.zip the download?")

    present = found.submissions.keys() | found.undecided
    missing = [assignment.named(author, students) for author in authors if author not in present]
    if missing:
        found.notes.append(f"Nothing was handed in by {', '.join(missing)}.")
    return found


class _Collector:
    """The steps of `collect`, which add their results and notes to `found`."""

    def __init__(
        self, senders: Senders, students: Sequence[Student], assignment: Assignment
    ) -> None:
        self.found = Collected()
        self._senders = senders
        self._students = students
        self._student_ids = {student.id for student in students}
        self._assignment = assignment

    def match_senders(self) -> dict[str, list[str]]:
        """Return the labels of each author's senders, and note senders without a clear match."""
        labels_by_author = defaultdict[str, list[str]](list)
        has_platform_ids = self._roster_has_platform_ids()
        for label, uploads in self._senders.items():
            sender = uploads[0]
            authors = _possible_authors(sender, self._students, self._assignment)
            if not authors:
                self.found.notes.append(f"{label} is not in the roster, and was not graded.")
                continue
            is_student = authors[0] in self._student_ids
            may_be_namesake = is_student and has_platform_ids and self._has_unknown_id(sender)
            if len(authors) == 1 and not may_be_namesake:
                labels_by_author[authors[0]].append(label)
            else:
                self.found.undecided.update(authors)
                self.found.notes.append(
                    f"{label} could be {' or '.join(authors)}. Copy these files into a "
                    "folder named after the right id."
                )
        return labels_by_author

    def _roster_has_platform_ids(self) -> bool:
        """Whether some sender matches a student by both id and name."""
        return any(
            _has_id(sender, student) and _letters(sender.name) in _spellings(student.name)
            for sender, *_ in self._senders.values()
            for student in self._students
        )

    def _has_unknown_id(self, sender: Upload) -> bool:
        return bool(sender.ids) and not any(_has_id(sender, student) for student in self._students)

    def add_submission(self, author: str, labels: list[str], scratch: Path) -> None:
        """Give the author the files of these senders, unless they have sent different ones."""
        found = self.found
        senders = self._senders
        latest_uploads = [senders[label][-1] for label in labels]
        feedback_names = [upload.feedback for upload in latest_uploads if upload.feedback]
        if len(feedback_names) > 1 and author in self._student_ids:
            feedback_names = []  # the student's code and points must not reach somebody else
            found.notes.append(f"Several senders match {author}. Send {author}.html yourself.")

        # what the teacher has put under the exact id replaces what the platform has
        chosen = [author] if author in labels else labels
        # Moodle repeats a group's submission for each member
        submission, *copies = [read_uploads(senders[label], scratch) for label in chosen]
        if not all(_is_same(submission, copy) for copy in copies):
            found.undecided.add(author)
            found.notes.append(
                f"{' and '.join(labels)} match {author}, and differ. Copy the right files into a "
                f"folder named {author}."
            )
            return

        submission.is_late = any(upload.is_late for label in labels for upload in senders[label])
        found.submissions[author] = submission
        found.feedback |= dict.fromkeys(feedback_names or [f"{author}.html"], author)
        notes = submission.unread + submission.replaced
        if submission.is_late:
            notes.append("It was handed in late.")
        named = self._assignment.named(author, self._students)
        found.notes += [f"{named}: {note}" for note in notes]


def _joint_work(labels_by_author: dict[str, list[str]], senders: Senders) -> list[str]:
    """Notes about students who handed in together in Gradescope without being a group."""
    authors = defaultdict[Path, list[str]](list)
    for author, labels in labels_by_author.items():
        for path in {senders[label][0].path for label in labels}:
            authors[path].append(author)
    return [
        f"{' and '.join(names)} handed in together." for names in authors.values() if len(names) > 1
    ]


def check_layout(found: Collected, assignment: Assignment) -> None:
    """Without a roster, raise ConfigError if no submission looks like a single student's."""
    works = found.submissions
    if works and all(
        NOT_AN_ID.fullmatch(name) or _is_whole_class(work.files, assignment)
        for name, work in works.items()
    ):
        raise ConfigError(
            f"{min(works)!r} does not look like one student; {LAYOUTS}. If it is one, grade with "
            "--course and a roster"
        )


def _is_whole_class(files: Files, assignment: Assignment) -> bool:
    """Whether the files look like a whole class's submissions rather than one student's."""
    parts = {part for name in files for part in name.split("/")}
    if any(form.fullmatch(part) for form in (MOODLE, CANVAS, SUBMISSION) for part in parts):
        return True
    # one student has at most one archive, and one file of each type with a solution
    rules = "|".join(f"def {EXERCISES[number].rule}" for number in assignment.exercises).encode()
    defines = dict.fromkeys((".py", ".ipynb"), re.compile(rules)) if rules else DEFINES_RAFT
    answers = Counter(
        file.suffix
        for file in files.values()
        if file.suffix in defines and defines[file.suffix].search(file.read_bytes())
    )
    archives = sum(part.endswith(ARCHIVES) for part in parts)
    return archives > 1 or any(count > 1 for count in answers.values())


def _is_same(one: Submission, other: Submission) -> bool:
    if one.files.keys() != other.files.keys() or one.unread != other.unread:
        return False
    return all(
        filecmp.cmp(file, other.files[name], shallow=False) for name, file in one.files.items()
    )


def _possible_authors(
    sender: Upload, students: Sequence[Student], assignment: Assignment
) -> list[str]:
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
    by_both = by_id & by_name
    return sorted(by_both or (by_id | by_name))


def _has_id(sender: Upload, student: Student) -> bool:
    # Canvas writes only its own id, which may be somebody else's number at the school
    keys = (student.id,) if sender.canvas_number else (student.id, *student.other_ids)
    return any(_folded(key) in sender.ids for key in keys)


def _spellings(name: str) -> set[str]:
    """The name's letters, beginning with any of its words: Canvas has the last name first.

    >>> sorted(_spellings("Zoë O'Neil"))
    ['oneilzoe', 'zoeoneil']
    """
    words = [_letters(word) for word in name.split()]
    return {"".join(words[first:] + words[:first]) for first in range(len(words))} - {""}


def _letters(text: str) -> str:
    """Only the letters and digits of a text, in lower case and without accents."""
    return "".join(filter(str.isalnum, normalize("NFKD", text.casefold())))


def _folded(text: str) -> str:
    """A form of the text for comparisons that ignore case."""
    return normalize("NFC", text.casefold())


def _find_senders(folders: Sequence[Path]) -> tuple[Senders, list[str]]:
    """The uploads in these folders by sender, and the names of all other files."""
    senders = defaultdict[str, list[Upload]](list)
    others = list[str]()
    uploads = (upload for folder in folders for upload in _uploads_in(folder))
    for upload in sorted(uploads, key=lambda upload: upload.canvas_number):
        path = upload.path
        if is_hidden(Path(path.name)) or (path / CACHE).is_dir():
            continue
        is_work = path.is_dir() or upload.name or path.suffix.lower() in (*WORK_SUFFIXES, *ARCHIVES)
        if is_work and not path.is_symlink():
            senders[upload.label].append(upload)
        else:
            others.append(_as_utf8(path.name))
    return senders, others


def _uploads_in(folder: Path) -> Iterator[Upload]:
    """The uploads in a folder. A Gradescope submission gives one for each group member."""
    submitters = read_submitters(folder) if (folder / METADATA).is_file() else {}
    for path in sorted(folder.iterdir()):
        if EXPORT.fullmatch(path.name):
            yield from _uploads_in(path)
        elif submitters.get(path.name):
            for one in submitters[path.name]:
                # without a roster, the label becomes the name of a folder
                sender = re.sub(r"[^\w@.+-]", "_", one.email or one.sid or one.name)[:50]
                label = sender + path.name.removeprefix("submission")
                ids = tuple(_folded(key) for key in (one.sid, one.email) if key)
                yield Upload(path, label, path.name, name=one.name, ids=ids)
        elif path.name != METADATA:
            yield upload_at(path)


def places_of(assignment: Assignment, folder: Path) -> list[Path]:
    """The download and then the subfolder with this assignment's name, ignoring case."""
    name = _folded(assignment.name)
    paths = sorted(folder.iterdir())
    downloads = [path for path in paths if _folded(path.name) == f"{name}.zip"]
    return downloads + [path for path in paths if _folded(path.name) == name]


def upload_at(path: Path) -> Upload:
    """Describe a file or folder by its name, which may come from Moodle or Canvas."""
    name = _as_utf8(path.name)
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
            canvas_number=int(parts["upload"]),
            is_late=bool(parts["late"]),
        )
    return Upload(path, name if path.is_dir() else Path(name).stem.removesuffix(".tar"), name)


def read_uploads(uploads: Sequence[Upload], scratch: Path) -> Submission:
    """The files of one sender, with the archives among them unpacked into scratch."""
    work = Submission()
    latest = {upload.file: upload for upload in uploads}
    for upload in uploads:
        name = _as_utf8(upload.path.name)
        if upload.canvas_number < latest[upload.file].canvas_number:
            work.replaced.append(f"{name} does not count, since it was uploaded again.")
            continue
        files = files_in(upload.path) if upload.path.is_dir() else {upload.file: upload.path}
        for place, file in files.items():
            work.files[f"{name}/{place}" if place in work.files else place] = file
    _unpack_archives(work, Unpacker(scratch))
    _note_ignored_files(work)
    return work


def _unpack_archives(work: Submission, unpacker: Unpacker) -> None:
    """Replace each archive among the files by its contents."""
    archives = [name for name in work.files if name.lower().endswith(ARCHIVES)]
    for name in archives:
        try:
            inside = files_in(unpacker.unpack(work.files.pop(name)))
        except UnreadableArchive as error:
            work.unread.append(f"{name} can't be unpacked: {error}.")
        else:
            work.files |= {f"{name}/{place}": file for place, file in inside.items()}


def _note_ignored_files(work: Submission) -> None:
    for name in work.files:
        ending = ENDING.search(name)
        if name.lower().endswith(ARCHIVES):
            work.unread.append(f"{name} is an archive in an archive, and was not unpacked.")
        elif ending and ending[0] not in WORK_SUFFIXES:
            work.unread.append(f"{name} counts only if its name ends with {ending[1].lower()}.")


def files_in(work: Path) -> Files:
    """The files in one student's folder, however deep.

    Leaves out hidden files, installed packages, this project's, and links, which could lead to a
    file of somebody else.
    """
    files: Files = {}
    for file in sorted(work.rglob("*")):
        relative = file.relative_to(work)
        is_by_student = not is_hidden(relative) and NOT_BY_STUDENTS.isdisjoint(relative.parts)
        if is_by_student and file.is_file() and not file.is_symlink():
            files[_as_utf8(relative.as_posix())] = file
    return files


def _as_utf8(name: str) -> str:
    """A name that can be written as UTF-8, even if it comes from an archive that Windows made."""
    return os.fsencode(name).decode(errors="backslashreplace")
