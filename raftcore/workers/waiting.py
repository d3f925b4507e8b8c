"""Waits for the results of workers, in a way that an interrupt can end on every system."""

from collections.abc import Collection
from concurrent.futures import FIRST_COMPLETED, Future, wait

WAKE_S = 0.2
"""On Windows, a thread that waits for a lock notices an interrupt only when it wakes up."""


def first_done[T](futures: Collection[Future[T]]) -> set[Future[T]]:
    """Wait until at least one of these futures is done, and return those that are."""
    while True:
        if done_futures := wait(futures, WAKE_S, FIRST_COMPLETED).done:
            return done_futures
