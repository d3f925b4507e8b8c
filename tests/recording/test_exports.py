"""Exports for other tools, read back with independent parsers."""

import csv
from codecs import BOM_UTF8
from collections import defaultdict
from collections.abc import Callable

import pandas as pd
import pyarrow.parquet as pq
import pytest
from helpers.answers import answer_to
from helpers.histories import parsed, read_edn
from helpers.recorded_runs import run_of
from helpers.strategies import values
from hypothesis import given
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster
from raftcore.checks.linearizability import Operation, Verdict, check, history
from raftcore.recording.exports import edn_text
from raftcore.recording.table_schemas import TABLES
from raftcore.vocabulary.commands import Append, Cas, Get, ReadMode, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed, Invoked

every_run = pytest.mark.parametrize("seed", [0, 1, 2, 3, 4, 5, 6, 8])
"""Without 7, which starts with logs: their commands belong to no client."""


# ---- Jepsen's EDN


def edn_of(cluster: Cluster, folder) -> list[dict]:
    cluster.recording.to_edn(folder / "history.edn")
    return [
        parsed(line) for line in (folder / "history.edn").read_text(encoding="utf-8").splitlines()
    ]


@every_run
def test_the_history_has_each_call_and_each_outcome(seed, tmp_path):
    cluster = run_of(seed)
    told = [event for event in cluster.trace if isinstance(event, Invoked | Completed)]
    kinds = {True: ":ok", False: ":fail", None: ":info"}
    verbs = {Set: ":put", Append: ":append", Get: ":get", Cas: ":cas"}
    lines = edn_of(cluster, tmp_path)
    for line, event in zip(lines, told, strict=True):
        command = event.command
        assert line[":type"] == (kinds[event.ok] if isinstance(event, Completed) else ":invoke")
        assert line[":f"] == verbs.get(type(command), ":delete")
        assert line[":key"] == command.key
        assert line[":time"] == round(event.at_ms * 1e6)
        if isinstance(command, Cas):
            assert line[":value"] == [command.expected, command.value]
        elif isinstance(command, Get):
            assert line[":value"] == (event.value if line[":type"] == ":ok" else None)
        else:
            assert line[":value"] == getattr(command, "value", None)


@every_run
def test_a_process_has_one_pending_call_and_ends_with_an_unknown_outcome(seed, tmp_path):
    state = defaultdict(lambda: "idle")
    for line in edn_of(run_of(seed), tmp_path):
        process = line[":process"]
        assert state[process] == ("idle" if line[":type"] == ":invoke" else "asking")
        state[process] = {":invoke": "asking", ":info": "gone"}.get(line[":type"], "idle")


def test_an_unknown_outcome_makes_a_client_a_new_process(tmp_path):
    cluster = Cluster(size=3, seed=7)
    cluster.client("C1").set("x", 1)
    cluster.client("C2").set("x", 2)
    for server in cluster.server_ids:
        cluster.crash(server)
    assert answer_to(cluster, "SET x 3", "C2").ok is None
    cluster.submit("GET x", client="C2")
    lines = edn_of(cluster, tmp_path)
    assert [(line[":process"], line[":type"]) for line in lines] == [
        (0, ":invoke"),
        (0, ":ok"),
        (1, ":invoke"),
        (1, ":ok"),
        (1, ":invoke"),
        (1, ":info"),
        (3, ":invoke"),
    ]


def evidence(operations: tuple[Operation, ...], client: Callable[[str], object]) -> list[tuple]:
    """What a history and its file have in common: clients are named anew there, and positions are
    numbered anew.
    """
    moments = sorted(
        {moment for operation in operations for moment in (operation.began, operation.ended)}
    )
    asked = [
        replace(operation.command, mode=None)
        if isinstance(operation.command, Get)
        else operation.command
        for operation in operations
    ]
    return [
        (
            client(operation.client),
            command,
            moments.index(operation.began),
            moments.index(operation.ended),
            operation.ok,
            operation.value,
        )
        for operation, command in zip(operations, asked, strict=True)
    ]


