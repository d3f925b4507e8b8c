"""Grades each task for each student in worker processes, and keeps each outcome in a cache.

Grading a task gives a mark. If the grader works, the mark is an `Outcome`, however badly the
submission behaves. An exception or a dead worker is a failure of the grader: the mark is then
`NotGraded`, which has no points and is not cached, so the next grading tries the task again.
"""

import shutil
from collections.abc import Callable, Generator, Iterable, Sequence
from concurrent.futures import Future
from functools import cache, partial
from hashlib import file_digest, sha256
from pathlib import Path
from typing import TypeAlias

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.atomic_files import save_atomically
from raftcore._support.portable_paths import scratch_folder
from raftcore._support.progress_line import silent
from raftcore.course.classroom.common.tasks import (
    ChallengeTask,
    PartTask,
    QuestionTask,
    Settings,
    Task,
)
from raftcore.course.classroom.teacher.course_file import load_modules
from raftcore.course.classroom.teacher.uploads import Files
from raftcore.course.submissions.outcome import GraderError, Outcome, short_message
from raftcore.errors import UNREADABLE
from raftcore.workers import LocalProcesses
from raftcore.workers.waiting import first_done

LAB = Path(__file__).parents[4]
"""The folder that contains `raftcore` and `widgets`. In a source tree, it also contains `labs`."""


class NotGraded(Struct, frozen=True):
    """A task that has no points yet, which is not the same as zero.

    The student sees `why` only if it is about their own files, which could not be read.
    """

    why: str
    is_unread: bool = False


Mark: TypeAlias = Outcome | NotGraded


class GradingJob(Struct, frozen=True, eq=False):
    """One task to grade for one author. `student` is a student's id or a group's name.

    `seed` replaces the seed of the settings, unless it is None. `member_ids` are a group's.
    """

    assignment: str
    student: str
    task: Task
    files: Files
    seed: int | None = None
    member_ids: tuple[str, ...] = ()


def unless_unread(mark: Mark, unread_files: Sequence[str]) -> Mark:
    """The mark; but NotGraded if no work was found, and some file could not be read."""
    if not isinstance(mark, Outcome) or mark.grade.points or mark.counted:
        return mark
    why = " ".join([mark.unread, *unread_files]).strip()
    return NotGraded(why, is_unread=True) if why else mark


class Grader:
    """Grades jobs with the same settings. `reused` counts the outcomes that came from a cache.

    `other_caches` are those of other results. They are only read.
    """

    def __init__(
        self,
        settings: Settings,
        cache_folder: Path,
        cores: int | None,
        other_caches: Sequence[Path] = (),
    ) -> None:
        self._caches = [cache_folder, *other_caches]
        self.reused = 0
        self._settings = settings
        self._cache_folder = cache_folder
        self._cores = cores
        self._common_inputs = (
            settings.replays,
            bool(settings.sandbox.bwrap),  # whether submissions run in a bubblewrap sandbox
            _digests({str(module): module for module in settings.modules}),
            lab_digest(),
        )

    def grade(
        self, jobs: Iterable[GradingJob], on_wait: Callable[[GradingJob], object] = silent
    ) -> Generator[tuple[GradingJob, Mark]]:
        """Yield the mark for each job as soon as it is ready.

        While none is, `on_wait` is called now and then with the job that has run longest.
        """
        with scratch_folder("raft-grading-") as scratch:
            workers = LocalProcesses(self._cores)
            jobs_by_future: dict[Future[Outcome], GradingJob] = {}
            try:
                for job in jobs:
                    try:
                        cache_file = self._cache_folder / f"{self._key(job)}.json"
                    except OSError as error:
                        yield job, NotGraded(str(error))
                        continue
                    cached = (_load_outcome(folder / cache_file.name) for folder in self._caches)
                    if outcome := next(filter(None, cached), None):
                        self.reused += 1
                        yield job, outcome
                    else:
                        future = workers.submit(
                            _grade_and_cache, job, self._settings_for(job), cache_file, scratch
                        )
                        jobs_by_future[future] = job
                while jobs_by_future:
                    oldest_job = next(iter(jobs_by_future.values()))
                    for future in first_done(jobs_by_future, partial(on_wait, oldest_job)):
                        yield jobs_by_future.pop(future), _mark_of(future)
            finally:
                workers.shutdown(cancel_futures=True)

    def _key(self, job: GradingJob) -> str:
        """A key that changes whenever anything that the outcome depends on changes."""
        seed = self._settings_for(job).seed if isinstance(job.task, PartTask) else None
        ids = job.student, *job.member_ids
        inputs = (self._common_inputs, seed, ids, job.task, _digests(job.files))
        return sha256(repr(inputs).encode()).hexdigest()

    def _settings_for(self, job: GradingJob) -> Settings:
        return self._settings if job.seed is None else replace(self._settings, seed=job.seed)


