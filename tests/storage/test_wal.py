"""The write-ahead log on a simulated disk: compaction, crashes, damage and a full disk."""

from random import Random

import pytest
from helpers.wal_harness import (
    SYNC_MS,
    Clock,
    disk_on,
    files,
    ignore_sync,
    wal_harness_with_seed,
    wal_harness_without_delay,
)

from raftcore.errors import CorruptLogError, DiskFullError, DiskReadError
from raftcore.storage.sim_disk import SimDisk
from raftcore.storage.wal import WriteAheadLog, generations
from raftcore.storage.wal_format import Recovered, encode_record
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Snapshot

# ---- crashes


@pytest.mark.parametrize("seed", range(30))
def test_log_continues_after_a_power_failure(seed: int) -> None:
    clock = Clock()
    disk = disk_on(clock, sync_ms=1)
    wal = WriteAheadLog(disk)
    wal.append(HardState(1, "S1"))
    wal.sync(ignore_sync)
    clock.run_for(1)
    wal.append(LogSuffix(1, (Entry(1, Set("x", "lost")),)))
    disk.crash(Random(seed))

    wal = WriteAheadLog(disk)
    assert wal.recover() in [
        Recovered(HardState(1, "S1"), None, entries)
        for entries in ([], [Entry(1, Set("x", "lost"))])
    ]
    wal.append(LogSuffix(1, (Entry(2, Set("x", "kept")),)))
    wal.sync(ignore_sync)
    clock.run_for(1)
    disk.crash(Random(seed))
    assert WriteAheadLog(disk).recover() == Recovered(
        HardState(1, "S1"), None, [Entry(2, Set("x", "kept"))]
    )


# ---- recovery


def test_recovery_of_a_disk_without_a_log_writes_nothing() -> None:
    disk = disk_on(Clock())
    assert WriteAheadLog(disk).recover() == Recovered(HardState(), None, [])
    assert disk.names() == []


@pytest.mark.parametrize(
    "fault",
    [DiskState(sync_ms=0, sync_fails=True), None],
    ids=["after a failed sync", "after a crash of the process"],
)
def test_recovered_records_survive_a_power_failure_after_a_sync(fault: DiskState | None) -> None:
    """Without the rewrite, this sync would report success and keep nothing of what the failed one
    lost.
    """
    for seed in range(20):
        writer = wal_harness_without_delay()
        writer.step("vote", "sync")
        if fault:
            writer.disk.set_state(fault)
            writer.step("vote", "write", "sync")
            assert writer.failed
            writer.disk.set_state(DiskState(sync_ms=0))
        else:
            writer.step("vote", "write")
        writer.disk.process_crash()
        read = writer.recover()
        assert read.hard_state.current_term == 2
        writer.sync()
        writer.disk.crash(Random(seed))
        assert writer.recover() == read


def test_failed_recovery_changes_nothing() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "sync")
    before, expected = files(writer.disk), writer.states[-1]
    writer.disk.set_state(DiskState(reads_fail=True))
    with pytest.raises(DiskReadError):
        WriteAheadLog(writer.disk).recover()
    writer.disk.set_state(DiskState(sync_ms=0))
    assert files(writer.disk) == before
    assert writer.recover() == expected


# ---- compaction


def test_records_follow_the_checkpoint_of_a_compaction() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "write", "write")
    before = files(writer.disk)
    writer.compact()
    checkpoint = writer.disk.read("wal.2")
    writer.step("write")

    assert list(before) == ["wal.1"]
    assert writer.disk.read("wal.1") == before["wal.1"]
    assert writer.disk.read("wal.2").startswith(checkpoint)
    assert len(writer.disk.read("wal.2")) > len(checkpoint)


def test_old_file_is_removed_after_the_checkpoint_is_synced() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "sync")
    writer.clock.run_for(1)
    writer.compact()
    writer.clock.run_for(SYNC_MS)  # this sync started before the compaction
    assert writer.disk.names() == ["wal.1", "wal.2"]
    writer.sync()
    writer.clock.run_for(SYNC_MS - 0.1)
    assert writer.disk.names() == ["wal.1", "wal.2"]
    writer.clock.run_for(0.1)

    assert writer.disk.names() == ["wal.2"]


def test_old_file_stays_if_the_sync_fails() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "write", "sync", "wait", "wait")
    expected = writer.states[-1]
    writer.disk.set_state(DiskState(sync_ms=SYNC_MS, sync_fails=True))
    writer.step("vote", "compact", "sync", "wait", "wait")
    assert writer.failed
    assert writer.disk.names() == ["wal.1", "wal.2"]
    writer.disk.crash(Random(0))

    assert writer.recover() == expected
    assert writer.disk.read("wal.1")


