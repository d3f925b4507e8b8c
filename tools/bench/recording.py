"""A recording of a million events: file size, and the time to save it, to load it, and to create
its tables.
"""

from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from raftcore import Cluster
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES
from raftcore.vocabulary.commands import Get, Set
from tools.bench.measurement import Measurement, beside, processor_s

EVENTS = 1_000_000
SPAN_MS = 5_000
CLIENTS, COMMANDS = 3, 30
MOST_BYTES = 12
ROUNDS = 3


def idle_and_busy(events: int = EVENTS) -> Cluster:
    """Five servers that are idle half of the time, and serve three clients in the other half."""
    cluster = Cluster(size=5, seed=7)
    number = 0
    while len(cluster.trace) < events:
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


def measurements() -> list[Measurement]:
    cluster = idle_and_busy()
    count = len(cluster.trace)
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.parquet")
        cluster.recording.save(path)
        size = path.stat().st_size / count
        frame = pd.read_parquet(path)
        save, written, load, pandas, converted, from_file, loop = seconds(
            lambda: unused_recording(cluster).save(Path(folder, "again.parquet")),
            lambda: frame.to_parquet(Path(folder, "pandas.parquet")),
            lambda: Recording.load(path),
            lambda: pd.read_parquet(path),
            lambda: tables(unused_recording(cluster)),
            lambda: tables(Recording.load(path)),
            lambda: sum(event.at_ms for event in cluster.trace),
        )
    bare = f"bare loop {loop:.2f} s"
    return [
        beside("bytes an event, idle and busy", size, MOST_BYTES, "{:.1f}"),
        Measurement(
            "1,000,000 events saved",
            f"{save:.2f} s",
            f"to_parquet {written:.2f} s",
            save / written,
            "< 3 s",
            save < 3,
        ),
        Measurement(
            "1,000,000 events loaded",
            f"{load:.2f} s",
            f"read_parquet {pandas:.2f} s",
            load / pandas,
            "< 1 s",
            load < 1,
        ),
        Measurement(
            "1,000,000 events to tables",
            f"{converted:.2f} s",
            bare,
            converted / loop,
            "< 1 s",
            converted < 1,
        ),
        Measurement(
            "the same, loaded from a file",
            f"{from_file:.2f} s",
            bare,
            from_file / loop,
            "< 1 s",
            from_file < 1,
        ),
    ]
