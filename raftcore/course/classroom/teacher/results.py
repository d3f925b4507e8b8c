"""Writes the folder of results. A grading replaces and removes only files that it has written."""

from collections.abc import Iterator
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

import msgspec
from msgspec.structs import replace

from raftcore._support.atomic_files import save_together
from raftcore._support.portable_paths import in_order, portable_name
from raftcore._support.printable import printable
from raftcore._support.spreadsheet import rows_as_csv
from raftcore.course.classroom.common.archives import zip_bytes
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.homework import slug
from raftcore.course.classroom.teacher.gradebook import Gradebook
from raftcore.course.classroom.teacher.pages import (
    FEEDBACK,
    replay_name,
    student_page,
    teacher_page,
)
from raftcore.course.classroom.teacher.roster_file import folder_name
from raftcore.course.classroom.teacher.uploads import CACHE, EXCHANGE_FILES
from raftcore.course.submissions.outcome import Outcome
from raftcore.errors import UNREADABLE, ConfigError

SOURCES = "sources"
UPLOAD = "upload.csv"
TOTALS = "totals.csv"
TEACHER_PAGE = "grades.html"

SEEDS = f"{CACHE}/seeds.json"
"""The record of `Gradebook.seeds`."""

WRITTEN = f"{CACHE}/written.json"
"""The record of the files that the latest grading has written, with a hash of each."""


MAX_STEM = 60
"""The maximum length of a source file's name, in characters, without its suffix.

File systems allow 255 bytes for a name, and a character takes up to four bytes.
"""


def make_cache(folder: Path) -> Path:
    """Create the results folder, and return its cache folder. Raises ConfigError and OSError."""
    if folder.is_dir() and any(folder.iterdir()) and not (folder / CACHE).is_dir():
        raise ConfigError(
            f"{folder} contains other files, which the results could replace; name a new folder "
            "with --output"
        )
    (folder / CACHE).mkdir(parents=True, exist_ok=True)
    return folder / CACHE


def read_record[Value](file: Path, kind: type[Value]) -> dict[str, Value]:
    """SEEDS or WRITTEN, or {} if the results have none. Raises ConfigError and OSError."""
    if not file.exists():
        return {}
    try:
        return msgspec.json.decode(file.read_bytes(), type=dict[str, kind])  # type: ignore[valid-type]
    except UNREADABLE as error:
        raise ConfigError(f"{file} is damaged ({error}); restore it, or delete it") from None


def write_results(book: Gradebook, folder: Path) -> list[str]:
    """Replace the tables, the pages and the sources, or none of them.

    Returns a note on each copy that keeps what the teacher may have edited. Raises ConfigError if
    one of the teacher's own files is in the way, and OSError.
    """
    files = dict(_result_files(book))
    old_digests = read_record(folder / WRITTEN, str)
    for name in files.keys() - old_digests.keys():
        # Without a record, files with the names of results are taken for results.
        if old_digests and (folder / name).is_file():
            raise ConfigError(
                f"{folder / name} is not from the grader, and a result would replace it; rename "
                "it, and run the command again"
            )
    copies = dict(_edited_results(folder, old_digests))
    notes = [f"Your edited file is kept as {folder / name}." for name in copies]
    unrecorded_names = [] if old_digests else [name for name in files if (folder / name).is_file()]
    if unrecorded_names:  # Nothing tells which of them the teacher has edited.
        archive = zip_bytes((name, (folder / name).read_bytes()) for name in unrecorded_names)
        archive_name = f"earlier-results-{_digest(archive)[:8]}.zip"
        copies[archive_name] = archive
        notes.append(f"The results that were replaced are kept in {folder / archive_name}.")
    obsolete = [name for name in old_digests if name not in files and (folder / name).is_file()]
    records = {
        WRITTEN: msgspec.json.encode({name: _digest(files[name]) for name in files}),
        SEEDS: msgspec.json.encode(read_record(folder / SEEDS, int) | book.seeds),
    }
    save_together(folder, (copies | files | records).items(), obsolete)
    for name in obsolete:
        for parent in Path(name).parents[:-1]:
            with suppress(OSError):  # it is not empty
                (folder / parent).rmdir()
    return notes


