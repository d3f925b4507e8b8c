"""python -m tools.bench [--check] [NAME …]: run benchmarks, print a table, and save it as
build/bench.json.

A missed target is reported, but is not an error. With --check, the program fails if a ratio is 30 %
worse than in tools/bench/baseline.json.
"""

import sys
import time
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

from tools.bench.measurement import measurements_of
from tools.bench.results import (
    BASELINE,
    LATEST,
    NAMES,
    Result,
    Results,
    Row,
    current_commit,
    read,
    slower_rows,
    summarize,
    write,
)

VERDICTS = {True: "met", False: "MISSED", None: ""}
RUNS = 3
LONG_S = 60.0
"""A benchmark that has taken so long is not repeated."""


def line(row: Row) -> str:
    return (
        f"{row.name:48} {row.ours:>22} {row.theirs:>24} {row.spread:>20}  {row.target:>9} "
        f"{VERDICTS[row.met]}"
    )


def measure(name: str) -> Result:
    """Run a benchmark up to three times.

    Each run gets its own process, so that none is affected by the memory of another.
    """
    runs = []
    commit = current_commit()
    began_s = time.monotonic()
    with ProcessPoolExecutor(1, get_context("spawn"), max_tasks_per_child=1) as fresh:
        while len(runs) < RUNS and time.monotonic() - began_s < LONG_S:
            runs.append(fresh.submit(measurements_of, name).result())
    return summarize(runs, commit)


def main(wanted: list[str], check: bool) -> None:
    unknown = [name for name in wanted if name not in NAMES]
    if unknown:
        sys.exit(
            f"no benchmark {unknown[0]!r} in {Path(__file__).parent.name}; there are: "
            f"{', '.join(NAMES)}"
        )
    if check and not BASELINE.exists():
        sys.exit("there is no baseline yet; make bench and make bench-publish create it")
    print(
        f"{'figure':48} {'ours':>22} {'compared with':>24} {'ratio (from–to)':>20}  {'target':>9}",
        flush=True,
    )
    results: Results = {}
    for name in wanted or NAMES:
        results[name] = measure(name)
        print(*map(line, results[name].rows), sep="\n", flush=True)
        write(LATEST, read(LATEST) | {name: results[name]})
    if check and (slower := list(slower_rows(results, read(BASELINE)))):
        sys.exit("\n".join(["", *slower]))


if __name__ == "__main__":
    main([name for name in sys.argv[1:] if name != "--check"], "--check" in sys.argv)
