"""Recovery continues in the file that it has read, and needs no free space."""

from random import Random

import pytest
from helpers.wal_harness import SYNC_MS, files, wal_harness_with_seed, wal_harness_without_delay

from raftcore import Cluster
from raftcore.vocabulary.disk_state import DiskState


@pytest.mark.parametrize("before", ["", "compact", "write"])
def test_restarts_on_a_full_disk_change_no_file(before: str) -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "big", "write", "sync", "wait", "wait", *before.split())
    expected, content = writer.states[-1], files(writer.disk)
    writer.disk.set_state(DiskState(sync_ms=SYNC_MS, capacity_bytes=1))
    for _ in range(3):
        writer.disk.process_crash()
        assert writer.recover() == expected
        assert files(writer.disk) == content
    writer.step("sync", "wait", "wait")

    assert len(writer.disk.names()) == 1
    writer.disk.crash(Random(0))
    assert writer.recover() == expected


def test_recovery_writes_only_what_is_not_proven_to_be_synced(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    writer, written = wal_harness_without_delay(), []
    writer.step("big", "sync")
    proven = len(writer.disk.read("wal.1"))
    writer.step("vote", "write", "sync")
    monkeypatch.setattr(type(writer.disk), "rewrite", lambda _, *given: written.append(given))
    writer.recover()

    assert written == [("wal.1", proven, writer.disk.read("wal.1")[proven:])]


@pytest.mark.parametrize("lost", ["vote big", "compact vote"])
@pytest.mark.parametrize("failures", [1, 2])
def test_what_failed_syncs_lost_is_kept_by_the_sync_after_recovery(
    lost: str, failures: int
) -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "sync")
    writer.disk.set_state(DiskState(sync_ms=0, sync_fails=True))
    for _ in range(failures):
        writer.step(*lost.split(), "sync", "recover")
    expected = writer.states[-1]
    writer.disk.set_state(DiskState(sync_ms=0))
    writer.sync()
    writer.disk.crash(Random(0))

    assert writer.recover() == expected


def test_record_behind_a_torn_one_does_not_return_when_the_gap_is_filled() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "sync")
    synced = writer.disk.read("wal.1")
    writer.vote()
    gap = len(writer.disk.read("wal.1")) - len(synced)
    writer.big()
    writer.disk.files["wal.1"].content[len(synced) : len(synced) + gap] = bytes(gap)
    writer.recover()
    assert writer.disk.read("wal.1") == synced
    writer.step("vote", "sync")
    writer.disk.crash(Random(0))

    assert writer.recover().entries == []


def test_torn_checkpoint_is_removed_and_its_name_is_used_again() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "big", "sync")
    writer.disk.append("wal.2", b"torn")
    writer.recover()
    assert writer.disk.names() == ["wal.1"]
    writer.step("compact", "vote", "sync")
    expected = writer.states[-1]

    assert writer.disk.names() == ["wal.2"]
    assert writer.recover() == expected


def test_cluster_restarts_from_disks_that_are_more_than_half_full() -> None:
    cluster = Cluster(3, seed=1, checks="full")
    for server in cluster.server_ids:
        cluster.set_disk(server, capacity_bytes=100_000)
    for number in range(52):
        assert cluster.client("C1").set(f"k{number}", "v" * 1_000)
    for server in cluster.server_ids:
        cluster.crash(server)
        cluster.restart(server)
    cluster.run_for(3_000)

    assert cluster.client("C2").get("k51") == "v" * 1_000
    assert not cluster.violations