def test_each_compaction_waits_for_its_own_sync() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "compact", "sync")
    writer.clock.run_for(1)
    writer.step("vote", "compact")
    writer.clock.run_for(SYNC_MS)
    assert writer.disk.names() == ["wal.2", "wal.3"]
    writer.sync()
    writer.clock.run_for(SYNC_MS)

    assert writer.disk.names() == ["wal.3"]


def test_one_sync_can_cover_two_compactions() -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "compact", "vote", "compact", "sync", "wait", "wait")

    assert writer.disk.names() == ["wal.3"]


def test_old_files_are_removed_newest_first(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    writer, removed = wal_harness_without_delay(), []
    writer.step("vote", "compact", "vote", "compact")
    monkeypatch.setattr(type(writer.disk), "remove", lambda _, name: removed.append(name))
    writer.sync()

    assert removed == ["wal.2", "wal.1"]


@pytest.mark.parametrize("second_ms", [1, 50])
def test_overlapping_syncs_remove_no_file_too_early(second_ms: float) -> None:
    writer = wal_harness_with_seed(0)
    writer.step("vote", "compact", "sync")
    writer.disk.set_state(DiskState(sync_ms=second_ms))
    writer.step("compact", "sync")
    writer.clock.run_for(1)
    assert writer.disk.names() == (["wal.3"] if second_ms == 1 else ["wal.1", "wal.2", "wal.3"])
    writer.clock.run_for(2)
    assert writer.disk.names() == (["wal.3"] if second_ms == 1 else ["wal.2", "wal.3"])
    writer.clock.run_for(50)
    assert writer.disk.names() == ["wal.3"]
    writer.step("vote", "compact", "sync")
    writer.clock.run_for(50)
    assert writer.disk.names() == ["wal.4"]


@pytest.mark.parametrize("seed", range(20))
def test_crash_before_a_compaction_is_synced_uses_the_newest_complete_file(seed: int) -> None:
    writer = wal_harness_with_seed(seed)
    writer.step("vote", "write", "sync", "wait", "wait")
    writer.step("vote", "compact", "vote", "compact", "write")
    possible = writer.states[writer.synced_state :]
    writer.disk.crash(Random(seed))

    assert writer.recover() in possible
    writer.step("sync", "wait", "wait")
    assert len(writer.disk.names()) == 1


@pytest.mark.parametrize("seed", range(20))
def test_new_log_may_start_with_a_checkpoint(seed: int) -> None:
    checkpoint = Checkpoint(
        HardState(5), Snapshot(9, 4, Configuration(("S1",)), b"image"), (Entry(5),)
    )
    clock = Clock()
    disk = disk_on(clock, SYNC_MS)
    for last_words in (
        Recovered(HardState(), None, []),
        Recovered(checkpoint.hard_state, checkpoint.snapshot, [Entry(5)]),
    ):
        wal = WriteAheadLog(disk)
        wal.recover()
        wal.compact(checkpoint)
        if last_words.snapshot:
            wal.sync(ignore_sync)
            clock.run_for(SYNC_MS)
        disk.crash(Random(seed))
        left = Recovered(checkpoint.hard_state, checkpoint.snapshot, [Entry(5)])
        assert WriteAheadLog(disk).recover() in (last_words, left)


def test_removed_file_that_reappears_is_ignored_and_removed_again() -> None:
    """Until the removal is synced, a crash may undo it."""
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "sync")
    old = files(writer.disk)
    writer.step("compact", "write", "sync")
    expected = writer.states[-1]
    writer.disk.append("wal.1", old["wal.1"])

    assert writer.recover() == expected
    assert sorted(writer.disk.names()) == ["wal.1", "wal.2"]
    writer.step("vote", "sync")
    assert writer.disk.names() == ["wal.2"]
    assert writer.recover().hard_state.current_term == 2


def test_other_files_are_no_log() -> None:
    assert generations(["wal.10", "wal.tmp", "log.3", "wal.2", "4", "wal"]) == [2, 10]


# ---- compaction: damage


def test_damaged_checkpoint_is_refused_although_the_old_file_exists() -> None:
    """It may have been synced, and records after it acknowledged, which the old file does not
    contain.
    """
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "sync")
    old = writer.disk.read("wal.1")
    writer.step("compact", "sync")
    new = writer.disk.read("wal.2")
    for offset in range(len(new)):
        disk = disk_on(Clock(), sync_ms=0)
        disk.append("wal.1", old)
        disk.append("wal.2", new[:offset] + bytes([new[offset] ^ 1]) + new[offset + 1 :])
        before = files(disk)
        with pytest.raises(CorruptLogError, match=r"of wal\.2, in record 1:"):
            WriteAheadLog(disk).recover()
        assert files(disk) == before


