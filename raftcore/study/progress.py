"""The progress of a campaign: how many runs are done, and how many failed."""

import sys
from collections.abc import Callable, Iterable
from typing import Self

from tqdm import tqdm

from raftcore.study.trial import Job, Row


class _ProgressBar(tqdm):  # type: ignore[type-arg]  # it takes none at run time
    """Without tqdm's thread, for which the end of the process could wait forever after an
    interrupt.
    """

    monitor_interval = 0


class Progress:
    """Shows a progress bar within a `with` block, or passes messages to `on_progress`.

    missing: the number of runs to come. measured: how many runs the table has already.
    first: if an exception ends each of these jobs, the mistake is in the functions and not in the
    runs.
    """

    def __init__(
        self,
        missing: int,
        measured: int,
        first: Iterable[Job],
        on_progress: Callable[[str], object] | None,
    ) -> None:
        self._missing = missing
        self._measured = measured
        self._first = set(first)
        self._runs = self._failed = 0
        self._on_progress = on_progress
        self._bar = _ProgressBar(
            total=missing,
            unit=" runs",
            file=sys.stdout,
            dynamic_ncols=True,
            disable=on_progress is not None,
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._bar.close()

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
        if self._on_progress:
            self._on_progress(f"{self._runs:,} of {self._missing:,} runs, {self._failed:,} failed")
            return
        if row.failure is not None:
            self._bar.set_postfix_str(f"{self._failed:,} failed", refresh=False)
        self._bar.update()
