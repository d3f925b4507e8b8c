"""The order of a set changes with each kernel, so it must never decide what happens in a run."""

from collections.abc import Callable, Collection, Iterator

import pytest

from raftcore import Cluster, ConfigError, Scenario, actions, by_hand
from raftcore.fuzz import hunt
from raftcore.vocabulary.commands import Set

Collect = Callable[[list[object]], Collection[object]]
"""Makes an argument from its members."""

TEXTS = ["SET city Oslo", "SET city Lima", "GET city"]
COMMANDS = [Set("city", "Oslo"), Set("city", "Lima")]


class OrderedAsGiven(frozenset[object]):
    """A set whose order the test chooses."""

    def __init__(self, members: list[object]) -> None:
        self._members = members

    def __iter__(self) -> Iterator[object]:
        return iter(self._members)


def ordered_in_reverse(members: list[object]) -> OrderedAsGiven:
    return OrderedAsGiven(members[::-1])


async def writer(client):
    await client.set("city", "Oslo")


async def reader(client):
    await client.get("city")


def trace_of(cluster: Cluster) -> bytes:
    cluster.run_for(2_000)
    return cluster.trace.to_bytes()


def trace_after(method: str, *arguments: object, **options: object) -> bytes:
    cluster = Cluster(size=5, seed=4)
    cluster.run_for(1_000)
    getattr(cluster, method)(*arguments, **options)
    return trace_of(cluster)


def trace_with(action: object) -> bytes:
    return trace_of(Cluster.from_scenario(Scenario(size=5, seed=4, actions=(action,))))


CALLS: dict[str, Callable[[Collect], object]] = {
    "start_workload(requests)": lambda collect: trace_after(
        "start_workload", requests=collect(TEXTS)
    ),
    "start_workload(workload)": lambda collect: trace_after(
        "start_workload", collect([writer, reader])
    ),
    "start_nemesis": lambda collect: trace_after(
        "start_nemesis", collect(["crash", "pause"]), every_ms=200
    ),
    "partition": lambda collect: trace_after("partition", collect(["S1", "S2"])),
    "change_membership": lambda collect: trace_after(
        "change_membership", collect(["S1", "S2", "S3"]), collect(["S4", "S5"])
    ),
    "StartWorkload(requests)": lambda collect: trace_with(
        actions.StartWorkload(0, requests=collect(COMMANDS))
    ),
    "StartWorkload(programs)": lambda collect: actions.StartWorkload(
        0, programs=collect(["writer", "reader"])
    ).checked_fields(),
    "Partition": lambda collect: trace_with(actions.Partition(0, collect([("S1",), ("S2",)]))),
    "Scenario": lambda collect: Scenario(
        size=5, seed=4, actions=collect([actions.Crash(0, "S1"), actions.Crash(0, "S2")])
    ),
    "by_hand": lambda collect: trace_of(by_hand({"S1": "1", "S2": "1"}, collect(["S1", "S2"]))),
}


@pytest.mark.parametrize("name", CALLS)
def test_a_set_is_refused_or_gives_the_same_run_in_any_order(name: str):
    call = CALLS[name]
    call(list)  # the members themselves are valid
    assert result_or_refusal(call, OrderedAsGiven) == result_or_refusal(call, ordered_in_reverse)


def result_or_refusal(call: Callable[[Collect], object], collect: Collect) -> object:
    try:
        return call(collect)
    except ConfigError:
        return ConfigError


@pytest.mark.parametrize("argument", ["setup", "requests"])
def test_a_hunt_refuses_a_set_of_commands(argument: str):
    with pytest.raises(ConfigError, match=f"{argument}=.* list"):
        hunt(seeds=1, cores=1, **{argument: set(TEXTS)})
