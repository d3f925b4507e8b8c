"""Random runs that many tests share."""

from functools import cache

import pandas as pd
import pytest

from helpers.samples import sample
from raftcore import Cluster
from raftcore.fuzz.runs.random_run import RandomRun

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
    values = table.astype(object).to_numpy(copy=True)
    values[pd.isna(values)] = None
    return [tuple(row) for row in values]


every_run = pytest.mark.parametrize("seed", sample(SEEDS, every=5))
