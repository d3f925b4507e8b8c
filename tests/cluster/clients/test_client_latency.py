"""A command's latency comes from Raft and the network, and not from the servers' names."""

import pytest

from raftcore import Cluster


def cluster_led_by(leader: str, size: int, delay_ms: float) -> Cluster:
    """A cluster whose client knows the leader. Elections begin only when the test asks for one."""
    cluster = Cluster(
        size,
        delay_ms=(delay_ms, delay_ms),
        election_timeout_ms=(20_000, 30_000),
        client_limit_ms=60_000,
        sync_ms=0,
        heartbeat_ms=max(50, 2 * delay_ms),
        checks=False,
    )
    cluster.time_out(leader)
    cluster.run_for(6 * delay_ms)
    cluster.submit("SET x 0").result()
    assert cluster.leader == leader
    return cluster


def names(size: int) -> list[str]:
    return [f"S{number}" for number in range(1, size + 1)]


def failover_ms(old: str, new: str, size: int, delay_ms: float, outage_ms: float) -> int:
    """The latency of a write that is sent as `old` crashes, if `new` stands after `outage_ms`."""
    cluster = cluster_led_by(old, size, delay_ms)
    cluster.crash(old)
    write = cluster.submit("SET x 1")
    cluster.run_for(delay_ms + 1)  # the last heartbeats arrive
    for server in names(size):
        if server != old:  # it forgets the leader, as it would in an election
            cluster.crash(server)
            cluster.restart(server)
    cluster.run_for(outage_ms)
    cluster.time_out(new)
    write.result()
    assert write.latency_ms is not None
    return round(write.latency_ms)


@pytest.mark.parametrize("delay_ms, outage_ms", [(1, 900), (15, 100), (15, 350), (100, 350)])
@pytest.mark.parametrize("size", [3, 4, 5, pytest.param(7, marks=pytest.mark.slow)])
def test_the_time_of_a_failover_does_not_depend_on_the_name_of_the_leader(
    size: int, delay_ms: float, outage_ms: float
) -> None:
    """A client may find the successor by luck, so each leader is tried with every successor."""
    latencies_ms = {
        old: sorted(
            failover_ms(old, new, size, delay_ms, outage_ms) for new in names(size) if new != old
        )
        for old in names(size)
    }
    assert latencies_ms == dict.fromkeys(names(size), latencies_ms["S1"])


@pytest.mark.parametrize("leader", names(3))
def test_a_crashed_leader_costs_a_patient_client_one_timeout(leader: str) -> None:
    cluster = Cluster(3, client_retry_ms=1_000)
    cluster.time_out(leader)
    cluster.run_for(1_000)
    cluster.submit("SET x 0").result()
    assert cluster.leader == leader
    cluster.crash(leader)
    write = cluster.submit("SET x 1")
    write.result()
    assert write.latency_ms == pytest.approx(1_100, abs=100)


@pytest.mark.parametrize("delay_ms", [1, 74, 76, 100, 400])
@pytest.mark.parametrize("size", [2, 3, 4, 5, pytest.param(7, marks=pytest.mark.slow)])
def test_a_calm_write_takes_two_round_trips(size: int, delay_ms: float) -> None:
    """Above 75 ms, the client has turned to another server by the time that the leader answers."""
    for leader in names(size):
        cluster = cluster_led_by(leader, size, delay_ms)
        for _ in range(3):
            write = cluster.submit("SET x 1")
            write.result()
            assert write.latency_ms == pytest.approx(4 * delay_ms), leader
