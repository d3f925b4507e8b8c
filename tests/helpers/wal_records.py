"""Records of write-ahead logs, their bytes, and the state that they describe."""

from collections.abc import Sequence

from raftcore.storage.sim_disk import SimDisk
from raftcore.storage.wal_format import Recovered, encode_record, file_name
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, Set
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record, Snapshot

FIRST, SECOND = file_name(1), file_name(2)


def disk_at_once() -> SimDisk:
    return SimDisk(lambda _delay_ms, _function: None, DiskState(sync_ms=0))


def disk_with(data: bytes, name: str = FIRST) -> SimDisk:
    disk = disk_at_once()
    disk.append(name, data)
    disk.sync(lambda _kept: None)
    return disk


def written(
    records: Sequence[Record], generation: int = 1, *, each_synced: bool = False
) -> list[bytes]:
    """The bytes of each record at its place in the file; the first with the file header."""
    chunks: list[bytes] = []
    for record in records:
        offset = sum(map(len, chunks))
        chunks.append(encode_record(record, generation, offset, offset if each_synced else 0))
    return chunks


def model(records: Sequence[Record]) -> Recovered:
    hard_state, snapshot, log = HardState(), None, {}
    for record in records:
        if isinstance(record, HardState):
            hard_state = record
        elif isinstance(record, LogSuffix):
            log = {index: entry for index, entry in log.items() if index < record.first_index}
            log |= dict(enumerate(record.entries, record.first_index))
        else:
            hard_state, snapshot = record.hard_state, record.snapshot
            log = dict(
                enumerate(record.entries, snapshot.last_included_index + 1 if snapshot else 1)
            )
    return Recovered(hard_state, snapshot, [log[index] for index in sorted(log)])


RECORDS: list[HardState | LogSuffix] = [
    HardState(1, "S1"),
    LogSuffix(
        1, (Entry(1), Entry(1, Set("x", "1"), "C1", 1), Entry(1, Append("é", "\0\0"), "C2", 1))
    ),
    HardState(2),
    LogSuffix(3, (Entry(2, Cas("x", "1", "2"), "C1", 2),)),
    LogSuffix(2, ()),
    LogSuffix(2, (Entry(2, Get("x")), Entry(2, Delete("x"), "C1", 3))),
]
CHUNKS = written(RECORDS)

SNAPSHOT = Snapshot(7, 2, Configuration(("S1", "S2"), ("S2", "S3"), ("S4",)), b"the \0 image")
COMPACTED: list[Record] = [
    Checkpoint(HardState(3, "S3"), SNAPSHOT, (Entry(2), Entry(3, Set("x", "9"), "C1", 9, 4, 12.5))),
    LogSuffix(10, (Entry(3, Configuration(("S1", "S2"))),)),
    HardState(4),
    LogSuffix(8, (Entry(4),)),
]


def big(size_bytes: int) -> LogSuffix:
    return LogSuffix(1, (Entry(1, Set("x", "v" * size_bytes), "C1", 1),))


def split(data: bytes) -> list[bytes]:
    """The sectors of a file."""
    return [data[begin : begin + 512] for begin in range(0, len(data), 512)]
