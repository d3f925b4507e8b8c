"""The three kinds of client are alike. tests/live runs the same programs with real servers."""

from inspect import getattr_static, signature

import pytest
from helpers.client_kinds import (
    own_writes,
    run_as_workload,
    run_directly,
    swapping_after,
    use_every_member,
    writes,
)
from helpers.needs import needs_posix, needs_pysyncobj
from hypothesis import given, settings
from hypothesis import strategies as st

from raftcore import Cluster
from raftcore.checks.linearizability import Verdict, check, history
from raftcore.cluster.api.client_api import Client
from raftcore.cluster.drivers.program_client import ProgramClient
from raftcore.nodes import PySyncObj
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Cas, Delete

NEED_CONNECTIONS = {"close", "watch", "status", "act", "change_membership"}

simulated_kinds = pytest.mark.parametrize("run", [run_directly, run_as_workload])


def members(kind: type, without: set[str]) -> dict[str, object]:
    """The parameters of each public method, and None for each property."""
    names = {name for name in dir(kind) if not name.startswith("_")} - without
    found = {name: getattr_static(kind, name) for name in names}
    return {
        name: list(signature(member).parameters.values()) if callable(member) else None
        for name, member in found.items()
    }


@needs_posix("raftcore.live")
def test_all_clients_have_the_same_members_and_parameters():
    from raftcore.live import LiveClient  # noqa: PLC0415

    assert members(ProgramClient, set()) == members(Client, set())
    assert members(LiveClient, NEED_CONNECTIONS) == members(Client, set())


@simulated_kinds
def test_all_clients_have_the_same_results_and_errors(run):
    run(use_every_member)


@simulated_kinds
@settings(max_examples=60)
@given(calls=st.lists(writes | own_writes, max_size=3))
def test_cas_accepts_what_get_returned(run, calls):
    run(swapping_after(calls))


@pytest.mark.parametrize("node", [None, pytest.param(PySyncObj, marks=needs_pysyncobj)])
def test_a_lock_that_was_released_with_none_can_be_taken_again(node):
    cluster = Cluster(size=3, node=node)
    client = cluster.client()
    assert client.cas("lock", None, "Ada")
    assert client.cas("lock", "Ada", None)
    assert client.cas("lock", client.get("lock"), "Bo")
    assert not client.cas("lock", None, "Cy")
    assert cluster.violations == ()
    assert check(history(cluster)).verdict is Verdict.LINEARIZABLE


def test_a_lock_has_one_holder_however_it_is_released():
    holders, turns = [], []

    async def worker(client):
        while True:
            if await client.cas("lock", None, client.id):
                holders.append(client.id)
                turns.append(client.id)
                await client.sleep(5)
                assert holders == [client.id]
                holders.clear()
                await client.run(client.random.choice(["DELETE lock", "SET lock null"]))
            await client.sleep(client.random.uniform(0, 100))

    cluster = Cluster(size=3)
    cluster.start_workload(worker, clients=3)
    cluster.run_for(5_000)
    assert len(set(turns)) == 3
    assert cluster.violations == ()


def test_cas_expecting_none_succeeds_if_none_is_deleted_between_its_commands():
    cluster = Cluster(size=3, delay_ms=(10, 10))
    cluster.client().set("x", None)
    cluster.client("C2").set("y", 1)  # so that it has a session, and knows the leader
    cluster.act(Submit(cluster.now_ms + 15, "C2", Delete("x")))
    assert cluster.client().cas("x", None, 1)
    swaps = [event for event in cluster.view.completed if isinstance(event.command, Cas)]
    assert [event.command.expected for event in swaps] == [None, "null", None]
