"""What clients and operations return and raise."""

import tracemalloc
from pathlib import Path
from random import Random

import pandas as pd
import pytest
from helpers.mentions import Mentions
from helpers.needs import needs_pysyncobj

from raftcore import Cluster, Config, ReadMode, Recording, Refused, Scenario
from raftcore.checks.linearizability import Verdict, check, history
from raftcore.cluster.api.client_operation import ClientOperation
from raftcore.errors import (
    CommandError,
    CommandFailedError,
    RaftLabError,
    UnknownOutcomeError,
)
from raftcore.explain.pending import why_gave_up
from raftcore.nodes import Node, PySyncObj
from raftcore.vocabulary.commands import MAX_VALUE_BYTES, Cas, Set


def divide(store, divisor: int):
    if divisor < 0:
        raise Refused("DIVIDE raised an objection: it is negative")
    store["share"] = 12 // divisor
    return store["share"]


def test_the_default_client_is_c1():
    cluster = Cluster(size=3)
    cluster.submit("SET x 1")
    cluster.submit(Set("y", "2"), through="S2")
    cluster.submit(command="SET z 3")
    assert cluster.client().get("x") == 1
    assert {answer.client for answer in cluster.view.completed} == {"C1"}
    assert cluster.servers[cluster.leader].kv_store == {"x": 1, "y": 2, "z": 3}


@pytest.mark.parametrize(
    "mistake, choices",
    [
        (lambda cluster: cluster.submit("C1"), "SET x 1, GET x"),
        (lambda cluster: cluster.submit("SET x 1", client="S1"), "C1, C2"),
        (lambda cluster: cluster.client().get("x", mode="fast"), "lease"),
        (lambda cluster: cluster.client().get("x", ReadMode.STALE), "mode="),
        (lambda cluster: cluster.servers["S4"], "S1, S2, S3"),
    ],
)
def test_a_mistake_names_the_choices_and_changes_nothing(mistake, choices: str):
    cluster = Cluster(size=3)
    with pytest.raises(RaftLabError, match=choices):
        mistake(cluster)
    assert cluster.scenario.actions == ()


@pytest.mark.parametrize("node", [None, pytest.param(PySyncObj, marks=needs_pysyncobj)])
def test_only_one_client_gets_a_lock(node: type[Node] | None):
    cluster = Cluster(size=3, node=node)
    assert [name for name in ("C1", "C2") if cluster.client(name).cas("lock", None, name)] == ["C1"]
    assert cluster.client().set("lock", "")
    assert not cluster.client().cas("lock", None, "C1"), "an empty value is not absent"
    assert cluster.violations == ()
    assert check(history(cluster)).verdict is Verdict.LINEARIZABLE


@pytest.mark.parametrize(
    "method, arguments",
    [
        ("get", ["x"]),
        ("set", ["x", 1]),
        ("delete", ["x"]),
        ("append", ["x", "a"]),
        ("cas", ["x", 1, 2]),
        ("call", ["divide", 1]),
        ("run", ["SET x 1"]),
    ],
)
@pytest.mark.parametrize("has_session", [True, False])
def test_every_call_without_an_answer_raises(
    method: str, arguments: list[object], has_session: bool
):
    cluster = Cluster(size=1, commands=[divide])
    if has_session:
        cluster.client().set("y", 1)
    cluster.crash("S1")
    with pytest.raises(UnknownOutcomeError) as caught:
        getattr(cluster.client(), method)(*arguments)
    assert isinstance(caught.value, TimeoutError)
    # A write is sent only once its client has a session.
    is_write = method != "get"
    assert ("may have taken effect" in str(caught.value)) == (is_write and has_session)
    assert ("never sent" in str(caught.value)) == (is_write and not has_session)
    event = cluster.view.completed[-1]
    assert event, "an event is plain data"
    assert event != "text"


def test_the_default_is_only_for_an_absent_key():
    client = Cluster(size=1).client()
    for value in (None, 0, "", False):
        assert client.set("x", value) is True
        assert client.get("x", "default") == value
    assert client.delete("x") is None
    assert client.get("x", "default") == "default"


@pytest.mark.parametrize("mode", ["read index", "READ_INDEX", ReadMode.READ_INDEX])
def test_a_read_mode_may_be_a_string(mode: str):
    cluster = Cluster(size=1)
    cluster.client().get("x", mode=mode)
    assert cluster.view.completed[-1].command.mode is ReadMode.READ_INDEX


def test_only_a_refusal_raises_refused():
    client = Cluster(size=1, commands=[divide]).client()
    assert client.call("divide", 4) == 3
    with pytest.raises(Refused, match="negative"):
        client.call("divide", -1)
    with pytest.raises(CommandFailedError, match="ZeroDivisionError"):
        client.call("divide", 0)
    client.set("x", "a" * MAX_VALUE_BYTES)
    with pytest.raises(CommandError):
        client.append("x", "a")


@pytest.mark.parametrize(
    "text",
    ["BID raised nothing: offer more", "BID raised ValueError", "this server has no command BID"],
)
def test_a_refusal_is_refused_whatever_its_text(text: str):
    def bid(store):
        raise Refused(text)

    cluster = Cluster(size=3, commands=[bid])
    with pytest.raises(Refused, match=text):
        cluster.client().call("bid")
    with pytest.raises(Refused, match=text):
        cluster.submit("BID").result()


def test_a_command_that_the_leader_lacks_is_not_a_refusal():
    cluster = Cluster(size=3, commands={"S1": [divide]})
    cluster.crash("S1")
    with pytest.raises(CommandFailedError):
        cluster.client().call("divide", 1)


