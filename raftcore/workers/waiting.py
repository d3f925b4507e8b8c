"""Waits for the results of workers, in a way that an interrupt can end on every system."""

from collections.abc import Callable, Collection
from concurrent.futures import FIRST_COMPLETED, Future, wait

from raftcore._support.progress_line import silent

WAKE_S = 0.2
"""On Windows, a thread that waits for a lock notices an interrupt only when it wakes up."""


def first_done[T](
    futures: Collection[Future[T]], on_wait: Callable[[], object] = silent
) -> set[Future[T]]:
    """Wait until some of these futures are done, and return those. Calls `on_wait` meanwhile."""
    while True:
        if done_futures := wait(futures, WAKE_S, FIRST_COMPLETED).done:
            return done_futures
        on_wait()
