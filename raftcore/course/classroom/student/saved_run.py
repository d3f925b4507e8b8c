"""Keeps a student's best run of a challenge in the folder of their notebook.

The file that is handed in is replaced only by a run of the same situation that earns more points,
or if it earns none. Anything else under its name, such as a run with another id or a damaged file,
is renamed first. A renamed solution gets the name back when its id is used again.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from threading import RLock

from msgspec import Struct

from raftcore._support.file_lock import locked
from raftcore._support.held_files import patiently
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import new_handle, simulation_of
from raftcore.cluster.engine.simulation import Simulation
from raftcore.course.challenges.attempt import Attempt, Judgement, start_of
from raftcore.course.challenges.challenge import MAX_POINTS, Start
from raftcore.course.challenges.verify import continued_run, verify
from raftcore.course.classroom.common.homework import run_file
from raftcore.errors import FileError, RaftLabError
from raftcore.recording.claimed_files import CLAIMED_FILES
from raftcore.recording.recording import Recording, write_recording
from raftcore.trace.handle import fixed_run
from raftcore.trace.run import Run

KEPT = "-kept"
"""A renamed file is called like Two-leaders-kept1.parquet."""


class _RunFile(Struct, frozen=True):
    """A file with a run that has the student's seed."""

    path: Path
    recording: Recording
    judgement: Judgement


