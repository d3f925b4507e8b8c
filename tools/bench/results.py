"""The results of benchmarks as JSON: the latest ones, and the baseline that they are
compared with.
"""

import os
import platform
import subprocess
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from importlib.metadata import version
from pathlib import Path

import msgspec
from msgspec import Struct

from raftcore.workers import count_cores
from tools.bench.measurement import Measurement

LATEST = Path(__file__).parents[2] / "build" / "bench.json"
BASELINE = Path(__file__).with_name("baseline.json")
TOLERANCE = 1.3
"""A ratio may be worse than the baseline by this factor, since it differs from run to run."""

NAMES = (
    "messages",
    "commands",
    "live",
    "nodes",
    "growth",
    "live_lab",
    "site",
    "failover",
    "recording",
    "linearizability",
    "search",
    "grading",
)


class Row(Struct, frozen=True, omit_defaults=True):
    """One figure, measured several times.

    All fields are those of the median ratio, except `lowest` and `highest`: the other ratios.
    """

    name: str
    ours: str
    theirs: str
    target: str
    met: bool | None
    ratio: float
    lowest: float
    highest: float
    is_cost: bool = False

    @property
    def spread(self) -> str:
        """The median ratio, and in parentheses the lowest and the highest."""
        return f"{self.ratio:.2f} ({self.lowest:.2f}–{self.highest:.2f})"

    def is_slower(self, before: "Row") -> bool:
        """Whether the ratio is clearly worse than before."""
        if not self.ratio or not before.ratio:
            return False
        change = self.ratio / before.ratio
        lower_is_better = self.is_cost or self.target.startswith(("<", "≤"))
        return (change if lower_is_better else 1 / change) > TOLERANCE


class Result(Struct, frozen=True):
    """The rows of one benchmark, and where they were measured."""

    commit: str
    date: str
    machine: str
    versions: dict[str, str]
    rows: list[Row]


Results = dict[str, Result]
"""By the name of the benchmark."""


def summarize(runs: Sequence[Sequence[Measurement]], commit: str) -> Result:
    """The result of a benchmark that ran several times."""
    rows = []
    for row in zip(*runs, strict=True):
        ordered = sorted(row, key=lambda one: one.ratio)
        middle = ordered[len(ordered) // 2]
        rows.append(Row(**middle._asdict(), lowest=ordered[0].ratio, highest=ordered[-1].ratio))
    versions = {
        "python": platform.python_version(),
        **{name: version(name) for name in ("msgspec", "pandas", "pyarrow")},
    }
    machine = (
        f"{platform.system()}, {platform.machine()}, {count_cores(None)} cores, "
        f"load average {os.getloadavg()[0]:.0f}"
    )
    return Result(commit, datetime.now(UTC).date().isoformat(), machine, versions, rows)


def current_commit() -> str:
    """Its short name, followed by "-dirty" if files have changed since."""
    command = ["git", "describe", "--always", "--dirty"]
    done = subprocess.run(command, cwd=BASELINE.parent, capture_output=True, text=True, check=False)
    return done.stdout.strip() or "unknown"


def read(path: Path) -> Results:
    """The results in a file; none if there is no file."""
    return msgspec.json.decode(path.read_bytes(), type=Results) if path.exists() else {}


def write(path: Path, results: Results) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(msgspec.json.format(msgspec.json.encode(results)) + b"\n")


def slower_rows(results: Results, baseline: Results) -> Iterator[str]:
    """A sentence for each figure that is clearly worse than its baseline."""
    for name, result in results.items():
        before = {row.name: row for row in baseline[name].rows} if name in baseline else {}
        for row in result.rows:
            if row.name in before and row.is_slower(before[row.name]):
                yield (
                    f"{name}, {row.name.strip()}: the ratio was {before[row.name].spread}, "
                    f"and is {row.spread}"
                )
