"""Grades one student's exercise. The function runs in a sandbox, and this process judges it."""

from contextlib import closing, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec.structs import replace

from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.grade import grade_solution, no_points
from raftcore.course.grading.report import Report
from raftcore.course.grading.solution import Ungradable
from raftcore.course.submissions.definitions import Definition, NotFound, find_definition
from raftcore.course.submissions.exercise_proxy import Connection, SandboxedSolution
from raftcore.course.submissions.exercise_sources import counted, remarks, sources
from raftcore.course.submissions.outcome import GraderError, Outcome
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.course.submissions.sandbox_process import SandboxGroup
from raftcore.course.submissions.source_text import SourceCell, read_submission
from raftcore.user_code.timeout import limited
from raftcore.vocabulary.errors import ControlError, RuleError

MAX_BYTES = 20_000_000
"""The total size of all notebooks and Python files. They are parsed outside the sandbox."""

READ_S = 30.0
"""Processor time to find the function. It grows with the square of the number of statements."""


def grade_exercise(
    files: tuple[Path, ...], exercise: Exercise, sandbox: Sandbox, *, replay: bool
) -> Outcome:
    """The points that `grade` gives the function in these files. Raises GraderError.

    replay: whether to make a page that plays the first mistake.
    """
    code = [file for file in files if file.suffix in (".py", ".ipynb")]
    if sum(file.stat().st_size for file in code) > MAX_BYTES:
        why = f"The notebooks and Python files are larger than {MAX_BYTES // 10**6} MB."
        return Outcome(no_points(exercise, why))
    try:
        cells, found, about = limited(_read, READ_S, "Reading the submission")(code, exercise)
    except NotFound as error:
        return Outcome(no_points(exercise, str(error)))
    except RecursionError:
        return Outcome(no_points(exercise, "The code is nested too deeply."))
    except RuleError as error:
        raise GraderError(str(error)) from None
    attempt = SandboxGroup(sandbox.limits.processor_s)
    with closing(Connection(sandbox, attempt)) as connection:
        try:
            solution = SandboxedSolution(exercise, cells, found.statement, connection)
        except Ungradable as error:
            report, why = None, str(error)
        else:
            report = grade_solution(exercise, solution)
            why = connection.broken  # the calls after that have failed for no reason of their own
        if attempt.failure:
            raise GraderError(attempt.failure)
        if why or report is None:
            grade = no_points(exercise, f"{why[:1].upper()}{why[1:]}.")
            outcome = replace(Outcome(grade, *about), is_refused=True)
        else:
            outcome = Outcome(report.grade, *about)
            if replay and report.points < report.max_points:
                outcome = replace(outcome, replay=_page(report, connection))
    return outcome.with_rivals_flagged() if found.rivals else outcome


def _read(
    code: list[Path], exercise: Exercise
) -> tuple[list[SourceCell], Definition, tuple[str, dict[str, str], tuple[str, ...]]]:
    cells = read_submission(code)
    found = find_definition(cells, exercise)
    return cells, found, (counted(found), sources(found, exercise), remarks(found, exercise))


def _page(report: Report, connection: Connection) -> bytes:
    """The replay as HTML; empty without a counterexample, a live sandbox or the widgets."""
    with TemporaryDirectory() as folder, suppress(ControlError, RuleError):
        page = Path(folder, "replay.html")
        report.to_html(page)
        return b"" if connection.broken else page.read_bytes()
    return b""
