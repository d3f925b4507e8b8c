"""Hunt planted bugs, and print how many hunts find each, and after how many runs.

The figures are counts, so they are the same on every machine.
"""

import argparse
from statistics import median

from raftcore.bugs import PLANTED_BUGS
from raftcore.fuzz.runner import run_seed, with_long_timeout
from raftcore.fuzz.runs.guided_run import run_type_of

FIRST_SEEDS = range(1_000_000, 6_000_000, 1_000_000)
"""None of them was used to tune the search."""

RUNS = 300
"""The length of one hunt: about a minute on one slow core."""


def runs_until_found(number: str, first_seed: int) -> int | None:
    """How many runs a hunt needs until one fails, or None. Nothing is shrunk."""
    rules = with_long_timeout(PLANTED_BUGS[number].rules)
    seeds = range(first_seed, first_seed + RUNS)
    for runs, seed in enumerate(seeds, start=1):
        if run_seed(seed, rules, run_type=run_type_of(seed)).failure:
            return runs
    return None


def search(number: str) -> str:
    """Hunt one bug from each first seed, and describe the result."""
    outcomes = [runs_until_found(number, first_seed) for first_seed in FIRST_SEEDS]
    needed = [runs for runs in outcomes if runs is not None]
    result = f"bug {number}: found by {len(needed)} of {len(outcomes)} hunts of {RUNS} runs"
    if needed:
        result += f"; median {median(needed):g} runs, at most {max(needed)}"
    return result


def main() -> None:
    """Hunt the bugs that the command line names, or all."""
    parser = argparse.ArgumentParser(prog="python -m tools.bench.search", description=__doc__)
    parser.add_argument("bugs", nargs="*", help="hunt only these, such as 7 27c")
    numbers = parser.parse_args().bugs or list(PLANTED_BUGS)
    for number in numbers:
        if number not in PLANTED_BUGS:
            parser.error(f"there is no bug {number!r}; choose from {', '.join(PLANTED_BUGS)}")
    for number in numbers:
        print(search(number), flush=True)


if __name__ == "__main__":
    main()
