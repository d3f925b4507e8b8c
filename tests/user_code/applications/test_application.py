"""Custom commands and invariants in a cluster."""

from itertools import count
from typing import Literal

import numpy as np
import pytest
from helpers.answers import answer_to
from helpers.needs import needs_pysyncobj

from raftcore import (
    Cluster,
    Config,
    ConfigError,
    Refused,
    Rulebook,
    RuleError,
    Rules,
    Scenario,
    ServerNotFound,
)
from raftcore.checks.monitor import check_trace
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import CommandError, CommandFailedError, UnknownRulesError
from raftcore.nodes import Etcd, PySyncObj
from raftcore.vocabulary.commands import Call
from raftcore.vocabulary.events import Applied, Called, SnapshotInstalled
from tests.helpers.mentions import Mentions
from tests.helpers.needs import needs
from tests.helpers.opaque_raft import OpaqueRaft

DIVERGENCE = "Deterministic Commands"
TICKS = count(100)


def transfer(store, source, target, amount: int):
    store[source] -= amount
    if store[source] < 0:
        raise Refused("not enough money")
    store[target] += amount
    return store[source]


def stamp(store):
    store.setdefault("stamps", []).append([store.index, store.now_ms])
    return list(store)


def tick(store):
    store["tick"] = next(TICKS)
    return store["tick"]


def money_is_kept(store):
    return store["ada"] + store["bo"] == 200


def bank(commands=(transfer, stamp, tick), invariants=(money_is_kept,), **options) -> Cluster:
    cluster = Cluster(size=3, commands=commands, invariants=invariants, **options)
    cluster.client().set("bo", 100)
    cluster.client().set("ada", 100)
    return cluster


def violated(cluster: Cluster) -> list[str]:
    cluster.run_for(500)
    return [violation.property for violation in cluster.violations]


def defined_in_cell(source: str, cell: str):
    namespace = {"__name__": "__main__"}
    exec(compile(source, cell, "exec"), namespace)
    return namespace["mine"]


# ---- commands


def test_a_function_in_place_of_its_name_is_an_error_that_shows_the_name() -> None:
    with pytest.raises(CommandError, match="'transfer'"):
        bank().client().call(transfer, "ada", "bo", 30)


def test_a_command_changes_all_its_keys_or_none() -> None:
    cluster = bank()
    client = cluster.client()
    assert client.call("transfer", "ada", "bo", 30) == 70
    refused = cluster.submit("TRANSFER ada bo 71")
    with pytest.raises(Refused, match=r"^not enough money$"):
        refused.result()
    assert refused.attempts == 1
    line = transfer.__code__.co_firstlineno + 4
    with pytest.raises(CommandFailedError, match=f"KeyError.*cy.*line {line}"):
        client.run("TRANSFER ada cy 1")
    assert violated(cluster) == []
    for server in cluster.servers.values():
        assert server.kv_store == {"ada": 70, "bo": 130}


@pytest.mark.parametrize(
    "parameters, words, answer",
    [
        ("a", "1", "1"),
        ("a", '"1"', "'1'"),
        ("a: str", "1", "'1'"),
        ("a=''", "true", "'true'"),
        ("a: float | None", "3.10", "3.1"),
        ("a, b", '[1, "x y"] 2', "[1, 'x y']"),
        ("a: 'int'", "-1", "-1"),
        ("a: int", "007", "7"),
        ("a: float", "1", "1.0"),
        ("a: float", ".5", "0.5"),
        ("a: bool", "False", "False"),
        ("a=1", "", "1"),
        ("a=1", "2", "2"),
        ("a: 'int | None' = None", "2", "2"),
        ("a: str | None = None", "2", "'2'"),
        ("a: list[int]", "'[1, 2]'", "[1, 2]"),
        ("a: dict", '{"k":1}', "{'k': 1}"),
        ("b, *a: int", "x 1 2", "(1, 2)"),
        ("*a", "", "()"),
    ],
)
def test_annotations_and_defaults_convert_arguments(parameters, words, answer) -> None:
    mine = defined_in_cell(f"def mine(store: 'Unknown', {parameters}): return f'={{a!r}}'", "cell")
    assert Cluster(size=1, commands=[mine]).client().run(f"mine {words}") == f"={answer}"


@pytest.mark.parametrize(
    "command",
    [
        "TRANSFER a b",
        "TRANSFER a b 1 2",
        "TRANSFER a b 1.5",
        "PAY",
        "GO up",
        "GO left nan",
        Call("PAY"),
        Call("GO", (1,)),
    ],
)
def test_a_wrong_call_never_reaches_the_log(command) -> None:
    def go(store, side: Literal["left", "right"], steps: float = 1): ...

    cluster = Cluster(commands=[transfer, go])
    with pytest.raises(CommandError):
        cluster.submit(command)
    assert cluster.scenario.actions == ()


