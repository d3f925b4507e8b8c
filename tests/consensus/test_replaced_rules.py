"""A replaced rule holds wherever its name says."""

import sys
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from inspect import getdoc
from types import FrameType, FunctionType
from typing import Any

import pytest
from helpers.raft_network import FIGURE_2_CONFIG, network_led_by_s1

from raftcore import PRODUCTION, Cluster, Rules
from raftcore.consensus import NodeState, Reason
from raftcore.vocabulary import quorum
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.membership import Configuration

NAMES = Rules.__struct_fields__
SERVER_CODE = ("raftcore.consensus", "raftcore.server", "raftcore.statemachine")


def clone(rule: Any) -> Callable[..., Any]:
    """A function that does the same, with code that a profiler can tell from the rule's."""
    return FunctionType(rule.__code__.replace(), rule.__globals__)


def use_every_extension(cluster: Cluster) -> None:
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.isolate(follower)
    client = cluster.client("C1")
    for number in range(12):
        client.set("x", number)
    client.get("x")
    cluster.heal()
    cluster.add_server()
    cluster.run_for(500)
    cluster.transfer_leadership(follower)
    cluster.run_for(500)


def test_no_server_goes_past_the_table_to_a_built_in_rule() -> None:
    clones = {name: clone(getattr(Rules(), name)) for name in NAMES}
    built_in = {id(getattr(Rules(), name).__code__): name for name in NAMES}
    built_in[id(quorum.quorum_index.__code__)] = "is_quorum"
    replacements = {id(rule.__code__): name for name, rule in clones.items()}
    called: set[str] = set()
    bypassed: set[str] = set()

    def watch(frame: FrameType, event: str, _argument: object) -> None:
        if event != "call":
            return
        code = id(frame.f_code)
        if code in replacements:
            called.add(replacements[code])
        elif code in built_in and frame.f_back:
            caller = frame.f_back.f_globals["__name__"]
            if caller.startswith(SERVER_CODE):
                bypassed.add(f"{built_in[code]} in {frame.f_back.f_code.co_name}")

    cluster = Cluster(3, 1, PRODUCTION.replace(snapshot_every=5), Rules(**clones), checks=False)
    sys.setprofile(watch)
    try:
        use_every_extension(cluster)
    finally:
        sys.setprofile(None)
    assert called == set(NAMES)
    assert not bypassed


def test_the_docstring_says_when_each_rule_is_called() -> None:
    docstring = getdoc(Rules) or ""
    assert [name for name in NAMES if f"\n    {name}: " not in docstring] == []


def everybody(configuration: Configuration, servers: AbstractSet[ServerId]) -> bool:
    return set(configuration.all_voters) <= servers


def anybody(_configuration: Configuration, servers: AbstractSet[ServerId]) -> bool:
    return bool(servers)


@pytest.mark.parametrize("command", ["SET x 2", "GET x"])
@pytest.mark.parametrize("rule, crashes, is_answered", [(everybody, 1, False), (anybody, 2, True)])
def test_is_quorum_decides_commits_reads_and_check_quorum(
    command: str, rule: Callable[..., bool], crashes: int, is_answered: bool
) -> None:
    cluster = Cluster(size=3, seed=1, config=PRODUCTION)
    cluster.client("C1").set("x", 1)
    leader = cluster.leader
    assert leader
    cluster.swap_rules(Rules(is_quorum=rule))
    followers = [name for name in cluster.server_ids if name != leader]
    for follower in followers[:crashes]:
        cluster.crash(follower)
    operation = cluster.submit(command, through=leader)
    cluster.run_for(1_000)
    assert operation.done() == is_answered
    assert (cluster.servers[leader].role == "leader") == is_answered


def test_no_read_is_confirmed_until_the_rules_quorum_has_answered_this_leader() -> None:
    network = network_led_by_s1(config=FIGURE_2_CONFIG)
    network.restart("S1")
    network.elect("S1", heard_by="S2")
    network.nodes["S1"].rules = Rules(is_quorum=everybody)
    read = network.read("S1")
    network.deliver_between("S1", "S2")
    assert network.served_reads == []
    network.heartbeat("S1", heard_by="S2 S3")
    assert network.served_reads == [("S1", read, 2)]


def test_a_leader_that_steps_down_in_its_heartbeat_rule_refuses_the_waiting_read() -> None:
    def resign(me: NodeState, _follower: ServerId) -> None:
        me.step_down()

    network = network_led_by_s1()
    network.nodes["S1"].rules = Rules(start_heartbeat=resign)
    network.read("S1")
    (reply,) = network.take_messages()
    assert reply.reason is Reason.NOT_LEADER
    assert network.served_reads == []


def test_a_rule_without_a_signature_is_accepted() -> None:
    # Like many compiled functions, `max` has no signature.
    assert Rules(is_quorum=max).custom == ["is_quorum"]