def _mark_of(future: Future[Outcome]) -> Mark:
    error = future.exception()
    if error:
        return NotGraded(short_message(f"{type(error).__name__}: {error}"))
    return future.result()


def _load_outcome(cache_file: Path) -> Outcome | None:
    try:
        return msgspec.json.decode(cache_file.read_bytes(), type=Outcome)
    except (FileNotFoundError, *UNREADABLE):
        return None


def _digests(files: Files) -> list[tuple[str, str]]:
    return [(name, _digest(file)) for name, file in sorted(files.items())]


def _digest(path: Path) -> str:
    with path.open("rb") as file:
        return file_digest(file, "sha256").hexdigest()


@cache
def lab_digest() -> str:
    """A hash of the lab's own code, so that cached outcomes expire when the grader changes."""
    source_files = {
        file.relative_to(LAB).as_posix(): file
        for package in ("raftcore", "widgets", "labs/project")
        for file in (LAB / package).rglob("*")
        if file.suffix in (".py", ".go", ".js", ".css", ".json")
    }
    return sha256(repr(_digests(source_files)).encode()).hexdigest()


# ---- in a worker process


def _grade_and_cache(
    job: GradingJob, settings: Settings, cache_file: Path, scratch: Path
) -> Outcome:
    """Grade, and save the outcome at once, so that an interrupt loses no finished work."""
    load_modules(settings.modules)
    with scratch_folder("job-", scratch) as folder:
        files = _copy_files(job.files, folder)
        # A member who types their own id gets their own questions and challenges, which count too.
        is_personal = isinstance(job.task, QuestionTask | ChallengeTask)
        ids = job.student, *(job.member_ids if is_personal else ())
        outcomes = [job.task.grade(name, files, settings) for name in ids]
        outcome = max(outcomes, key=lambda it: (it.grade.points, bool(it.counted)))
    check_criteria(job.task, outcome)
    outcome = outcome.with_short_messages()
    encoded = msgspec.json.encode(outcome)
    save_atomically(cache_file, lambda path: path.write_bytes(encoded))
    return outcome


def _copy_files(files: Files, folder: Path) -> tuple[Path, ...]:
    """Copy the files into a folder under their original names, by which they import each other."""
    for name, file in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, folder / name)
    return tuple(folder / name for name in files)


def check_criteria(task: Task, outcome: Outcome) -> None:
    """Raise GraderError unless the outcome has the task's criteria, with points in their range.

    Each criterion is a column of the class's table, so all outcomes of a task must agree on them.
    """
    criteria = outcome.grade.criteria
    columns = [(criterion.name, criterion.max_points) for criterion in criteria]
    expected_columns = [
        (criterion.name, criterion.max_points) for criterion in task.no_points("").criteria
    ]
    are_in_range = all(0 <= criterion.points <= criterion.max_points for criterion in criteria)
    if columns != expected_columns or not are_in_range:
        raise GraderError(f"the points do not fit the criteria of {task.title}")
