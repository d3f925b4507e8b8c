"""How long `hunt` takes on one core, without hints, to notice and to shrink each planted bug.
It runs for about an hour.

Each bug is hunted from five seeds. Every third bug of the catalogue was held out while the search
was tuned. Plain random search has long, unfocused runs; it ends sooner, or it would take hours.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import count
from math import inf
from statistics import median
from typing import NamedTuple

from raftcore import RuleError
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.fuzz import hunt
from raftcore.fuzz.runner import run_seed, with_long_timeout
from tools.bench.measurement import Measurement, timed

FIRST_SEEDS = range(1_000_000, 6_000_000, 1_000_000)
"""None of them was used for tuning."""

SOON_S = 5.0
LIMIT_S = 60.0
MEDIAN_SHRUNK_S = 3.0
LIMIT_SHRUNK_S = 90.0
FEW_ACTIONS = 15


class Trial(NamedTuple):
    """Processor times from the start of a search; infinite where it was given up."""

    noticed_s: float
    shrunk_s: float
    actions: float
    plain_s: float


class SearchEndedError(Exception):
    """Ends a search from one of its callbacks."""


class Watch:
    """Notes when a search notices a bug, and ends it if that takes too long."""

    def __init__(self, limit_s: float) -> None:
        self._began_s = time.process_time()
        self._limit_s = limit_s
        self.noticed_s = inf

    @property
    def seconds(self) -> float:
        return time.process_time() - self._began_s

    def on_progress(self, message: str) -> None:
        if self.noticed_s == inf and self.seconds > self._limit_s:
            raise SearchEndedError
        if "shrinking" in message:
            self.noticed_s = min(self.noticed_s, self.seconds)


def trial(bug: PlantedBug, first: int) -> Trial:
    guided = Watch(LIMIT_S)
    shrunk_s = inf
    actions = inf
    with suppress(SearchEndedError):
        found = hunt(bug.rules, seeds=count(first), cores=1, on_progress=guided.on_progress)
        assert found
        shrunk_s = guided.seconds
        actions = len(found.scenario.actions)
    plain = Watch(SOON_S)
    seeds = count(first)
    rules = with_long_timeout(bug.rules)
    with suppress(RuleError):  # a hunt counts it as a failure too
        while plain.seconds <= SOON_S and not run_seed(next(seeds), rules).failure:
            pass
    plain_s = plain.seconds
    return Trial(guided.noticed_s, shrunk_s, actions, plain_s if plain_s <= SOON_S else inf)


def shown(seconds: float, limit_s: float = LIMIT_S) -> str:
    return f"{seconds:.1f} s" if seconds < inf else f"over {limit_s:g} s"


def row_of_bug(number: str, trials: list[Trial]) -> Measurement:
    """The ratio counts a search that was given up with its limit."""
    noticed, shrunk, _, plain = (sorted(column) for column in zip(*trials, strict=True))
    return Measurement(
        f"bug {number}, noticed: median (worst)",
        f"{shown(median(noticed))} ({shown(noticed[-1])}); shrunk after "
        f"{shown(median(shrunk))} ({shown(shrunk[-1])})",
        f"plain random {shown(median(plain), SOON_S)} ({shown(plain[-1], SOON_S)})",
        min(median(noticed), LIMIT_S) / min(median(plain), SOON_S),
        is_cost=True,
    )


def rows_of_part(part: str, trials: list[Trial]) -> Iterator[Measurement]:
    def share(holds: Callable[[Trial], bool]) -> float:
        return sum(map(holds, trials)) / len(trials)

    def at_least(what: str, value: float, least: float, theirs: str = "") -> Measurement:
        theirs = theirs or f"a target of {least:.0%}"
        return Measurement(
            f"{part}: {what}", f"{value:.0%}", theirs, value / least, "≥ 1", value >= least
        )

    plain = f"plain random {share(lambda it: it.plain_s <= SOON_S):.0%}; a target of 90%"
    yield at_least("noticed within 5 s", share(lambda it: it.noticed_s <= SOON_S), 0.9, plain)
    yield at_least("noticed within 60 s", share(lambda it: it.noticed_s <= LIMIT_S), 1)
    yield at_least("at most 15 actions", share(lambda it: it.actions <= FEW_ACTIONS), 0.9)
    shrunk = [it.shrunk_s for it in trials]
    yield timed(f"{part}: found and shrunk, median", median(shrunk), MEDIAN_SHRUNK_S)
    worst_s = max(seconds for seconds in shrunk if seconds < inf)
    yield timed(f"{part}: found and shrunk, worst of those noticed", worst_s, LIMIT_SHRUNK_S)


def measurements() -> list[Measurement]:
    trials = {
        number: [trial(bug, first) for first in FIRST_SEEDS] for number, bug in PLANTED_BUGS.items()
    }
    held_out = list(trials)[2::3]
    parts = {"tuned": [it for it in trials if it not in held_out], "held out": held_out}
    return [
        *(
            row
            for part, numbers in parts.items()
            for row in rows_of_part(part, [it for number in numbers for it in trials[number]])
        ),
        *map(row_of_bug, trials, trials.values()),
    ]