@pytest.mark.parametrize(
    "commands",
    [
        transfer,
        ["transfer"],
        [transfer, transfer],
        [lambda _store: 1],
        {"set": transfer},
        {"del": transfer},
        {"mine": lambda: 1},
        {"mine": lambda _store, *, amount: amount},
        {"S1": [transfer], "rest": [transfer]},
        [defined_in_cell("def mine(store, a: 'property'): ...", "cell")],
        [defined_in_cell("async def mine(store): ...", "cell")],
    ],
)
def test_unsuitable_functions_are_refused(commands) -> None:
    with pytest.raises(ConfigError):
        Cluster(commands=commands)


def test_a_version_needs_its_server() -> None:
    with pytest.raises(ServerNotFound):
        Cluster(size=3, commands={"S4": [transfer]})


@pytest.mark.parametrize("argument, text", [("commands", "SPIN"), ("invariants", "SET x 1")])
def test_an_endless_loop_is_stopped(argument, text) -> None:
    def spin(store):
        while "y" not in store:
            store.get("x")
        return store["y"] > 0

    cluster = Cluster(size=1, rules=Rulebook(timeout_s=0.1), **{argument: [spin]})
    with pytest.raises(RuleError, match=r"line \d+ of .*test_application"):
        cluster.client().run(text)


def run_with_faults(cluster: Cluster, *texts: str) -> None:
    cluster.start_nemesis(every_ms=500)
    for _ in range(15):
        for number, text in enumerate(texts, 1):
            cluster.submit(text, client=f"C{number}")
        cluster.run_for(250)
    cluster.stop_nemesis()
    cluster.run_for(3_000)


@pytest.mark.parametrize(
    "node",
    [
        None,
        OpaqueRaft,
        pytest.param(PySyncObj, marks=needs_pysyncobj),
        pytest.param(Etcd, marks=[needs(Etcd), pytest.mark.slow]),
    ],
)
def test_faults_retries_and_snapshots_cause_no_violation(node) -> None:
    config = Config(snapshot_every=5, client_retry_ms=40)
    with bank(config=config, node=node, checks="full") as cluster:
        run_with_faults(cluster, "TRANSFER ada bo 30", "TRANSFER bo ada 7", "STAMP", "GET ada")
        assert violated(cluster) == []
        assert any(type(event) is Applied and event.repeated for event in cluster.trace)
        assert node or SnapshotInstalled in map(type, cluster.trace)
        with cluster.fork() as fork:
            assert fork.servers["S1"].kv_store["stamps"] == cluster.servers["S2"].kv_store["stamps"]


def test_without_sessions_a_retry_is_applied_twice() -> None:
    cluster = Cluster(commands=[stamp], config=Config(client_sessions=False, client_retry_ms=20))
    run_with_faults(cluster, "STAMP")
    assert set(violated(cluster)) == {"Client Integrity"}


def test_a_new_server_has_the_commands() -> None:
    cluster = bank()
    cluster.client().run("TRANSFER ada bo 30")
    added = cluster.add_server()
    assert violated(cluster) == []
    assert cluster.servers[added].kv_store["bo"] == 130


# ---- invariants


def asserts(store):
    assert store["ada"] + store["bo"] == 200


def looks_up(store):
    return {200: True}[store.pop("ada") + store["bo"]]


@pytest.mark.parametrize("invariant", [money_is_kept, asserts, looks_up])
def test_an_invariant_is_reported_each_time_it_turns_false(invariant) -> None:
    cluster = bank(invariants=[invariant])
    indexes = [answer_to(cluster, f"SET bo {value}").index for value in ("1", "2", "100", "3")]
    assert violated(cluster) == [invariant.__name__] * 2
    assert [violation.index for violation in cluster.violations] == [indexes[0], indexes[3]]
    assert cluster.violations[0].sentence == Mentions("SET bo 1 … bo = 1")
    assert check_trace(cluster.trace) == cluster.violations


@pytest.mark.parametrize(
    "answer", [[False], [], "negative", 1, 0, (False, "why"), iter([False]), all, np.array([True])]
)
def test_an_invariant_must_return_a_boolean_or_none(answer) -> None:
    cluster = bank(invariants={"mine": lambda _store: answer, "numpy": lambda _store: np.True_})
    assert violated(cluster) == ["mine"]
    assert type(answer).__name__ in cluster.violations[0].sentence


def test_the_time_of_an_entry_ignores_clock_rates_as_the_reference_says() -> None:
    cluster = Cluster(size=3, commands={"now": lambda store: store.now_ms})
    cluster.set_clock_rate(cluster.run_until_elected(), 2)
    cluster.run_for(1_000)
    sent_ms = cluster.now_ms
    assert sent_ms < cluster.client().run("NOW") < cluster.now_ms


