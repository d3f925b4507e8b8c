"""The simulated disk: synced data is never lost, and each fault does what its description says.

`test_wal_crash_points.py` compares the results of power failures with all legal ones.
"""

from collections.abc import Callable
from functools import partial
from random import Random

import pytest
from helpers.wal_harness import Clock, disk_on, ignore_sync

from raftcore.errors import ControlError, DiskFullError, DiskReadError, RaftLabError
from raftcore.storage.sim_disk import SimDisk
from raftcore.vocabulary.disk_state import DiskState

# ---- crashes


def test_synced_data_survives_a_power_failure() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    disk.append("a", b"one")
    disk.sync(lambda kept: done.append((clock.now_ms, kept)))
    disk.append("a", b"two")

    clock.run_for(4.9)
    assert done == []
    clock.run_for(0.1)
    assert done == [(5.0, True)]
    assert disk.read("a") == b"onetwo"
    assert not disk.keeps_all
    disk.crash(Random(0))
    assert disk.keeps_all
    assert disk.read("a") in (
        b"one",
        b"onet",
        b"onetw",
        b"onetwo",
        b"one\0",
        b"one\0\0",
        b"one\0\0\0",
    )


@pytest.mark.parametrize("crash", [SimDisk.process_crash, lambda disk: disk.crash(Random(0))])
def test_interrupted_sync_is_never_reported(crash: Callable[[SimDisk], None]) -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    for _ in range(2):
        disk.append("a", b"one")
        disk.sync(done.append)
        crash(disk)
        clock.run_for(5)
    assert done == []


def test_power_failure_keeps_any_part_of_unsynced_data() -> None:
    left = set()
    for seed in range(2_000):
        disk = disk_on(Clock())
        disk.append("a", b"abcd")
        disk.append("a", b"efgh")
        disk.crash(Random(seed))
        left.add(disk.read("a"))

    whole = b"abcdefgh"
    assert left == {whole[:end] for end in range(9)} | {bytes(end) for end in range(9)}


def test_truncating_unsynced_data_leaves_the_rest_for_the_next_sync() -> None:
    disk = disk_on(Clock(), sync_ms=0)
    disk.append("a", b"one")
    disk.append("a", b"two")
    disk.truncate("a", 4)
    assert not disk.keeps_all
    disk.sync(ignore_sync)
    assert list(disk.files["a"].durable_ranges()) == [range(4)]
    disk.crash(Random(0))
    assert disk.read("a") == b"onet"


def test_sectors_are_written_whole_and_in_any_order() -> None:
    left = set()
    for seed in range(3_000):
        disk = disk_on(Clock(), sync_ms=0)
        disk.append("a", b"k" * 100)
        disk.sync(ignore_sync)
        disk.append("a", b"x" * (4 * 512 - 100))
        disk.crash(Random(seed))
        data = disk.read("a")
        if len(data) == 4 * 512:
            sectors = [data[100:512], *(data[begin : begin + 512] for begin in (512, 1024, 1536))]
            assert data[:100] == b"k" * 100
            assert all(sector in (b"x" * len(sector), bytes(len(sector))) for sector in sectors)
            left.add(tuple(sector[0] != 0 for sector in sectors))

    assert len(left) == 16


def test_surviving_data_survives_the_next_power_failure() -> None:
    for seed in range(100):
        disk = disk_on(Clock())
        disk.append("a", bytes(1_000))
        disk.append("b", bytes(1_000))
        disk.remove("a")
        disk.crash(Random(seed))
        left = {name: disk.read(name) for name in disk.names()}
        disk.crash(Random(seed + 1))
        assert {name: disk.read(name) for name in disk.names()} == left


def test_process_crash_loses_nothing_and_reports_no_sync() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    disk.append("a", b"one")
    disk.sync(done.append)
    disk.process_crash()
    clock.run_for(10)
    assert done == []
    assert disk.read("a") == b"one"
    disk.sync(done.append)
    clock.run_for(5)
    assert done == [True]
    disk.crash(Random(0))
    assert disk.read("a") == b"one"


def test_empty_write_changes_nothing() -> None:
    for seed in range(10):
        disk = disk_on(Clock())
        disk.append("a", b"")
        disk.crash(Random(seed))
        assert disk.names() == []


def test_crash_cancels_a_sync_in_progress() -> None:
    lost = 0
    for seed in range(20):
        clock, done = Clock(), []
        disk = disk_on(clock)
        disk.append("a", b"old")
        disk.sync(done.append)
        disk.crash(Random(seed))
        kept = disk.read("a")
        disk.append("a", b"new")
        clock.run_for(10)
        assert done == []
        disk.crash(Random(seed + 3))
        lost += disk.read("a") != kept + b"new"
    assert lost


