"""The write-ahead log returns what was written, drops an interrupted write, and refuses any other
damage.
"""

from itertools import combinations, product

import pytest
from helpers.wal_records import (
    CHUNKS,
    COMPACTED,
    FIRST,
    RECORDS,
    SECOND,
    big,
    disk_at_once,
    disk_with,
    model,
    split,
    written,
)
from hypothesis import given
from hypothesis import strategies as st

from raftcore.errors import CorruptLogError
from raftcore.storage import wal_format
from raftcore.storage.disk import Disk
from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import (
    Recovered,
    encode_record,
    file_name,
    newest_complete_file,
    read_records,
)
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record, Snapshot

texts = st.text(st.characters(codec="utf-8"), max_size=20)
numbers = st.integers(0, 2**63 - 1)
commands = st.one_of(
    st.builds(Set, texts, texts),
    st.builds(Get, texts),
    st.builds(Delete, texts),
    st.builds(Append, texts, texts),
    st.builds(Cas, texts, st.none() | texts, texts),
)
configurations = st.builds(
    Configuration,
    st.lists(texts, max_size=3).map(tuple),
    st.just(()),
    st.lists(texts, max_size=2).map(tuple),
)
times = st.floats(0, 1e12)
entries = st.builds(
    Entry, numbers, st.none() | commands | configurations, texts, numbers, numbers, times
)
hard_states = st.builds(HardState, numbers, st.none() | texts)


@st.composite
def record_sequences(draw: st.DrawFn) -> list[Record]:
    """Records as a server writes them, but with arbitrary checkpoints."""
    records: list[Record] = []
    before_index = last_index = 0
    for _ in range(draw(st.integers(0, 8))):
        kind = draw(st.sampled_from(["hard state", "suffix", "checkpoint"]))
        if kind == "hard state":
            records.append(draw(hard_states))
        elif kind == "suffix":
            suffix = LogSuffix(
                draw(st.integers(before_index + 1, last_index + 1)),
                tuple(draw(st.lists(entries, max_size=4))),
            )
            records.append(suffix)
            last_index = suffix.first_index - 1 + len(suffix.entries)
        else:
            before_index = draw(st.integers(0, 100))
            snapshot = (
                Snapshot(
                    before_index, draw(numbers), draw(configurations), draw(st.binary(max_size=40))
                )
                if before_index
                else None
            )
            checkpoint = Checkpoint(
                draw(hard_states), snapshot, tuple(draw(st.lists(entries, max_size=4)))
            )
            records.append(checkpoint)
            last_index = before_index + len(checkpoint.entries)
    return records


# ---- reading and writing


@pytest.mark.slow
@given(record_sequences())
def test_appended_records_are_recovered(records: list[Record]) -> None:
    disk: Disk = disk_at_once()
    wal = WriteAheadLog(disk)
    for record in records:
        if isinstance(record, Checkpoint):
            wal.compact(record)
        else:
            wal.append(record)
    before = {name: disk.read(name) for name in disk.names()}

    assert WriteAheadLog(disk).recover() == model(records)
    assert before.items() <= {name: disk.read(name) for name in disk.names()}.items()


def test_empty_disk_recovers_an_empty_state() -> None:
    disk = disk_at_once()

    assert WriteAheadLog(disk).recover() == Recovered(
        HardState(current_term=0, voted_for=None), None, []
    )
    assert disk.names() == []


def test_suffix_replaces_later_entries() -> None:
    wal = WriteAheadLog(disk_at_once())
    wal.append(LogSuffix(1, (Entry(1), Entry(1), Entry(1), Entry(1))))
    wal.append(LogSuffix(2, (Entry(3),)))

    assert wal.recover().entries == [Entry(1), Entry(3)]


def test_append_writes_only_the_new_record_and_how_much_was_synced_before() -> None:
    disk = disk_at_once()
    wal = WriteAheadLog(disk)
    for generation, records in ((1, RECORDS), (2, COMPACTED)):
        synced_bytes = 0
        for number, record in enumerate(records):
            before = disk.read(file_name(generation))
            if isinstance(record, Checkpoint):
                wal.compact(record)
            else:
                wal.append(record)
            assert disk.read(file_name(generation)) == before + encode_record(
                record, generation, len(before), synced_bytes
            )
            if number % 2:
                wal.sync(lambda _kept: None)
                synced_bytes = len(disk.read(file_name(generation)))


