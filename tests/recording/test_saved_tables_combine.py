"""The saved tables of different runs combine: no type or encoding depends on other rows."""

from pathlib import Path

import duckdb
import pandas as pd
import polars as pl
import pyarrow.parquet as pq
import pytest
from helpers.recorded_runs import plain

from raftcore import PRODUCTION, Cluster
from raftcore.recording.table_schemas import TABLES

STORES = [
    {"nothing": None},
    {"city": "Oslo", "pin": "12"},
    {"count": 1},
    {"count": 1, "tiny": -1e-7, "whole": 2.0},
    {"done": True},
    {"city": "Oslo", "pin": "12", "count": 1, "tiny": -1e-7, "done": True, "jobs": [1, "a"]},
]
TEXTS = {
    "city": "Oslo",
    "pin": '"12"',
    "count": "1",
    "tiny": "-1e-7",
    "whole": "2.0",
    "done": "true",
    "jobs": '[1,"a"]',
}


def read(store, key: str):
    return store.get(key)


def cluster_with(store: dict) -> Cluster:
    cluster = Cluster(size=1, commands=[read])
    for key, value in store.items():
        cluster.client().set(key, value)
        cluster.client().call("read", key)
    return cluster


def cluster_with_rows_in_all_tables() -> Cluster:
    def stays_empty(store):
        print("checking")
        return not store

    config = PRODUCTION.replace(snapshot_every=5)
    cluster = Cluster(size=3, seed=2, config=config, invariants=[stays_empty])
    cluster.start_workload()
    cluster.start_nemesis(every_ms=1_000, leader_share=1)
    cluster.run_for(2_000)
    return cluster


@pytest.fixture(scope="module")
def folders(tmp_path_factory: pytest.TempPathFactory) -> list[Path]:
    """The files of an empty run, of a run for each of `STORES`, and of a busy run."""
    clusters = [Cluster(size=1), *map(cluster_with, STORES), cluster_with_rows_in_all_tables()]
    folders = [tmp_path_factory.mktemp("run") for _ in clusters]
    for cluster, folder in zip(clusters, folders, strict=True):
        cluster.recording.save_tables(folder)
        cluster.recording.to_csv(folder)
    return folders


@pytest.mark.parametrize("name", [*TABLES, "parameters"])
def test_a_table_has_the_same_types_in_every_run(name: str, folders: list[Path]) -> None:
    files = [str(folder / f"{name}.parquet") for folder in folders]
    tables = list(map(pd.read_parquet, files))
    assert len(tables[-1]) > 0
    combined = pd.concat(tables)
    for file, table in zip(files, tables, strict=True):
        assert pq.read_schema(file).equals(pq.read_schema(files[0]), check_metadata=True)
        assert dict(table.dtypes) == dict(combined.dtypes)
    rows = plain(combined)
    assert plain(pd.read_parquet(files)) == rows
    assert pl.read_parquet(files).rows() == rows
    assert duckdb.read_parquet(files).fetchall() == rows


@pytest.mark.parametrize(
    "name, column",
    [(name, column) for name in TABLES for column in ("value", "result") if column in TABLES[name]],
)
def test_a_value_has_the_same_text_in_every_run(
    name: str, column: str, folders: list[Path]
) -> None:
    for store, folder in zip(STORES, folders[1:-1], strict=True):
        texts = [TEXTS[key] for key in store if key != "nothing"]
        assert list(pd.read_csv(folder / f"{name}.csv", dtype=str)[column].dropna()) == texts
        assert list(pd.read_parquet(folder / f"{name}.parquet")[f"{column}_text"].dropna()) == texts


def test_parameters_have_the_same_types_however_a_number_was_written() -> None:
    cluster = Cluster(config=PRODUCTION.replace(loss=0, delay_ms=(1, 2.5), heartbeat_ms=20))
    cluster.set_config(heartbeat_ms=30)
    cluster.start_workload(rate=40, read_share=1)
    cluster.start_nemesis(every_ms=1_000, duration_ms=100, leader_share=1)
    types = {name: type(value) for name, value in Cluster().recording.parameters.items()}
    assert {name: type(value) for name, value in cluster.recording.parameters.items()} == types


@pytest.mark.parametrize("seed", [7, -(2**63), 2**63, 2**200])
def test_the_saved_tables_include_the_parameters(seed: int, tmp_path: Path) -> None:
    run = Cluster(size=3, seed=seed, loss=0.1).recording
    run.save_tables(tmp_path)
    [row] = pd.read_parquet(tmp_path / "parameters.parquet").to_dict("records")
    assert row | {"seed": int(row["seed"])} == run.parameters
