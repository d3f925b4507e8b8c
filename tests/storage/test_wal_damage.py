"""The write-ahead log refuses damaged files, and changes nothing then."""

from collections.abc import Sequence
from types import SimpleNamespace
from zlib import crc32

import pytest
from helpers.mentions import Mentions
from helpers.wal_records import (
    CHUNKS,
    COMPACTED,
    FIRST,
    RECORDS,
    SECOND,
    big,
    disk_with,
    model,
    split,
    written,
)

from raftcore.errors import CorruptLogError
from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import encode_record
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record


def check_refused(data: bytes, record_number: int, name: str = FIRST) -> str:
    """Returns the message with which a log with this file is refused, and checks that the disk is
    unchanged.
    """
    disk = disk_with(data, name)
    with pytest.raises(CorruptLogError, match=f"of {name}, in record {record_number}:") as caught:
        WriteAheadLog(disk).recover()
    assert disk.names() == [name]
    assert disk.read(name) == data
    return str(caught.value)


@pytest.mark.slow
@pytest.mark.parametrize("name, chunks", [(FIRST, CHUNKS), (SECOND, written(COMPACTED, 2))])
def test_every_flipped_bit_is_found(name: str, chunks: list[bytes]) -> None:
    data = b"".join(chunks)
    record_at = [number for number, chunk in enumerate(chunks, 1) for _ in chunk]
    for offset in range(len(data)):
        for bit in range(8):
            flipped = bytearray(data)
            flipped[offset] ^= 1 << bit
            check_refused(bytes(flipped), record_at[offset], name)


# without checksums, a missing one would go unnoticed
VOTES = written([HardState(term, f"S{term}") for term in range(1, 7)])
FILE_HEADER, VOTES[0] = VOTES[0][:16], VOTES[0][16:]


def votes_in(order: Sequence[int]) -> bytes:
    """A file with these of the votes."""
    return FILE_HEADER + b"".join(VOTES[number] for number in order)


@pytest.mark.parametrize("flips", range(2, 5))
@pytest.mark.parametrize(
    "offset, record_number", [(0, 1), (len(CHUNKS[0]), 2)], ids=["file header", "record"]
)
def test_flipped_bits_in_a_tag_are_damage(offset: int, record_number: int, flips: int) -> None:
    data = bytearray(b"".join(CHUNKS))
    for bit in range(flips):
        data[offset] ^= 1 << bit
    assert f"damaged at byte {offset} of" in check_refused(bytes(data), record_number)


def test_file_of_another_version_is_refused() -> None:
    start = b"raft-wal" + (3).to_bytes(4, "little")
    message = check_refused(
        start + crc32(start).to_bytes(4, "little") + b"what the future brings", record_number=1
    )
    assert message == Mentions("byte 0 of wal.1 … record 1 … version 3 … version 2")


@pytest.mark.parametrize("number", range(5))
def test_a_record_missing_in_the_middle_is_found(number: int) -> None:
    message = check_refused(
        votes_in([other for other in range(6) if other != number]), record_number=number + 1
    )

    assert "does not belong" in message


@pytest.mark.parametrize("number", range(5))
def test_synced_record_that_became_zeros_is_found(number: int) -> None:
    votes = written([HardState(term, f"S{term}") for term in range(1, 7)], each_synced=True)
    check_refused(
        b"".join(votes[:number]) + bytes(len(votes[number])) + b"".join(votes[number + 1 :]),
        record_number=number + 1,
    )


@pytest.mark.parametrize("number", range(6))
def test_duplicate_record_is_found(number: int) -> None:
    check_refused(votes_in(sorted([*range(6), number])), record_number=number + 2)


@pytest.mark.parametrize("number", range(5))
def test_swapped_records_are_found(number: int) -> None:
    check_refused(
        votes_in([*range(number), number + 1, number, *range(number + 2, 6)]),
        record_number=number + 1,
    )


def test_missing_record_is_found_before_a_torn_one() -> None:
    check_refused(votes_in(range(4)) + VOTES[5][:24], record_number=5)


def test_renamed_file_is_refused() -> None:
    check_refused(b"".join(written(COMPACTED, 2)), record_number=1, name="wal.3")