@pytest.mark.parametrize("expected", [None, "", "ABSENT"])
def test_files_and_links_keep_what_is_expected(expected: str | None, tmp_path: Path):
    cluster = Cluster(size=3)
    cluster.client().cas("x", expected, 1)
    cluster.recording.save(tmp_path / "run.parquet")
    linked = Cluster.from_url(cluster.to_url("https://example.org/"))
    for run in (Recording.load(tmp_path / "run.parquet"), linked):
        assert run.view.completed[-1].command == Cas("x", expected, "1")
    assert Scenario.from_json(cluster.scenario.to_json()) == cluster.scenario


def test_an_operation_waits_only_until_it_is_done():
    cluster = Cluster(size=3, trace=False)
    first, second = (cluster.submit("CAS lock ABSENT mine") for _ in range(2))
    assert not first.done()
    assert second.result() is False
    assert first.done()
    assert first.result() is True
    assert cluster.now_ms == second.returned_at_ms


def test_an_operation_shows_its_command_and_result_briefly():
    cluster = Cluster(size=3)
    write = cluster.submit(f"SET city {'Oslo,' * 1_000}")
    read = cluster.submit("GET city")
    read.result()
    assert repr(read) == Mentions(f"GET city … C1 … ok … {read.latency_ms:.0f} ms … Oslo")
    assert max(len(repr(write)), len(repr(read))) < 200


def assert_equal_to_rows(operations: list[ClientOperation], table: pd.DataFrame) -> None:
    for operation, row in zip(operations, table.to_dict("records"), strict=True):
        parts = {"answer_ms", "outage_ms", "queue_ms", "retry_ms"}
        for column in row.keys() - {
            "result",
            "value",
            "answered_by",
            "read_mode",
            "outdated_ms",
            *parts,
        }:
            expected = None if pd.isna(row[column]) is True else row[column]
            assert getattr(operation, column) == expected, column
            assert type(getattr(operation, column)) is type(expected), column
        assert operation.outcome in repr(operation)
        if row["outcome"] == "ok" and row["operation"] != "cas" and pd.notna(row["result"]):
            assert operation.result() == row["result"]


def test_operations_agree_with_their_rows_in_random_runs():
    commands = ["SET x 1", "GET x", "GET x LOG", "CAS x 1 2", "APPEND x a", "DIVIDE 0", "DIVIDE 2"]
    outcomes = set()
    for seed in range(3):
        random = Random(seed)
        config = Config(loss=0.15, client_limit_ms=800, client_sessions=seed > 0)
        cluster = Cluster(size=3, seed=seed, config=config, commands=[divide])
        cluster.start_nemesis()
        operations = []
        for _ in range(2):
            for _ in range(12):
                cluster.run_for(random.uniform(0, 400))
                client = random.choice(["C1", "C2"])
                operations.append(cluster.submit(random.choice(commands), client=client))
            assert_equal_to_rows(operations, cluster.recording.operations)
            outcomes |= {operation.outcome for operation in operations}
    assert outcomes == {"unsent", "pending", "ok", "failed", "unknown"}


@pytest.mark.parametrize("node", [None, pytest.param(PySyncObj, marks=needs_pysyncobj)])
def test_an_operation_builds_no_table(node: type[Node] | None):
    cluster = Cluster(size=3, node=node)
    write = cluster.submit("SET x 1")
    read = cluster.submit("GET x")
    read.result()
    assert write.took_effect
    assert read.read_index >= write.index
    assert cluster._recording is None
    assert_equal_to_rows([write, read], cluster.recording.operations)


def test_an_index_is_not_reported_as_missing_without_checks():
    write = Cluster(size=1, checks=False).submit("SET x 1")
    with pytest.raises(RaftLabError, match="checks=False"):
        _ = write.index


def test_a_keyword_only_parameter_is_named_as_such():
    client = Cluster(size=1, commands={"pay": lambda _store, *, fee=1: fee}).client()
    assert client.call("pay") == 1
    with pytest.raises(CommandError, match=r"keyword-only.*fee"):
        client.call("pay", fee=2)


def test_a_list_fills_a_parameter_that_is_annotated_as_a_tuple():
    def show(_store, point: tuple[int, int]):
        return repr(point)

    assert Cluster(size=1, commands=[show]).client().call("show", [1, 2]) == "(1, 2)"


def test_a_fork_continues_the_random_numbers_from_its_moment():
    cluster = Cluster(size=3)
    draws = []
    for _ in range(3):
        cluster.run_for(100)
        draws.append(cluster.client().random.random())
    for run in (cluster, cluster.fork()):
        assert [run.fork(at_ms).client().random.random() for at_ms in (0, 100, 250)] == draws
    assert cluster.fork().client().random.random() == cluster.client().random.random()


def test_random_numbers_need_little_memory_and_a_fork_finds_each():
    cluster = Cluster(size=1, trace=False)
    client = cluster.client()
    draws = []
    tracemalloc.start()
    try:
        for _ in range(1_000):
            cluster.run_for(1)
            draws.append(client.random.random())
        used_bytes, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert used_bytes < 500 * len(draws)
    for at_ms in (1, 311, 312, 313, 999):  # the generator renews its words every 312 draws
        assert cluster.fork(at_ms).client().random.random() == draws[at_ms]


def test_without_a_lab_a_client_that_gives_up_gets_only_the_explanation() -> None:
    cluster = Cluster(3, config=Config(client_limit_ms=500))
    cluster.crash(cluster.server_ids)
    operation = cluster.submit("SET x 1", client="C1")
    cluster.run_for(499)
    explanation = why_gave_up(cluster.view, "C1")
    with pytest.raises(UnknownOutcomeError) as raised:
        operation.result()
    assert raised.value.__notes__ == [explanation]
