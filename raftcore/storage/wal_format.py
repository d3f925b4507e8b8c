"""The file format of the write-ahead log.

A file is a header followed by records. Records are split into fragments that never cross a sector
boundary, and every sector begins with the header of the file or of a fragment (like LevelDB's log,
with blocks of one sector):

    file header         bytes  what
                        8      "raft-wal"
                        2      version of the format
                        2      length of the owner
                        length the owner, as UTF-8: which server of which cluster wrote the file
                        4      checksum of the above

    fragment            4      tag, always the same
                        4      checksum of the next three fields and of the fragment's place: file
                               and offset
                        8      how many bytes of this file were synced when the fragment was written
                        2      length of the payload
                        2      whether the fragment is the first one of its record (1), the last one
                               (2), both (3), or neither (0)
                        4      checksum of the payload and padding, seeded with the other checksum
                        length payload: a part of a Record, as MessagePack
                        …      zeros up to the end of the sector, if no further fragment would fit

Numbers are little-endian, checksums are CRC-32. A fragment is valid only at its own place, so
missing, repeated, displaced and foreign fragments are found, as well as flipped bits. `wal.1` may
begin with any record. Every later file begins with a Checkpoint, and has only that one.

A power failure may leave any subset of the sectors that were not synced. A fragment that can't be
read is *torn* if both conditions hold; otherwise the file is *damaged*:

1. It was not written: the file ends within it, or the bytes at its place are not the tag, give or
   take MOST_FLIPPED_BITS bits.
2. There is no *proof* that a sync had covered it. A proof is a later fragment whose count of synced
   bytes reaches beyond the start of the unreadable fragment.

No acknowledged record is dropped as torn: a record is acknowledged after a sync that covers it and
everything before it, and that sync keeps its sectors, unless the disk lies.

Whatever a power failure leaves behind counts as torn. Disks write whole sectors, so a sector that
was not written is missing, holds zeros, or holds the old contents of another file. Then there is
neither a tag nor a proof. There are two exceptions, in which the file is refused as damaged:

- The old contents of a sector are a fragment of an older log file. This can happen on ext4 with
  data=writeback, but not in ext4's default mode, nor on XFS or APFS.
- The file ends within a client's value, and that value contains a proof which the client has forged
  for exactly that place. The reader can't skip the value by its length, because a forged length
  could then hide real proofs.

Flipped bits leave the tag recognisable, and are refused. So are wrong bytes from the middle of a
fragment on.

One fault can't be noticed: a tag and all later proofs of its sync are gone, because the disk
reported a sync that it had not done, or lost or overwrote them later. This looks exactly like a
legal power failure, as in every log on a single disk. A separate record of the synced length, as in
"Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018, 3.3.2), helps if one of two places
on a disk fails, but a lying disk loses that record too. Here each later record serves that purpose.

A proof counts only at its own place. So if a program inserts or removes bytes, which no disk does,
and the first place that can't be read is left without a tag, the rest of the file counts as torn
too.
"""

import struct
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from zlib import crc32

import msgspec
from msgspec import Struct

from raftcore.errors import UNREADABLE
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, Record, Snapshot

VERSION = 2
"""The version of the format. Version 1 had no header and chained its checksums."""

SECTOR_BYTES = 512
"""The unit in which a disk writes."""

MOST_FLIPPED_BITS = 4
"""A tag with at most this many wrong bits was written and has changed since. Half of the tag's 32
bits are set, so zeros differ from it in 16.
"""

TAG = 0x5AA5C33C

_HEADER_START = struct.Struct("<8sHH")
_FRAGMENT = struct.Struct("<IIQHHI")
_FRAGMENT_BYTES = _FRAGMENT.size
_PLACE = struct.Struct("<QQHH")
"""What a fragment's first checksum covers: its offset, the synced bytes, its length and kind."""
_NAME = b"raft-wal"
_TAG_BYTES = TAG.to_bytes(4, "little")
_FIRST = 1
_LAST = 2
_WHOLE = _FIRST | _LAST

_ENCODER = msgspec.msgpack.Encoder()
_DECODER: msgspec.msgpack.Decoder[Record] = msgspec.msgpack.Decoder(Record)


