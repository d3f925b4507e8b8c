"""Each column with values, results, arguments or changes has the values that clients get."""

import json
from functools import cache
from random import Random

import duckdb
import pandas as pd
import plotly.express as px
import polars as pl
import pytest
from helpers.recorded_runs import plain
from helpers.samples import sample

from raftcore import Cluster, Recording, Refused
from raftcore.errors import WrongTypeError
from raftcore.vocabulary.values import decode_value
from widgets import LivePlot

TEXTS = ["12", "007", "Oslo", "", "null", "true", "[1]", '"a"', "1.5", "é"]
KINDS = {
    "integers": ("Int64", [9, 120, 1197, -1, 0, 2**63 - 1, None]),
    "floats": ("float64", [0.1, 2.0, -1e300, None]),
    "booleans": ("boolean", [True, False, None]),
    "texts": ("str", [*TEXTS, None]),
    "large integers": ("object", [1, 2**63, -(2**64) - 1, 10**400]),
    "integers that no float holds": ("object", [2**53 + 1, 0.5]),
    "equal in Python": ("object", [1, 1.0, True, 0, False]),
    "lists of one length": ("object", [[1, 2], [3, "4"]]),
    "all": ("object", [12, 0.5, True, None, [], {}, [1, [None]], {"a": {"b": "2"}}, *TEXTS]),
}
every_kind = pytest.mark.parametrize("kind", KINDS)


def put(store, key: str, value):
    store[key] = value
    return value


def refuse(store, why: str):
    raise Refused(why)


def exactly(values) -> list[str]:
    """The values in a form that tells 1 from 1.0, True and "1"."""
    return [json.dumps(value) for value in values]


def cells(table: pd.DataFrame, column: str) -> list[str]:
    return exactly(value for (value,) in plain(table[[column]]))


@cache
def written(kind: str) -> tuple[Cluster, list]:
    """A cluster in which each value was set, read, and put by a custom command, in random order."""
    values = KINDS[kind][1]
    values = Random(kind).sample(values, len(values))
    cluster = Cluster(size=3, seed=1, commands=[put])
    client = cluster.client()
    for number, value in enumerate(values):
        client.set(f"set{number}", value)
        assert exactly([client.get(f"set{number}")]) == exactly([value])
        client.call("put", f"put{number}", value)
    cluster.run_for(200)
    return cluster, values


@pytest.mark.parametrize(
    "kind, is_loaded",
    [
        (kind, is_loaded)
        for turn, kind in enumerate(KINDS)
        for is_loaded in sample([True, False], every=2, start=turn)
    ],
)
def test_tables_have_the_values_that_clients_get(kind, is_loaded, tmp_path):
    cluster, values = written(kind)
    run = cluster.recording
    if is_loaded:
        run.save(tmp_path / "run.parquet")
        run = Recording.load(tmp_path / "run.parquet")
    pairs = [(f"put{number}", value) for number, value in enumerate(values)]
    log = run.log.query("server == 'S1'")
    for table in (run.operations, run.entries, log, cluster.servers["S1"].log.to_pandas()):
        assert str(table["value"].dtype) == KINDS[kind][0]
        assert cells(table.query("operation == 'set'"), "value") == exactly(values)
        assert cells(table.query("operation == 'call'"), "arguments") == exactly(pairs)
    for table in (run.operations, run.entries):
        calls = table.query("operation == 'call'")
        assert cells(calls, "result") == exactly(values)
        assert cells(calls, "changes") == exactly({key: value} for key, value in pairs)
    assert cells(run.operations.query("operation == 'get'"), "result") == exactly(values)
    expected = cluster.servers["S1"].kv_store
    for table in (run.stores, run.stores_at()):
        store = table.query("server == 'S1'")
        assert len(store) == len(expected)
        assert cells(store, "value") == exactly(expected[key] for key in store["key"])


@every_kind
@pytest.mark.parametrize("parts", [(), ("kv_store",)])
def test_a_live_plot_has_the_values_that_clients_get(kind, parts):
    cluster, _ = written(kind)
    store = cluster.servers["S1"].kv_store
    shown = LivePlot(cluster, *parts).data.dropna(subset="key")
    assert len(shown)
    assert cells(shown, "value") == exactly(store[key] for key in shown["key"])


