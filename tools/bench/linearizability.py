"""Time to check client histories, compared with the Go checker porcupine.

The data folder has the histories, and porcupine's times on a machine with two cores.
"""

import csv
import os
from pathlib import Path

from raftcore.checks.linearizability import check
from tests.helpers.histories import read_porcupine
from tools.bench.measurement import Measurement, processor_s

FOLDER = (
    Path(os.environ.get("RAFT_LAB_DATA", Path(__file__).parents[2] / "../shared/data"))
    / "porcupine"
)
ROUNDS = 3
TOTAL_S = 5.0


def check_s(path: Path) -> float:
    """Seconds to check one history, without reading the file."""
    history = read_porcupine(path)
    return min(processor_s(lambda: check(history)) for _ in range(ROUNDS))


def measurements() -> list[Measurement]:
    if not FOLDER.is_dir():
        print(
            f"linearizability is not measured: there is no folder {FOLDER}; "
            "RAFT_LAB_DATA names the one above it"
        )
        return []
    rows = [*csv.DictReader((FOLDER / "verdicts.csv").read_text(encoding="utf-8").splitlines())]
    own_s = sum(check_s(FOLDER / row["file"]) for row in rows)
    theirs_s = sum(float(row["porcupine_seconds"]) for row in rows)
    name = f"linearizability: all {len(rows)} histories"
    theirs = f"porcupine {theirs_s:.2f} s"
    target = f"< {TOTAL_S:g} s"
    return [Measurement(name, f"{own_s:.2f} s", theirs, own_s / theirs_s, target, own_s < TOTAL_S)]