class Recovered(Struct):
    """The persistent state read from a log.

    entries: the entries after the snapshot, or the whole log if there is no snapshot.
    """

    hard_state: HardState
    snapshot: Snapshot | None
    entries: list[Entry]


class Damage(Struct, frozen=True):
    """Where and why a file can't be read any further.

    torn: a power failure interrupted a write that no sync had covered.
    """

    offset: int
    record_number: int
    torn: bool
    reason: str


class FileContents(Struct):
    """The state that a file describes, as far as it can be read.

    damage: why the rest can't be read, or None if the whole file was read.
    synced_bytes: how much of the file a sync had covered, as its records prove.
    unproven: the bytes from there to the end of the last complete record.
    """

    recovered: Recovered
    damage: Damage | None = None
    synced_bytes: int = 0
    unproven: bytes = b""

    @property
    def is_empty(self) -> bool:
        """Whether a power failure tore the first record, so that the file holds nothing."""
        return self.damage is not None and self.damage.torn and self.damage.record_number == 1


class _Flaw(Struct):
    """Why the bytes at `offset` can't be read.

    was_written: whether they were written by this log and have changed since.
    """

    offset: int
    was_written: bool
    reason: str


class _Fragment(Struct):
    """A part of a record, which ends at the offset `end`.

    synced_bytes: how much of the file was synced when the fragment was written.
    kind: a combination of the flags _FIRST and _LAST.
    """

    payload: bytes
    end: int
    synced_bytes: int
    kind: int


def file_name(generation: int) -> str:
    """The name of the file with this generation, counted from 1."""
    return f"wal.{generation}"


@lru_cache(maxsize=64)
def _seed(generation: int) -> int:
    """The initial value for the checksums of the file's fragments."""
    return crc32(file_name(generation).encode())


def _file_header(owner: bytes, version: int = VERSION) -> bytes:
    start = _HEADER_START.pack(_NAME, version, len(owner)) + owner
    return start + crc32(start).to_bytes(4, "little")


# ---- writing


def encode_record(
    record: Record, generation: int, offset: int = 0, synced_bytes: int = 0, owner: str = ""
) -> bytes:
    """The bytes of the record at `offset` of this file, with the file header if that is 0.

    synced_bytes: how much of the file is synced. owner: the owner of the Disk.
    """
    payload = _ENCODER.encode(record)
    seed = _seed(generation)
    # A shortcut for most records, which need no file header, only one fragment and no padding.
    # Without padding, the sector must have room for the head of this fragment and of the next.
    if offset > 0 and len(payload) < SECTOR_BYTES - offset % SECTOR_BYTES - 2 * _FRAGMENT_BYTES:
        place_crc = crc32(_PLACE.pack(offset, synced_bytes, len(payload), _WHOLE), seed)
        return (
            _FRAGMENT.pack(
                TAG, place_crc, synced_bytes, len(payload), _WHOLE, crc32(payload, place_crc)
            )
            + payload
        )
    parts = []
    if offset == 0:
        header = _file_header(owner.encode())
        parts.append(header)
        offset = len(header)
    assert _room(offset) > 0, "an owner leaves room for a fragment in the first sector"
    begin = 0
    end = len(payload)
    while begin < end:
        room = SECTOR_BYTES - offset % SECTOR_BYTES - _FRAGMENT_BYTES  # `_room`, without a call
        body = payload[begin : begin + room]
        length = len(body)
        kind = (_FIRST if begin == 0 else 0) | (_LAST if begin + length == end else 0)
        place_crc = crc32(_PLACE.pack(offset, synced_bytes, length, kind), seed)
        if room <= length + _FRAGMENT_BYTES:  # what is left is too little for another fragment
            body = body.ljust(room, b"\0")
        parts += [
            _FRAGMENT.pack(TAG, place_crc, synced_bytes, length, kind, crc32(body, place_crc)),
            body,
        ]
        begin += length
        offset += _FRAGMENT_BYTES + len(body)
    return b"".join(parts)


def _room(offset: int) -> int:
    """The longest payload of a fragment that begins at `offset`."""
    return SECTOR_BYTES - offset % SECTOR_BYTES - _FRAGMENT_BYTES


def _padded_bytes(length: int, room: int) -> int:
    """The payload's length, padded to the end of the sector if no further fragment fits."""
    return room if room - length <= _FRAGMENT_BYTES else length


