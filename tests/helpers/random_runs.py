"""Long random runs with all kinds of faults. Those of a hunt are short and focused."""

from collections.abc import Iterable

from raftcore.cluster.api.cluster import AnyRules
from raftcore.fuzz.reports.run_statistics import RunStatistics
from raftcore.fuzz.runner import run_seed, with_long_timeout
from raftcore.user_code.rulebook import AnyNode, Rulebook


def random_runs(
    seeds: Iterable[int], rules: AnyRules = None, node: AnyNode = None
) -> RunStatistics:
    """The totals of the runs with these seeds."""
    book = with_long_timeout(Rulebook.of(rules, node))
    counts = RunStatistics(book.known)
    for seed in seeds:
        counts.add(seed, run_seed(seed, book))
    return counts
