"""The real time, for servers and clients that are written for a simulated clock."""

import time
from asyncio import get_running_loop
from collections.abc import Callable

CLOCK: int = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)
"""A monotonic clock that keeps running while the machine sleeps, on Linux and on macOS.

The clocks of event loops stop then, so a leader would trust a lease that has long expired.
"""


class RealClock:
    """Milliseconds since the cluster was created, on all machines, as far as their clocks agree.

    It starts at the given `now_ms`. Within a process it never goes back, since it follows CLOCK and
    not the machine's date.
    """

    def __init__(self, now_ms: float) -> None:
        self._zero_s = time.clock_gettime(CLOCK) - now_ms / 1_000

    @property
    def now_ms(self) -> float:
        return (time.clock_gettime(CLOCK) - self._zero_s) * 1_000

    def call_at(self, at_ms: float, act: Callable[[float], None], subject: float) -> None:
        """Call `act(subject)` in this event loop at `at_ms`, or soon if that time has passed."""
        get_running_loop().call_later((at_ms - self.now_ms) / 1_000, act, subject)
