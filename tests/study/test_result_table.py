"""The table of a campaign does not depend on the order of its rows, on the files that they are in,
or on whether it was continued.
"""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from math import nan
from pathlib import Path

import duckdb
import pandas as pd
import plotly.express as px
import polars as pl
import pyarrow.parquet as pq
import pytest
from helpers.interrupt_at_line import at_call, interrupt

from raftcore import Cluster
from raftcore._support.atomic_files import save_atomically
from raftcore.errors import ConfigError, FileError
from raftcore.study import batches, campaign, grid, result_table
from raftcore.study.trial import run_batch


def start(seed: int, **_point: object) -> Cluster:
    return Cluster(size=1, seed=seed)


@pytest.fixture
def in_order(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[partial[pd.DataFrame]]:
    """A campaign whose rows arrive in order, and are written one to a file."""
    monkeypatch.setattr(batches, "BATCHES_AHEAD", 1)
    monkeypatch.setattr(result_table, "PART_S", 0)
    with ThreadPoolExecutor(1) as thread:
        yield partial(
            campaign,
            start,
            measure=lambda _run: {"a": 1},
            seeds=2,
            executor=thread,
            path=tmp_path,
            on_progress=str,
        )


@pytest.mark.parametrize("seeds", [[0, 1], [1, 0]])
def test_a_run_without_measures_is_refused_also_if_it_is_the_first(in_order, seeds):
    with pytest.raises(ConfigError, match="same names"):
        in_order(measure=lambda run: {"a": 1} if run.scenario.seed else {}, seeds=seeds)


def test_large_whole_numbers_and_fractions_in_different_files_are_one_column(in_order):
    assert in_order(measure=lambda run: {"a": 0.5 if run.scenario.seed else 2**60 + 1})[
        "a"
    ].tolist() == [2.0**60, 0.5]


def test_runs_with_nan_as_a_parameter_are_not_repeated(in_order, tmp_path: Path):
    for _ in range(2):
        in_order(parameters=grid(x=[nan, 1.0]))
    assert len(pd.read_parquet(tmp_path)) == 4


def test_ranges_that_differ_in_a_late_digit_are_different_points(in_order, tmp_path: Path):
    ranges = []
    for longest in (150.0001, 150.0002):
        ranges.insert(0, (150, longest))
        assert in_order(parameters=grid(x=ranges))["x"][0] == f"150–{longest}"
    assert len(pd.read_parquet(tmp_path)) == 4


def test_a_large_setting_is_not_copied_into_each_file(in_order, tmp_path: Path):
    delays = [number / 7 for number in range(20_000)]
    again = partial(in_order, parameters=grid(delays={"measured": delays}))
    assert again().equals(again())
    assert max(file.stat().st_size for file in tmp_path.glob("*.parquet")) < 20_000
    delays[10_000] = 0
    with pytest.raises(FileError, match="different functions"):
        again()


@pytest.mark.parametrize(
    "sources", [b"{", b"[1]", b"\xff", pytest.param(b"[" * 100_000, id="deep")]
)
def test_a_file_with_damaged_metadata_is_refused(in_order, tmp_path: Path, sources):
    in_order()
    file = max(tmp_path.iterdir())
    pq.write_table(
        pq.read_table(file).replace_schema_metadata({result_table.SOURCES: sources}), file
    )
    with pytest.raises(FileError, match=file.name):
        in_order()


@pytest.mark.parametrize("release", [None, "0.4.9"])
def test_a_campaign_of_another_release_is_not_resumed(in_order, tmp_path: Path, release):
    in_order()
    file = max(tmp_path.iterdir())
    part = pq.read_table(file)
    metadata = {result_table.SOURCES: part.schema.metadata[result_table.SOURCES]}
    if release:
        metadata[result_table.RELEASE] = release
    pq.write_table(part.replace_schema_metadata(metadata), file)
    with pytest.raises(FileError, match=release or "earlier release"):
        in_order(seeds=3)
    assert len(pd.read_parquet(tmp_path)) == 2


@pytest.mark.parametrize("column", ["seed", "x", "a", "failure"])
def test_a_file_without_a_column_is_refused(in_order, tmp_path: Path, column):
    in_order(parameters=grid(x=[1]))
    file = max(tmp_path.iterdir())
    pq.write_table(pq.read_table(file).drop_columns(column), file)
    with pytest.raises(FileError, match=f"{file.name} is damaged.*column {column}"):
        in_order(parameters=grid(x=[1]))


def test_a_campaign_that_is_interrupted_while_it_writes_has_each_run_once_in_its_files(
    in_order, tmp_path: Path
):
    with pytest.raises(KeyboardInterrupt), at_call(save_atomically.__code__, interrupt):
        in_order()
    in_order()
    assert sorted(pd.read_parquet(tmp_path)["seed"]) == [0, 1]


def test_a_campaign_that_is_interrupted_at_its_end_leaves_files_that_are_one_dataset(
    in_order, tmp_path: Path
):
    mixed = partial(in_order, measure=lambda run: {"a": [1, 0.5][run.scenario.seed]})
    mixed(seeds=1)
    with pytest.raises(KeyboardInterrupt), at_call(result_table._unify_types.__code__, interrupt):
        mixed()
    assert list(pd.read_parquet(tmp_path)["a"]) == [1, 0.5]


def test_a_campaign_without_missing_runs_repairs_the_types_that_a_killed_one_left(
    in_order, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    mixed = partial(in_order, measure=lambda run: {"a": [1, 0.5][run.scenario.seed]})
    with monkeypatch.context() as killed:
        killed.setattr(result_table, "_unify_types", lambda _folder: None)
        mixed()
    mixed()
    assert list(pd.read_parquet(tmp_path)["a"]) == [1, 0.5]


def read_with_dask(folder: Path) -> pd.DataFrame:
    dataframe = pytest.importorskip("dask.dataframe", reason="needs the extra scale")
    return dataframe.read_parquet(folder).compute(scheduler="sync")


READERS = {
    "pandas": pd.read_parquet,
    "Dask": read_with_dask,
    "polars": lambda folder: pl.read_parquet(folder).to_pandas(),
    "DuckDB": lambda folder: duckdb.read_parquet(str(folder)).df(),
}


@pytest.mark.slow
@pytest.mark.parametrize("read", READERS.values(), ids=READERS)
def test_other_readers_find_each_run_once_during_a_campaign_and_after_it_was_continued(
    in_order, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, read
):
    def values() -> list[float]:
        return list(read(tmp_path).sort_values("seed")["a"].astype(float).fillna(0))

    def lose_seed_3(packed, jobs, unique):
        if jobs[0].seed == 3:
            meanwhile.append(values())
            raise OSError("the worker is lost")
        return run_batch(packed, jobs, unique)

    meanwhile: list[list[float]] = []
    mixed = partial(
        in_order,
        measure=lambda run: {"a": [None, 1, 0.5, 3, 4][run.scenario.seed]},
    )
    monkeypatch.setattr(batches, "MAX_BATCH", 1)
    with monkeypatch.context() as patch:
        patch.setattr(batches, "run_batch", lose_seed_3)
        mixed(seeds=4)
    assert meanwhile[-1] == [0, 1, 0.5]
    mixed(seeds=3)
    assert values() == [0, 1, 0.5, 0], "the lost run stays until it is tried again"
    mixed(seeds=5)
    assert values() == [0, 1, 0.5, 3, 4]


def test_plotly_express_colors_by_a_text_that_some_runs_lack(in_order):
    table = in_order(measure=lambda run: {"winner": "S1" if run.scenario.seed else None})
    assert table["winner"].dtype == table["failure"].dtype == "str"
    assert [trace.name for trace in px.scatter(table, x="seed", color="winner").data] == ["S1"]