def test_record_of_any_length_is_followed_by_the_next() -> None:
    """Where no further fragment fits into a sector, zeros fill it."""
    paddings = []
    for size_bytes in range(400, 450):
        records = [big(size_bytes), HardState(7)]
        first, second = written(records)
        assert read_records(first + second, 1).recovered == model(records)
        payload_bytes = int.from_bytes(first[32:34], "little")
        if len(first) == 512:
            paddings.append(512 - 40 - payload_bytes)
            assert first.endswith(bytes(paddings[-1]))
    assert paddings == [*range(24, -1, -1)]


# ---- interrupted writes


def test_truncated_file_recovers_complete_records() -> None:
    data = b"".join(CHUNKS)
    ends = [0, *(len(b"".join(CHUNKS[:count])) for count in range(1, len(CHUNKS) + 1))]
    for cut in range(len(data) + 1):
        whole = max(count for count, end in enumerate(ends) if end <= cut)
        disk = disk_with(data[:cut])
        wal = WriteAheadLog(disk)

        assert wal.recover() == model(RECORDS[:whole])
        assert disk.read(FIRST) == data[: ends[whole] or (16 if cut >= 16 else 0)]

        wal.append(HardState(9, "S9"))
        assert wal.recover() == model([*RECORDS[:whole], HardState(9, "S9")])


@pytest.mark.parametrize("zeros", [1, 11, 23, 24, 25, 511, 5_000])
def test_trailing_zeros_are_ignored(zeros: int) -> None:
    assert WriteAheadLog(disk_with(b"".join(CHUNKS) + bytes(zeros))).recover() == model(RECORDS)


UNWRITTEN = [bytes(512), b"\xa5" * 512, b"\xff" * 512, bytes(range(256)) * 2]
"""What may stand in a sector that was not written: zeros, or what another file left there."""


@pytest.mark.parametrize("unwritten", UNWRITTEN, ids=["zeros", "a5", "ff", "counting"])
def test_any_unsynced_sectors_may_be_missing(unwritten: bytes) -> None:
    """Sectors reach the disk in any order (Pillai et al., OSDI 2014).

    Only the first of the four records is synced.
    """
    records: list[Record] = [HardState(3, "S1"), big(900), HardState(4, "S2"), big(700)]
    chunks = written(records)
    kept, sectors = chunks[0], split(b"".join(chunks))
    for is_written in product([True, False], repeat=len(sectors)):
        parts = [
            sector if there else unwritten[: len(sector)]
            for sector, there in zip(sectors, is_written, strict=True)
        ]
        if not is_written[0]:
            parts[0] = kept + bytes(512 - len(kept))
        recovered = WriteAheadLog(disk_with(b"".join(parts))).recover()

        assert recovered in [model(records[:count]) for count in range(1, 5)]
        assert (recovered == model(records)) == all(is_written)


@pytest.mark.parametrize("filler", [b"\0", b"\xa5"])
@pytest.mark.parametrize("begin, end", [(100, None), (600, None), (1_100, None), (1_020, 1_028)])
def test_damage_from_the_middle_of_a_fragment_on_is_refused(
    begin: int, end: int | None, filler: bytes
) -> None:
    """Disks write whole sectors, so no power failure leaves this, and the records may have been
    acknowledged.
    """
    data = b"".join(written([HardState(3, "S1"), big(1_600)]))
    proof = encode_record(HardState(4, "S2"), 1, len(data), synced_bytes=len(data))
    for damaged in map(bytearray, (data, data + proof)):
        damaged[begin:end] = filler * len(damaged[begin:end])
        with pytest.raises(CorruptLogError, match=r"payload.*checksum"):
            WriteAheadLog(disk_with(bytes(damaged))).recover()


@pytest.mark.parametrize("filler", [b"\0", b"\xa5"])
def test_no_burst_of_damage_hides_a_later_proof_of_a_sync(filler: bytes) -> None:
    data = b"".join(written([HardState(3, "S1"), big(1_600)]))
    proof = encode_record(HardState(4, "S2"), 1, len(data), synced_bytes=len(data))
    for begin, end in combinations(
        sorted({*range(0, len(data), 61), 512, 1_024, 1_536, len(data)}), 2
    ):
        damaged = data[:begin] + filler * (end - begin) + data[end:]
        if damaged != data:
            with pytest.raises(CorruptLogError):
                WriteAheadLog(disk_with(damaged + proof)).recover()


