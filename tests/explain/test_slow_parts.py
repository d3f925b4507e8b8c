"""Why? names the disk, link or clock that holds a cluster up, and not only its symptom."""

from collections.abc import Callable

import pytest

from raftcore import PRODUCTION, Cluster, Config
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.staging import led_by_s1

Fault = Callable[[Cluster], None]
OF_THE_FOLLOWER: list[tuple[Fault, str]] = [
    (lambda cluster: cluster.set_disk("S2", sync_ms=60_000), "disk"),
    (lambda cluster: cluster.set_link("S1", "S2", loss=0.99), "99%"),
    (lambda cluster: cluster.set_link("S2", "S1", delay_ms=(9_000, 9_000)), "9,000 ms"),
]


def stuck(fault: Fault, config: Config) -> Cluster:
    """S3 is down, so two writes need both S1 and S2."""
    cluster = led_by_s1(3, config)
    cluster.crash("S3")
    fault(cluster)
    for client in ("C1", "C2"):
        cluster.submit("SET city Paris", client=client, through="S1")
        cluster.run_for(50)
    return cluster


def test_a_former_leader_waits_for_its_disk_and_its_log_is_not_blamed():
    cluster = stuck(lambda cluster: cluster.set_disk("S1", sync_ms=60_000), PRODUCTION)
    cluster.run_for(1_000)
    said = why_no_leader(cluster.view)
    assert "disk" in said
    assert "log" not in said


@pytest.mark.parametrize("fault, word", OF_THE_FOLLOWER)
def test_the_fault_that_prevents_an_election_is_named(fault: Fault, word: str):
    cluster = stuck(fault, PRODUCTION)
    cluster.run_for(1_000)
    assert cluster.leader is None
    assert word in why_no_leader(cluster.view)


@pytest.mark.parametrize("fault, word", OF_THE_FOLLOWER)
def test_the_fault_that_prevents_a_commit_is_named(fault: Fault, word: str):
    view = stuck(fault, Config(snapshot_every=0)).view
    assert word in why_not_committed(view, view.servers["S1"].log.last_index)
    assert word in why_pending(view, view.pending["C2"])


def test_a_fast_clock_that_deposes_leaders_is_named():
    cluster = stuck(lambda cluster: cluster.set_clock_rate("S2", 50), Config(snapshot_every=0))
    cluster.run_for(1_000)
    assert cluster.leader is None
    assert "clock" in why_no_leader(cluster.view)
