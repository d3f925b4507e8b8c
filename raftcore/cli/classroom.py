"""The commands `handout`, `grade` and `assignment` of `raft-lab`.

`grade` splits the work into jobs: one task, such as an exercise, of one student or team. The result
of a job is a "mark": either an Outcome with points, or NotGraded with the reason.
"""

import argparse
import json
import sys
from contextlib import closing
from pathlib import Path
from zipfile import is_zipfile

from msgspec.structs import replace

from raftcore._support.atomic_files import save_atomically
from raftcore._support.portable_paths import scratch_folder
from raftcore._support.printable import printable
from raftcore._support.progress_line import ProgressLine
from raftcore.arguments.file_sizes import check_file_size
from raftcore.cli.subcommands import Subcommands
from raftcore.course.classroom.common.archives import Unpacker, UnreadableArchive
from raftcore.course.classroom.common.assignment import Assignment, check_assignment
from raftcore.course.classroom.common.tasks import PartTask, Settings
from raftcore.course.classroom.teacher.assignment_notebooks import NOTEBOOKS
from raftcore.course.classroom.teacher.class_grading import (
    Grader,
    GradingJob,
    Mark,
    NotGraded,
    unless_unread,
)
from raftcore.course.classroom.teacher.course_file import Course, load_course
from raftcore.course.classroom.teacher.formats import FORMATS, joined
from raftcore.course.classroom.teacher.gradebook import NOT_GRADED, Gradebook
from raftcore.course.classroom.teacher.handout import write_handout
from raftcore.course.classroom.teacher.places import Places, find_places
from raftcore.course.classroom.teacher.published import (
    DEFAULT_SEED_OF_1_X,
    changed_points,
    default_folder,
    earlier_results,
    earlier_seeds,
    has_unrecorded_seed,
)
from raftcore.course.classroom.teacher.released_files import notebook_bytes
from raftcore.course.classroom.teacher.results import TEACHER_PAGE, make_cache, write_results
from raftcore.course.classroom.teacher.teacher_notes import teacher_notes
from raftcore.course.classroom.teacher.uploads import (
    CACHE,
    check_layout,
    collect,
    read_uploads,
    students_in,
    upload_at,
)
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.project import PARTS
from raftcore.course.submissions.outcome import Outcome
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.errors import ConfigError


def add_commands(commands: Subcommands) -> None:
    """Add `handout`, `grade` and `assignment` to the parser."""
    _describe_handout(commands.add_parser("handout"))
    _describe_grade(commands.add_parser("grade"))
    _describe_assignment(commands.add_parser("assignment"))


def _describe_handout(command: argparse.ArgumentParser) -> None:
    command.set_defaults(run=handout)
    add = command.add_argument
    add("course", type=Path, help="the course file, such as course.toml")
    add("--assignment", metavar="NAME", help="only this assignment")
    add(
        "--output",
        type=Path,
        default=Path("handout"),
        metavar="FOLDER",
        help="a new folder (handout)",
    )


def _describe_grade(command: argparse.ArgumentParser) -> None:
    command.set_defaults(run=grade)
    add = command.add_argument
    work_options = command.add_mutually_exclusive_group(required=True)
    add("submissions", type=Path, help="a platform's download, or a folder of submissions")
    work_options.add_argument(
        "--course", type=Path, metavar="FILE", help="grade what this course assigns"
    )
    work_options.add_argument(
        "--exercise", choices=EXERCISES, help="grade one exercise, without a course"
    )
    work_options.add_argument(
        "--project",
        nargs="*",
        metavar="PART",
        help=f"grade these parts of the project, without a course ({', '.join(PARTS)})",
    )
    add("--assignment", metavar="NAME", help="only this assignment of the course")
    add(
        "--output",
        type=Path,
        metavar="FOLDER",
        help="the folder for the results (grades, or grades-NAME)",
    )
    add(
        "--seed",
        type=int,
        help="selects the project's runs, and not the exercises' (the course's, or a private one)",
    )
    add("--cores", type=int, metavar="N", help="how many submissions to grade at once (all cores)")
    add("--no-replays", action="store_true", help="skip the replays of mistakes, which is faster")
    add(
        "--no-isolation",
        action="store_true",
        help="continue if bubblewrap does not work here; submissions can then do anything you can",
    )
    add(
        "--one",
        choices=FORMATS,
        help="grade the folder or file of a single student, and print the result for this system",
    )


