"""The progress of a campaign: how many runs are done, and how many failed."""

from collections.abc import Iterable

from raftcore._support.stopwatch import Stopwatch
from raftcore.study.trial import Job, Row


class RunCounter:
    """Counts the runs of a campaign; its text is the progress message.

    missing: the number of runs to come. measured: how many runs the table has already.
    first: if an exception ends each of these jobs, the mistake is in the functions and not in the
    runs.
    """

    def __init__(self, missing: int, measured: int, first: Iterable[Job]) -> None:
        self._missing = missing
        self._measured = measured
        self._first = set(first)
        self._runs = self._failed = 0
        self._watch = Stopwatch()

    def __str__(self) -> str:
        left_s = self._watch.seconds / self._runs * (self._missing - self._runs)
        time = f"about {left_s:,.0f} s left" if left_s else f"{self._watch.seconds:,.0f} s"
        return f"{self._runs:,} of {self._missing:,} runs, {self._failed:,} failed, {time}"

    def add(self, row: Row) -> None:
        """Count a finished run.

        Raises RuntimeError if an exception ended each of the first runs.
        """
        self._runs += 1
        self._failed += row.failure is not None
        self._measured += row.measures is not None
        self._first.discard(row.job)
        if not self._first and not self._measured:
            raise RuntimeError(
                f"every run has failed so far; that with seed {row.job.seed}: {row.failure}"
            )
