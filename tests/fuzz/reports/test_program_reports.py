"""What a run with client programs tells their author, in words and as code."""

import inspect
from typing import Any

import pytest

from raftcore import Cluster, ConditionNotReached
from raftcore.fuzz import hunt, silent


async def swapper(client: Any) -> None:
    await client.cas("missing", "free", "mine")
    assert await client.cas("lock", "free", "mine")


class Programs:
    @staticmethod
    async def writer(client: Any) -> None:
        await client.set("x", 1)


async def poll(client: Any) -> None:
    while True:
        await client.get("x")


async def poller(client: Any) -> None:
    await poll(client)


@pytest.mark.parametrize("workload", [swapper, {"alice": swapper}, [swapper, Programs.writer]])
def test_generated_code_imports_the_programs_of_a_module(workload: Any) -> None:
    cluster = Cluster(size=1)
    cluster.start_workload(workload)
    cluster.run_for(1_000)
    assert cluster.violations

    names: dict[str, Any] = {}
    exec(cluster.as_code(), names)
    assert [one.at_ms for one in names["cluster"].violations] == [
        one.at_ms for one in cluster.violations
    ]
    names = {}
    exec(cluster.as_test(), names)
    assert set(cluster.scenario.programs) <= names.keys()


def test_a_counterexample_says_what_a_cas_found_and_its_test_needs_no_definitions() -> None:
    found = hunt(workload=swapper, setup=["SET lock taken"], seeds=[2], cores=1, on_progress=silent)
    assert found is not None
    assert "value was taken" in str(found)
    assert "key was absent" in str(found)

    names: dict[str, Any] = {}
    exec(found.as_test(), names)
    with pytest.raises(AssertionError):
        names[f"test_the_run_with_seed_{found.seed}"]()


def test_a_wait_in_a_helper_names_its_caller_but_not_the_code_that_runs_the_cluster() -> None:
    cluster = Cluster(size=1)
    cluster.start_workload(poller, clients=1)
    with pytest.raises(ConditionNotReached) as caught:
        cluster.run_until_finished(limit_ms=1_000)
    message = str(caught.value)
    assert f"line {inspect.getsourcelines(poll)[1] + 2} " in message
    assert f"line {inspect.getsourcelines(poller)[1] + 1})" in message
