"""Four tests of Raft: election, replication, failover and partition.

Run them with `pytest test_raft.py`, or with `!pytest test_raft.py` in a notebook, and add your own.
Time is simulated, so they never sleep. A seed always gives the same run, so a failure repeats.
"""

import pytest

from raftcore import Cluster


@pytest.fixture(params=range(10), ids="seed={}".format)
def cluster(request):
    """Five new servers. Each test runs once for each seed."""
    cluster = Cluster(size=5, seed=request.param)
    yield cluster
    assert not cluster.violations  # Raft's guarantees are checked after every event


def test_election(cluster):
    leader = cluster.run_until_converged()
    cluster.run_for(1_000)  # the leader lasts for a simulated second
    leaders = [name for name, server in cluster.servers.items() if server.role == "leader"]
    assert leaders == [leader]


def test_replication(cluster):
    assert cluster.client().set("city", "Oslo")
    cluster.run_until_converged()  # followers learn of the commit with the leader's next message
    for server in cluster.servers.values():
        assert server.kv_store == {"city": "Oslo"}


def test_failover(cluster):
    cluster.client().set("city", "Oslo")
    old = cluster.leader
    cluster.crash(old)
    assert cluster.run_until_elected() != old
    assert cluster.client().get("city") == "Oslo"


def test_partition(cluster):
    old = cluster.run_until_elected()
    others = set(cluster.server_ids) - {old}
    cluster.partition({old, "C1"}, {*others, "C2"})
    with pytest.raises(TimeoutError):  # the minority can't commit
        cluster.client("C1").set("city", "Berlin")
    assert cluster.client("C2").set("city", "Rome")

    cluster.heal()
    cluster.run_until_converged()
    for server in cluster.servers.values():
        assert server.kv_store == {"city": "Rome"}
