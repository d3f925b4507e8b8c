"""Grades a student's saved files on their own computer, in a new process, as the teacher will.

The teacher's sandbox needs Linux, and a student's own code needs none.
"""

import os
import pickle
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from raftcore._support.source_lines import PACKAGE_DIR
from raftcore._support.stopwatch import Stopwatch, pause
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import BUILT_IN, EXERCISES
from raftcore.course.grading.grade import grade_solution
from raftcore.course.grading.solution import Solution
from raftcore.course.submissions.definitions import NotFound, find_definition, load_function
from raftcore.course.submissions.source_text import read_submission
from raftcore.errors import RaftLabError
from raftcore.workers import count_cores, pack

LIMIT_S = 300

TASK_FILE = "task"

COMMAND = "from raftcore.course.classroom.student.trial_grading import main; main()"


class TrialGrade(NamedTuple):
    """What the grader makes of an exercise.

    Attributes:
        points: None if the function can't be graded.
        text: The main mistake, or why it can't be graded.
        place: Where the function is, such as "line 3 of vote.py".
        imported_files: The submitted files that ran; None if the function never did.
    """

    points: int | None
    text: str
    place: str = ""
    imported_files: tuple[Path, ...] | None = None


def trial_grades(exercises: list[Exercise], files: list[Path]) -> list[TrialGrade]:
    """Grade the functions in these files, on all cores.

    Raises ConfigError if an exercise can't be sent to another process.
    """
    trials = list[_Trial]()
    with ExitStack() as cleanup:
        for exercise in exercises:
            _wait(trials, most_running=count_cores(None) - 1)
            folder = TemporaryDirectory(prefix="raft-trial-", ignore_cleanup_errors=True)
            trials.append(_Trial(exercise, files, Path(cleanup.enter_context(folder))))
            cleanup.callback(trials[-1].stop)
        _wait(trials, most_running=0)
        return [trial.grade() for trial in trials]


def _wait(trials: list[_Trial], most_running: int) -> None:
    """Poll, since on Windows an interrupt does not end a wait for a process or a thread."""
    while True:
        for trial in trials:
            trial.stop_if_late()
        if sum(trial.is_running for trial in trials) <= most_running:
            return
        pause(0.01)


class _Trial:
    """A process that runs `main` in an empty folder."""

    def __init__(self, exercise: Exercise, files: list[Path], folder: Path) -> None:
        self._result_file = folder / "result"
        self._error_file = folder / "errors"
        self._is_late = False
        self._watch = Stopwatch()
        # The new process does not know a teacher's own exercise.
        task = exercise.number if exercise in BUILT_IN else exercise
        (folder / TASK_FILE).write_bytes(pack((task, files, self._result_file)))
        with self._error_file.open("wb") as errors:
            self._process = subprocess.Popen(  # noqa: S603  our own Python
                [sys.executable, "-P", "-Xutf8", "-c", COMMAND],
                cwd=folder,
                env=os.environ | {"PYTHONPATH": str(Path(PACKAGE_DIR).parent)},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=errors,
            )

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    def stop_if_late(self) -> None:
        if self._watch.seconds > LIMIT_S and self.is_running:
            self._is_late = True
            self.stop()

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def grade(self) -> TrialGrade:
        """The result of a process that has ended."""
        if self._is_late:
            return TrialGrade(None, f"Your code did not finish within {LIMIT_S} s.")
        if not self._result_file.exists():
            errors = self._error_file.read_text("utf-8", errors="replace")
            last_line = errors.strip().rpartition("\n")[2]
            return TrialGrade(None, f"Python ended while it ran your code. {last_line}".strip())
        grade: TrialGrade = pickle.loads(self._result_file.read_bytes())  # noqa: S301  our child's
        return grade


def main() -> None:
    """The new process."""
    task, files, result_file = pickle.loads(Path(TASK_FILE).read_bytes())  # noqa: S301  from our parent
    exercise = EXERCISES[task] if isinstance(task, str) else task
    # The sandbox has no packages but those that are imported by now.
    sys.path[:] = [folder for folder in sys.path if not any(Path(folder).glob("*.dist-info"))]
    try:
        definition = find_definition(read_submission(files), exercise)
        report = grade_solution(exercise, Solution(exercise, load_function(definition, exercise)))
    except (NotFound, RaftLabError) as error:
        grade = TrialGrade(None, str(error))
    else:
        grade = TrialGrade(
            report.points,
            report.first_difference,
            definition.statement.place,
            tuple(definition.modules.imported_files),
        )
    result_file.write_bytes(pickle.dumps(grade))
