"""Hunt planted bugs on one core, and print how often and how fast each is found and shrunk."""

import argparse
import time
from itertools import count
from statistics import median

from raftcore.bugs import PLANTED_BUGS
from raftcore.fuzz import hunt

FIRST_SEEDS = range(1_000_000, 6_000_000, 1_000_000)
"""None of them was used to tune the search."""

LIMIT_S = 60


def search(number: str) -> str:
    """Hunt one bug from each first seed, and describe the result."""
    times_s = []
    for first_seed in FIRST_SEEDS:
        start_s = time.monotonic()
        found = hunt(
            PLANTED_BUGS[number].rules,
            seeds=count(first_seed),
            seconds=LIMIT_S,
            cores=1,
            on_progress=lambda _: None,
        )
        if found:
            times_s.append(time.monotonic() - start_s)
    result = f"bug {number}: found by {len(times_s)} of {len(FIRST_SEEDS)} hunts of {LIMIT_S} s"
    if times_s:
        result += f"; with shrinking, median {median(times_s):.1f} s, slowest {max(times_s):.1f} s"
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
