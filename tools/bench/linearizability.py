"""Time to check client histories, compared with the Go checker porcupine.

The data folder has the histories, and porcupine's times on a machine with two cores.
"""

import csv
import os
import resource
import time
from pathlib import Path
from typing import NamedTuple

from raftcore.checks.linearizability import KEY_VALUE, REGISTER, check, read_jepsen, read_kv
from tools.bench.measurement import Measurement, beside

FOLDER = (
    Path(os.environ.get("RAFT_LAB_DATA", Path(__file__).parents[2] / "../shared/data"))
    / "porcupine"
)
ROUNDS = 3
SLOWEST = 3
TOTAL_S, MEMORY_MB = 5.0, 1_000


class Timing(NamedTuple):
    """Seconds for one history, without reading the file, and the seconds that porcupine took."""

    file: str
    ours_s: float
    theirs_s: float
    steps: int


def measure(row: dict[str, str]) -> Timing:
    path = FOLDER / row["file"]
    history, model = (
        (read_jepsen(path, failed_cas_is_evidence=True), REGISTER)
        if path.suffix == ".log"
        else (read_kv(path), KEY_VALUE)
    )
    steps = check(history, model).steps
    times = []
    for _ in range(ROUNDS):
        start = time.process_time()
        check(history, model)
        times.append(time.process_time() - start)
    return Timing(row["file"], min(times), float(row["porcupine_seconds"]), steps)


def measurements() -> list[Measurement]:
    if not FOLDER.is_dir():
        print(
            f"linearizability is not measured: there is no folder {FOLDER}; "
            "RAFT_LAB_DATA names the one above it"
        )
        return []
    rows = csv.DictReader((FOLDER / "verdicts.csv").read_text(encoding="utf-8").splitlines())
    timings = sorted((measure(row) for row in rows), key=lambda it: it.theirs_s, reverse=True)
    total_s, theirs_s = sum(it.ours_s for it in timings), sum(it.theirs_s for it in timings)
    peak_mb = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1_024
    return [
        *(
            Measurement(
                f"linearizability: {Path(it.file).stem}",
                f"{it.ours_s * 1_000:.1f} ms, {it.steps:,} steps",
                f"porcupine {it.theirs_s * 1_000:.1f} ms",
                it.ours_s / it.theirs_s,
                is_cost=True,
            )
            for it in timings[:SLOWEST]
        ),
        Measurement(
            f"linearizability: all {len(timings)} histories",
            f"{total_s:.2f} s",
            f"porcupine {theirs_s:.2f} s",
            total_s / theirs_s,
            f"< {TOTAL_S:g} s",
            total_s < TOTAL_S,
        ),
        beside("linearizability: memory", peak_mb, MEMORY_MB, "{:,.0f} MB"),
    ]
