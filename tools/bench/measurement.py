"""The result of a benchmark, and fair comparisons."""

import importlib
import time
import timeit
from collections.abc import Callable
from typing import NamedTuple


class Measurement(NamedTuple):
    """One row of the table.

    Only what a user waits for has a target; an upper limit begins with < or ≤. `met` is None
    without a target. is_cost: a lower ratio is better, although there is no upper limit.
    """

    name: str
    ours: str
    theirs: str
    ratio: float
    target: str = ""
    met: bool | None = None
    is_cost: bool = False


def at_most(name: str, value: float, limit: float, form: str) -> Measurement:
    """A figure that is compared with its limit.

    form: shows a value with its unit, such as "{:.0f} MB".
    """
    return Measurement(
        name,
        form.format(value),
        f"a limit of {form.format(limit)}",
        value / limit,
        "≤ 1",
        value <= limit,
    )


def beside(name: str, value: float, reference: float, form: str) -> Measurement:
    """A cost without a target. The fixed reference only makes a ratio of it."""
    theirs = f"a reference of {form.format(reference)}"
    return Measurement(name, form.format(value), theirs, value / reference, is_cost=True)


def timed(name: str, seconds: float, limit_s: float) -> Measurement:
    """A processor time that has no counterpart in another program.

    It is compared with a fixed loop, which shows the machine's speed.
    """
    loop_s = min(
        timeit.repeat(
            "for number in range(1_000_000): table[number % 100] = str(number)",
            "table = {}",
            time.process_time,
            3,
            1,
        )
    )
    return Measurement(
        name,
        f"{seconds:.2f} s",
        f"a fixed loop {loop_s:.3f} s",
        seconds / loop_s,
        f"≤ {limit_s:g} s",
        seconds <= limit_s,
    )


def measurements_of(name: str) -> list[Measurement]:
    """The rows of one benchmark."""
    figures: list[Measurement] = importlib.import_module(f"tools.bench.{name}").measurements()
    return figures


def rate(work: Callable[[], int]) -> float:
    """Units of work per second of this process's processor time."""
    start = time.process_time()
    done = work()
    return done / (time.process_time() - start)


def processor_s(work: Callable[[], object]) -> float:
    """The processor time of one call."""
    start = time.process_time()
    work()
    return time.process_time() - start


def best_of(rounds: int, *works: Callable[[], float]) -> list[float]:
    """The best result of each function.

    They take turns, so that other load on the machine affects all of them.
    """
    best = [0.0] * len(works)
    for _ in range(rounds):
        best = [max(old, work()) for old, work in zip(best, works, strict=True)]
    return best