@pytest.mark.parametrize("present", [["wal.2"], ["wal.1", "wal.3"], ["wal.3"]])
def test_torn_checkpoint_without_an_old_file_is_refused(present: list[str]) -> None:
    disk = disk_on(Clock(), sync_ms=0)
    for name in present:
        disk.append(name, b"torn")
    with pytest.raises(CorruptLogError, match=rf"of {present[-1]}, in record 1:"):
        WriteAheadLog(disk).recover()
    assert disk.names() == present


def test_lost_checkpoint_is_refused_and_not_taken_for_an_empty_disk() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "sync")
    writer.disk.set_state(DiskState(sync_ms=0, loses_writes=True))
    writer.step("compact", "write", "sync")
    writer.disk.crash(Random(0))

    with pytest.raises(
        CorruptLogError,
        match=r"byte 0 of wal\.2, in record 1.*checkpoint.*empty",
    ):
        writer.recover()


@pytest.mark.parametrize("lost", ["vote", "write", "compact"])
def test_write_lost_in_the_middle_is_found(lost: str) -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "compact", "vote", "sync")
    writer.disk.set_state(DiskState(sync_ms=0, loses_writes=True))
    writer.step(lost, "sync")
    writer.disk.set_state(DiskState(sync_ms=0))
    writer.step("vote", "sync")
    writer.disk.crash(Random(0))

    with pytest.raises(CorruptLogError):
        writer.recover()


# ---- a full disk


def test_checkpoint_that_does_not_fit_changes_nothing() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "write", "sync")
    writer.disk.set_state(DiskState(sync_ms=0, capacity_bytes=len(writer.disk.read("wal.1")) + 120))
    state = writer.states[-1]
    with pytest.raises(DiskFullError, match=r"more for wal\.2"):
        writer.wal.compact(Checkpoint(state.hard_state, None, (Entry(1, Set("x", "v" * 100)),)))
    writer.step("vote", "sync")
    assert writer.disk.names() == ["wal.1"]
    writer.disk.set_state(DiskState(sync_ms=0))
    expected = writer.states[-1]
    assert writer.recover() == expected


def test_record_that_does_not_fit_is_not_written() -> None:
    writer = wal_harness_without_delay()
    writer.step("vote", "sync")
    expected = writer.states[-1]
    writer.disk.set_state(DiskState(sync_ms=0, capacity_bytes=len(writer.disk.read("wal.1"))))
    with pytest.raises(DiskFullError):
        writer.vote()
    writer.disk.set_state(DiskState(sync_ms=0))
    assert WriteAheadLog(disk_of(files(writer.disk))).recover() == expected
    writer.vote()  # the log continues after the previous record

    expected = writer.states[-1]
    assert writer.recover() == expected


def disk_of(content: dict[str, bytes]) -> SimDisk:
    disk = disk_on(Clock(), sync_ms=0)
    for name, data in content.items():
        disk.append(name, data)
    return disk


# ---- format


def test_format_matches_its_description() -> None:
    """Byte for byte, so that no change of the format or of the sector size goes unnoticed."""
    first = encode_record(HardState(1, "S1"), 1)
    assert first[:12] == b"raft-wal\x02\0\0\0"
    assert first[16:20] == bytes.fromhex("3cc3a55a")
    assert int.from_bytes(first[32:34], "little") == len(first) - 40
    assert first[34:36] == b"\x03\0"
    data = encode_record(LogSuffix(1, (Entry(1, Set("x", "v" * 1_000)),)), 1)
    sectors = [data[begin : begin + 512] for begin in (0, 512)]
    assert [
        int.from_bytes(sector[place : place + 2], "little")
        for sector, place in zip(sectors, (32, 16), strict=True)
    ] == [472, 488]


def test_entries_after_a_snapshot_can_be_overwritten() -> None:
    disk = disk_on(Clock(), sync_ms=0)
    wal = WriteAheadLog(disk)
    snapshot = Snapshot(5, 1, Configuration(("S1",)), b"image")
    wal.compact(Checkpoint(HardState(1), snapshot, (Entry(1), Entry(1))))
    wal.append(LogSuffix(7, (Entry(2),)))

    for _ in range(2):
        assert WriteAheadLog(disk).recover() == Recovered(
            HardState(1), snapshot, [Entry(1), Entry(2)]
        )