@every_run
def test_an_exported_history_can_be_read(seed, tmp_path):
    cluster = run_of(seed)
    cluster.recording.to_edn(tmp_path / "history.edn")
    clients = sorted(
        {operation.client for operation in history(cluster)},
        key=lambda name: int(name[1:]),
    )
    read = read_edn(tmp_path / "history.edn")
    assert evidence(read, lambda process: int(process) % len(clients)) == evidence(
        history(cluster), clients.index
    )
    guaranteed_operations = [
        exported
        for exported, operation in zip(read, history(cluster), strict=True)
        if not operation.stale
    ]
    assert check(guaranteed_operations).verdict is Verdict.LINEARIZABLE


def test_results_of_appends_and_failed_compare_and_sets_are_exported(tmp_path):
    cluster = Cluster(size=3, seed=7)
    client = cluster.client("C1")
    client.append("x", "a")
    client.append("x", "b")
    assert client.cas("x", "z", "y") is False
    assert client.cas("absent", "z", "y") is False
    lines = edn_of(cluster, tmp_path)
    assert [line[":result"] for line in lines if ":result" in line] == ["a", "ab", "ab", None]
    assert [
        (operation.ok, operation.value) for operation in read_edn(tmp_path / "history.edn")
    ] == [
        (True, "a"),
        (True, "ab"),
        (False, "ab"),
        (False, None),
    ]


@pytest.mark.parametrize(
    "reads, command", [(ReadMode.READ_INDEX, "GET x STALE"), (ReadMode.STALE, "GET x")]
)
def test_a_stale_read_is_exported_with_its_old_value(reads, command, tmp_path):
    cluster = Cluster(size=3, seed=7, config=Config(reads=reads))
    cluster.client("C1").set("x", 1)
    far = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.run_for(200)
    cluster.isolate(far)
    cluster.client("C1").set("x", 2)
    cluster.submit(command, client="C2", through=far)
    cluster.run_for(500)
    assert (history(cluster)[-1].value, history(cluster)[-1].stale) == ("1", True)
    lines = edn_of(cluster, tmp_path)
    assert [line[":f"] for line in lines] == [":put"] * 4 + [":get"] * 2
    assert lines[-1][":value"] == "1"


@pytest.mark.parametrize("reads", ReadMode)
def test_reads_are_exported_in_every_mode(reads, tmp_path):
    cluster = Cluster(size=3, seed=7, config=PRODUCTION.replace(reads=reads))
    cluster.client().set("x", 1)
    cluster.set_clock_rate("S1", 0.5)  # so that leases are not safe
    cluster.client().get("x")
    assert [line[":f"] for line in edn_of(cluster, tmp_path)] == [":put", ":put", ":get", ":get"]


@given(values)
def test_any_text_survives_edn(text):
    assert parsed(edn_text(text)) == text


# ---- CSV


def test_each_table_becomes_a_file(tmp_path, subtests: pytest.Subtests):
    cluster = run_of(3).fork()
    cluster.submit(Set("a\rb", "1"), client="C9")
    cluster.recording.to_csv(tmp_path / "new" / "folder")
    assert {path.name for path in (tmp_path / "new" / "folder").iterdir()} == {
        f"{name}.csv" for name in TABLES
    }
    for name in TABLES:
        with subtests.test(name):
            with (tmp_path / "new" / "folder" / f"{name}.csv").open(
                encoding="utf-8-sig", newline=""
            ) as file:
                head, *lines = csv.reader(file)
            table = getattr(cluster.recording, name)
            assert head == list(table.columns)
            ours = [
                ["" if pd.isna(value) else str(value) for value in row]
                for row in table.itertuples(index=False)
            ]
            assert lines == ours, name


def test_a_tilde_is_the_home_folder(tmp_path, monkeypatch):
    """Else there would be a folder with that name, which is dangerous to remove."""
    monkeypatch.chdir(tmp_path)
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path / "home"))
    run = Cluster(size=1).recording
    run.to_csv("~/csv")
    run.save_tables("~/tables")
    run.save("~/run.parquet")
    run.save("~old.parquet")
    assert {path.name for path in tmp_path.iterdir()} == {"home", "~old.parquet"}
    assert {path.name for path in (tmp_path / "home").iterdir()} == {"csv", "tables", "run.parquet"}