@every_kind
def test_other_tools_read_the_exported_values(kind, tmp_path, subtests: pytest.Subtests):
    cluster, values = written(kind)
    cluster.recording.save_tables(tmp_path)
    cluster.recording.to_csv(tmp_path)
    path = tmp_path / "operations.parquet"
    rows_by_reader = {
        "pandas": plain(pd.read_parquet(path)[["operation", "value_text"]]),
        "Polars": pl.read_parquet(path).select("operation", "value_text").rows(),
        "DuckDB": duckdb.sql(f"SELECT operation, value_text FROM '{path}'").fetchall(),
    }
    for case, rows in rows_by_reader.items():
        with subtests.test(case):
            read = [text and decode_value(text) for operation, text in rows if operation == "set"]
            assert exactly(read) == exactly(values)
    changes = pd.read_csv(tmp_path / "operations.csv", dtype=str)["changes"].dropna()
    assert exactly(changes.map(json.loads)) == exactly(
        {f"put{number}": value} for number, value in enumerate(values)
    )


@every_kind
def test_saved_texts_lose_nothing(kind, tmp_path):
    run = written(kind)[0].recording
    run.save_tables(tmp_path)
    table = pd.read_parquet(tmp_path / "operations.parquet")
    for name in ("value_text", "result_text", "arguments", "changes"):
        values = map(decode_value, table[name].fillna("null"))
        assert exactly(values) == cells(run.operations, name.removesuffix("_text"))


def export(folder, values: list) -> str:
    """The file of the stores of a run in which a key had these values."""
    cluster = Cluster(size=1)
    for value in values:
        cluster.client().set("x", value)
    cluster.recording.save_tables(folder)
    return str(folder / "stores.parquet")


def test_exported_numbers_are_numbers_whatever_else_the_runs_hold(tmp_path):
    runs = [[], [9, 100], [0.5], ["12", "Oslo"], [True], [7, "8", True, [1], None, -(10**400)]]
    files = [export(tmp_path / str(number), values) for number, values in enumerate(runs)]
    expected = [-float("inf"), 0.5, 7, 9, 100]
    assert sorted(pd.concat(map(pd.read_parquet, files))["value_number"].dropna()) == expected
    numbers = duckdb.read_parquet(files).df()["value_number"]
    assert sorted(numbers.dropna()) == expected


@pytest.mark.parametrize("other", [7, 0.5, None, "Oslo", True, [1], {"a": 1}, 10**30])
def test_a_key_with_numbers_is_analysed_as_numbers_whatever_other_keys_hold(
    other, subtests: pytest.Subtests
):
    cluster = Cluster(size=1)
    for stock in (120, 9, 1197):
        cluster.client().set("stock", stock)
        cluster.client().set("other", other)
    run = cluster.recording
    tables = {
        "stores": run.stores,
        "entries": run.entries,
        "log": run.log,
        "operations": run.operations,
    }
    for case, table in tables.items():
        with subtests.test(case):
            stock = table.query("key == 'stock'")
            assert stock["value"].max() == 1197
            assert list(stock.sort_values("value")["value"]) == [9, 120, 1197]
            assert list(stock.query("value > 100")["value"]) == [120, 1197]
            assert stock.groupby("key")["value"].mean()["stock"] == 442
            assert list(px.line(stock, y="value").data[0].y) == [120, 9, 1197]
            assert len(table.query("value == 1197")) == 1


def test_the_reason_for_a_refusal_stays_text():
    cluster = Cluster(size=1, commands=[refuse])
    with pytest.raises(Refused):
        cluster.client().call("refuse", "404")
    for table in (cluster.recording.operations, cluster.recording.entries):
        assert list(table["result"].dropna()) == ["404"]


def test_an_operation_has_its_arguments_and_changes_as_values():
    operation = Cluster(size=1, commands=[put]).submit('PUT x [1, "2"]')
    operation.result()
    assert operation.arguments == ["x", [1, "2"]]
    assert operation.changes == {"x": [1, "2"]}


@every_kind
def test_changing_a_table_does_not_change_the_recording(kind):
    run = written(kind)[0].recording
    before = plain(run.operations)
    table = run.operations
    for column in ("value", "result", "command"):
        table.loc[table[column].first_valid_index(), column] = None
    with pytest.raises(WrongTypeError):
        table["arguments"].dropna().iloc[0].append(1)
    with pytest.raises(WrongTypeError):
        table["changes"].dropna().iloc[0].clear()
    assert plain(run.operations) == before
