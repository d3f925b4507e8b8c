"""The write-ahead log: a server's persistent state (Figure 2) as checksummed records in files
`wal.1`, `wal.2`, …

- Each file starts with a checkpoint of everything before it, so only the newest file is needed.
  Older files are removed once a sync has confirmed that checkpoint.
- Recovery copies what it reads to a new file, and nothing may be acknowledged before that is
  synced. The data may only be in the operating system's cache, after a process crash or a failed
  sync. PostgreSQL's StartupXLOG syncs its whole data directory for the same reason.
- No file is ever changed in the middle. If a server stops before its first sync, the next recovery
  replaces the unsynced copy, so at most one remains.
- If a power failure left only part of a record that was never synced, that record and everything
  after it are dropped. Any other damage may hide acknowledged data: the log then raises an error
  and changes nothing.
"""

from collections.abc import Callable

from raftcore.storage.disk import Disk
from raftcore.storage.wal_format import (
    SECTOR_BYTES,
    Damage,
    Recovered,
    encode_record,
    file_name,
    newest_complete_file,
)
from raftcore.vocabulary.errors import CorruptLogError
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix


class WriteAheadLog:
    """An append-only log of records.

    The cost of an append does not depend on the length of the log.

    If the disk may hold a log, call `recover` first. After a failed sync, this object must not be
    used any more.
    """

    def __init__(self, disk: Disk) -> None:
        self.disk = disk
        self._generation = 1  # of the current file
        self._oldest = 1  # generation on the disk
        self._end = 0  # length of the current file; 0: it does not exist yet
        self._name = file_name(1)
        self._synced_bytes = 0  # how much of the current file is synced

    def append(self, record: HardState | LogSuffix) -> None:
        """Append a record.

        It is safe only after a later `sync`. Raises DiskFullError, and writes nothing, if it does
        not fit.
        """
        data = encode_record(record, self._generation, self._end, self._synced_bytes)
        self.disk.append(self._name, data)
        self._end += len(data)

    def compact(self, checkpoint: Checkpoint) -> None:
        """Start a new file with this checkpoint, which replaces all records so far.

        Older files are removed after the next successful `sync`. Raises DiskFullError if the
        checkpoint does not fit beside them; the log then continues in the current file.
        """
        self._begin(self._generation + 1 if self._end else self._generation, checkpoint)

    def _begin(self, generation: int, checkpoint: Checkpoint) -> None:
        data = encode_record(checkpoint, generation)
        self.disk.append(file_name(generation), data)
        self._generation, self._name, self._end, self._synced_bytes = (
            generation,
            file_name(generation),
            len(data),
            0,
        )

    def sync(self, done: Callable[[bool], None]) -> None:
        """Call `done(True)` once all records so far would survive a power failure.

        The call may come before this returns.

        `done(False)` means that some may be lost: the server must stop and recover.
        """
        generation, end = self._generation, self._end

        def finish(kept: bool) -> None:
            if kept:
                if self._oldest < generation:
                    self._remove_before(generation)
                if generation == self._generation and end > self._synced_bytes:
                    self._synced_bytes = end
            done(kept)

        self.disk.sync(finish)

    def _remove_before(self, generation: int) -> None:
        """Remove the older files, newest first, so that no recovery can go back past a confirmed
        checkpoint.
        """
        for older in range(generation - 1, self._oldest - 1, -1):
            self.disk.remove(file_name(older))
        self._oldest = generation

    def recover(self) -> Recovered:
        """Read the newest file with a complete first record, and copy its contents to a new file.

        An empty disk is left as it is.

        Nothing of it may be acknowledged before a `sync`. Raises CorruptLogError if the file is
        damaged, DiskReadError if it can't be read, and DiskFullError if the new file does not fit
        beside the others. The disk is then unchanged, except that an unsynced copy from an earlier
        recovery may be gone.
        """
        present = generations(self.disk.names())
        if not present:
            return Recovered(HardState(), None, [])
        generation, reading = newest_complete_file(present, self._content)
        damage, recovered = reading.damage, reading.recovered
        if damage and not damage.torn:
            raise CorruptLogError(describe_damage(file_name(generation), damage))
        self._oldest, newest = present[0], present[-1]
        checkpoint = Checkpoint(recovered.hard_state, recovered.snapshot, tuple(recovered.entries))
        if newest - 1 in present and self._is_spare(
            newest, encode_record(checkpoint, newest), present[:-1], recovered
        ):
            self.disk.remove(file_name(newest))
            self._begin(newest, checkpoint)
        else:
            self._begin(newest + 1, checkpoint)
        return recovered

    def _content(self, generation: int) -> bytes:
        return self.disk.read(file_name(generation))

    def _is_spare(self, newest: int, copy: bytes, older: list[int], recovered: Recovered) -> bool:
        """Whether the newest file is an unsynced copy from an earlier recovery, which can be
        removed without losing anything.

        There is one before it, and the files before it must have the same contents. They must also
        be synced, and they are: if a sync had confirmed the newest file, they would have been
        removed, and only a power failure can have brought them back. The replacement must be
        identical byte for byte, because a file system may show sectors of a removed file in a new
        one.
        """
        if not is_part_of(self._content(newest), copy):
            return False
        before = newest_complete_file(older, self._content)[1]
        return before.recovered == recovered and (before.damage is None or before.damage.torn)


def is_part_of(content: bytes, copy: bytes) -> bool:
    """Whether a power failure during the write of `copy` may have left this content: some of its
    sectors, and zeros for the others.

    >>> is_part_of(bytes(SECTOR_BYTES) + b"b", b"a" * SECTOR_BYTES + b"bc"), is_part_of(b"b", b"a")
    (True, False)
    """
    sectors = range(0, len(content), SECTOR_BYTES)
    return all(
        copy.startswith(content[begin : begin + SECTOR_BYTES].rstrip(b"\0"), begin)
        for begin in sectors
    )


def generations(names: list[str]) -> list[int]:
    """The generations of the log files among these names, in ascending order."""
    parts = (name.rpartition(".") for name in names)
    return sorted(int(number) for stem, _, number in parts if stem == "wal" and number.isdecimal())


def describe_damage(name: str, damage: Damage) -> str:
    """An error message for the damage, and what to do about it."""
    return (
        f"the write-ahead log is damaged at byte {damage.offset} of {name}, "
        f"in record {damage.record_number}: {damage.reason}. "
        "The server must not start from it: it may have forgotten a vote, "
        "or entries that it acknowledged. Nothing was changed. "
        "While a majority of the servers runs, remove this one from the cluster and add a new one, "
        "which gets a new name and an empty disk "
        "(one with the old name could vote a second time; thesis 3.8). "
        "A restart does not help, and neither does an older backup of the file: "
        "it has forgotten the same."
    )
