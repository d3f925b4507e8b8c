"""A node's timer may run out again and again without any event."""

import pytest
from helpers.node_variants import BatchingRaft

from raftcore import Cluster
from raftcore.errors import ConditionNotReached


def test_a_step_and_a_wait_end_although_a_sole_server_only_ticks():
    cluster = Cluster(size=1, node=BatchingRaft)
    cluster.run_for(1_000)
    events = len(cluster.trace)
    assert cluster.step()
    start_ms = cluster.now_ms
    with pytest.raises(ConditionNotReached):
        cluster.run_until(lambda cluster: cluster.leader is None, 100)
    assert cluster.now_ms <= start_ms + 100
    assert len(cluster.trace) == events
