"""Grades one student's exercise. The function runs in a sandbox, and this process judges it."""

from collections.abc import Collection
from contextlib import closing, suppress
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.portable_paths import scratch_folder
from raftcore.cluster.api.viewers import viewer
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.grade import OTHER_CALL, grade_solution, no_points
from raftcore.course.grading.report import Report
from raftcore.course.grading.solution import Ungradable
from raftcore.course.submissions.definitions import Definition, NotFound, find_definition
from raftcore.course.submissions.exercise_proxy import Connection, SandboxedSolution
from raftcore.course.submissions.exercise_sources import counted, line_numbers, remarks, sources
from raftcore.course.submissions.outcome import GraderError, Outcome
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.course.submissions.sandbox_process import SandboxGroup
from raftcore.course.submissions.source_text import SourceCell, read_submission
from raftcore.errors import ControlError, RuleError
from raftcore.user_code.common.timeout import limited

MAX_BYTES = 20_000_000
"""The maximum total size of notebooks and Python files, which are parsed outside the sandbox."""

READ_S = 30.0
"""The limit on processor time for finding the function, which is quadratic in the statements."""


def grade_exercise(
    files: tuple[Path, ...],
    exercise: Exercise,
    sandbox: Sandbox,
    *,
    replay: bool,
    teachers_files: Collection[Path] = (),
) -> Outcome:
    """The points that `grade` gives the function in these files. Raises GraderError.

    With `replay`, the outcome includes a page that plays the main mistake. The `teachers_files` are
    those among `files` that are not the student's work, and can only be imported.
    """
    code_files = [file for file in files if file.suffix in (".py", ".ipynb")]
    if sum(file.stat().st_size for file in code_files) > MAX_BYTES:
        why = f"The notebooks and Python files are larger than {MAX_BYTES // 10**6} MB."
        return Outcome(no_points(exercise, why), unread=why)
    cells = list[SourceCell]()
    definition: Definition
    outcome: Outcome
    try:
        cells = limited(read_submission, READ_S, "Reading the submission")(code_files)
        cells = [replace(cell, is_teachers=cell.file in teachers_files) for cell in cells]
        definition, outcome = limited(_find, READ_S, "Finding the function")(cells, exercise)
    except NotFound as error:
        cell = error.broken_cell
        listings = {cell.place: cell.text.encode(errors="replace").decode()} if cell else {}
        unread = " ".join(f"{cell.error}." for cell in cells if cell.is_unreadable)
        return Outcome(no_points(exercise, str(error)), sources=listings, unread=unread)
    except RecursionError:
        return Outcome(no_points(exercise, "The code is nested too deeply."))
    except RuleError as error:
        raise GraderError(str(error)) from None
    sandboxes = SandboxGroup(sandbox)
    with closing(Connection(sandbox, sandboxes)) as connection:
        try:
            solution = SandboxedSolution(exercise, cells, definition.statement, connection)
        except Ungradable as error:
            report = None
            why = str(error)
        else:
            report = grade_solution(exercise, solution)
            # If the sandbox stopped answering, the report blames all later calls unfairly. So the
            # reason why it stopped is shown instead.
            why = connection.broken
        if sandboxes.failure:
            raise GraderError(sandboxes.failure)
        if why or report is None:
            grade = no_points(exercise, f"{why[:1].upper()}{why[1:]}.")
            outcome = replace(outcome, grade=grade, is_refused=True)
        else:
            outcome = replace(outcome, grade=report.grade)
            if replay and report.points < report.max_points:
                outcome = _with_replay(outcome, report, connection)
    return outcome.with_rivals_flagged() if definition.rivals else outcome


def _find(cells: list[SourceCell], exercise: Exercise) -> tuple[Definition, Outcome]:
    """Return the definition, and an Outcome that describes it and has no points yet."""
    definition = find_definition(cells, exercise)
    outcome = Outcome(
        no_points(exercise, ""),
        counted(definition),
        sources(definition, exercise),
        remarks(definition, exercise),
        line_numbers=line_numbers(definition, exercise),
    )
    return definition, outcome


def _with_replay(outcome: Outcome, report: Report, connection: Connection) -> Outcome:
    """Add a page that plays the mistake which the report describes.

    There is none if no run has that mistake, if the sandbox has stopped answering, or if the
    widgets are not installed.
    """
    with scratch_folder("raft-replay-") as folder, suppress(ControlError, RuleError):
        if report.counterexample is None or OTHER_CALL in (note := report.notice()):
            return outcome
        page = folder / "replay.html"
        # `report.to_html` would print the note among the teacher's lines.
        viewer("html")(report.counterexample.cluster(), page)
        if not connection.broken:
            return replace(outcome, replay=page.read_bytes(), replay_note=note.strip())
    return outcome