def _describe_assignment(command: argparse.ArgumentParser) -> None:
    command.set_defaults(run=write_assignment)
    add = command.add_argument
    add("notebook", type=Path, help="the notebook of an exercise, or of a part of the project")
    add("--for", dest="system", choices=NOTEBOOKS, required=True, help="the system that grades it")
    add("--output", type=Path, required=True, metavar="NOTEBOOK", help="a new notebook")


def handout(args: argparse.Namespace) -> int:
    """Write the handout. Raises ConfigError, FileError and OSError."""
    notes = write_handout(load_course(args.course), args.output, args.assignment)
    sys.stdout.writelines(f"{printable(note)}\n" for note in notes)
    sys.stdout.write(f"The handout is in {args.output}. Its README.md tells students what to do.\n")
    return 0


def write_assignment(args: argparse.Namespace) -> int:
    """Write the teacher's notebook. Returns 2 if the given one can't be graded.

    Raises ConfigError, FileError and OSError.
    """
    check_file_size(args.notebook, "a notebook", b'"cells"')
    try:
        notebook = NOTEBOOKS[args.system](json.loads(args.notebook.read_text(encoding="utf-8")))
        contents = notebook_bytes(notebook)
    except (OSError, ValueError, LookupError, ConfigError) as error:
        sys.stderr.write(f"{args.notebook}: {error}\n")
        return 2
    if args.output.is_file() and args.output.read_bytes() != contents:
        raise ConfigError(
            f"{args.output} already exists; remove it, or name another file with --output"
        )
    args.output.parent.mkdir(parents=True, exist_ok=True)
    save_atomically(args.output, lambda file: file.write_bytes(contents))
    return 0


def grade(args: argparse.Namespace) -> int:
    """Run `grade`. Returns 0, 1 if something is not graded, or 130 after an interrupt.

    Raises ConfigError, FileError, GraderError and OSError.
    """
    try:
        with scratch_folder("raft-submissions-") as scratch:
            if not args.one and _is_download(args.submissions):
                args.submissions = _unpack_download(args.submissions, scratch)
            course = load_course(args.course) if args.course else _course_from_options(args)
            if args.seed is not None:
                course = replace(course, seed=args.seed, is_seed_private=False)
            if args.one:
                return _grade_one(args, course, scratch)
            return _grade_class(args, course, scratch)
    except KeyboardInterrupt:
        sys.stderr.write("\ninterrupted; run the same command to grade the rest\n")
        return 130


def _is_download(path: Path) -> bool:
    return path.suffix.lower() == ".zip" or (path.is_file() and is_zipfile(path))


def _unpack_download(archive: Path, scratch: Path) -> Path:
    try:
        return Unpacker(scratch, megabytes=10_000, files=500_000).unpack(archive)
    except UnreadableArchive as error:
        raise ConfigError(f"{archive} can't be unpacked: {error}; download it again") from None


def _course_from_options(args: argparse.Namespace) -> Course:
    """A course for --exercise or --project. Its students are those in the submissions folder."""
    assignment = (
        Assignment(args.exercise, exercises=(args.exercise,))
        if args.exercise
        else Assignment("project", project=tuple(args.project or PARTS))
    )
    check_assignment(assignment)
    is_class = args.submissions.is_dir() and not args.one
    students = students_in(args.submissions) if is_class else ()
    course = Course(students=students, assignments=(assignment,))
    return course.with_private_seed(Path()) if args.seed is None else course


