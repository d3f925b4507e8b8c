"""The time to make a long run, and to save, load and tabulate a recording of a million events."""

from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from raftcore import PRODUCTION, Cluster
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES
from raftcore.vocabulary.commands import Get, Set
from tools.bench.measurement import Measurement, processor_s, timed

EVENTS = 1_000_000
SPAN_MS = 5_000
CLIENTS = 3
COMMANDS = 30
ROUNDS = 3


def idle_and_busy() -> Cluster:
    """Five servers that are idle half of the time, and serve three clients in the other half."""
    cluster = Cluster(size=5, seed=7, config=PRODUCTION)
    number = 0
    while len(cluster.trace) < EVENTS:
        cluster.run_for(SPAN_MS)
        for client in range(1, CLIENTS + 1):
            for _ in range(COMMANDS):
                number += 1
                key = f"k{number % 50}"
                cluster.submit(
                    f"C{client}", Set(key, f"value {number}") if number % 3 else Get(key)
                )
        cluster.run_for(SPAN_MS)
    return cluster


def ten_busy_minutes() -> None:
    """Five servers get 50 writes a second, and the leader crashes every 10 s."""
    cluster = Cluster(size=5, seed=7, config=PRODUCTION)
    cluster.start_workload(rate=50, read_share=0)
    cluster.start_nemesis("crash", every_ms=10_000, leader_share=1)
    cluster.run_for(600_000)


def seconds(*works: Callable[[], object]) -> list[float]:
    """The lowest processor time of each function. They take turns."""
    rounds = [[processor_s(work) for work in works] for _ in range(ROUNDS)]
    return [min(times) for times in zip(*rounds, strict=True)]


def tables(run: Recording) -> None:
    for name in TABLES:
        getattr(run, name)


def unused_recording(cluster: Cluster) -> Recording:
    """What `cluster.recording` is before it has been asked for anything."""
    return Recording(cluster, find_violations=lambda: cluster.violations)


def row(done: str, own_s: float, limit_s: float, other: str, other_s: float) -> Measurement:
    name = f"{EVENTS:,} events {done}"
    theirs = f"{other} {other_s:.2f} s"
    target = f"< {limit_s:g} s"
    return Measurement(name, f"{own_s:.2f} s", theirs, own_s / other_s, target, own_s < limit_s)


def measurements() -> list[Measurement]:
    busy = timed("ten minutes of load and crashes", processor_s(ten_busy_minutes), 13.7)
    cluster = idle_and_busy()
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.parquet")
        cluster.recording.save(path)
        frame = pd.read_parquet(path)
        save, written, load, pandas, converted, loop = seconds(
            lambda: unused_recording(cluster).save(Path(folder, "again.parquet")),
            lambda: frame.to_parquet(Path(folder, "pandas.parquet")),
            lambda: Recording.load(path),
            lambda: pd.read_parquet(path),
            lambda: tables(unused_recording(cluster)),
            lambda: sum(event.at_ms for event in cluster.trace),
        )
    return [
        row("saved", save, 3, "to_parquet", written),
        row("loaded", load, 1, "read_parquet", pandas),
        row("to tables", converted, 1, "bare loop", loop),
        busy,
    ]