class SavedRun:
    """The file with the best run of one challenge and seed, in the current folder.

    Each decision reads the folder anew, since another kernel may have saved a better run.

    Attributes:
        points: What the saved run earns.
        problem: Why the best run is not saved, or why the file can't be opened; otherwise "".
        kept_name: The new name of a file that was in the way, or "".
    """

    def __init__(self, start: Start, seed: int) -> None:
        self._start = start
        self._seed = seed
        self.file = Path(run_file(start.challenge.name)).absolute()
        self.points = 0
        self.problem = ""
        self.kept_name = ""
        self._solution: Run | None = None
        """The best solution that was offered, in case it has to be written again."""
        self._solution_points = 0
        self._lock = RLock()
        """Taken after the lock of the run that is saved."""

    def reopen(self) -> Cluster | None:
        """Claim the file, and return a cluster that continues its run, if that can still count."""
        CLAIMED_FILES[self.file.resolve()] = self._save_on_request
        try:
            with locked(self.file):
                saved = self._restore_best()
            if saved is None or saved.judgement.over:
                return None
            return continued_run(saved.recording, self._start.challenge)
        except (RaftLabError, OSError) as error:
            self.problem = f"Your saved run can't be opened: {error}"
            return None

    def watch(self, cluster: Cluster) -> None:
        """Save this cluster's run as soon as it is solved, also after Undo or a new start."""
        simulation_of(cluster).on_progress = _Watcher(self._start, self)

    def offer(self, run: Run, points: int) -> None:
        """Save a solution if it is the best so far. A failure becomes the `problem`."""
        with self._holding(run):
            if points < self._solution_points:
                return
            try:
                judgement = self._judge(run)
                if judgement.solved:
                    self._solution = run
                    self._solution_points = judgement.points
                    self._save_if_better(run, judgement)
                else:
                    self.problem = (
                        f"This run is not saved, since it earns nothing. {judgement.text}"
                    )
            except (RaftLabError, OSError) as error:
                self.problem = (
                    f"Your solution is not saved: {error}. Leave this lab open and fix that. "
                    "The lab keeps trying, and says when it has saved."
                )

    def retry(self) -> None:
        """Save the best solution again, if writing it failed or its file is gone."""
        is_saved = self.points >= self._solution_points and self.file.is_file()
        if self._solution is not None and not is_saved:
            self.offer(self._solution, self._solution_points)

    @contextmanager
    def _holding(self, run: Run) -> Iterator[None]:
        """Keep the run still, so that the file has what was judged, and other kernels out."""
        run_lock = simulation_of(run).lock if isinstance(run, Cluster) else RLock()
        with run_lock, self._lock, locked(self.file):
            yield

    def _save_on_request(self, run: Run) -> None:
        """Do what `recording.save` does for this file, and print the outcome. Raises OSError."""
        name = self.file.name
        with self._holding(run):
            judgement = self._judge(run)
            is_written = self._save_if_better(run, judgement)
            if self.points > judgement.points:
                outcome = (
                    f"This run was not saved: {name} keeps your better one, with {self.score}."
                )
            elif judgement.solved:
                outcome = f"Your solution is saved in {name}, with {self.score}."
            else:
                verb = f"was saved in {name}, but" if is_written else "was not saved, since it"
                outcome = (
                    f"This run {verb} does not solve the challenge. {judgement.text.rstrip('.')}."
                )
        print(outcome)  # noqa: T201  the student's cell must say what it did

    @property
    def score(self) -> str:
        return f"{self.points} of {MAX_POINTS} points"

    def _judge(self, run: Run) -> Judgement:
        return verify(run, self._start.challenge, self._seed)

    def _save_if_better(self, run: Run, judgement: Judgement) -> bool:
        """Write the run unless that would lose something, and return whether it was written."""
        self._restore_best()
        is_better = judgement.points > self.points
        is_harmless = (
            self.points == 0 and run.scenario.seed == self._seed and self._is_replaceable()
        )
        if is_better or is_harmless:
            self._make_room()
            # A cluster's own recording has a lock, whose holder may be waiting for the cluster.
            recording = run if isinstance(run, Recording) else Recording(run)
            write_recording(recording, self.file, solves_challenge=judgement.solved)
            self.points = judgement.points
        if self.points >= self._solution_points:
            self.problem = ""
        return is_better or is_harmless

    def _restore_best(self) -> _RunFile | None:
        """Give the best solution the file's name, and return what the file then has."""
        kept_paths = sorted(self.file.parent.glob(f"{self.file.stem}{KEPT}*.parquet"))
        kept_files = filter(None, map(self._read, kept_paths))
        best = self._read(self.file)
        for kept_file in kept_files:
            if kept_file.judgement.points > (best.judgement.points if best else 0):
                best = kept_file
        if best and best.path != self.file:
            self._make_room()
            best.path.replace(self.file)
        self.points = best.judgement.points if best else 0
        return best

    def _read(self, path: Path) -> _RunFile | None:
        """The file's run; None if the file is missing or damaged, or has another seed."""
        try:
            recording = Recording.load(path)
        except FileNotFoundError, FileError:
            return None
        if recording.scenario.seed != self._seed:
            return None
        return _RunFile(path, recording, self._judge(recording))

    def _is_replaceable(self) -> bool:
        """Whether there is no file, or only a run that this release repeats and can judge."""
        saved = self._read(self.file)
        return not saved.judgement.differs if saved else not self.file.exists()

    def _make_room(self) -> None:
        if self._is_replaceable():
            return
        paths = (self.file.with_stem(f"{self.file.stem}{KEPT}{number}") for number in count(1))
        kept_path = next(path for path in paths if not path.exists())
        patiently(self.file.rename, kept_path)
        self.kept_name = kept_path.name


class _Watcher:
    """Judges a cluster's current run as it grows, and offers it once it is solved."""

    def __init__(self, start: Start, saved_run: SavedRun) -> None:
        self._start = start
        self._saved_run = saved_run
        self._run: Cluster | None = None
        self._attempt: Attempt | None = None
        """The attempt of `_run`; None once that has been offered."""

    def __call__(self, simulation: Simulation) -> None:
        with simulation.lock:
            if self._run is None or simulation_of(self._run) is not simulation:
                self._run = fixed_run(new_handle(Cluster, simulation))
                self._attempt = Attempt(start_of(self._start, self._run.scenario), self._run)
            if self._attempt is None:
                return
            judgement = self._attempt.judgement_at(len(self._run.trace))
            if judgement.solved:
                self._attempt = None
                self._saved_run.offer(self._run, judgement.points)