@pytest.mark.parametrize(
    "records, number, reason",
    [
        (RECORDS, 1, "wal.2 should begin with"),
        (
            [COMPACTED[0], COMPACTED[0]],
            2,
            "follows other records",
        ),
        (
            [*COMPACTED, COMPACTED[0]],
            5,
            "follows other records",
        ),
        (
            [COMPACTED[0], LogSuffix(7, (Entry(3),))],
            2,
            "entry 7, which its snapshot",
        ),
        (
            [COMPACTED[0], LogSuffix(11, (Entry(3),))],
            2,
            "8 to 10, and begin at 11",
        ),
        (
            [Checkpoint(HardState(1), None, (Entry(1),)), LogSuffix(3, ())],
            2,
            "1 to 2, and begin at 3",
        ),
    ],
)
def test_inconsistent_records_are_refused(records: list[Record], number: int, reason: str) -> None:
    assert reason in check_refused(b"".join(written(records, 2)), number, SECOND)


@pytest.mark.parametrize("cut", range(1, len(written(COMPACTED, 2)[0])))
def test_incomplete_checkpoint_without_an_old_file_is_refused(cut: int) -> None:
    """The old file was removed, so the checkpoint had been synced."""
    disk = disk_with(b"".join(written(COMPACTED, 2))[:cut], SECOND)

    with pytest.raises(CorruptLogError, match=r"of wal\.2, in record 1:"):
        WriteAheadLog(disk).recover()
    assert disk.names() == [SECOND]
    assert len(disk.read(SECOND)) == cut


@pytest.mark.parametrize(
    "payload",
    [
        b"\xc1",
        b"\x93\xa4vote\x01\xc0",
        b"\x93\xaahard_state\x01\xa1\xff",
        b"\x93\xaahard_state\x01\xc0\0",
    ],
)
def test_invalid_payload_with_a_valid_checksum_is_refused(
    payload: bytes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "raftcore.storage.wal_format._ENCODER", SimpleNamespace(encode=lambda _record: payload)
    )
    data = encode_record(HardState(), 1)
    monkeypatch.undo()

    assert "should be a record" in check_refused(data, record_number=1)


def test_error_names_place_reason_and_remedy() -> None:
    data = bytearray(b"".join(CHUNKS))
    offset = len(CHUNKS[0])
    data[offset + 24 + 5] ^= 0x40
    expected = int.from_bytes(CHUNKS[1][20:24], "little")

    message = check_refused(bytes(data), record_number=2)

    assert f"at byte {offset} of wal.1, in record 2" in message
    assert f"should have the checksum {expected:#010x}" in message
    assert "must not start from it" in message
    assert message == Mentions("remove … add … new name")


def test_missing_synced_sectors_are_damage() -> None:
    records: list[Record] = [HardState(3, "S1"), big(1_500), HardState(4, "S2")]
    chunks = written(records, each_synced=True)
    sectors = split(b"".join(chunks))
    assert len(sectors) == 4
    for missing in range(3):
        check_refused(
            b"".join([*sectors[:missing], bytes(512), *sectors[missing + 1 :]]),
            record_number=2 if missing else 1,
        )
    assert WriteAheadLog(disk_with(b"".join(chunks[:2])[:-10])).recover() == model(records[:1])


def test_parts_of_two_records_are_not_combined() -> None:
    """The second part of one record is where that of another should be."""
    data = encode_record(HardState(1), 1) + bytes(512)
    first = encode_record(big(600), 1, len(encode_record(HardState(1), 1)))
    other = encode_record(HardState(7), 1, 512)
    check_refused(
        (data[: len(encode_record(HardState(1), 1))] + first)[:512] + other, record_number=2
    )


@pytest.mark.parametrize("over", range(1, 40))
def test_last_record_with_a_zeroed_byte_is_damaged_not_torn(over: int) -> None:
    """It may have been synced, however few of its bytes are in the last sector."""
    data = encode_record(big(440 + over), 1)
    assert len(data) > 512
    for offset in range(512, len(data)):
        if data[offset]:
            check_refused(data[:offset] + b"\0" + data[offset + 1 :], record_number=1)


def test_damaged_record_before_zeros_is_refused() -> None:
    bad = bytearray(encode_record(big(60), 1))
    bad[70] ^= 1

    check_refused(bytes(bad) + bytes(1_024), record_number=1)
