"""Run the benchmarks, and print their medians. A full run also writes docs/benchmarks.md."""

import argparse
import os
import platform
import sys
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

from tools.bench.figures import Figure, table
from tools.bench.runner import ROOT, export_commit, git, run_once

BENCHMARKS = {
    "everyday": "tools.bench.everyday:calls",
    "what-breaks": "tools.bench.core:changed_rules",
    "browser": "tools.bench.jupyterlab:browser",
    "large-browser": "tools.bench.jupyterlab:large_browser",
    "plain-jupyter": "tools.bench.jupyterlab:plain_jupyter",
    "frame": "tools.bench.lab:frame",
    "frame-by-size": "tools.bench.lab:frame_by_size",
    "undo": "tools.bench.lab:undo",
    "large-cluster": "tools.bench.core:large_cluster",
    "hunt": "tools.bench.core:hunting",
    "grade": "tools.bench.core:grading",
    "command": "tools.bench.processes:command",
    "campaign": "tools.bench.processes:stored_campaign",
    "hand-in": "tools.bench.processes:handing_in",
    "live": "tools.bench.core:live",
    "simpy": "tools.bench.comparisons:with_simpy",
    "pysyncobj": "tools.bench.comparisons:with_pysyncobj",
    "porcupine": "tools.bench.comparisons:with_porcupine",
}
REPEAT = 3
PAGE = ROOT / "docs/benchmarks.md"
BEGIN = "<!-- make bench writes from here -->"
END = "<!-- to here -->"


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    """The options. Exits if one is wrong."""
    known = ", ".join(BENCHMARKS)
    parser = argparse.ArgumentParser(prog="python -m tools.bench", description=__doc__)
    parser.add_argument("names", nargs="*", help=f"run only some of: {known}")
    parser.add_argument(
        "--against", metavar="COMMIT", help="also measure this commit, and print the comparison"
    )
    parser.add_argument("--repeat", type=int, default=REPEAT, help="runs of each benchmark")
    options = parser.parse_args(arguments)
    for name in options.names:
        if name not in BENCHMARKS:
            parser.error(f"there is no benchmark {name!r}; choose from {known}")
    if options.repeat < 1:
        parser.error(f"--repeat must be at least 1, not {options.repeat}")
    return options


def is_full_run(options: argparse.Namespace) -> bool:
    """Whether the results belong on the page."""
    return not options.names and options.repeat >= REPEAT


def measure(names: list[str], trees: list[Path], repeat: int) -> dict[Path, list[Figure]]:
    """The figures of each tree. They take turns, so a change in the machine's speed affects all."""
    figures: dict[Path, list[Figure]] = {tree: [] for tree in trees}
    for number in range(1, repeat + 1):
        order = trees if number % 2 else trees[::-1]
        for name in names:
            print(f"run {number} of {repeat}: {name}", file=sys.stderr)
            for tree in order:
                figures[tree] += run_once(BENCHMARKS[name], tree)
    return figures


def conditions(repeat: int) -> str:
    """A sentence that says what is measured, and where."""
    commit = git("describe", "--always", "--dirty")
    return (
        f"Commit {commit}, on {datetime.now(UTC):%Y-%m-%d}: {platform.system()}, "
        f"{platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}. "
        f"Runs of each benchmark: {repeat}."
    )


def with_results(page: str, results: str) -> str:
    """The text of the page, with these results in place of its own."""
    before, rest = page.split(BEGIN)
    _, after = rest.split(END)
    return f"{before}{BEGIN}\n\n{results}\n\n{END}{after}"


def main() -> None:
    """Measure what the command line asks for."""
    options = parse_arguments(sys.argv[1:])
    names = options.names or list(BENCHMARKS)
    caption = conditions(options.repeat)
    if options.against:
        with TemporaryDirectory() as folder:
            other = export_commit(options.against, Path(folder))
            figures = measure(names, [ROOT, other], options.repeat)
        others = {options.against: figures[other]}
    else:
        figures = measure(names, [ROOT], options.repeat)
        others = {}
    print(f"{table(figures[ROOT], others)}\n\n{caption}")
    if is_full_run(options):
        results = f"{table(figures[ROOT], {})}\n\n{caption}"
        page = with_results(PAGE.read_text(encoding="utf-8"), results)
        PAGE.write_text(page, encoding="utf-8", newline="\n")
        print(f"Wrote {PAGE.relative_to(ROOT)}. Check that its text still agrees with the table.")


if __name__ == "__main__":
    main()