def test_no_text_becomes_a_formula_and_pandas_can_restore_each(tmp_path):
    formulas, others = (
        ["=1+1", "+A1", "-1+A1", "@SUM(A1)", " =1", "\t1", "\r1", "-1\n", "'a"],
        ["-1", "+2.5", "a=1", "é", "007", "NA"],
    )
    cluster = Cluster(size=1, seed=1)
    for text in formulas + others:
        cluster.client("C1").run(Set(text, text))
        cluster.client("C1").get(text)
    cluster.recording.to_csv(tmp_path)
    assert (tmp_path / "operations.csv").read_bytes().startswith(BOM_UTF8)
    reads = pd.read_csv(
        tmp_path / "operations.csv", dtype={"key": str, "result": str}, keep_default_na=False
    )[1::2]
    assert list(reads["key"]) == list(reads["result"]) == [f"'{text}" for text in formulas] + others
    assert list(reads["result"].str.removeprefix("'")) == formulas + others


# ---- Parquet


@pytest.mark.slow
@pytest.mark.parametrize(
    "made", [lambda: run_of(3), lambda: Cluster(size=3)], ids=["full", "empty"]
)
def test_each_table_becomes_a_parquet_file(made, tmp_path, subtests: pytest.Subtests):
    run = made().recording
    run.save_tables(tmp_path / "new" / "folder")
    run.save_tables(tmp_path / "new" / "folder")  # over the old ones
    assert {path.name for path in (tmp_path / "new" / "folder").iterdir()} == {
        f"{name}.parquet" for name in (*TABLES, "parameters")
    }
    for name in TABLES:
        with subtests.test(name):
            path, table = tmp_path / "new" / "folder" / f"{name}.parquet", getattr(run, name)
            # test_values_in_tables.py compares the columns of values.
            table = table.drop(columns=["value", "result", "arguments", "changes"], errors="ignore")
            table = table.astype(dict.fromkeys(table.select_dtypes("category"), "str"))
            read = pd.read_parquet(path, columns=list(table))
            assert list(map(str, read.dtypes)) == list(map(str, table.dtypes))
            pd.testing.assert_frame_equal(read, table, check_dtype=False)
            file = pq.ParquetFile(path)
            columns = (
                [
                    file.metadata.row_group(0).column(number)
                    for number in range(file.metadata.num_columns)
                ]
                if len(table)
                else []
            )
            assert {encoding for column in columns for encoding in column.encodings} <= {
                "PLAIN",
                "RLE",
                "RLE_DICTIONARY",
            }
            assert {column.compression for column in columns} <= {"SNAPPY"}
            nulls = {field: file.read().column(field).null_count for field in table}
            assert nulls == table.isna().sum().to_dict()  # a time that is absent is null, not NaN


def test_the_tables_of_a_run_that_goes_on_are_of_one_moment(tmp_path, monkeypatch):
    cluster = Cluster(size=3)
    cluster.run_for(500)
    sent, write = len(cluster.recording.messages), pd.DataFrame.to_parquet

    def run_on(table, *given, **more):
        cluster.run_for(500)
        return write(table, *given, **more)

    monkeypatch.setattr(pd.DataFrame, "to_parquet", run_on)
    cluster.recording.save_tables(tmp_path)
    assert (
        len(cluster.recording.messages)
        > sent
        == len(pd.read_parquet(tmp_path / "messages.parquet"))
    )


def test_an_exported_compare_and_set_compares_as_the_servers_did(tmp_path):
    cluster = Cluster(size=1)
    client = cluster.client()
    client.set("seat", 12)
    assert not client.cas("seat", "12", "taken")
    client.append("room", 12)
    assert not client.cas("room", 12, "taken")
    client.set("job", {"id": 7, "done": False})
    assert client.cas("job", {"done": False, "id": 7}, "taken")
    cluster.recording.to_edn(tmp_path / "history.edn")
    assert check(read_edn(tmp_path / "history.edn")).verdict is Verdict.LINEARIZABLE
