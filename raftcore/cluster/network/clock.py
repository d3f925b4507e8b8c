"""Simulated time: a queue of calls, ordered by time and then by when they were scheduled."""

from collections.abc import Callable
from heapq import heapify, heappop, heappush
from itertools import repeat
from math import inf
from typing import Any

NEVER = (inf, 0, print, None)
"""A call that is never due. It stays at the end of the queue, which is thus never empty.

`print` is only a placeholder for a function.
"""


type ScheduledCall = tuple[float, int, Callable[[Any], None], Any]
"""A call in the queue: its time, its number, the function, and its argument."""


class VirtualClock:
    """A clock that jumps from one event to the next.

    `now_ms` is in simulated milliseconds since the start of the run.
    """

    __slots__ = ("_is_stopped", "call_count", "now_ms", "queue")

    def __init__(self) -> None:
        self.now_ms = 0.0
        self.queue: list[ScheduledCall] = [NEVER]
        """A heap of the calls to come. The transport also pushes to it directly, for speed."""
        self._is_stopped = False
        self.call_count = 0
        """The number of calls scheduled so far. Calls for the same time are made in this order."""

    def call_at[T](self, at_ms: float, function: Callable[[T], None], argument: T) -> None:
        """Schedule `function(argument)` at `at_ms`, which is not before now."""
        self.call_count += 1
        heappush(self.queue, (at_ms, self.call_count, function, argument))

    def call_after[T](self, delay_ms: float, function: Callable[[T], None], argument: T) -> None:
        """Schedule `function(argument)` in `delay_ms`."""
        self.call_count += 1
        heappush(self.queue, (self.now_ms + delay_ms, self.call_count, function, argument))

    def cancel(self, *calls: ScheduledCall) -> None:
        numbers = {number for _, number, _, _ in calls}
        self.queue[:] = [call for call in self.queue if call[1] not in numbers]
        heapify(self.queue)

    @property
    def next_ms(self) -> float:
        """The time of the next call; infinity if there is none."""
        return self.queue[0][0]

    def run(self, until_ms: float, limit: int) -> bool:
        """Make up to `limit` calls, up to and including `until_ms`, a finite time.

        Returns whether that time was reached.
        """
        queue = self.queue
        self._is_stopped = False
        for _ in repeat(None, limit):  # like `range`, but faster
            if queue[0][0] > until_ms:
                return True
            self.now_ms, _, function, argument = heappop(queue)
            function(argument)
            if self._is_stopped:
                break
        return False

    def stop(self) -> None:
        """End `run` after the current call, as if its limit were reached.

        A signal handler may call this.
        """
        self._is_stopped = True
