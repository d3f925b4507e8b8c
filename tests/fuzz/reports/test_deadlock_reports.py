"""A hunt explains a deadlock that it finds, and does not pass programs that it can't judge."""

import re
from typing import Any

import pytest
from msgspec.structs import asdict

from raftcore import Cluster, Config
from raftcore.checks.violation import Violation
from raftcore.errors import RuleError
from raftcore.fuzz import Counterexample, hunt, silent
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.runner import replay
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.user_code.rulebook import Rulebook
from tests.helpers.mentions import Mentions

POLL_MS = 10_000

SLOW_ELECTION_MS = 8_000, 9_000


async def retry(client: Any, command: str) -> Any:
    while True:
        try:
            return await client.run(command)
        except TimeoutError:
            pass


def add(store: Any) -> None:
    store["count"] = store.get("count", 0) + 1


async def wait_for(client: Any, key: str, value: object) -> None:
    while await retry(client, f"GET {key}") != value:
        await client.sleep(POLL_MS)


async def early_leaver(client: Any) -> None:
    """After a slow election, resets a barrier too early. It has had all those answers before."""
    for command in "SET arrived 0", "GET arrived", "SET arrived 1":
        await retry(client, command)
    if client.now_ms > SLOW_ELECTION_MS[0]:
        await retry(client, "SET arrived 0")
    await wait_for(client, "arrived", 1)


async def late_retrier(client: Any) -> None:
    """Makes its mistake long after the fault."""
    try:
        await client.call("add")
    except TimeoutError:
        await client.sleep(20_000)
        await retry(client, "ADD")
    await wait_for(client, "count", 1)


async def writer(client: Any) -> None:
    await retry(client, "SET first C101")


async def waiter(client: Any) -> None:
    await wait_for(client, "first", "nobody")


async def one_winner(client: Any) -> None:
    await writer(client)
    await wait_for(client, "first", client.id)


def assert_ends_stuck(counterexample: Any, mistake: str) -> None:
    assert counterexample.violation.property == "Termination"
    steps = re.findall(r"^ *\d+\. .*", str(counterexample), re.MULTILINE)
    assert "\n".join(steps) == Mentions(mistake)
    assert "GET" in steps[-1]
    assert len(steps) <= 15

    cluster = counterexample.cluster()
    store = dict(cluster.servers[cluster.leader].kv_store)
    cluster.run_for(30_000)
    assert cluster.servers[cluster.leader].kv_store == store


def test_a_counterexample_does_not_end_before_the_first_election() -> None:
    cluster = Cluster(size=1, heartbeat_ms=900, election_timeout_ms=SLOW_ELECTION_MS)
    cluster.start_workload(early_leaver, clients=1)
    rules = Rulebook.of(None, None, None, None, early_leaver)
    failure = replay(cluster.scenario, rules, "Termination", until_ms=0)
    assert failure is not None
    assert_ends_stuck(minimize(0, failure, rules), "arrived = 1 … arrived = 0")


def test_a_counterexample_shows_why_a_client_gave_up_and_what_followed() -> None:
    seeds = range(2, 30, 3)  # Answers are lost in these runs.
    counterexample = hunt(
        commands=[add],
        workload=late_retrier,
        clients=1,
        size=1,
        seeds=seeds,
        cores=1,
        on_progress=silent,
    )
    assert_ends_stuck(counterexample, "count = 2")
    assert str(counterexample) == Mentions("client_limit_ms=1000 … gave up")


@pytest.mark.parametrize("seed", [None, *range(5)])
def test_a_counterexample_names_exactly_the_changed_settings(seed: int | None) -> None:
    scenario = Cluster().scenario if seed is None else RandomRun(seed).cluster.scenario
    violation = Violation("Linearizability", 0, "", (), ())
    text = str(Counterexample(0, scenario, violation, 0, Rulebook()))
    assert f"{scenario.size} server" in text
    assert all(log in text for log in scenario.logs.values())
    needs_guard = scenario.config.reads == "lease" or scenario.config.pre_vote
    for name, default in (asdict(Config()) | {"leader_guard": needs_guard}).items():
        assert (f" {name}=" in text) == (getattr(scenario.config, name) != default)


@pytest.mark.parametrize("programs", [[waiter], [writer, waiter], [one_winner]])
def test_a_hunt_does_not_pass_a_program_that_never_finishes(programs: list[Any]) -> None:
    with pytest.raises(RuleError, match="Termination") as caught:
        hunt(workload=programs, size=1, seeds=[2], cores=1)
    assert str(caught.value) == Mentions(f"{programs[-1].__name__} … GET first … ignore")
    assert "writer" not in str(caught.value)

    assert hunt(workload=programs, size=1, seeds=[2], cores=1, ignore="Termination") is None


async def unlucky_waiter(client: Any) -> None:
    """Gets stuck by its own random choice, as if it took two locks in a random order."""
    await writer(client)
    if client.random.random() < 0.3:
        await waiter(client)


@pytest.mark.parametrize("programs", [[unlucky_waiter], [unlucky_waiter, writer]])
def test_a_hunt_does_not_pass_a_deadlock_that_only_some_seeds_have(programs: list[Any]) -> None:
    seeds = [2, 5, 17]  # Only the last one gets stuck.
    with pytest.raises(RuleError, match="Termination") as caught:
        hunt(workload=programs, clients=len(programs), size=1, seeds=seeds, cores=1)
    assert str(caught.value) == Mentions("unlucky_waiter … deadlock … GET first")


def test_a_hunt_passes_a_program_that_finishes_long_after_a_fault() -> None:
    async def slow_retrier(client: Any) -> None:
        try:
            await client.set("first", 1)
        except TimeoutError:
            await client.sleep(50_000)

    assert hunt(workload=slow_retrier, size=1, seeds=[2, 5], cores=1) is None
