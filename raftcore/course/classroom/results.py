"""Writes the folder of results. Each grading rewrites everything in it except the cache."""

from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.atomic_files import save_together
from raftcore._support.printable import printable
from raftcore._support.spreadsheet import rows_as_csv
from raftcore.course.classroom.archives import zip_bytes
from raftcore.course.classroom.course_file import Assignment, Student
from raftcore.course.classroom.gradebook import Gradebook
from raftcore.course.classroom.pages import FEEDBACK, replay_name, slug, student_page, teacher_page
from raftcore.course.classroom.uploads import CACHE
from raftcore.course.submissions.outcome import Outcome
from raftcore.vocabulary.errors import ConfigError

SOURCES = "sources"
UPLOAD = "upload.csv"
TEACHER_PAGE = "grades.html"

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


def write_results(book: Gradebook, folder: Path) -> None:
    """Replace the tables, the pages and the sources, or none of them. Raises OSError."""
    archives = [file.name for file in folder.glob(f"{FEEDBACK}-*.zip")]
    save_together(folder, _result_files(book), obsolete=[FEEDBACK, SOURCES, UPLOAD, *archives])


def _result_files(book: Gradebook) -> Iterator[tuple[str, bytes]]:
    for assignment in book.course.assignments:
        yield f"{FEEDBACK}-{assignment.name}.zip", zip_bytes(_feedback_pages(book, assignment))
    if book.course.roster:
        yield UPLOAD, rows_as_csv(book.upload_table())
    yield "totals.csv", rows_as_csv(book.totals_table())
    yield "grades.csv", rows_as_csv(book.criteria_table())
    yield TEACHER_PAGE, teacher_page(book).encode()
    for student in book.course.students:
        yield from _student_files(book, student)


def _feedback_pages(book: Gradebook, assignment: Assignment) -> Iterator[tuple[str, bytes]]:
    """A page for each submission, with a name by which the platform recognises its sender."""
    assignment_book = replace(book, course=book.course.only(assignment.name))
    students = {student.id: student for student in book.course.students}
    for name, author in book.collected[assignment.name].feedback.items():
        page = student_page(
            assignment_book, students.get(author, Student(author)), is_one_file=True
        )
        yield name, page.encode()


def _student_files(book: Gradebook, student: Student) -> Iterator[tuple[str, bytes]]:
    """A student's page and replays, and their source code for the teacher's plagiarism checker."""
    student_folder = f"{FEEDBACK}/{student.id}"
    yield f"{student_folder}/index.html", student_page(book, student).encode()
    for assignment, task, mark in book.marks_of(student):
        if not isinstance(mark, Outcome):
            continue
        if mark.replay:
            yield f"{student_folder}/{replay_name(assignment, task)}", mark.replay
        stems = set[str]()
        for number, (name, text) in enumerate(mark.sources.items()):
            # JPlag and MOSS compare one language at a time, and choose files by their extension
            language, suffix = ("go", ".go") if name.endswith(".go") else ("python", ".py")
            source_folder = f"{SOURCES}/{assignment.name}/{slug(task.title)}/{language}"
            stem = printable(name).replace("/", ".").removesuffix(suffix)[-MAX_STEM:]
            while stem in stems:  # shortening may have made two names equal
                stem += f"-{number}"
            stems.add(stem)
            yield f"{source_folder}/{assignment.author(student)}/{stem}{suffix}", text.encode()