def _settings(args: argparse.Namespace, course: Course) -> Settings:
    has_code = any(assignment.exercises or assignment.project for assignment in course.assignments)
    sandbox = Sandbox.find(allow_unisolated=args.no_isolation) if has_code else Sandbox(None)
    if has_code and not sandbox.bwrap:
        sys.stderr.write("Without isolation, submissions can reach your files and the points.\n")
    replays = not (args.no_replays or args.one)
    return Settings(course.seed, tuple(map(Path, course.modules)), sandbox, replays)


def _grade_one(args: argparse.Namespace, course: Course, scratch: Path) -> int:
    """Grade one student's work, and print the result for a platform.

    If the grader fails, nothing goes to standard output: the platform would read it as points.
    """
    course = course.only(args.assignment)
    if not args.submissions.exists():
        raise ConfigError(f"{args.submissions} does not exist; name a student's folder or file")
    if any(assignment.questions or assignment.challenges for assignment in course.assignments):
        raise ConfigError(
            "questions and challenges need a student's id, which --one does not have; "
            "choose an assignment with only exercises and parts of the project"
        )
    work = read_uploads([upload_at(args.submissions)], scratch)
    sys.stderr.writelines(f"{printable(note)}\n" for note in work.unread)
    jobs = [
        GradingJob(assignment.name, "", task, work.files, course.seed_for(assignment.name, task))
        for assignment in course.assignments
        for task in assignment.tasks
    ]
    grader = Grader(_settings(args, course), scratch, args.cores)
    marks = {job: unless_unread(mark, work.unread) for job, mark in grader.grade(jobs)}
    marks_in_order = [marks[job] for job in jobs]
    grades = [mark.grade for mark in marks_in_order if isinstance(mark, Outcome)]
    if len(grades) < len(jobs):
        sys.stderr.writelines(f"{job.task.title}: {_describe_mark(marks[job])}\n" for job in jobs)
        return 1
    sys.stdout.write(FORMATS[args.one](joined(grades)))
    return 0


def _grade_class(args: argparse.Namespace, full_course: Course, scratch: Path) -> int:
    book = Gradebook(full_course.only(args.assignment))
    jobs = _find_jobs(book, find_places(args.submissions, full_course), scratch)
    if not args.course:
        [assignment] = full_course.assignments
        check_layout(book.collected[assignment.name], assignment)
    settings = _settings(args, book.course)
    name = args.assignment if args.course else full_course.assignments[0].name
    output = args.output or default_folder(name)
    cache = make_cache(output)
    earlier_folders = {
        assignment.name: earlier_results(
            assignment, output, args.submissions, is_whole_course=name is None
        )
        for assignment in book.course.assignments
    }
    jobs = _with_seeds(jobs, book, earlier_folders if args.seed is None else {})
    other_caches = [folder / CACHE for folders in earlier_folders.values() for folder in folders]
    grader = Grader(settings, cache, args.cores, list(dict.fromkeys(other_caches)))
    _enter_marks(book, grader, jobs)
    for assignment in book.course.assignments:
        folders = earlier_folders[assignment.name]
        book.notes[:0] = changed_points(book, assignment, folders, output)
    ungraded_ids = [student.id for student in full_course.students if book.total(student) is None]
    if ungraded_ids:
        book.notes.append(f"These are {NOT_GRADED}, and have no total: {', '.join(ungraded_ids)}.")
    copy_notes = write_results(book, output)
    notes = [*teacher_notes(book), *copy_notes]
    sys.stderr.writelines(f"{printable(note)}\n" for note in notes)
    sys.stdout.write(
        f"Tasks handed in: {len(jobs)}, of which {grader.reused} were already graded. Results: "
        f"{output / TEACHER_PAGE}\n"
    )
    return 1 if ungraded_ids else 0


