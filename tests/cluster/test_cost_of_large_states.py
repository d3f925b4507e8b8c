"""What an event costs does not grow with the run's state, such as its waiting clients."""

import sys
import tracemalloc
from collections.abc import Callable
from copy import copy
from random import Random
from typing import Any

import pytest

from raftcore import Cluster, RequestVote
from raftcore.cluster.engine import cluster_checks, simulation
from raftcore.cluster.network.clock import VirtualClock
from raftcore.cluster.network.loopback_transport import LoopbackTransport
from raftcore.cluster.network.uplink import Uplink
from raftcore.cluster.state import savepoints
from raftcore.vocabulary.link_state import Link


def waiting_clients(cluster: Cluster) -> None:
    cluster.crash(*cluster.followers)
    cluster.start_workload(rate=500, open_loop=True)


def queued_commands(cluster: Cluster) -> None:
    cluster.crash(*cluster.followers)
    cluster.start_workload(rate=1_000, clients=100)


def many_sessions(cluster: Cluster) -> None:
    cluster.start_workload(rate=300, clients=2_000, open_loop=True)


def many_large_keys(cluster: Cluster) -> None:
    cluster.start_workload(rate=200, keys=10_000, read_share=0, value_bytes=2_000)


def messages_in_flight(cluster: Cluster) -> None:
    for follower in cluster.followers:
        cluster.set_link(cluster.leader, follower, delay_ms=(60_000, 60_000))
    cluster.start_workload(rate=500, clients=100)


def paused_servers(cluster: Cluster) -> None:
    cluster.pause(*cluster.server_ids)
    cluster.start_workload(rate=500, open_loop=True)


@pytest.mark.parametrize(
    "grow",
    [
        waiting_clients,
        queued_commands,
        many_sessions,
        many_large_keys,
        messages_in_flight,
        paused_servers,
    ],
)
def test_savepoints_allocate_in_proportion_to_the_events(
    grow: Callable[[Cluster], None], monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(simulation, "SAVEPOINT_EVERY", 100)
    monkeypatch.setattr(savepoints, "SAVEPOINT_EVERY", 100)
    monkeypatch.setattr(cluster_checks, "MONITOR_EVERY", 100)
    cluster = Cluster(3, seed=1)
    cluster.run_until_elected()
    grow(cluster)
    run = cluster._simulation
    take_savepoint = run._take_savepoint
    allocated_bytes = []

    def take_and_measure() -> None:
        run.checks.check()
        tracemalloc.start()
        try:
            take_savepoint()
            allocated_bytes.append(tracemalloc.get_traced_memory()[0])
        finally:
            tracemalloc.stop()

    monkeypatch.setattr(run, "_take_savepoint", take_and_measure)
    while len(allocated_bytes) < 2 or len(cluster.trace) < 3_000:
        cluster.run_for(20)
    # Only later events can make up for the latest savepoint.
    assert sum(allocated_bytes[:-1]) < 600 * len(cluster.trace)


@pytest.mark.parametrize("grow", [waiting_clients, many_sessions, many_large_keys])
def test_copies_of_the_monitor_alone_allocate_in_proportion_to_the_events(
    grow: Callable[[Cluster], None], monkeypatch: pytest.MonkeyPatch
):
    """With snapshots the world may stay small, so its copies don't space those of the monitor."""
    monkeypatch.setattr(cluster_checks, "MONITOR_EVERY", 1)
    cluster = Cluster(3, seed=1, snapshot_every=20)
    cluster.run_until_elected()
    grow(cluster)
    checks = cluster._simulation.checks
    allocated_bytes = []
    while len(cluster.trace) < 2_000:
        cluster.run_for(2)
        checks.check()
        tracemalloc.start()
        try:
            checks.take_savepoint()
            allocated_bytes.append(tracemalloc.get_traced_memory()[0])
        finally:
            tracemalloc.stop()
        # At any moment, only the latest copy may be ahead of the events.
        assert sum(allocated_bytes) - max(allocated_bytes) < 600 * len(cluster.trace)
    assert checks.saved_monitor() is not None


@pytest.mark.parametrize("grow", [waiting_clients, many_sessions, many_large_keys])
def test_a_copy_of_the_monitor_knows_how_much_it_allocated(grow: Callable[[Cluster], None]):
    cluster = Cluster(3, seed=1)
    cluster.run_until_elected()
    grow(cluster)
    for duration_ms in (100, 500):
        cluster.run_for(duration_ms)
        monitor = cluster._simulation.checks.update_monitor()
        tracemalloc.start()
        try:
            saved = monitor.saved()
            allocated_bytes, _ = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        assert allocated_bytes / 4 < saved.saved_bytes < allocated_bytes * 4


def test_savepoints_for_undo_are_rarer_if_they_are_large(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(simulation, "SAVEPOINT_EVERY", 100)
    monkeypatch.setattr(savepoints, "SAVEPOINT_EVERY", 100)
    cluster = Cluster(3, seed=1)
    cluster.run_until_elected()
    waiting_clients(cluster)
    cluster.run_for(300)
    run = cluster._simulation
    run.prepare_undo()
    [savepoint] = run._undo_savepoints
    while len(cluster.trace) < savepoint.position + 100:
        cluster.run_for(1)
    run.prepare_undo()
    assert run._undo_savepoints[-1] is savepoint


def busy_uplink(receiver_count: int, random: Random) -> tuple[Uplink, VirtualClock]:
    """An uplink on which messages of a few sizes wait for each of these receivers."""
    clock = VirtualClock()
    network = LoopbackTransport(clock, 1, Link((0, 0)), None)
    uplink = Uplink(network, bandwidth_mbps=0.01)
    for number in range(receiver_count):
        network.join(f"C{number}", lambda _message: None)
        clock.now_ms += random.random() / 100
        clock.run(clock.now_ms, 100)
        message = RequestVote(random.choice([1, 1_000, 100_000]), "S1", 0, 0)
        uplink.send("S1", [(f"C{number}", message)])
    return uplink, clock


def count_calls(work: Callable[[], object]) -> int:
    count = 0

    def note_call(*_details: Any) -> None:
        nonlocal count
        count += 1

    previous_profiler = sys.getprofile()
    sys.setprofile(note_call)
    try:
        work()
    finally:
        sys.setprofile(previous_profiler)
    return count


@pytest.mark.parametrize("loses_power", [False, True])
def test_an_uplink_makes_no_more_calls_for_a_message_if_more_receivers_wait(loses_power: bool):
    def calls_per_message(receiver_count: int) -> float:
        def fill_and_empty() -> None:
            uplink, clock = busy_uplink(receiver_count, Random(1))
            if loses_power:
                uplink.lose_power()
            assert clock.run(1e9, 1_000_000)

        return count_calls(fill_and_empty) / receiver_count

    assert calls_per_message(300) < 1.5 * calls_per_message(30)


def test_a_view_makes_no_more_calls_for_an_event_if_more_answers_are_in_flight():
    def calls_per_event(client_count: int) -> float:
        cluster = Cluster(3, seed=1, client_sessions=False)
        cluster.run_until_elected()
        silent_server = cluster.followers[0]
        cluster.crash(silent_server)
        for number in range(1, client_count + 1):
            cluster.submit("SET x 1", client=f"C{number}", through=silent_server)
        cluster.run_for(1_000)
        assert cluster.totals.answered == client_count
        trace = copy(cluster.trace)  # A copy has computed no views yet.
        return count_calls(trace.view) / len(trace)

    assert calls_per_event(300) < 1.5 * calls_per_event(100)