def test_overlapping_syncs_keep_what_was_written_before_them() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    disk.append("a", b"1")
    disk.sync(lambda _: done.append(1))
    clock.run_for(3)
    disk.append("a", b"2")
    disk.append("b", b"2")
    disk.sync(lambda _: done.append(2))
    clock.run_for(2)
    assert done == [1]
    disk.append("a", b"3")
    clock.run_for(3)
    assert done == [1, 2]
    disk.crash(Random(0))

    assert (disk.read("a")[:2], disk.read("b")) == (b"12", b"2")


def test_disk_without_delay_syncs_at_once() -> None:
    done = []
    disk = disk_on(Clock(), sync_ms=0)
    disk.append("a", b"kept")
    disk.sync(done.append)
    assert done == [True]
    disk.crash(Random(0))

    assert disk.read("a") == b"kept"


# ---- faults


def synced(disk: SimDisk, clock: Clock, data: bytes) -> bool:
    """Append and sync; returns what the disk reported."""
    said: list[bool] = []
    disk.append("a", data)
    disk.sync(said.append)
    clock.run_for(disk.state.sync_ms)
    return said == [True]


def test_slower_disk_affects_the_next_sync() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    disk.sync(lambda _: done.append(clock.now_ms))
    disk.set_state(DiskState(sync_ms=50))
    disk.sync(lambda _: done.append(clock.now_ms))
    for _ in range(100):
        clock.run_for(1)

    assert done == [5.0, 50.0]


def test_a_sync_in_progress_ends_soon_on_a_repaired_disk() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    disk.set_state(DiskState(sync_ms=60_000))
    disk.append("a", b"kept")
    disk.sync(lambda _: done.append(clock.now_ms))
    clock.run_for(10)
    disk.set_state(DiskState(sync_ms=5))
    clock.run_for(5)
    clock.run_for(60_000)

    assert done == [15.0]


def test_data_of_a_failed_sync_is_readable_until_a_crash() -> None:
    clock, done = Clock(), []
    disk = disk_on(clock)
    assert synced(disk, clock, b"kept")
    disk.set_state(DiskState(sync_ms=5, sync_fails=True))
    disk.append("a", b"lost")
    disk.sync(done.append)
    clock.run_for(4.9)
    assert done == []
    clock.run_for(0.1)
    assert done == [False]
    assert disk.read("a") == b"keptlost"
    disk.crash(Random(0))

    assert disk.read("a") == b"kept"


def test_later_sync_does_not_keep_what_a_failed_one_lost() -> None:
    clock = Clock()
    disk = disk_on(clock)
    disk.set_state(DiskState(sync_ms=5, sync_fails=True))
    assert not synced(disk, clock, b"lost")
    disk.set_state(DiskState(sync_ms=5))
    assert synced(disk, clock, b"kept")
    disk.crash(Random(0))

    assert disk.read("a") == b"\0\0\0\0kept"


@pytest.mark.parametrize("second_ms", [1, 5, 50])
def test_failed_sync_fails_all_syncs_in_progress(second_ms: float) -> None:
    clock = Clock()
    disk = disk_on(clock)
    for _ in range(2):
        done: list[tuple[int, bool]] = []
        disk.append("a", b"1")
        disk.sync(partial(_note, done, 1))
        disk.set_state(DiskState(sync_ms=second_ms, sync_fails=True))
        disk.append("a", b"2")
        disk.sync(partial(_note, done, 2))
        clock.run_for(min(second_ms, 5))
        disk.set_state(DiskState(sync_ms=5))
        clock.run_for(50)
        assert sorted(done) == [(1, False), (2, False)]
    disk.crash(Random(0))

    assert disk.read("a") == b""


def _note(done: list[tuple[int, bool]], number: int, kept: bool) -> None:
    done.append((number, kept))


def test_disk_without_delay_reports_failure_at_once() -> None:
    disk = SimDisk(Clock().call_after, DiskState(sync_ms=0, sync_fails=True))
    assert not synced(disk, Clock(), b"lost")


def test_failed_sync_of_synced_data_loses_nothing() -> None:
    disk = disk_on(Clock(), sync_ms=0)
    assert synced(disk, Clock(), b"kept")
    disk.set_state(DiskState(sync_ms=0, sync_fails=True))
    assert not synced(disk, Clock(), b"")
    assert disk.keeps_all


