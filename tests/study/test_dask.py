"""A campaign on a Dask cluster of processes gives the same table as on this computer."""

from functools import partial

import pytest

from raftcore.study import campaign
from raftcore.study.failover import crash_leader, downtime

distributed = pytest.importorskip("distributed", reason="needs the extra scale")


def test_campaign_on_dask_gives_the_same_rows():
    elections = partial(campaign, crash_leader, measure=downtime, seeds=20, on_progress=str)
    processes = distributed.LocalCluster(n_workers=2, threads_per_worker=1, processes=True, dashboard_address="127.0.0.1:0")
    with processes, distributed.Client(processes) as client:
        there = elections(executor=client.get_executor())
    assert there["failure"].isna().all()
    assert there.equals(elections())
