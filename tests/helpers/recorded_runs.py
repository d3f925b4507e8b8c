"""Random runs that many tests share."""

from functools import cache

import pandas as pd
import pytest

from raftcore import Cluster
from raftcore.fuzz.workload import RandomRun

SEEDS = range(16)


@cache
def run_of(seed: int) -> Cluster:
    """A run with faults. Tests share it, so they must not change it."""
    run = RandomRun(seed)
    run.run_faults(rounds=80)
    run.cluster.run_for(0)  # the rest of this instant, as in a replay
    return run.cluster


def plain(table: pd.DataFrame) -> list[tuple]:
    """The rows, with None for missing values."""
    return [
        tuple(None if pd.isna(value) else value for value in row)
        for row in table.itertuples(index=False, name=None)
    ]


every_run = pytest.mark.parametrize("seed", SEEDS)
