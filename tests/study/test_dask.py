"""A campaign on a Dask cluster of processes gives the same table as on this computer."""

import os
import signal
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from raftcore import Cluster
from raftcore.study import campaign
from raftcore.study.raft_paper import crash_leader, downtime

distributed = pytest.importorskip("distributed", reason="needs the extra scale")

elections = partial(campaign, measure=downtime, seeds=20, on_progress=str)


@pytest.fixture(scope="module")
def client() -> Iterator[Any]:
    """Even without a dashboard, Dask takes port 8787 unless it is given another one."""
    processes = distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, processes=True, dashboard_address="127.0.0.1:0"
    )
    with processes, distributed.Client(processes) as connected:
        yield connected


def end_the_process(seed: int) -> Cluster:
    if seed in (3, 11):
        os._exit(5)
    return crash_leader(seed)


def kill_the_worker_once(seed: int, workers: list[int], mark: Path) -> Cluster:
    if seed == 3 and not mark.exists():
        mark.touch()
        [worker] = {os.getpid(), os.getppid()}.intersection(workers)
        os.kill(worker, signal.SIGTERM)
    return crash_leader(seed)


@pytest.mark.slow
def test_campaign_on_dask_gives_the_same_rows(client):
    there = elections(crash_leader, executor=client.get_executor())
    assert there["failure"].isna().all()
    assert there.equals(elections(crash_leader))


@pytest.mark.slow
def test_runs_that_end_their_process_are_named_and_cost_no_worker(client):
    workers = client.run(os.getpid)
    there = elections(end_the_process, executor=client.get_executor())
    assert there.loc[there["failure"].notna(), "seed"].tolist() == [3, 11]
    assert "ended with exit code 5" in there["failure"][3]
    assert client.run(os.getpid) == workers


@pytest.mark.slow
def test_runs_of_a_dead_worker_are_repeated(client, tmp_path: Path):
    run = partial(
        kill_the_worker_once, workers=[*client.run(os.getpid).values()], mark=tmp_path / "killed"
    )
    assert elections(run, executor=client.get_executor()).equals(elections(crash_leader))
    assert (tmp_path / "killed").exists()
    client.wait_for_workers(2)  # Dask replaces it, and other tests share the cluster
