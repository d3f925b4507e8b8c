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
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import TypeAlias
from unicodedata import normalize

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.hidden_files import is_hidden
from raftcore._support.portable_paths import in_order, portable_name
from raftcore.arguments.file_sizes import SMALL_BYTES
from raftcore.course.classroom.common.archives import (
    ARCHIVES,
    Unpacker,
    UnreadableArchive,
    has_member,
    only_subfolder,
)
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.work_files import RECEIPT, why_skipped
from raftcore.course.classroom.teacher.gradescope import (
    EXPORT,
    METADATA,
    SUBMISSION,
    read_submitters,
)
from raftcore.course.classroom.teacher.loose_files import (
    HandIn,
    merge_hand_ins,
    set_aside_copies,
    set_aside_earlier_uploads,
)
from raftcore.course.classroom.teacher.roster_file import folder_name
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.project.project_files import DEFINES_RAFT
from raftcore.errors import ConfigError

Files: TypeAlias = dict[str, Path]
"""The files of a student, by the paths that they had on the student's computer."""

CACHE = ".graded"
"""The name of the grading cache. A folder that contains it holds results, not a submission."""


WORK_SUFFIXES = (".ipynb", ".py", ".go", ".json", ".parquet")
"""The file types of students' work. Others, such as a platform's index.html, are not graded."""

WORK_ENDING = re.compile(
    rf"({'|'.join(map(re.escape, WORK_SUFFIXES))})(\.txt|\.json)?\Z", re.IGNORECASE
)
"""Matches one of WORK_SUFFIXES at the end of a name, even in capitals or with an extra suffix.

Examples are "RAFT.PY", "raft.py.txt" and "01.ipynb.json". Group 1 is the intended suffix.
"""

MOODLE = re.compile(r"(?P<label>(?P<name>.+?)_\d+)_assignsubmission_[a-z]+_?(?P<file>.*)")
"""Moodle's names, such as "Ada Lovelace_4711_assignsubmission_file_".

The number differs between assignments.
"""

CANVAS = re.compile(
    r"(?P<name>.+?)(?P<late>_LATE|_late)?_(?P<user>\d+)_(?P<upload>\d+)_(?P<file>.+)"
)
"""Canvas's names, such as "lovelaceada_4711_815_raft-1.py". The first number is the user's id."""

REUPLOAD_SUFFIX = re.compile(r"-([1-9]\d?|[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})(?=\.(py|go)\Z)")
"""What Canvas adds to the name of a file that is uploaded again: a number, and later a UUID.

It matters only for Python and Go files, which are found by their names.
"""

TIMESTAMP = "timestamp.txt"
EXCHANGE_FILES = (TIMESTAMP, "submission_secret.txt")
"""What `nbgrader submit` adds to a submission. Its feedback needs copies of them."""

NOT_AN_ID = re.compile(rf"{SUBMISSION.pattern}|.*\d{{4}}-\d\d-\d\d.*")
"""Names that can't be ids: a Gradescope folder without its metadata, or a name with a date."""

