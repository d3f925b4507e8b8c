"""The real clocks: to report how fast a search is, to end it in time, to wait, and to date a file.

A simulated run never depends on these times.
"""

import time


class Stopwatch:
    """Measures the time since it was created."""

    def __init__(self) -> None:
        self._start_s = time.perf_counter()

    @property
    def seconds(self) -> float:
        return time.perf_counter() - self._start_s


def pause(seconds: float) -> None:
    """Sleep. With 0, only let other threads and processes run."""
    time.sleep(seconds)


def local_time() -> tuple[int, int, int, int, int, int]:
    """The present year, month, day, hour, minute and second in this computer's time zone."""
    return time.localtime()[:6]


def timestamp(date_time: tuple[int, int, int, int, int, int]) -> float:
    """The seconds since 1970 for such a `local_time`."""
    return time.mktime((*date_time, 0, 0, -1))


def processor_seconds() -> float:
    """The processor time of this thread alone, or in Pyodide of the whole process."""
    return getattr(time, "thread_time", time.process_time)()
