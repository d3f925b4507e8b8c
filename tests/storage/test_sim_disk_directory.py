"""File names on the simulated disk: changes happen in order, and a power failure may undo the
latest unsynced ones.
"""

from random import Random

import pytest
from helpers.wal_harness import Clock, disk_on, ignore_sync

from raftcore.storage.disk import Disk
from raftcore.vocabulary.disk_state import DiskState


def test_file_exists_from_first_append_until_removal() -> None:
    disk: Disk = disk_on(Clock())
    assert disk.names() == []
    disk.append("a", b"")
    assert disk.names() == []
    disk.append("b", b"1")
    disk.append("a", b"2")
    assert disk.names() == ["b", "a"]
    disk.remove("b")
    disk.remove("never there")
    assert (disk.names(), disk.read("b"), disk.read("a")) == (["a"], b"", b"2")


def test_unsynced_file_may_be_empty_or_missing() -> None:
    left = set()
    for seed in range(100):
        disk = disk_on(Clock())
        disk.append("a", b"1")
        disk.crash(Random(seed))
        left.add((tuple(disk.names()), disk.read("a")))

    assert left == {((), b""), (("a",), b""), (("a",), b"\0"), (("a",), b"1")}


def test_directory_changes_survive_in_order() -> None:
    left = set()
    for seed in range(200):
        disk = disk_on(Clock(), sync_ms=0)
        disk.append("a", b"A")
        disk.append("b", b"B")
        disk.sync(ignore_sync)
        disk.append("c", b"C")
        disk.remove("b")
        disk.remove("a")
        disk.crash(Random(seed))
        assert all(disk.read(name) == name.upper().encode() for name in disk.names() if name != "c")
        left.add("".join(sorted(disk.names())))

    assert left == {"ab", "abc", "ac", "c"}


def test_only_a_later_sync_keeps_a_removal() -> None:
    for removed_before, expected in ((True, {""}), (False, {"", "a"})):
        left = set()
        for seed in range(50):
            clock = Clock()
            disk = disk_on(clock)
            disk.append("a", b"old")
            disk.sync(ignore_sync)
            clock.run_for(5)
            if removed_before:
                disk.remove("a")
            disk.sync(ignore_sync)
            disk.remove("a")
            clock.run_for(5)
            disk.crash(Random(seed))
            left.add("".join(disk.names()))
        assert left == expected


def test_failed_sync_keeps_no_name() -> None:
    """A power failure may still undo the creation of the file."""
    left = set()
    for seed in range(20):
        disk = disk_on(Clock(), sync_ms=0)
        disk.set_state(DiskState(sync_ms=0, sync_fails=True))
        disk.append("a", b"1")
        disk.sync(ignore_sync)
        disk.crash(Random(seed))
        left.add("".join(disk.names()))
    assert left == {"", "a"}


@pytest.mark.parametrize(
    "fault", [DiskState(sync_ms=0, sync_fails=True), DiskState(sync_ms=0, loses_writes=True)]
)
def test_restored_file_lacks_what_a_fault_lost(fault: DiskState) -> None:
    for seed in range(20):
        disk = disk_on(Clock(), sync_ms=0)
        disk.append("a", b"kept")
        disk.sync(ignore_sync)
        disk.set_state(fault)
        disk.append("a", b"lost")
        disk.sync(ignore_sync)
        disk.remove("a")
        disk.crash(Random(seed))
        assert disk.read("a") in (b"", b"kept")