LAYOUT_ADVICE = (
    "use an unchanged download from Canvas, Moodle or Gradescope, or a folder that directly "
    "contains one folder or file per student, named after the id. That also holds for a single "
    "student's ZIP file"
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
        is_replaced: Whether the teacher has put other files in its place.
    """

    path: Path
    label: str
    file: str
    feedback: str = ""
    name: str = ""
    ids: tuple[str, ...] = ()
    canvas_number: int = 0
    is_late: bool = False
    is_replaced: bool = False


type Senders = dict[str, list[Upload]]
"""The uploads of each sender, by label. No list is empty, and the latest upload is last."""


class Submission(Struct):
    """One author's work.

    Attributes:
        unread: Messages about files that may hold work, but could not be read.
        skipped: For each other file or folder that no task gets to see, the reason.
    """

    files: Files = {}
    unread: list[str] = []
    skipped: dict[str, str] = {}
    is_late: bool = False


class Collected(Struct):
    """The submissions for one assignment.

    Attributes:
        submissions: The submission of each author who clearly has one.
        undecided: The other authors who may have submitted something.
        feedback: The author for each file name in the archive of feedback.
        exchange: The author for each folder of `nbgrader collect`, which is ID/ASSIGNMENT.
        notes: What the teacher should look at, in sentences.
    """

    submissions: dict[str, Submission] = {}
    undecided: set[str] = set()
    feedback: dict[str, str] = {}
    notes: list[str] = []
    exchange: dict[Path, str] = {}


def students_in(folder: Path) -> tuple[Student, ...]:
    """A roster with a student for each submission."""
    senders, _ = _find_senders([folder])
    return tuple(Student(label) for label in sorted(senders))


def collect(
    folders: Sequence[Path],
    students: Sequence[Student],
    assignment: Assignment,
    scratch: Path,
    course_names: Collection[str] = (),
    student_folders: Sequence[Path] = (),
) -> Collected:
    """Give each submission to its author, and unpack archives into the folder `scratch`.

    `course_names` are the names of all assignments. `student_folders` are further submissions, as
    ID/ASSIGNMENT, which count unless `folders` have the same id.

    Raises ConfigError if the layout is not understood, and OSError.
    """
    folders = [_without_outer_folders(folder, students, assignment) for folder in folders]
    senders, other_files = _find_senders(folders)
    for label, uploads in list(senders.items()):
        senders[label] = [
            part for upload in uploads for part in _parts_for(assignment, upload, course_names)
        ]
    for folder in student_folders:
        label = _as_utf8(folder.parent.name)
        upload = Upload(folder, label, folder.name, is_replaced=label in senders)
        senders.setdefault(label, []).append(upload)
    senders = {label: uploads for label, uploads in senders.items() if uploads}
    collector = _Collector(senders, students, assignment)
    collection = collector.collection
    if other_files:
        collection.notes.append(f"These are not readable submissions: {', '.join(other_files)}.")
    labels_by_author = collector.match_senders()
    for author, labels in labels_by_author.items():
        collector.add_submission(author, labels, scratch)
    collection.notes += _joint_work(labels_by_author, senders)
    collection.undecided -= collection.submissions.keys()

    if not collection.submissions and not collection.undecided:
        unknown_names = [*senders, *other_files]
        if unknown_names:
            raise ConfigError(
                f"nothing for {assignment.name}, such as {unknown_names[0]!r}, belongs to a "
                f"student in the roster; {LAYOUT_ADVICE}"
            )
        collection.undecided.update(map(assignment.author, students))
        collection.notes.append(
            f"No student's work was found. Is {assignment.name}.zip the download?"
        )

    collection.notes += _late_and_missing(collection, students, assignment)
    return collection


def _without_outer_folders(
    folder: Path, students: Sequence[Student], assignment: Assignment
) -> Path:
    """The folder with the uploads, which is deeper if a download was compressed again."""
    while subfolder := only_subfolder(folder):
        upload = upload_at(subfolder)
        if upload.name or _possible_authors(upload, students, assignment):
            break
        uploads = _uploads_in(subfolder)
        has_senders = any(_possible_authors(inner, students, assignment) for inner in uploads)
        if not has_senders and not only_subfolder(subfolder):
            break
        folder = subfolder
    return folder


def _late_and_missing(
    collection: Collected, students: Sequence[Student], assignment: Assignment
) -> Iterator[str]:
    authors_with_work = collection.submissions.keys() | collection.undecided
    expected_students = (student for student in students if assignment.name not in student.excused)
    missing_authors = [
        assignment.display_name(author, students)
        for author in dict.fromkeys(map(assignment.author, expected_students))
        if author not in authors_with_work
    ]
    late_authors = [
        assignment.display_name(author, students)
        for author, submission in collection.submissions.items()
        if submission.is_late
    ]
    if late_authors:
        yield f"{', '.join(late_authors)} handed in late."
    if missing_authors:
        yield f"Nothing was handed in by {', '.join(missing_authors)}."


def _parts_for(
    assignment: Assignment, upload: Upload, course_names: Collection[str]
) -> list[Upload]:
    """The upload without its subfolders for other assignments, such as nbgrader makes."""
    if upload.name or not upload.path.is_dir():
        return [upload]
    own_folder = subfolder_for(assignment.name, upload.path)
    named_folders = {subfolder_for(name, upload.path) for name in course_names}
    paths = [path for path in in_order(upload.path.iterdir()) if not is_hidden(Path(path.name))]
    exchange_folders = {path for path in paths if (path / TIMESTAMP).is_file()}
    is_divided = bool(own_folder) or not named_folders.isdisjoint(exchange_folders)
    other_work = (named_folders | exchange_folders) - {own_folder, None} if is_divided else set()
    if not other_work and own_folder not in exchange_folders:
        return [upload]
    return [
        replace(upload, path=path, file=_as_utf8(path.name))
        for path in paths
        if path not in other_work and not path.is_symlink()
    ]


def subfolder_for(name: str, folder: Path) -> Path | None:
    """The subfolder with this name in any case, if there is one."""
    subfolders = (
        path for path in in_order(folder.iterdir()) if path.is_dir() and not path.is_symlink()
    )
    return next((path for path in subfolders if is_named(path, name)), None)


def is_named(path: Path, name: str) -> bool:
    """Whether the path has this name in any case, or the form of it that Windows allows."""
    return folded(path.name) in (folded(name), folded(portable_name(name)))


class _Collector:
    """The steps of `collect`, which add their results and notes to `collection`."""

    def __init__(
        self, senders: Senders, students: Sequence[Student], assignment: Assignment
    ) -> None:
        self.collection = Collected()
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
                self.collection.notes.append(f"{label} is not in the roster, and was not graded.")
                continue
            # If the roster has the platform's ids, a sender with an unknown id matched only by
            # name, and may be somebody else with the same name.
            is_student = authors[0] in self._student_ids
            may_be_namesake = is_student and has_platform_ids and self._has_unknown_id(sender)
            if len(authors) == 1 and not may_be_namesake:
                labels_by_author[authors[0]].append(label)
            else:
                self.collection.undecided.update(authors)
                self.collection.notes.append(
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
        collection = self.collection
        senders = self._senders
        latest_uploads = [senders[label][-1] for label in labels]
        feedback_names = [upload.feedback for upload in latest_uploads if upload.feedback]
        if len(feedback_names) > 1 and author in self._student_ids:
            feedback_names = []  # the student's code and points must not reach somebody else
            collection.notes.append(f"Several senders match {author}. Send {author}.html yourself.")

        # Files that the teacher has put under the exact id override the platform's download.
        folder = folder_name(author)
        counted_labels = [label for label in labels if label in (author, folder)] or labels
        # Moodle repeats a group's submission for each member
        submission, *copies = [read_uploads(senders[label], scratch) for label in counted_labels]
        if not all(_is_same(submission, copy) for copy in copies):
            collection.undecided.add(author)
            collection.notes.append(
                f"{' and '.join(labels)} match {author}, and differ. Copy the right files into a "
                f"folder named {folder}."
            )
            return

        submission.is_late = any(upload.is_late for label in labels for upload in senders[label])
        for label in sorted(set(labels).difference(counted_labels)):
            submission.skipped[f"the upload of {label}"] = f"the folder {folder} is graded instead"
        for upload in (upload for label in labels for upload in senders[label]):
            is_named_right = is_named(upload.path, self._assignment.name)
            if is_named_right and all((upload.path / name).is_file() for name in EXCHANGE_FILES):
                collection.exchange[upload.path] = author
        collection.submissions[author] = submission
        collection.feedback |= dict.fromkeys(feedback_names or [f"{folder}.html"], author)
        if submission.unread:
            author_name = self._assignment.display_name(author, self._students)
            collection.notes.append(f"{author_name}: {' '.join(submission.unread)}")


def _joint_work(labels_by_author: dict[str, list[str]], senders: Senders) -> list[str]:
    """Notes about students who handed in together in Gradescope without being a group."""
    authors_by_path = defaultdict[Path, list[str]](list)
    for author, labels in labels_by_author.items():
        for path in {senders[label][0].path for label in labels}:
            authors_by_path[path].append(author)
    return [
        f"{' and '.join(names)} handed in together."
        for names in authors_by_path.values()
        if len(names) > 1
    ]


def check_layout(collection: Collected, assignment: Assignment) -> None:
    """Without a roster, raise ConfigError if no submission looks like a single student's."""
    submissions = collection.submissions
    if submissions and all(
        NOT_AN_ID.fullmatch(name) or _is_whole_class(submission.files, assignment)
        for name, submission in submissions.items()
    ):
        raise ConfigError(
            f"{min(submissions)!r} does not look like one student; {LAYOUT_ADVICE}. If it is one, "
            "grade with --course and a roster"
        )


def _is_whole_class(files: Files, assignment: Assignment) -> bool:
    """Whether the files look like a whole class's submissions rather than one student's."""
    parts = {part for name in files for part in name.split("/")}
    if any(pattern.fullmatch(part) for pattern in (MOODLE, CANVAS, SUBMISSION) for part in parts):
        return True
    # one student has at most one archive, and one file of each type with a solution
    definitions = [f"def {EXERCISES[number].rule}" for number in assignment.exercises]
    if definitions:
        defines_rule = re.compile("|".join(definitions).encode())
        solution_patterns = {".py": defines_rule, ".ipynb": defines_rule}
    else:
        solution_patterns = DEFINES_RAFT
    solution_counts = Counter(
        file.suffix
        for file in files.values()
        if file.suffix in solution_patterns
        and file.stat().st_size <= SMALL_BYTES
        and solution_patterns[file.suffix].search(file.read_bytes())
    )
    archive_count = sum(part.endswith(ARCHIVES) for part in parts)
    return archive_count > 1 or any(count > 1 for count in solution_counts.values())


def _is_same(first: Submission, second: Submission) -> bool:
    if first.files.keys() != second.files.keys() or first.unread != second.unread:
        return False
    return all(
        filecmp.cmp(file, second.files[name], shallow=False) for name, file in first.files.items()
    )


def _possible_authors(
    sender: Upload, students: Sequence[Student], assignment: Assignment
) -> list[str]:
    """The students or groups that match this sender by id or by name."""
    id_matches = set[str]()
    name_matches = set[str]()
    for student in students:
        author = assignment.author(student)
        if sender.label in (student.id, author, folder_name(author)):
            return [author]
        labels = student.id, folder_name(author), author.rstrip(".")  # Windows drops a final dot
        is_labelled_with_id = folded(sender.label) in map(folded, labels)
        if is_labelled_with_id or _has_id(sender, student):
            id_matches.add(author)
        names = _spellings(student.name)
        if author != student.id:  # a platform writes the group's name, or "Group-Student"
            group = _letters(author)
            names |= {group, *(group + name for name in names)}
        if _letters(sender.name) in names:
            name_matches.add(author)
    # A Canvas number may be another student's id by chance, so prefer a match of both.
    double_matches = id_matches & name_matches
    return sorted(double_matches or (id_matches | name_matches))


def _has_id(sender: Upload, student: Student) -> bool:
    # Canvas writes only its own id, which may be somebody else's number at the school
    is_from_canvas = sender.canvas_number > 0
    keys = (student.id,) if is_from_canvas else (student.id, *student.other_ids)
    return any(folded(key) in sender.ids for key in keys)


def _spellings(name: str) -> set[str]:
    """The name's letters in each rotation of its words, since Canvas puts the last name first.

    >>> sorted(_spellings("Zoë O'Neil"))
    ['oneilzoe', 'zoeoneil']
    """
    words = [_letters(word) for word in name.split()]
    return {"".join(words[first:] + words[:first]) for first in range(len(words))} - {""}


def _letters(text: str) -> str:
    """Only the letters and digits of a text, in lower case and without accents."""
    return "".join(filter(str.isalnum, normalize("NFKD", text.casefold())))


def folded(text: str) -> str:
    """A form of the text for comparisons that ignore case."""
    return normalize("NFC", text.casefold())


def _find_senders(folders: Sequence[Path]) -> tuple[Senders, list[str]]:
    """The uploads in these folders by sender, and the names of all other files."""
    senders = defaultdict[str, list[Upload]](list)
    other_files = list[str]()
    uploads = (upload for folder in folders for upload in _uploads_in(folder))
    for upload in sorted(uploads, key=lambda upload: upload.canvas_number):
        path = upload.path
        if is_hidden(Path(path.name)) or (path / CACHE).is_dir():
            continue
        is_from_platform = bool(upload.name)
        has_known_suffix = path.suffix.lower() in (*WORK_SUFFIXES, *ARCHIVES)
        is_work = path.is_dir() or is_from_platform or has_known_suffix or has_member(path, RECEIPT)
        if is_work and not path.is_symlink():
            senders[upload.label].append(upload)
        else:
            other_files.append(_as_utf8(path.name))
    return senders, other_files


def _uploads_in(folder: Path) -> Iterator[Upload]:
    """The uploads in a folder. A Gradescope submission gives one for each group member."""
    submitters = read_submitters(folder) if (folder / METADATA).is_file() else {}
    outer_folder = only_subfolder(folder)
    for path in in_order(folder.iterdir()):
        if EXPORT.fullmatch(path.name) or (path == outer_folder and _is_download(path)):
            yield from _uploads_in(path)
        elif submitters.get(path.name):
            for submitter in submitters[path.name]:
                # without a roster, the label becomes the name of a folder
                identity = submitter.email or submitter.sid or submitter.name
                sender = re.sub(r"[^\w@.+-]", "_", identity)[:50]
                # The folder "submission_815" gives a label such as "ada@example.org_815".
                label = sender + path.name.removeprefix("submission")
                ids = tuple(folded(key) for key in (submitter.sid, submitter.email) if key)
                yield Upload(path, label, path.name, name=submitter.name, ids=ids)
        elif path.name != METADATA:
            yield upload_at(path)


def _is_download(folder: Path) -> bool:
    """Whether this is an outer folder around a platform's uploads."""
    return not upload_at(folder).name and any(upload.name for upload in _uploads_in(folder))


def upload_at(path: Path) -> Upload:
    """Describe a file or folder by its name, which may come from Moodle or Canvas."""
    name = _as_utf8(path.name)
    if parts := MOODLE.fullmatch(name):
        # Use the whole name if the file's own name is missing, or is only dots such as "..".
        file = parts["file"] if parts["file"].strip(".") else name
        feedback = f"{parts['label']}_assignsubmission_file_/feedback.html"
        return Upload(path, parts["label"], file, feedback, parts["name"])
    if parts := CANVAS.fullmatch(name):
        label = f"{parts['name']}_{parts['user']}"
        return Upload(
            path,
            label,
            file=parts["file"].lstrip(".") or name,
            feedback=f"{label}_{parts['upload']}_feedback.html",
            name=parts["name"],
            ids=(parts["user"],),
            canvas_number=int(parts["upload"]),
            is_late=bool(parts["late"]),
        )
    # Otherwise the name is a student's id, as in "ada", "ada.py" or "ada.tar.gz".
    label = name if path.is_dir() else Path(name).stem.removesuffix(".tar")
    return Upload(path, label, name)


def read_uploads(uploads: Sequence[Upload], scratch: Path) -> Submission:
    """The files of one sender, with the archives among them unpacked into scratch."""
    submission = Submission()
    canvas_numbers = {upload.path: upload.canvas_number for upload in uploads}
    for upload, file_name in zip(uploads, _file_names(uploads), strict=True):
        name = _as_utf8(upload.path.name)
        if upload.is_replaced:
            submission.skipped[f"{upload.label}/{name}"] = "the teacher's files are graded instead"
            continue
        path = upload.path
        files = files_in(path, submission.skipped) if path.is_dir() else {file_name: path}
        for relative_name, file in files.items():
            is_name_taken = relative_name in submission.files
            unique_name = f"{name}/{relative_name}" if is_name_taken else relative_name
            if relative_name not in EXCHANGE_FILES:
                submission.files[unique_name] = file
    if any(upload.name for upload in uploads):  # only a platform numbers its copies in order
        set_aside_copies(submission.files)
    loose_files = set(submission.files.values())
    _unpack_archives(submission, Unpacker(scratch), canvas_numbers)
    set_aside_earlier_uploads(submission.files, canvas_numbers, loose_files)
    _note_ignored_files(submission)
    return submission


def _file_names(uploads: Sequence[Upload]) -> Iterator[str]:
    """The name under which each upload is graded. Every upload is graded, whatever its name.

    Canvas may have renamed raft.py to raft-1.py, so the latest version gets its name back. But
    part-1.py and part-2.py, without a part.py, were named by the student.
    """
    versions_by_name = defaultdict[str, list[Upload]](list)
    for upload in uploads:
        versions_by_name[REUPLOAD_SUFFIX.sub("", upload.file)].append(upload)
    for upload in uploads:
        original_name = REUPLOAD_SUFFIX.sub("", upload.file)
        versions = versions_by_name[original_name]
        is_renamed = len(versions) == 1 or any(other.file == original_name for other in versions)
        if not (upload.canvas_number and is_renamed):
            yield upload.file
        elif upload is versions[-1]:
            yield original_name
        else:
            yield _as_utf8(upload.path.name)


def _unpack_archives(
    submission: Submission, unpacker: Unpacker, canvas_numbers: dict[Path, int]
) -> None:
    """Replace each archive among the files by its contents.

    Of the archives within them, only the ZIP file of a notebook's last cell is unpacked.
    """
    files = submission.files
    hand_ins = list[HandIn]()
    for is_outer in (True, False):
        for name, file in list(files.items()):
            is_archive = is_outer and name.lower().endswith(ARCHIVES)
            if not is_archive and not has_member(file, RECEIPT):
                continue
            try:
                folder = unpacker.unpack(files.pop(name))
            except UnreadableArchive as error:
                submission.unread.append(f"{name} can't be unpacked: {error}.")
                continue
            members = files_in(folder, submission.skipped, f"{name}/")
            canvas_numbers |= dict.fromkeys(members.values(), canvas_numbers.get(file, 0))
            if RECEIPT in members:
                _restore_names(files, members)
                hand_ins.append(HandIn(name, file, members))
            else:
                files |= {f"{name}/{member}": path for member, path in members.items()}
    submission.skipped |= merge_hand_ins(files, hand_ins, canvas_numbers)


def _restore_names(files: Files, members: Files) -> None:
    """Undo `_file_names` where the student's ZIP file shows that a number is part of the name."""
    for member in members:
        short_name = REUPLOAD_SUFFIX.sub("", member)
        if short_name in files and files[short_name].name.endswith(f"_{member}"):
            files[member] = files.pop(short_name)


def _note_ignored_files(submission: Submission) -> None:
    for name in submission.files:
        ending = WORK_ENDING.search(name)
        if name.lower().endswith(ARCHIVES):
            submission.unread.append(f"{name} is an archive in an archive, and was not unpacked.")
        elif ending and ending[0] not in WORK_SUFFIXES:
            submission.unread.append(
                f"{name} counts only if its name ends with {ending[1].lower()}."
            )


def files_in(folder: Path, skipped: dict[str, str], prefix: str = "") -> Files:
    """The files in one student's folder, however deep.

    Files and folders that are left out are added to `skipped`, with `prefix` before their names.
    """
    files: Files = {}
    paths = list(folder.iterdir())
    for path in paths:  # the loop appends to this list
        name = _as_utf8(path.relative_to(folder).as_posix())
        if reason := why_skipped(path):
            skipped[prefix + name] = reason
        elif path.is_dir():
            paths += path.iterdir()
        else:
            files[name] = path
    return dict(sorted(files.items(), key=lambda entry: entry[1].parts))


def _as_utf8(name: str) -> str:
    """A name that can be written as UTF-8, even if it comes from an archive that Windows made."""
    return os.fsencode(name).decode(errors="backslashreplace")
