"""A change of a clock's rate changes neither elapsed nor remaining time by that clock.

Leases are safe only if this holds for every time that a server stores (thesis 6.4.1).
"""

from collections.abc import Callable, Iterator
from typing import Any

import pytest
from helpers.raft_network import WITHOUT_SNAPSHOTS, RaftNetwork, network_led_by_s1
from msgspec import Struct
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import leader_state as leaders_state
from raftcore.consensus.node_io import DeadlineReached
from raftcore.consensus.state import STATE_FIELDS, NodeState
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import (
    ClockRateChanged,
    QuorumHeard,
    RoleChanged,
    TimerSet,
    TransferEnded,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntriesReply, RequestVote, RequestVoteReply
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason

# the step's time, and a name for an attempt, which answers repeat
STAND_STILL = {"now_ms", "asked_ms"}
DURATIONS = {"min_timeout_ms", "timeout_range_ms", "heartbeat_ms", "max_timeout_ms", "lease_ms"}
STRUCTS = [
    it
    for it in vars(leaders_state).values()
    if isinstance(it, type) and issubclass(it, Struct) and it is not Struct
]


def times_of(value: Any, name: str = "") -> Iterator[tuple[str, float]]:
    """Every time in a server's state, with the name of its field. All floats are times."""
    if isinstance(value, float) and name != "clock_rate":
        yield name, value
    elif isinstance(value, NodeState):
        for slot in STATE_FIELDS:
            if slot != "config":
                yield from times_of(getattr(value, slot), slot)
    elif isinstance(value, tuple(STRUCTS)):
        for field in value.__struct_fields__:
            yield from times_of(getattr(value, field), field)
    elif isinstance(value, dict):
        for it in value.values():
            yield from times_of(it, name)
    elif (
        not isinstance(value, str | bytes)
        and hasattr(value, "__iter__")
        and not isinstance(value, Struct)
    ):
        for it in value:
            yield from times_of(it, name)


def busy_leader() -> RaftNetwork:
    """S1 leads, waits for replies, and has a transfer and a membership change in progress."""
    network = network_led_by_s1(4)
    network.change_membership("S1", "S1 S2 S3 S4", learners="S5")
    network.transfer("S1", "S2")
    for _ in range(3):
        network.advance_ms(20)
        network.step("S1", DeadlineReached())
        network.read("S1")
    network.take_messages()
    network.advance_ms(7)
    return network


@pytest.mark.parametrize("rate", [0.5, 3.0])
def test_every_stored_time_is_converted_when_the_clock_rate_changes(rate: float) -> None:
    network = busy_leader()
    me, now_ms = network.state("S1"), network.now_ms
    assert me.leader_state
    me.leader_heard_ms = now_ms - 40
    me.now_ms = now_ms
    before = list(times_of(me))
    me.set_clock_rate(rate, now_ms)
    after = list(times_of(me))

    moments = [
        it for it in zip(before, after, strict=True) if it[0][0] not in DURATIONS | STAND_STILL
    ]
    assert [new for _, new in moments] == [
        (name, pytest.approx(now_ms + (old - now_ms) / rate)) for (name, old), _ in moments
    ]
    durations = [it for it in zip(before, after, strict=True) if it[0][0] in DURATIONS]
    assert [new for _, new in durations] == [
        (name, pytest.approx(old / rate)) for (name, old), _ in durations
    ]

    fields = [name for kind in STRUCTS for name in kind.__struct_fields__] + [*STATE_FIELDS]
    assert {name for name in fields if name.endswith("_ms")} | {"sent"} == {
        name for name, _ in before
    }, "a field of time that nobody tests"


def ask_for_a_vote(network: RaftNetwork, voter: str) -> RequestVoteReply:
    reply = network.request(voter, RequestVote(2, "S3", 1, 1))
    assert isinstance(reply, RequestVoteReply)
    return reply


@pytest.mark.parametrize("voter", ["S1", "S2"])
@pytest.mark.parametrize("waited_ms, guarded", [(24, True), (26, False)])
def test_leader_stickiness_lasts_as_long_after_a_clock_rate_change(
    waited_ms: float, guarded: bool, voter: str
) -> None:
    """Thesis 4.2.3 and 6.2, of the leader and a follower: 100 of 150 ms have passed when the clock
    starts to run twice as fast.
    """
    network = network_led_by_s1()
    network.advance_ms(100)
    network.state(voter).set_clock_rate(2, network.now_ms)
    network.advance_ms(waited_ms)

    assert (ask_for_a_vote(network, voter).reason is Reason.LEADER_HEARD) is guarded


@pytest.mark.parametrize("rate", [0.5, 2])
def test_round_sent_before_a_clock_rate_change_extends_the_lease_from_its_start(
    rate: float,
) -> None:
    """Thesis 6.4.1: 150 / 1.1 is 136.4 ms, of which 100 have passed."""
    left_ms = (150 / 1.1 - 100) / rate
    for waited_ms, leased in ((left_ms - 0.1, True), (left_ms + 0.1, False)):
        network = lease_by_a_late_answer(rate)
        network.advance_ms(waited_ms)
        network.read("S1", ReadMode.LEASE)
        assert (len(network.served_reads) == 1) is leased


def lease_by_a_late_answer(rate: float) -> RaftNetwork:
    """S1 sends a heartbeat round; its clock rate changes after 100 ms, and then the round is
    answered.
    """
    network = network_led_by_s1()
    network.advance_ms(150)
    network.step("S1", DeadlineReached())
    network.take_messages()
    network.advance_ms(100)
    me = network.state("S1")
    me.set_clock_rate(rate, network.now_ms)
    assert me.leader_state
    network.step("S1", AppendEntriesReply(1, "S2", True, 1, round=me.leader_state.round))
    return network


@pytest.mark.parametrize("waited_ms, leads", [(49, True), (51, False)])
def test_check_quorum_waits_as_long_after_a_clock_rate_change(
    waited_ms: float, leads: bool
) -> None:
    """Thesis 6.2: 200 of 300 ms have passed."""
    network = network_led_by_s1(config=WITHOUT_SNAPSHOTS)
    network.advance_ms(200)
    network.state("S1").set_clock_rate(2, network.now_ms)
    network.advance_ms(waited_ms)
    network.step("S1", DeadlineReached())

    assert network.is_leader("S1") is leads


# ---- in a cluster

TIMED = replace(PRODUCTION, election_timeout_ms=(1_000.0, 1_010.0))


def led_by_s1() -> Cluster:
    cluster = Cluster(3, seed=1, config=TIMED)
    cluster.time_out("S1")
    cluster.run_for(1_200)
    if cluster.leader != "S1":
        cluster.transfer_leadership("S1")
    cluster.run_for(1_000)
    assert cluster.leader == "S1"
    return cluster


def deadline_of(cluster: Cluster, name: str) -> float:
    timer_ms = cluster.view.servers[name].timer_ms
    assert timer_ms
    return timer_ms[1]


@pytest.mark.parametrize("rate", [0.5, 4])
def test_running_timer_follows_a_clock_rate_change(rate: float) -> None:
    cluster = led_by_s1()
    cluster.isolate("S2")
    cluster.run_for(200)
    now_ms, due_ms = cluster.now_ms, deadline_of(cluster, "S2")
    cluster.set_clock_rate("S2", rate)
    changed_ms = now_ms + (due_ms - now_ms) / rate
    assert deadline_of(cluster, "S2") == pytest.approx(changed_ms)
    said = [event for event in cluster.trace if getattr(event, "server", "") == "S2"][-2:]
    assert [type(event) for event in said] == [ClockRateChanged, TimerSet]

    cluster.run_for(changed_ms - now_ms - 0.1)
    assert deadline_of(cluster, "S2") == pytest.approx(changed_ms)
    cluster.run_for(0.2)
    assert deadline_of(cluster, "S2") > changed_ms + 100


@pytest.mark.parametrize("rates", [(0.5,), (3.0,), (0.5, 2.0)])
def test_view_converts_the_transfer_deadline_after_a_clock_rate_change(
    rates: tuple[float, ...],
) -> None:
    cluster = Cluster(3, 7, Config(pre_vote=True, leader_guard=True))
    cluster.run_until(lambda cluster: cluster.leader)
    leader = cluster.leader or ""
    target = next(name for name in cluster.server_ids if name != leader)
    cluster.isolate(target)
    cluster.submit("SET x 1")
    cluster.run_for(30)  # what the target lacks
    cluster.transfer_leadership(target)
    for rate in rates:
        cluster.run_for(20)
        cluster.set_clock_rate(leader, rate)
        cluster.run_for(1)
    transfer = cluster.view.servers[leader].transfer
    assert transfer
    events = cluster.trace.subscribe()
    cluster.run_for(1_000)
    (ended,) = [event for event in events.take() if isinstance(event, TransferEnded)]
    assert not ended.done
    assert transfer.deadline_ms <= ended.at_ms < transfer.deadline_ms + 50 / min(rates), (
        "a leader looks at it with each heartbeat"
    )


def test_leader_emits_its_lease_again_after_a_clock_rate_change() -> None:
    cluster = led_by_s1()
    lease_ms = cluster.view.servers["S1"].lease_until_ms
    cluster.set_clock_rate("S1", 2)
    heard = cluster.trace[-2]

    assert isinstance(heard, QuorumHeard)
    assert cluster.view.servers["S1"].lease_until_ms == pytest.approx(
        cluster.now_ms + (lease_ms - cluster.now_ms) / 2
    )


@pytest.mark.parametrize(
    "stop, go_on", [(Cluster.crash, Cluster.restart), (Cluster.pause, Cluster.resume)]
)
def test_clock_rate_of_a_crashed_server_can_change(stop: Any, go_on: Any) -> None:
    cluster = led_by_s1()
    stop(cluster, "S2")
    cluster.set_clock_rate("S2", 2)
    cluster.run_for(10)
    go_on(cluster, "S2")
    cluster.isolate("S2")
    cluster.run_for(50)

    assert cluster.view.servers["S2"].clock_rate == 2
    assert 400 < deadline_of(cluster, "S2") - cluster.now_ms < 505
    cluster.heal()
    cluster.run_for(2_000)
    assert not cluster.violations


RATES = [
    ("S2", 1.1, 1.0, 0.91),
    ("S2", 1.0, 1.1, 1.0),
    ("S2", 1.1, 1.05, 0.96),
    ("S2", 0.91, 1.0, 0.91),
]


@pytest.mark.parametrize("voter, first, then, leaders", RATES)
@pytest.mark.parametrize("after_ms", [0, 200, 500, 800])
def test_lease_is_safe_while_clocks_drift_within_the_limit(
    voter: str, first: float, then: float, leaders: float, after_ms: float
) -> None:
    """Thesis 6.4.1: the rates of two clocks never differ by more than a tenth."""
    cluster = led_by_s1()
    cluster.client("C1").run("SET x old")
    cluster.set_clock_rate(voter, first)
    cluster.cut("S1", "S3")
    cluster.run_for(1_500)
    cluster.partition({"S1", "C1"}, {"S2", "S3", "C2"})
    cluster.run_for(after_ms)
    cluster.set_clock_rate(voter, then)
    cluster.set_clock_rate("S1", leaders)
    seen = len(cluster.trace)

    def another_leads(_: object) -> bool:
        return any(
            type(event) is RoleChanged and event.role is LEADER for event in cluster.trace[seen:]
        )

    run_until_view(cluster, another_leads)
    written = cluster.submit("SET x new", client="C2", through="S2")
    cluster.run_until(written.done)
    state = cluster.view.servers["S1"]

    assert state.role is not LEADER or cluster.now_ms > state.lease_until_ms
    assert not cluster.violations


def test_leader_without_lease_emits_none_after_a_clock_rate_change() -> None:
    me = NodeState(
        "S1", Configuration(("S1", "S2", "S3")), PRODUCTION, lambda: 0.5, HardState(1, "S1")
    )
    me.become_candidate()
    me.become_leader()
    told = len(me.events)
    me.set_clock_rate(1.1, now_ms=20.0)
    assert me.events[told:] == []


@pytest.mark.parametrize(
    "act",
    [
        lambda cluster, name: cluster.set_clock_rate(name, 1.01),
        lambda cluster, name: cluster.take_snapshot(name),
        lambda cluster, _: cluster.set_config(heartbeat_ms=40),
    ],
    ids=["set_clock_rate", "take_snapshot", "set_config"],
)
def test_time_does_not_go_back_to_a_deadline_that_passed_during_a_sync(
    act: Callable[[Cluster, str], None],
) -> None:
    cluster = Cluster(3, trace=False)
    leader = cluster.run_until_elected()
    cluster.client("C1").set("x", 0)
    cluster.set_disk(leader, sync_ms=5_000)
    cluster.submit("SET x 1", through=leader)
    cluster.run_to(2_000)
    act(cluster, leader)
    cluster.step()
    assert cluster.now_ms >= 2_000
