"""A parameter is a plain value only if it held everywhere, and for the whole run."""

from collections.abc import Callable
from pathlib import Path

import pandas as pd
import pytest

from raftcore import Cluster, Recording

Change = Callable[[Cluster], object]


def flicker(cluster: Cluster, last: float) -> None:
    for loss in [0.1, 0.2] * 20 + [last]:
        cluster.set_config(loss=loss)


CHANGES: list[tuple[Change, set[str]]] = [
    (lambda it: it.set_config(loss=0.1), {"loss"}),
    (lambda it: it.set_config(loss=0.2), {"loss"}),
    (lambda it: flicker(it, 0.0), {"loss"}),
    (lambda it: flicker(it, 0.3), {"loss"}),
    (lambda it: it.set_config(heartbeat_ms=20, loss=0), {"heartbeat_ms"}),
    (lambda it: it.set_config(election_timeout_ms=(150, 400)), {"election_timeout_ms_max"}),
    (lambda it: it.set_link("S1", "S2", loss=0.1), {"loss"}),
    (lambda it: (it.set_link("S1", "S2", loss=0.1), it.heal()), {"loss"}),
    (lambda it: it.set_link("S1", "S2", delay_ms=(1, 2)), {"delay_ms_min", "delay_ms_max"}),
    (lambda it: it.set_disk("S1", sync_ms=5), {"sync_ms"}),
    (lambda it: (it.isolate("S1"), it.heal(), it.create_server("S4")), set()),
]


def run_with(change: Change) -> Cluster:
    cluster = Cluster(size=3)
    cluster.run_for(400)
    change(cluster)
    cluster.run_for(100)
    return cluster


@pytest.mark.parametrize("change, names", CHANGES)
def test_a_setting_that_changed_is_described(change: Change, names: set[str], tmp_path: Path):
    usual = Cluster(size=3).recording.parameters
    cluster = run_with(change)
    parameters = cluster.recording.parameters
    assert {name for name in usual if parameters[name] != usual[name]} == names
    for name in names:
        assert "400 ms" in parameters[name]
        assert len(parameters[name]) < 150

    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").parameters == parameters
    assert cluster.fork().recording.parameters == parameters
    assert cluster.fork(300).recording.parameters == usual
    assert Cluster.from_scenario(cluster.scenario).recording.parameters == usual


def test_a_change_before_anything_happened_held_throughout():
    cluster = Cluster()
    cluster.set_config(loss=0.5)
    cluster.set_config(loss=0.3)
    cluster.run_for(400)
    assert cluster.recording.parameters == Cluster(loss=0.3).recording.parameters


def test_groupby_neither_merges_nor_drops_runs():
    runs = [run_with(change).recording for change, _ in CHANGES]
    table = pd.concat([run.elections.assign(**run.parameters) for run in runs])
    assert len(table.groupby(list(runs[0].parameters)).size()) == len(runs)
    assert table.groupby("loss").size().sum() == len(table)
