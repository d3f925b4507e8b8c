"""Runs many random clusters and counts what they exercised: python -m raftcore swarm
--seeds 1000.
"""

from collections.abc import Callable, Iterable, Iterator, Sized
from contextlib import closing
from functools import partial

from msgspec import Struct

from raftcore._support.stopwatch import Stopwatch
from raftcore.checks.format import counted
from raftcore.checks.violation import RuleFailure
from raftcore.cluster.cluster import AnyRules
from raftcore.custom_rules.errors import hide_wrapper_frames
from raftcore.custom_rules.rulebook import AnyNode, Rulebook
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.progress_line import progress_callback, silent
from raftcore.fuzz.run_statistics import RunStatistics
from raftcore.fuzz.runner import run_seed, with_long_timeout
from raftcore.fuzz.seeds import map_seeds, single_core_note
from raftcore.vocabulary.errors import RuleError
from raftcore.vocabulary.keywords import checks_keywords
from raftcore.vocabulary.scalars import as_int
from raftcore.vocabulary.validation import check_seeds
from raftcore.workers import count_cores

NAME_WIDTH = 40


class SwarmResult(Struct, frozen=True):
    """Totals over all runs of a swarm.

    seconds: wall-clock time. undecided: runs whose linearizability check ran out of steps. failed:
    the seeds that failed, with their failures. properties: in how many runs each was exercised.
    situations: in how many runs each occurred. not_checked: the properties whose input the nodes
    do not report.
    """

    runs: int
    seconds: float
    undecided: int
    failed: tuple[tuple[int, Failure], ...]
    properties: dict[str, int]
    situations: dict[str, int]
    not_checked: tuple[str, ...] = ()

    def __str__(self) -> str:
        counts = {"failed": len(self.failed), "undecided": self.undecided}
        verdict = ", ".join(f"{count} {what}" for what, count in counts.items() if count)
        of_rules = [
            f"\nseed {seed}: {failure.violation}"
            for seed, failure in self.failed
            if isinstance(failure.violation, RuleFailure)
        ]
        runs = counted(self.runs, "run")
        return (
            f"{runs} in {self.seconds:,.0f} s: "
            f"{verdict or 'no violation'}{of_rules[-1] if of_rules else ''}"
        )

    def table(self) -> str:
        """How many runs exercised each property, and in how many each situation occurred."""
        properties = self._lines("property", self.properties, "not exercised")
        return "\n".join((*properties, "", *self._lines("situation", self.situations, "never")))

    def _lines(self, title: str, counts: dict[str, int], none: str) -> Iterator[str]:
        yield f"{title:{NAME_WIDTH}}{'of ' + counted(self.runs, 'run'):>18}"
        for name, count in counts.items():
            share = f"{count:,} {count / self.runs:>7.1%}" if count else none
            share = "not checked" if name in self.not_checked else share
            yield f"{name:{NAME_WIDTH}}{share:>18}"


@checks_keywords
def swarm(
    rules: AnyRules = None,
    seeds: int | Iterable[int] = 1_000,
    cores: int | None = None,
    limit_s: float | None = None,
    on_failure: Callable[[int, Failure], object] = silent,
    on_progress: Callable[[str], object] | None = None,
    node: AnyNode = None,
) -> SwarmResult:
    """Run random clusters with these rules, and count failures, exercised properties and
    situations.

    rules, seeds, cores, on_progress, node: as for `hunt`.
    limit_s: start no more runs after this wall-clock time.
    on_failure: called with the seed and the failure, as soon as a run fails.

    A rule that does not return or causes an endless run ends the swarm.
    Raises ConfigError, and RuleError as `hunt` does.
    """
    numbers, count = check_seeds(seeds), count_cores(cores)
    total = as_int(seeds) or (len(seeds) if isinstance(seeds, Sized) else None)
    of_total = f" of {total:,}" if total else ""
    book = Rulebook.of(rules, node)
    watch, counts = Stopwatch(), RunStatistics(bool(book.nodes))
    work = partial(run_seed, rules=with_long_timeout(book))
    note = single_core_note(work, count)
    with (
        progress_callback(on_progress) as show,
        closing(map_seeds(work, numbers, count)) as results,
    ):
        try:
            for seed, result in results:
                counts.add(seed, result)
                if result.failure:
                    on_failure(seed, result.failure)
                unknown = f", {counts.undecided} undecided" if counts.undecided else ""
                show(
                    f"{counts.runs:,}{of_total} runs, {len(counts.failed)} failed{unknown}, "
                    f"{watch.seconds:,.0f} s{note}"
                )
                if (limit_s is not None and watch.seconds >= limit_s) or (
                    result.failure and result.failure.is_timeout
                ):
                    break
        except RuleError as error:
            hide_wrapper_frames(error)
            raise
    return SwarmResult(
        counts.runs,
        watch.seconds,
        counts.undecided,
        tuple(counts.failed),
        counts.properties,
        counts.situations,
        counts.not_checked,
    )
