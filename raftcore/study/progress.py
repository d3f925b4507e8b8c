"""The progress of a campaign: how many runs are done, and how many failed."""

from collections.abc import Iterable

from raftcore._support.stopwatch import Stopwatch
from raftcore.study.trial import Job, Row


class RunCounter:
    """Counts the runs of a campaign. `str(counter)` is the progress message.

    Args:
        missing_count: The number of runs to do.
        measured_count: The number of runs that the table already has.
        first_jobs: If all of these raise an exception, the user's functions are taken to be wrong.
    """

    def __init__(self, missing_count: int, measured_count: int, first_jobs: Iterable[Job]) -> None:
        self._missing_count = missing_count
        self._measured_count = measured_count
        self._unfinished_first_jobs = set(first_jobs)
        self._run_count = 0
        self._failure_count = 0
        self._watch = Stopwatch()

    def __str__(self) -> str:
        left_s = self._watch.seconds / self._run_count * (self._missing_count - self._run_count)
        time = f"about {left_s:,.0f} s left" if left_s else f"{self._watch.seconds:,.0f} s"
        return (
            f"{self._run_count:,} of {self._missing_count:,} runs, "
            f"{self._failure_count:,} failed, {time}"
        )

    def add(self, row: Row) -> None:
        """Count a finished run.

        Raises RuntimeError if an exception ended each of the first runs.
        """
        self._run_count += 1
        self._failure_count += row.failure is not None
        self._measured_count += row.measures is not None
        self._unfinished_first_jobs.discard(row.job)
        if not self._unfinished_first_jobs and not self._measured_count:
            raise RuntimeError(
                f"every run has failed so far; that with seed {row.job.seed}: {row.failure}"
            )