def _edited_results(folder: Path, digests: dict[str, str]) -> Iterator[tuple[str, bytes]]:
    """A new name, and the contents, for each result that differs from what was written."""
    for name, old_digest in digests.items():
        if (folder / name).is_file():
            contents = (folder / name).read_bytes()
            digest = _digest(contents)
            if digest != old_digest:
                path = Path(name)
                yield path.with_stem(f"{path.stem}-edited-{digest[:8]}").as_posix(), contents


def _digest(contents: bytes) -> str:
    return sha256(contents.rstrip()).hexdigest()  # an editor may add a final line break


def _result_files(book: Gradebook) -> Iterator[tuple[str, bytes]]:
    for assignment in book.course.assignments:
        yield f"{FEEDBACK}-{assignment.name}.zip", zip_bytes(_feedback_pages(book, assignment))
        yield from _exchange_feedback(book, assignment)
    if book.course.roster:
        yield UPLOAD, rows_as_csv(book.upload_table())
    yield TOTALS, rows_as_csv(book.totals_table())
    yield "grades.csv", rows_as_csv(book.criteria_table())
    yield TEACHER_PAGE, teacher_page(book).encode()
    for student in book.course.students:
        yield from _student_files(book, student)


def _feedback_pages(book: Gradebook, assignment: Assignment) -> Iterator[tuple[str, bytes]]:
    """A page for each submission, with a name by which the platform recognises its sender."""
    for name, author in book.collected[assignment.name].feedback.items():
        yield name, _assignment_page(book, assignment, author)


def _exchange_feedback(book: Gradebook, assignment: Assignment) -> Iterator[tuple[str, bytes]]:
    """The folders that `nbgrader release_feedback` reads.

    `nbgrader fetch_feedback` asks for a page for each notebook, so the page gets all their names.
    """
    for submitted, author in book.collected[assignment.name].exchange.items():
        folder = f"{FEEDBACK}/{submitted.parent.name}/{submitted.name}"
        for name in EXCHANGE_FILES:
            if not (submitted / name).is_symlink():
                yield f"{folder}/{name}", (submitted / name).read_bytes()
        page = _assignment_page(book, assignment, author)
        for notebook in in_order(submitted.glob("[!.]*.ipynb")):
            yield f"{folder}/{notebook.stem}.html", page


def _assignment_page(book: Gradebook, assignment: Assignment, author: str) -> bytes:
    assignment_book = replace(book, course=book.course.only(assignment.name))
    students = (student for student in book.course.students if student.id == author)
    return student_page(assignment_book, next(students, Student(author))).encode()


def _student_files(book: Gradebook, student: Student) -> Iterator[tuple[str, bytes]]:
    """A student's page, and the replays and the source code that the teacher's page refers to."""
    student_folder = f"{FEEDBACK}/{folder_name(student.id)}"
    yield f"{student_folder}/index.html", student_page(book, student).encode()
    for assignment, task, mark in book.marks_of(student):
        if not isinstance(mark, Outcome):
            continue
        if mark.replay:
            yield f"{student_folder}/{replay_name(assignment, task)}", mark.replay
        task_folder = f"{SOURCES}/{portable_name(assignment.name)}/{slug(task.title)}"
        stems = set[str]()
        for number, (name, text) in enumerate(mark.sources.items()):
            # JPlag and MOSS compare one language at a time, and choose files by their extension
            language, suffix = ("go", ".go") if name.endswith(".go") else ("python", ".py")
            source_folder = f"{task_folder}/{language}"
            stem = printable(name).replace("/", ".").removesuffix(suffix)[-MAX_STEM:]
            stem = portable_name(f"{stem}{suffix}").removesuffix(suffix)
            while stem.casefold() in stems:  # as after shortening, or on Windows and macOS
                stem += f"-{number}"
            stems.add(stem.casefold())
            author_folder = folder_name(assignment.author(student))
            yield f"{source_folder}/{author_folder}/{stem}{suffix}", text.encode()