def test_write_beyond_capacity_is_refused_completely() -> None:
    disk = SimDisk(Clock().call_after, DiskState(capacity_bytes=10))
    disk.append("a", b"1234")
    disk.append("b", b"567")
    with pytest.raises(
        DiskFullError,
        match=r"full: 7 of .*10 bytes.* 4 more for c",
    ) as caught:
        disk.append("c", b"89ab")
    assert isinstance(caught.value, RaftLabError)
    assert disk.names() == ["a", "b"]
    disk.append("b", b"89a")

    assert disk.read("b") == b"56789a"


def test_space_is_free_again_after_removal_or_growth() -> None:
    disk = SimDisk(Clock().call_after, DiskState(capacity_bytes=4))
    disk.append("a", b"1234")
    disk.remove("a")
    disk.append("b", b"1234")
    disk.set_state(DiskState(capacity_bytes=6))
    disk.append("b", b"56")
    disk.set_state(DiskState(capacity_bytes=2))
    assert disk.read("b") == b"123456"
    with pytest.raises(DiskFullError):
        disk.append("b", b"7")


def test_lost_writes_are_readable_until_a_crash() -> None:
    clock = Clock()
    disk = disk_on(clock)
    assert synced(disk, clock, b"one")
    disk.set_state(DiskState(sync_ms=5, loses_writes=True))
    assert synced(disk, clock, b"two")
    assert synced(disk, clock, b"three")
    assert disk.read("a") == b"onetwothree"
    disk.crash(Random(0))

    assert disk.read("a") == b"one"


def test_write_lost_before_a_kept_one_becomes_zeros() -> None:
    clock = Clock()
    disk = disk_on(clock)
    for data, loses_writes in [
        (b"one", False),
        (b"two", True),
        (b"three", False),
        (b"four", True),
        (b"five", True),
    ]:
        disk.set_state(DiskState(sync_ms=5, loses_writes=loses_writes))
        assert synced(disk, clock, data)
    disk.crash(Random(0))
    assert disk.read("a") == b"one\0\0\0three"
    assert synced(disk, clock, b"four")
    disk.set_state(DiskState(sync_ms=5))
    assert synced(disk, clock, b"five")
    disk.crash(Random(0))

    assert disk.read("a") == b"one\0\0\0three\0\0\0\0five"


def test_read_failure_is_reported() -> None:
    disk = disk_on(Clock())
    disk.append("a", b"1")
    disk.set_state(DiskState(sync_ms=5, reads_fail=True))
    with pytest.raises(DiskReadError, match="the disk can't read a ") as caught:
        disk.read("a")
    assert isinstance(caught.value, RaftLabError)
    disk.set_state(DiskState(sync_ms=5))
    assert disk.read("a") == b"1"


# ---- flipped bits


def test_only_synced_bits_are_flipped() -> None:
    clock, flipped = Clock(), set()
    disk = disk_on(clock)
    assert synced(disk, clock, b"k")
    for kept in (b"e", b"p"):
        disk.set_state(DiskState(sync_ms=5, loses_writes=True))
        assert synced(disk, clock, b"lost")
        disk.set_state(DiskState(sync_ms=5))
        assert synced(disk, clock, kept)
    disk.append("a", b"never synced")
    disk.append("b", b"never synced")
    for seed in range(400):
        before = disk.read("a")
        said = disk.flip_bit(Random(seed))
        flipped.add(said)
        [offset] = [
            offset
            for offset, (old, new) in enumerate(zip(before, disk.read("a"), strict=True))
            if old != new
        ]
        bit = (before[offset] ^ disk.read("a")[offset]).bit_length() - 1
        assert before[offset] ^ disk.read("a")[offset] == 1 << bit
        assert said == f"bit {bit} of byte {offset} of a"

    assert flipped == {
        f"bit {bit} of byte {offset} of a" for bit in range(8) for offset in (0, 5, 10)
    }


def test_same_seed_flips_the_same_bit() -> None:
    said = []
    for _ in range(2):
        disk = disk_on(Clock(), sync_ms=0)
        disk.append("a", bytes(1_000))
        disk.append("b", bytes(1_000))
        disk.sync(ignore_sync)
        said.append(disk.flip_bit(Random(7)))

    assert said[0] == said[1]


def test_each_bit_is_flipped_with_the_same_probability() -> None:
    disk = disk_on(Clock(), sync_ms=0)
    disk.append("a", b"1")
    disk.append("b", bytes(999))
    disk.sync(ignore_sync)
    assert sum(disk.flip_bit(Random(seed)).endswith(" of a") for seed in range(500)) < 10


def test_an_empty_disk_has_no_bit_to_flip() -> None:
    disk = disk_on(Clock())
    disk.append("a", b"not synced")
    with pytest.raises(ControlError, match="the disk keeps nothing yet"):
        disk.flip_bit(Random(0))
