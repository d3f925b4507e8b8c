"""Random runs that many tests share."""

from functools import cache

import pandas as pd
import pytest

from helpers.samples import sample
from raftcore import Cluster
from raftcore.fuzz.runs.random_run import RandomRun

SEEDS = range(16)
HARSH_SEEDS = (102, 103, 107, 111)


@cache
def run_of(seed: int) -> Cluster:
    """A run with faults. Tests share it, so they must not change it."""
    if seed in HARSH_SEEDS:
        return harsh_run(seed)
    run = RandomRun(seed)
    run.run_faults(rounds=80)
    run.cluster.run_for(0)  # the rest of this instant, as in a replay
    return run.cluster


def harsh_run(seed: int) -> Cluster:
    """Loss joins and splits outages, slow syncs let crashes undo snapshots, and disks fail."""
    settings = {"snapshot_every": 5, "sync_ms": 30, "loss": 0.25, "pre_vote": seed > 110}
    cluster = Cluster(5, seed=seed % 100, checks=False, **settings)
    cluster.start_workload(rate=20)
    cluster.start_nemesis(every_ms=500)
    cluster.run_for(5_000)
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_fails=True)
    cluster.run_for(500)
    return cluster


def plain(table: pd.DataFrame) -> list[tuple]:
    """The rows, with None for missing values."""
    values = table.astype(object).to_numpy(copy=True)
    values[pd.isna(values)] = None
    return [tuple(row) for row in values]


every_run = pytest.mark.parametrize(
    "seed", [*sample(SEEDS, every=5), *sample(HARSH_SEEDS, every=3)]
)
