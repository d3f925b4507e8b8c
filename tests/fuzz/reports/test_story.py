"""What a hunt tells: the steps of a counterexample, and the commands that it covered."""

import re
from collections import Counter
from typing import Any

import pytest
from IPython.lib.pretty import pretty

from raftcore import Cluster, Refused
from raftcore.errors import RuleError
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.command_coverage import CommandCoverage
from raftcore.fuzz.reports.story import steps_of
from raftcore.fuzz.runs.guided_run import run_type_of
from raftcore.vocabulary.events import Acted
from tests.helpers.transfers import SETUP, money_is_kept, open_bank, transfer


def burn(store: Any) -> None:
    store["ada"] -= 7


def test_a_counterexample_has_its_commands_and_the_final_store() -> None:
    found = hunt(
        commands=[burn],
        invariants=[money_is_kept],
        setup=SETUP,
        requests=["BURN"],
        cores=1,
        on_progress=silent,
    )
    assert re.findall(r"\d\. .* C\d+: (.*) ->", str(found)) == [*SETUP, "BURN"]
    assert str(found).endswith("ada = 93, bo = 100")
    assert "repeat" not in str(found)
    assert pretty(found) == str(found)


@pytest.mark.parametrize("sessions", [True, False])
def test_the_steps_explain_the_store_despite_retries(sessions: bool) -> None:
    def add(store: Any) -> Any:
        store["n"] = store.get("n", 0) + 1
        return store["n"]

    cluster = Cluster(size=3, commands=[add], client_sessions=sessions, loss=0.2)
    cluster.start_workload(requests=["ADD", "GET n"], rate=20)
    cluster.run_for(5_000)
    value = 0
    for _, text in steps_of(cluster.trace):
        if "n = " in text:
            value += 1
            assert text.endswith(f"n = {value}")
        if answer := re.search(r"ok: (\d+)", text):
            assert int(answer[1]) == value
    assert value == max(server.kv_store["n"] for server in cluster.servers.values())


@pytest.mark.parametrize("seed", range(4))
def test_each_fault_of_a_random_run_is_a_step(seed: int) -> None:
    run = run_type_of(seed)(seed)
    run.run(lambda: False)
    trace = run.cluster.trace
    faults = [one for one in trace if type(one) is Acted and not hasattr(one.action, "command")]
    told = [step for step in steps_of(trace) if not re.match(r"C\d+: ", step.text)]
    assert [step.at_ms for step in told] == [fault.at_ms for fault in faults]


def test_a_failure_that_does_not_repeat_says_so() -> None:
    seen = set()

    def visit(_store: Any) -> bool:
        is_first = not seen
        seen.add(1)
        return is_first

    found = hunt(commands=[visit], requests=["VISIT"], size=3, seeds=1, cores=1, on_progress=silent)
    assert found is not None
    assert not found.cluster().violations
    assert "not repeat" in str(found)


def test_each_command_counts_once_with_its_outcome() -> None:
    cluster = open_bank()
    for arguments in "ada bo 1", "ada bo 500", "ada bo 600", "nobody bo 1":
        cluster.submit(f"TRANSFER {arguments}")
    cluster.run_for(1_000)
    cluster.submit("GET ada")
    assert CommandCoverage.of(cluster.trace, []).outcomes == Counter(
        {
            ("SET", "succeeded"): 2,
            ("TRANSFER", "succeeded"): 1,
            ("TRANSFER", "refused"): 2,
            ("TRANSFER", "raised"): 1,
            ("GET", "unknown"): 1,
        }
    )


@pytest.mark.parametrize("wanted", [None, "Deterministic Commands"])
def test_a_hunt_names_each_command_that_no_client_succeeded_with(wanted: str | None) -> None:
    def once(store: Any) -> None:
        if "done" in store:
            raise Refused
        store["done"] = True

    with pytest.raises(RuleError, match="never succeeded") as caught:
        hunt(
            commands={"transfer": transfer, "once": once, "unsent": burn, "prepare": burn},
            setup=[*SETUP, "ONCE", "PREPARE"],
            requests=["TRANSFER ada bo 1", "ONCE", "CAS ada no 1"],
            wanted=wanted,
            seeds=4,
            cores=1,
        )
    assert re.findall("[A-Z]{3,}", str(caught.value)) == ["CAS", "ONCE"]


def test_the_commands_of_client_programs_are_steps() -> None:
    async def worker(client: Any) -> None:
        await client.set("n", await client.get("n", 0) + 1)

    cluster = Cluster(size=3)
    cluster.start_workload(worker, clients=1)
    cluster.run_for(2_000)
    start, read, write = steps_of(cluster.trace)
    assert "worker" in start.text
    assert "GET n" in read.text
    assert write.text.endswith("n = 1")


LONG = "send the welcome email " * 10


@pytest.mark.parametrize(
    "old, new, told",
    [
        ({"task": LONG, "by": "ada"}, {"task": LONG, "by": "bo"}, 'x["by"] = bo'),
        ({"task": LONG}, {"task": LONG, "by": None}, 'x["by"] = null'),
        ({"task": LONG, "by": None}, {"task": LONG}, 'x["by"] is absent'),
        ([LONG, {"n": 1}], [LONG, {"n": True}], 'x[1] = {"n": true}'),
        ([{"task": LONG, "n": 1}], [{"task": LONG, "n": "1"}], 'x[0]["n"] = "1"'),
        ({"Zoë": [LONG]}, {"Zoë": [LONG, 7]}, 'x["Zoë"][1:] = [7]'),
        ([LONG, 7], [LONG], "x[1:] = []"),
        ([7, LONG], [LONG], 'x = ["send'),
        ([LONG], {"task": LONG}, 'x = {"task": "send'),
        ([LONG], [LONG], 'x = ["send'),
        ({"a": 1, "b": 1}, {"a": 1, "b": 2}, 'x = {"a": 1, "b": 2}'),
    ],
)
def test_a_step_shows_what_changed_in_a_long_value(old: Any, new: Any, told: str) -> None:
    cluster = Cluster(size=1)
    client = cluster.client()
    client.set("x", old)
    client.set("x", new)
    assert steps_of(cluster.trace)[-1].text.partition("; now ")[2].startswith(told)


@pytest.mark.parametrize("command", ["BURN", "SET ada -2"])
def test_a_violation_quotes_the_changed_key_of_a_large_store(command: str) -> None:
    def no_debts(store: Any) -> Any:
        return min(store.values()) >= 0

    cluster = Cluster(size=1, commands=[burn], invariants=[no_debts])
    client = cluster.client()
    for key in *"0123456789", "ada":
        client.set(key, 5)
    client.run(command)
    assert "ada = -2" in cluster.violations[0].sentence


@pytest.mark.parametrize("guess", ["tranfser", "pay"])
def test_the_error_for_an_unknown_command_names_the_known_one(guess: str) -> None:
    with pytest.raises(ValueError, match="TRANSFER"):
        open_bank().client().call(guess)
