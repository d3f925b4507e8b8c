"""python -m tools.mutation [--sample 200] [--again] [package …]: change the code in small ways, and
report those that no test notices.

mutmut generates the mutants; pyproject.toml selects the tests. This module chooses the mutants,
counts them by package and prints the survivors. docs/develop/mutation_testing.md explains the
figures.
"""

import argparse
import os
import resource
import sys
from collections import Counter
from hashlib import sha256
from math import sqrt
from pathlib import Path

from mutmut.__main__ import CatchOutput, create_mutants
from mutmut.mutation.data import SourceFileMutationData
from mutmut.mutation.diff_apply import get_diff_for_mutant
from mutmut.stats import status_by_exit_code
from mutmut.utils.file_utils import (
    copy_also_copy_files,
    copy_src_dir,
    setup_source_paths,
    walk_mutatable_files,
)

from tools.mutation import mutant_activation, mutant_generation, mutant_tests, type_check

ROOT = Path(__file__).parents[2]
WORK = ROOT / "build" / "mutation"  # mutmut writes next to its sources
PACKAGES = (
    "raftcore/consensus",
    "raftcore/user_code",
    "raftcore/storage",
    "raftcore/statemachine",
    "raftcore/checks",
    "raftcore/explain",
    "raftcore/trace",
    "raftcore/vocabulary",
)
MOST_MEMORY_BYTES = 6 << 30
REJECTED = 37  # mutmut's exit code
ALIVE = ("survived", "no tests")
MOST_CPU_S, MOST_CPU_AGAIN_S = 3.0, 15.0
"""Processor time of all tests of one mutant."""


def main() -> int:
    """Test the chosen mutants. Returns 0, whatever the result."""
    parser = argparse.ArgumentParser(prog="python -m tools.mutation")
    parser.add_argument(
        "packages",
        nargs="*",
        metavar="package",
        default=PACKAGES,
        help=f"or file, of {', '.join(PACKAGES)}",
    )
    parser.add_argument(
        "--sample", type=int, default=0, help="number of viable mutants per package (0: all)"
    )
    parser.add_argument(
        "--again",
        action="store_true",
        help="test only the survivors of earlier runs, with more tests",
    )
    given = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_AS, (MOST_MEMORY_BYTES, MOST_MEMORY_BYTES))
    # for mypy
    os.environ["PATH"] = os.pathsep.join((str(Path(sys.executable).parent), os.environ["PATH"]))
    _generate()
    results = Results()
    chosen = {package: results.sample(package, given.sample) for package in given.packages}
    to_test, most_cpu_s = (
        (ALIVE, MOST_CPU_AGAIN_S) if given.again else (("not checked",), MOST_CPU_S)
    )
    mutant_tests.run(
        [name for names in chosen.values() for name in names if results.status(name) in to_test],
        most_cpu_s,
        results.save,
    )
    for package, names in chosen.items():
        _report(package, names, results)
    return 0


def _generate() -> None:
    mutant_generation.prepare()
    mutant_activation.prepare()
    WORK.mkdir(parents=True, exist_ok=True)
    os.chdir(WORK)
    for name in ("pyproject.toml", "raftcore", "tests", "widgets"):
        if not Path(name).is_symlink():
            Path(name).symlink_to(ROOT / name)
    Path("mutants").mkdir(exist_ok=True)
    print("Generating mutants …", flush=True)
    with CatchOutput():
        copy_src_dir()
        copy_also_copy_files()
        create_mutants(1)
    setup_source_paths()


class Results:
    """The result of each mutant, in files that mutmut keeps until the function changes."""

    def __init__(self) -> None:
        self.files: dict[str, SourceFileMutationData] = {}
        """By mutant."""
        print("Checking types …", flush=True)
        rejected = type_check.rejected_mutants()
        for path in walk_mutatable_files():
            data = SourceFileMutationData(path=path)
            data.load()
            data.meta_path = data.meta_path.absolute()  # the tests run in another folder
            data.exit_code_by_key |= dict.fromkeys(
                rejected & data.exit_code_by_key.keys(), REJECTED
            )
            self.files |= dict.fromkeys(data.exit_code_by_key, data)

    def status(self, mutant: str) -> str:
        return status_by_exit_code[self.files[mutant].exit_code_by_key[mutant]]

    def save(self, mutant: str, exit_code: int) -> None:
        self.files[mutant].exit_code_by_key[mutant] = exit_code
        self.files[mutant].save()

    def of(self, package: str) -> list[str]:
        """The mutants of a package or file."""
        return [
            name for name, data in self.files.items() if Path(data.path).is_relative_to(package)
        ]

    def sample(self, package: str, size: int) -> list[str]:
        """Viable mutants, in a random order that is always the same: a larger sample contains the
        smaller ones.
        """
        viable = [name for name in self.of(package) if self.status(name) != "caught by type check"]
        viable.sort(key=lambda name: sha256(name.encode()).digest())
        return viable[:size] if size else viable


def _report(package: str, names: list[str], results: Results) -> None:
    counts = Counter(map(results.status, names))
    alive = sorted(name for name in names if results.status(name) in ALIVE)
    for name in alive:
        print(
            f"\n# {name}: {results.status(name)}\n"
            f"{get_diff_for_mutant(name, path=results.files[name].path)}"
        )
    low, high = _interval(len(alive), len(names))
    print(
        f"\n{package}: {len(results.of(package)):,} mutants, "
        f"{len(results.sample(package, 0)):,} of them viable."
    )
    print(
        f"Of {len(names):,} viable mutants: "
        f"{', '.join(f'{n:,} {what}' for what, n in counts.most_common())}."
    )
    print(
        f"{len(alive) / max(len(names), 1):.1%} survived (95% interval {low:.1%} to {high:.1%})",
        flush=True,
    )


def _interval(hits: int, tries: int) -> tuple[float, float]:
    """Wilson's 95 % confidence interval of a proportion."""
    if not tries:
        return 0.0, 1.0
    z = 1.96
    share = hits / tries
    middle = share + z * z / (2 * tries)
    half = z * sqrt(share * (1 - share) / tries + z * z / (4 * tries * tries))
    scale = 1 + z * z / tries
    return max(0.0, (middle - half) / scale), min(1.0, (middle + half) / scale)


if __name__ == "__main__":
    sys.exit(main())
