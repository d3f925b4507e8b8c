"""Repeated restarts that end before the first sync do not fill the disk."""

from random import Random

import pytest
from helpers.wal_harness import SYNC_MS, files, wal_harness_with_seed

from raftcore import Cluster
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.errors import DiskFullError

RESTARTS = 40


@pytest.mark.parametrize("before", ["", "compact", "write"])
def test_process_crashes_before_the_first_sync_leave_one_copy(before: str) -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "big", "write", "sync", "wait", "wait", *before.split())
    expected = writer.states[-1]
    most = len(writer.disk.names()) + 1
    for _ in range(RESTARTS):
        writer.disk.process_crash()
        assert writer.recover() == expected
        assert len(writer.disk.names()) <= most
    assert len(writer.disk.unsynced_names) < RESTARTS, (
        "nor does the disk remember all that it has removed"
    )
    writer.step("sync", "wait", "wait")

    assert len(writer.disk.names()) == 1
    writer.disk.crash(Random(0))
    assert writer.recover() == expected


@pytest.mark.parametrize("seed", range(20))
def test_power_failures_before_the_first_sync_leave_at_most_one_copy(seed: int) -> None:
    writer = wal_harness_with_seed(seed)
    writer.step("vote", "big", "write", "sync", "wait", "wait")
    expected = writer.states[-1]
    for _ in range(RESTARTS):
        writer.disk.crash(
            writer.random
        ) if writer.random.random() < 0.5 else writer.disk.process_crash()
        assert writer.recover() == expected
        assert len(writer.disk.names()) == 2


def test_disk_with_room_for_one_restart_has_room_for_many() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "big", "write", "sync", "wait", "wait")
    expected, used_bytes = writer.states[-1], sum(map(len, files(writer.disk).values()))
    writer.disk.set_state(DiskState(sync_ms=SYNC_MS, capacity_bytes=2 * used_bytes + 100))
    try:
        for _ in range(RESTARTS):
            writer.disk.process_crash()
            assert writer.recover() == expected
    except DiskFullError as error:
        pytest.fail(str(error))


def test_repeatedly_killed_server_does_not_fill_its_disk() -> None:
    cluster = Cluster(3, seed=1)
    cluster.run_until(lambda view: view.leader)
    for number in range(20):
        cluster.submit("C1", f"SET x {number}")
        cluster.run_for(100)
    cluster.crash("S1", power_loss=False)
    sizes = []
    for _ in range(RESTARTS):
        cluster.restart("S1")
        sizes.append(sum(len(file.content) for file in cluster._world.disks["S1"].files.values()))
        cluster.crash("S1", power_loss=False)

    assert sizes[-1] == sizes[0]