# ---- reading


def newest_complete_file(
    generations: Sequence[int], content: Callable[[int], bytes], owner: str = ""
) -> tuple[int, FileContents]:
    """The generation and the contents of the newest file whose first record is complete.

    A file without a complete first record was not synced when the power failed, so the previous one
    counts. If the previous file is missing, it was removed after the newer one was confirmed, so
    the newer one is damaged.
    """
    generation = max(generations)
    while True:
        contents = read_records(content(generation), generation, owner)
        if not contents.is_empty or generation == 1:
            return generation, contents
        if generation - 1 not in generations:
            assert contents.damage
            contents.damage = msgspec.structs.replace(contents.damage, torn=False)
            return generation, contents
        generation -= 1


def read_records(data: bytes, generation: int, owner: str = "") -> FileContents:
    """The contents of a file with this generation. A file with another owner counts as damaged."""
    contents = FileContents(Recovered(HardState(), None, []))
    if not data:
        if generation > 1:
            contents.damage = Damage(
                0, 1, torn=True, reason="it should begin with a checkpoint, and is empty"
            )
        return contents
    seed = _seed(generation)
    record_number = 1
    flaw = _header_flaw(data, owner)
    offset = len(_file_header(owner.encode()))
    while not flaw and offset < len(data):
        record_or_flaw = _read_record(data, offset, seed)
        if isinstance(record_or_flaw, _Flaw):
            flaw = record_or_flaw
            break
        payload, end, contents.synced_bytes = record_or_flaw
        reason = _apply_record(contents.recovered, payload, record_number, generation)
        if reason:
            flaw = _Flaw(offset, was_written=True, reason=reason)
            break
        offset = end
        record_number += 1
    is_header_intact = flaw is None or flaw.offset > 0
    if is_header_intact:
        contents.unproven = data[contents.synced_bytes : offset]
    if flaw:
        torn = not flaw.was_written and not _is_proven_synced(data, flaw.offset, seed)
        contents.damage = Damage(flaw.offset, record_number, torn, flaw.reason)
    elif record_number == 1 and generation > 1:
        contents.damage = Damage(
            offset, 1, torn=True, reason="it should begin with a checkpoint, and ends before it"
        )
    return contents


def _header_flaw(data: bytes, owner: str) -> _Flaw | None:
    """Why the file does not begin with this owner's header; None if it does."""
    expected_header = _file_header(owner.encode())
    if data.startswith(expected_header):
        return None
    start = data[: _HEADER_START.size].ljust(_HEADER_START.size, b"\0")
    name, version, length = _HEADER_START.unpack(start)
    writer = data[_HEADER_START.size : _HEADER_START.size + length]
    if data.startswith(_file_header(writer, version)):
        if version != VERSION:
            reason = f"it is in version {version} of the format"
            return _Flaw(
                0, was_written=True, reason=f"{reason}, and this program reads version {VERSION}"
            )
        actual_owner = writer.decode(errors="replace") or "an unnamed server"
        expected_owner = owner or "an unnamed server"
        return _Flaw(
            0,
            was_written=True,
            reason=f"it is the log of {actual_owner}, and not that of {expected_owner}",
        )
    if len(data) < len(expected_header):
        reason = f"a file's header takes {len(expected_header)} bytes, and there are {len(data)}"
        return _Flaw(0, was_written=False, reason=reason)
    flipped_count = _flipped_bits(int.from_bytes(name, "little"), int.from_bytes(_NAME, "little"))
    actual_header = data[: len(expected_header)]
    reason = f"the file's header should be {expected_header.hex()}, and is {actual_header.hex()}"
    return _Flaw(0, flipped_count <= MOST_FLIPPED_BITS, reason)


def _read_record(data: bytes, offset: int, seed: int) -> tuple[bytes, int, int] | _Flaw:
    """The payload and the end of the record at `offset`, and how many bytes were synced then."""
    parts: list[bytes] = []
    while True:
        fragment = _read_fragment(data, offset, seed)
        if isinstance(fragment, _Flaw):
            return fragment
        is_first = bool(fragment.kind & _FIRST)
        should_be_first = not parts
        if is_first != should_be_first:
            return _Flaw(
                offset,
                was_written=True,
                reason="a part of another record is where this one should continue",
            )
        parts.append(fragment.payload)
        offset = fragment.end
        if fragment.kind & _LAST:
            return b"".join(parts), offset, fragment.synced_bytes