def test_a_command_that_reads_the_date_passes_until_the_date_changes() -> None:
    dates = ["2030-01-01"]
    cluster = Cluster(size=3, commands={"register": lambda store: store.update(day=dates[-1])})
    cluster.client().run("REGISTER")
    cluster.run_for(1_000)
    assert not cluster.violations

    dates.append("2030-01-02")
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.run_for(2_000)
    assert [one.property for one in cluster.violations] == ["Deterministic Commands"]


def test_a_key_that_is_lost_after_the_setup_violates_the_invariant() -> None:
    cluster = bank()
    cluster.client().run("DELETE bo")
    assert violated(cluster) == ["money_is_kept"]
    assert cluster.violations[0].sentence == Mentions("DELETE bo … KeyError … bo … line")


# ---- divergence


def test_divergence_is_reported_once_and_not_blamed_on_raft() -> None:
    cluster = bank(config=Config(snapshot_every=5), checks="full")
    run_with_faults(cluster, "TICK", "GET tick", "APPEND tick 1")
    assert violated(cluster) == [DIVERGENCE]
    violation = cluster.violations[0]
    first, second = (cluster.trace[position] for position in violation.evidence)
    assert first is next(event for event in cluster.trace if type(event) is Called)
    assert violation.sentence == Mentions(f"TICK … {first.value} … {second.value}")


def test_versions_diverge_only_when_their_results_do() -> None:
    def with_overdraft(store, source, target, amount: int):
        store[source] -= amount
        store[target] += amount
        return store[source]

    cluster = bank({"*": [transfer], "S3": {"transfer": with_overdraft}})
    cluster.client().run("TRANSFER ada bo 30")
    answer_to(cluster, "TRANSFER ada cy 30")
    assert violated(cluster) == []
    answer = answer_to(cluster, "TRANSFER ada bo 99")
    assert violated(cluster) == [DIVERGENCE]
    assert cluster.violations[0].index == answer.index


def test_a_server_without_the_command_diverges() -> None:
    cluster = bank({"S1": [transfer], "S2": [transfer]})
    cluster.client().run("TRANSFER ada bo 30")
    assert violated(cluster) == [DIVERGENCE]


def test_a_wrong_rule_is_not_blamed_on_the_command() -> None:
    rules = {"S3": Rules(answer_repeated_command=lambda _session, _entry: None)}
    cluster = Cluster(size=3, commands=[stamp], rules=rules, config=Config(client_retry_ms=20))
    run_with_faults(cluster, "STAMP")
    assert set(violated(cluster)) == {"State Machine Safety", "Client Integrity"}


# ---- repeating a run


@pytest.mark.parametrize("trace", [True, False])
def test_a_fork_of_a_nondeterministic_run_is_refused(trace) -> None:
    cluster = bank(trace=trace)
    before_ms = cluster.now_ms
    cluster.client().run("TICK")
    cluster.fork(before_ms)
    with pytest.raises(RuleError, match="TICK"):
        cluster.fork()


def test_a_fork_is_refused_at_the_very_moment_of_a_nondeterministic_call() -> None:
    cluster = bank()
    cluster.submit("TICK")
    run_until_view(cluster, lambda view: "tick" in view.servers[view.leader].encoded_store)
    with pytest.raises(RuleError, match="TICK"):
        cluster.fork()


def test_a_scenario_repeats_with_the_function_from_another_cell() -> None:
    source = "def mine(store): raise ValueError(object())"
    cluster = bank([defined_in_cell(source, "first")])
    answer_to(cluster, "MINE")
    scenario = Scenario.from_json(cluster.scenario.to_json())
    commands = [defined_in_cell(source, "second")]
    with pytest.raises(UnknownRulesError, match="MINE"):
        Cluster.from_scenario(scenario)
    with pytest.raises(UnknownRulesError, match="money_is_kept"):
        Cluster.from_scenario(scenario, commands=commands)
    again = Cluster.from_scenario(scenario, commands=commands, invariants=[money_is_kept])
    again.run_to(cluster.now_ms)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize("message", ["bad byte at 0x1F", "at 0x1F> at 0xDEADBEEF, at 0xDEADBEEF"])
def test_a_refusal_keeps_its_hexadecimal_numbers(message: str) -> None:
    def refuse(_store):
        raise Refused(f"{object()} {message}")

    with pytest.raises(Refused) as refusal:
        bank([refuse]).client().run("REFUSE")
    assert str(refusal.value) == f"<object object> {message}"


def test_other_scenarios_have_no_new_field() -> None:
    assert "application" not in Cluster(commands=[]).scenario.to_json()
