"""How much of a new file of the write-ahead log counts as synced."""

from helpers.wal_harness import Clock, disk_on, ignore_sync

from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import encode_record
from raftcore.vocabulary.persistent_state import Checkpoint, HardState


def test_a_sync_that_began_before_a_compaction_confirms_nothing_in_the_new_file() -> None:
    clock = Clock()
    disk = disk_on(clock)
    wal = WriteAheadLog(disk)
    wal.append(HardState(1))
    wal.sync(ignore_sync)
    wal.compact(Checkpoint(HardState(1), None, ()))
    clock.run_for(5)
    checkpoint = disk.read("wal.2")
    wal.append(HardState(2))
    assert disk.read("wal.2") == checkpoint + encode_record(HardState(2), 2, len(checkpoint), 0)