def _with_seeds(
    jobs: list[GradingJob], book: Gradebook, earlier_folders: dict[str, list[Path]]
) -> list[GradingJob]:
    """Give each part of the project the seed of its earlier results, or else the course's."""
    assignments = {assignment.name: assignment for assignment in book.course.assignments}
    seeded_jobs = []
    for job in jobs:
        key = f"{job.assignment}: {job.task.title}"
        if isinstance(job.task, PartTask) and key not in book.seeds:
            folders = earlier_folders.get(job.assignment, [])
            seed = book.course.seed_for(job.assignment, job.task)
            old_seeds = earlier_seeds(folders)
            is_private = book.course.is_seed_private
            if is_private and has_unrecorded_seed(assignments[job.assignment], folders):
                old_seeds.setdefault(key, DEFAULT_SEED_OF_1_X)
            book.seeds[key] = old_seeds.get(key, seed)
            if book.seeds[key] != seed:
                book.notes.append(_kept_seed_note(key, seed, is_private))
        seeded_jobs.append(replace(job, seed=book.seeds.get(key)))
    return seeded_jobs


def _kept_seed_note(part: str, course_seed: int, is_private: bool) -> str:
    finding = f"{part} keeps the seed of its earlier results"
    if is_private:
        return (
            f"{finding}, which students may know. To use your private one, move those results out "
            "of this folder, and grade again."
        )
    return f"{finding}. To use your new one, grade this assignment with --seed {course_seed}."


def _enter_marks(book: Gradebook, grader: Grader, jobs: list[GradingJob]) -> None:
    progress = ProgressLine(sys.stderr)
    graded_count = 0

    def show_waiting(job: GradingJob) -> None:
        task = f"{printable(job.student)}, {job.task.title}"
        progress(f"{graded_count} of {len(jobs)} graded; working on {task}")

    with closing(grader.grade(jobs, show_waiting)) as marks:
        for job, raw_mark in marks:
            graded_count += 1
            mark = book.enter(job, raw_mark)
            progress.clear()
            sys.stdout.write(
                f"{printable(job.student)}, {job.task.title}: {_describe_mark(mark)}\n"
            )
            sys.stdout.flush()
    progress.clear()


def _find_jobs(book: Gradebook, places: Places, scratch: Path) -> list[GradingJob]:
    """List the grading jobs. Authors without a usable submission get their marks at once."""
    jobs = list[GradingJob]()
    students = book.course.students
    if places.strays:
        book.notes.append(
            f"Not graded, since no assignment has this name: {', '.join(places.strays)}. "
            "Save a download as ASSIGNMENT.zip, and one student's work in ASSIGNMENT/ID."
        )
    for assignment in book.course.assignments:
        folders = [
            place if place.is_dir() else _unpack_download(place, scratch)
            for place in places.classes[assignment.name]
        ]
        collection = collect(
            folders,
            students,
            assignment,
            scratch,
            places.classes.keys(),
            places.students[assignment.name],
        )
        book.collected[assignment.name] = collection
        book.notes.extend(f"{assignment.name}: {note}" for note in collection.notes)
        for author in dict.fromkeys(map(assignment.author, students)):
            members = (student for student in students if assignment.author(student) == author)
            member_ids = tuple(member.id for member in members if member.id != author)
            for task in assignment.tasks:
                key = assignment.name, author, task
                if author in collection.submissions:
                    files = collection.submissions[author].files
                    jobs.append(GradingJob(*key, files, member_ids=member_ids))
                elif author in collection.undecided:
                    book.marks[key] = NotGraded("It is not clear which files should count.")
                else:
                    book.marks[key] = Outcome(task.no_points("Nothing was handed in."))
    return jobs


def _describe_mark(mark: Mark) -> str:
    if isinstance(mark, NotGraded):
        return f"{NOT_GRADED} ({printable(mark.why)})"
    return f"{mark.grade.points} of {mark.grade.max_points}"
