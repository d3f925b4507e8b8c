"""Grades one submission in a process of its own, which leaves a file with the points and a replay
of what went wrong.
"""

import os
import signal
import sys
from collections.abc import Iterator
from contextlib import suppress
from multiprocessing import connection, get_context
from multiprocessing.process import BaseProcess
from pathlib import Path
from tempfile import mkdtemp
from threading import enumerate as running_threads
from threading import main_thread

import msgspec
from msgspec import Struct

from raftcore._support.stopwatch import Stopwatch
from raftcore.cluster.viewers import viewer
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import grade, no_points
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.grading.report import Grade
from raftcore.course.submissions.definitions import NotFound, find_function
from raftcore.course.submissions.isolation import PROCESSOR_S, isolate, limit_resources
from raftcore.course.submissions.scratch_folder import SCRATCH, remove_folder, work_in
from raftcore.course.submissions.source_text import read_submission
from raftcore.vocabulary.errors import UNREADABLE, ConfigError, ControlError, RuleError
from raftcore.vocabulary.keywords import shortened

GRADE, REPLAY = "grade.json", "replay.html"
"""The files that a process leaves."""

REAL_TIME_S = 5.0 * PROCESSOR_S
"""A process that sleeps uses no processor time, so real time is limited too."""

FORK = sys.platform == "linux"
"""Elsewhere each process starts from nothing, which takes some seconds more."""


class Task(Struct, frozen=True):
    """What one process does.

    files: of the submission. replays: whether to make one for a function that is wrong.
    """

    student: str
    files: tuple[Path, ...]
    exercise: str
    seed: int
    replays: bool


class Outcome(Struct, frozen=True):
    """The points of a student, and the replay as HTML, or an empty text."""

    student: str
    grade: Grade
    replay: bytes = b""


def prepare(exercise: Exercise, seed: int, *, replays: bool) -> None:
    """Load what every process needs, so that forked ones have it already."""
    if FORK:
        recorded_calls(exercise, seed)
        if replays:
            with suppress(ControlError):  # only raftcore is installed
                viewer("html")


def grade_all(tasks: list[Task], cores: int) -> Iterator[Outcome]:
    """Run so many processes at a time, and yield each result when it is there."""
    waiting, running = list(reversed(tasks)), list[GradingProcess]()
    try:
        while waiting or running:
            while waiting and len(running) < cores:
                running.append(GradingProcess(waiting.pop()))
            connection.wait([it.process.sentinel for it in running], timeout=1)
            for finished in [it for it in running if it.has_ended()]:
                running.remove(finished)
                yield finished.outcome()
    finally:
        for process in running:
            process.end()


class GradingProcess:
    """A running process, and the folder in which it may write."""

    def __init__(self, task: Task) -> None:
        for thread in running_threads():
            if FORK and thread is not main_thread():
                # the watchdog of earlier calls, which ends by itself; a fork would not have it
                thread.join()
        self._task = task
        self._folder = Path(mkdtemp(prefix="raft-grading-"))
        self._watch = Stopwatch()
        start = get_context("fork").Process if FORK else get_context("spawn").Process
        self.process: BaseProcess = start(target=_work, args=(task, self._folder))
        self.process.start()

    def has_ended(self) -> bool:
        """Whether it has ended, by itself or because its time is over."""
        if self._watch.seconds > REAL_TIME_S:
            self.process.kill()
            self.process.join()
        return not self.process.is_alive()

    def outcome(self) -> Outcome:
        """What it left, or no points where it left nothing."""
        try:
            points = msgspec.json.decode((self._folder / GRADE).read_bytes(), type=Grade)
            replay = (
                (self._folder / REPLAY).read_bytes() if (self._folder / REPLAY).is_file() else b""
            )
        except (OSError, *UNREADABLE):
            return Outcome(
                self._task.student, no_points(EXERCISES[self._task.exercise], self._why_nothing())
            )
        else:
            return Outcome(self._task.student, points, replay)
        finally:
            self.end()

    def _why_nothing(self) -> str:
        code = self.process.exitcode or 0
        if self._watch.seconds > REAL_TIME_S or code == -getattr(signal, "SIGXCPU", 0):
            return f"The submission did not end within {PROCESSOR_S} s of processor time."
        return f"The submission ended the process that graded it (exit code {code})."

    def end(self) -> None:
        """End it, and remove its folder."""
        self.process.kill()
        self.process.join()
        remove_folder(self._folder)


def _work(task: Task, folder: Path) -> None:
    """The new process."""
    if FORK:
        nothing = os.open(os.devnull, os.O_RDWR)
        for stream in (0, 1, 2):
            os.dup2(nothing, stream)
    limit_resources()
    cells = read_submission(task.files)
    os.environ.clear()  # it may hold passwords
    scratch = folder / SCRATCH
    scratch.mkdir()
    work_in(scratch)
    isolate(folder, scratch)
    exercise = EXERCISES[task.exercise]
    try:
        function = find_function(cells, exercise)
        report = grade(task.seed, **{exercise.rule: function})
    except Exception as error:  # noqa: BLE001
        # whatever a submission causes, the teacher reads it in the table
        why = (
            str(error)
            if isinstance(error, NotFound | ConfigError)
            else f"it can't be graded: {type(error).__name__} {shortened(error)}"
        )
        (folder / GRADE).write_bytes(
            msgspec.json.encode(no_points(exercise, why[:1].upper() + why[1:]))
        )
        return
    (folder / GRADE).write_bytes(msgspec.json.encode(report.grade))
    if task.replays and report.points < report.max_points:
        with suppress(ControlError, RuleError, MemoryError):  # no run shows the mistake
            report.to_html(folder / REPLAY)
