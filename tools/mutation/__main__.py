"""python -m tools.mutation [--since commit] [--sample 200] [--again] [package …]: change the code
in small ways, and report the changes that no test notices.

This module chooses the mutants, keeps their results and prints the survivors.
docs/develop/mutation_testing.md explains the figures.
"""

import argparse
import json
from collections import Counter
from math import sqrt
from pathlib import Path

from tools.mutation.functions import changed_files, find_functions
from tools.mutation.mutant_generation import Mutant, mutants_of
from tools.mutation.mutant_tests import MutantTests, Status
from tools.mutation.type_check import viable_mutants

PRODUCT = (Path("raftcore"), Path("widgets"))
WORK = Path("build/mutation").absolute()
UNDETECTED = (Status.SURVIVED, Status.NOT_CALLED, Status.NOT_JUDGED)
BUDGET_S = 5.0
BUDGET_AGAIN_S = 20.0


def main() -> None:
    """Test the chosen mutants. Survivors are not an error."""
    args = _parse_arguments()
    WORK.mkdir(parents=True, exist_ok=True)
    functions = find_functions(args.packages or PRODUCT, args.since)
    print(f"Generating the mutants of {len(functions):,} functions …", flush=True)
    mutants = [mutant for function in functions for mutant in mutants_of(function)]
    sample = _viable_sample(mutants, args.sample or len(mutants))
    if not sample:
        print("There are no viable mutants to test.")
        return

    results = Results(WORK / "results.json")
    to_test = (None, *UNDETECTED) if args.again else (None,)
    untested = [mutant for mutant in sample if results.status(mutant) in to_test]
    if untested:
        budget_s = BUDGET_AGAIN_S if args.again else BUDGET_S
        changes = changed_files(args.since) if args.since else []
        MutantTests(functions, untested, changes, budget_s, WORK, results.save).run()
    _report(len(mutants), sample, results)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tools.mutation")
    parser.add_argument(
        "packages", nargs="*", type=Path, metavar="package", help="or file, in raftcore or widgets"
    )
    parser.add_argument("--since", help="only the functions that have changed since this commit")
    parser.add_argument("--sample", type=int, default=0, help="number of viable mutants (0: all)")
    parser.add_argument(
        "--again",
        action="store_true",
        help="test earlier survivors again, with a larger budget of time",
    )
    args = parser.parse_args()
    if not args.packages and not args.since:
        parser.error("name a commit or a package, as in SINCE=main or PACKAGE=raftcore/storage")
    for package in args.packages:
        if not package.exists() or not any(map(package.is_relative_to, PRODUCT)):
            parser.error(f"{package} is not a folder or file in raftcore or widgets")
    if args.sample < 0:
        parser.error(f"the sample must be 0 or more, not {args.sample}")
    return args


def _viable_sample(mutants: list[Mutant], size: int) -> list[Mutant]:
    """Viable mutants, in a fixed random order: a larger sample contains the smaller ones."""
    candidates = sorted(mutants, key=lambda mutant: mutant.key)
    batch_size = 4 * size  # about a third are viable
    sample: list[Mutant] = []
    while candidates and len(sample) < size:
        print("Checking types …", flush=True)
        sample += viable_mutants(candidates[:batch_size], WORK / "types")
        del candidates[:batch_size]
    return sample[:size]


class Results:
    """The status of each mutant, which is kept in a file until its function changes."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._statuses = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}

    def status(self, mutant: Mutant) -> str | None:
        return self._statuses.get(mutant.key)

    def save(self, mutant: Mutant, status: Status) -> None:
        self._statuses[mutant.key] = status
        self._path.write_text(json.dumps(self._statuses), encoding="utf-8")


def _report(total: int, sample: list[Mutant], results: Results) -> None:
    survivors = [mutant for mutant in sample if results.status(mutant) in UNDETECTED]
    survivors.sort(key=lambda mutant: (mutant.function.path, mutant.function.def_line))
    for mutant in survivors:
        function = mutant.function
        place = f"{function.path}:{function.def_line}"
        print(f"\n# {place} {function.qualified_name}: {results.status(mutant)}")
        print(mutant.diff())

    counts = Counter(map(results.status, sample))
    statuses = ", ".join(f"{count:,} {status}" for status, count in counts.most_common())
    low, high = _interval(len(survivors), len(sample))
    print(f"\nOf {total:,} mutants, {len(sample):,} viable ones were tested: {statuses}.")
    print(f"{len(survivors) / len(sample):.1%} went undetected", end=" ")
    print(f"(95% interval {low:.1%} to {high:.1%}).")


def _interval(hits: int, tries: int) -> tuple[float, float]:
    """Wilson's 95 % confidence interval of a proportion."""
    z = 1.96
    share = hits / tries
    middle = share + z * z / (2 * tries)
    half = z * sqrt(share * (1 - share) / tries + z * z / (4 * tries * tries))
    scale = 1 + z * z / tries
    return max(0.0, (middle - half) / scale), min(1.0, (middle + half) / scale)


if __name__ == "__main__":
    main()
