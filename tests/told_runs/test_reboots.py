"""A crash and a restart at one moment are told as one incident, if they are of one server."""

from itertools import product

import pytest

from raftcore import Cluster
from raftcore.told_runs import incidents
from raftcore.told_runs.reducer import reduce_trace


@pytest.mark.parametrize("crashed, restarted", list(product(["S1", "S2"], repeat=2)))
def test_only_a_server_that_has_just_crashed_reboots(crashed, restarted):
    cluster = Cluster()
    if restarted != crashed:
        cluster.crash(restarted)
    cluster.run_for(1_000)
    cluster.crash(crashed)
    cluster.restart(restarted)
    stretches = reduce_trace(cluster.trace, len(cluster.trace), has_details=True)
    is_reboot = stretches[-1].incidents == [incidents.Rebooted(restarted)]
    assert is_reboot == (crashed == restarted)