@pytest.mark.parametrize(
    "places", [(100,), (100, 600), (100, 600, 1_100, 1_600), (100, 520), (1_600,)]
)
def test_a_last_record_that_was_written_completely_is_refused_whatever_payloads_are_wrong(
    places: tuple[int, ...],
) -> None:
    data = bytearray(b"".join(written([HardState(3, "S1"), big(1_600)])))
    for place in places:
        data[place] ^= 0xFF
    with pytest.raises(CorruptLogError):
        WriteAheadLog(disk_with(bytes(data))).recover()


@pytest.mark.parametrize("unwritten", UNWRITTEN, ids=["zeros", "a5", "ff", "counting"])
def test_incomplete_unsynced_checkpoint_falls_back_to_the_old_file(unwritten: bytes) -> None:
    checkpoint = Checkpoint(HardState(9), Snapshot(1, 3, Configuration(("S1",)), b"i" * 1_500), ())
    sectors = split(encode_record(checkpoint, 2))
    for is_written in product([True, False], repeat=len(sectors)):
        parts = [
            sector if there else unwritten[: len(sector)]
            for sector, there in zip(sectors, is_written, strict=True)
        ]
        disk = disk_with(b"".join(CHUNKS))
        disk.append(SECOND, b"".join(parts))

        assert WriteAheadLog(disk).recover() == (
            model([checkpoint]) if all(is_written) else model(RECORDS)
        )


def test_newest_file_with_a_complete_checkpoint_counts() -> None:
    contents = {1: b"".join(CHUNKS)} | {
        generation: encode_record(Checkpoint(HardState(generation), None, ()), generation)
        for generation in (2, 3, 4)
    }
    for interrupted in (4, 3):
        contents[interrupted] = contents[interrupted][:-1]
        generation, found = newest_complete_file([1, 2, 3, 4], contents.__getitem__)
        assert (generation, found.recovered.hard_state) == (
            interrupted - 1,
            HardState(interrupted - 1),
        )


def test_file_without_a_checkpoint_was_interrupted_by_a_power_failure() -> None:
    """The name of a new file may survive without its contents; then the previous file counts.

    The first file may have no record.
    """
    found = [
        read_records(contents, generation)
        for contents in (b"", CHUNKS[0][:16])
        for generation in (1, 2)
    ]
    assert [violation.is_empty for violation in found] == [False, True, False, True]
    assert [violation.damage and violation.damage.offset for violation in found] == [
        None,
        0,
        None,
        16,
    ]


def test_every_sector_starts_with_a_header_that_no_client_can_forge() -> None:
    """A value may contain the bytes of a header, but is never read as one."""
    forged = encode_record(HardState(1), 1, 512, 512)
    text = "".join(map(chr, forged))
    data = encode_record(LogSuffix(1, (Entry(1, Set("x", text * 60)),)), 1)
    assert len(data) > 2_000
    for sector in split(data)[1:]:
        assert sector[:4] == (0x5AA5C33C).to_bytes(4, "little")
    lost = split(data)
    lost[0] = bytes(512)
    assert WriteAheadLog(disk_with(b"".join(lost))).recover() == model([])


def test_compaction_starts_a_new_file_whatever_the_checksums_are(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """CRC-32 is linear, so a client can give a record any checksum, also the initial value of a new
    file.
    """
    monkeypatch.setattr(wal_format, "crc32", lambda *_: 0)
    monkeypatch.setattr(wal_format, "_seed", lambda _: 0)
    disk, checkpoint = disk_at_once(), Checkpoint(HardState(2), None, (Entry(1),))
    wal = WriteAheadLog(disk)
    wal.append(HardState(1, "S1"))
    wal.compact(checkpoint)

    assert disk.names() == [FIRST, SECOND]
    assert WriteAheadLog(disk).recover() == model([checkpoint])


def test_a_proof_of_a_sync_counts_also_before_a_torn_record() -> None:
    data = b"".join(written([HardState(3, "S1"), big(900)]))
    proof = encode_record(HardState(4, "S2"), 1, len(data), synced_bytes=len(data))
    torn = encode_record(HardState(5, "S3"), 1, len(data + proof), synced_bytes=len(data))[:-1]
    with pytest.raises(CorruptLogError):
        WriteAheadLog(disk_with(data[:512].ljust(len(data), b"\0") + proof + torn)).recover()
