"""A wait that can't have seen what the user meant raises an error."""

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, ConfigError, RuleError
from raftcore.checks import Verdict


async def has_leader(cluster):
    return cluster.leader is not None


def has_committed(cluster: Cluster) -> dict[str, bool]:
    return {name: server.commit_index > 0 for name, server in cluster.servers.items()}


ALWAYS_TRUE = {
    "method": (lambda cluster: cluster.submit("SET x 1").done, "call it"),
    "function": (lambda _cluster: has_committed, "call it"),
    "generator": (lambda cluster: (done for done in has_committed(cluster).values()), "all("),
    "map": (lambda cluster: map(bool, cluster.followers), "all("),
    "list": (lambda cluster: list(has_committed(cluster).values()), "all("),
    "tuple": (lambda cluster: (cluster.leader is not None,), "all("),
    "set": (lambda cluster: set(has_committed(cluster).values()), "all("),
    "dict": (has_committed, "all("),
    "values": (lambda cluster: has_committed(cluster).values(), "all("),
    "coroutine": (has_leader, "async"),
    "role": (lambda cluster: cluster.servers["S1"].role, "=="),
}


@pytest.mark.parametrize("name", ALWAYS_TRUE)
def test_a_condition_that_is_always_true_is_refused(name: str):
    condition, advice = ALWAYS_TRUE[name]
    with pytest.raises(ConfigError, match="always") as error:
        Cluster(size=3).run_until(condition)
    assert advice in str(error.value)


RIGHT_CONDITIONS = {
    "name": lambda cluster: cluster.leader,
    "number": lambda cluster: cluster.servers["S1"].commit_index,
    "filter": lambda cluster: [name for name, done in has_committed(cluster).items() if done],
    "store": lambda cluster: cluster.servers["S1"].kv_store,
    "stored list": lambda cluster: cluster.servers["S1"].kv_store.get("flags"),
    "leading server": lambda cluster: cluster.leader and cluster.servers[cluster.leader],
    "finished operation": lambda cluster: cluster.leader and cluster.submit("GET x").result(),
}


@pytest.mark.parametrize("name", RIGHT_CONDITIONS)
def test_a_condition_that_becomes_true_may_return_any_value(name: str):
    cluster = Cluster(size=3)
    cluster.submit("SET flags [false,true]")
    cluster.submit("SET x true")
    cluster.run_until(RIGHT_CONDITIONS[name])
    assert cluster.now_ms >= 150  # nothing happens before the first election timeout


@pytest.mark.parametrize("trace", [True, False])
@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_waiting_for_programs_raises_if_any_has_failed(seed: int, trace: bool):
    failing_client = f"C{101 + seed % 3}"

    async def program(client):
        await client.set("x", 1)
        if client.id == failing_client:
            assert await client.get("x") == 2, "x is not 2"
        while client.id == "C103":
            await client.sleep(100)

    cluster = Cluster(size=3, seed=seed, trace=trace)
    cluster.start_workload(program, clients=3)
    for _ in range(2):  # It does not pass at the second try either.
        with pytest.raises(RuleError, match=rf"{failing_client}.*x is not 2") as error:
            cluster.run_until_finished()
        assert isinstance(error.value.__cause__, AssertionError)
    cluster.run_for(100)  # The run goes on.


def test_a_failing_pytest_raises_in_a_program_counts_like_an_assert():
    async def program(client):
        with pytest.raises(KeyError):
            await client.set("x", 1)

    cluster = Cluster(size=3)
    cluster.start_workload(program, clients=1)
    with pytest.raises(RuleError, match="DID NOT RAISE"):
        cluster.run_until_finished()
    assert [violation.property for violation in cluster.violations] == ["Client Programs"]


def test_only_a_linearizable_verdict_is_true():
    assert [verdict for verdict in Verdict if verdict] == [Verdict.LINEARIZABLE]


def test_errors_for_durations_name_what_to_write():
    cluster = Cluster(size=3)
    with pytest.raises(ConfigError, match="client_limit_ms"):
        cluster.client(timeout=500)
    with pytest.raises(ConfigError, match=r"run_for\(500\).*resume"):
        cluster.pause("S1", 500)
    with pytest.raises(ConfigError, match=r"run_for\(500\).*restart"):
        cluster.crash("S1", 500)