def _read_fragment(data: bytes, offset: int, seed: int) -> _Fragment | _Flaw:
    """The fragment at `offset`, or why it can't be read."""
    begin = offset + _FRAGMENT_BYTES
    if begin > len(data):
        return _Flaw(
            offset,
            was_written=False,
            reason=f"the head of a record takes {_FRAGMENT_BYTES} bytes, "
            f"and {len(data) - offset} are left",
        )
    tag, place_crc, synced_bytes, length, kind, payload_crc = _FRAGMENT.unpack_from(data, offset)
    if tag != TAG:
        was_written = _flipped_bits(tag, TAG) <= MOST_FLIPPED_BITS
        return _Flaw(
            offset,
            was_written,
            f"a record should begin with {TAG:#010x}, and begins with {tag:#010x}",
        )
    actual_crc = crc32(_PLACE.pack(offset, synced_bytes, length, kind), seed)
    if actual_crc != place_crc:
        reason = (
            f"the head of the record should have the checksum {place_crc:#010x}, "
            f"and has {actual_crc:#010x}"
        )
        return _Flaw(
            offset,
            was_written=True,
            reason=f"{reason}, or it does not belong to this place in the file",
        )
    end = begin + _padded_bytes(length, _room(offset))
    if end > len(data):
        return _Flaw(
            offset,
            was_written=False,
            reason=f"the payload takes {end - begin} bytes, and {len(data) - begin} are left",
        )
    actual_crc = crc32(memoryview(data)[begin:end], place_crc)
    if actual_crc != payload_crc:
        return _Flaw(
            offset,
            was_written=True,
            reason=f"the payload should have the checksum {payload_crc:#010x}, "
            f"and has {actual_crc:#010x}",
        )
    return _Fragment(data[begin : begin + length], end, synced_bytes, kind)


def _flipped_bits(actual: int, expected: int) -> int:
    return (actual ^ expected).bit_count()


def _is_proven_synced(data: bytes, offset: int, seed: int) -> bool:
    """Whether a fragment after `offset` shows that a sync had covered the bytes there."""
    return any(fragment.synced_bytes > offset for fragment in _fragments_behind(data, offset, seed))


def _fragments_behind(data: bytes, offset: int, seed: int) -> Iterator[_Fragment]:
    """All intact fragments from `offset` on.

    Their payloads are skipped, since a client may have put a fragment into a value.
    """
    while (offset := data.find(_TAG_BYTES, offset)) >= 0:
        fragment = _read_fragment(data, offset, seed)
        if isinstance(fragment, _Fragment):
            yield fragment
            offset = fragment.end
        else:
            offset += 1


def _apply_record(recovered: Recovered, payload: bytes, record_number: int, generation: int) -> str:
    """Apply a record to the recovered state; return why that is impossible, or ""."""
    try:
        record = _DECODER.decode(payload)
    except UNREADABLE as error:
        return f"the payload should be a record, and is none ({error})"

    is_checkpoint = isinstance(record, Checkpoint)
    if is_checkpoint and record_number > 1:
        return "a checkpoint should begin a file, and follows other records"
    if not is_checkpoint and record_number == 1 and generation > 1:
        return (
            f"{file_name(generation)} should begin with a checkpoint, "
            "and begins with another record"
        )

    if isinstance(record, Checkpoint):
        recovered.hard_state = record.hard_state
        recovered.snapshot = record.snapshot
        recovered.entries = list(record.entries)
        return ""
    if isinstance(record, HardState):
        recovered.hard_state = record
        return ""
    base_index = recovered.snapshot.last_included_index if recovered.snapshot else 0
    last_index = base_index + len(recovered.entries)
    if 0 < record.first_index <= base_index:
        return (
            f"the server overwrote committed entry {record.first_index}, which its snapshot "
            "covers. This happens if a leader lacks that entry, as after a wipe"
        )
    if not base_index < record.first_index <= last_index + 1:
        return (
            f"its entries should begin at an index from {base_index + 1} to {last_index + 1}, "
            f"and begin at {record.first_index}"
        )
    recovered.entries[record.first_index - base_index - 1 :] = record.entries
    return ""
