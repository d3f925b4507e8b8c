"""The write-ahead log: a server's persistent state (Figure 2) as checksummed records.

The files are `wal.1`, `wal.2`, …, and the number in a file's name is its generation.

- Each file starts with a checkpoint of everything before it, so only the newest file is needed.
  Older files are removed once a sync has confirmed that checkpoint.
- After a process crash or a failed sync, the last records may exist only in the operating system's
  cache, and a second sync does not repair a failed one. So recovery rewrites every record unless a
  later record proves that it was synced, and nothing may be acknowledged before the next sync. It
  rewrites them in place, and so needs no free space.
- If a power failure left only part of a record that was never synced, that record and everything
  after it are dropped. Any other damage may hide acknowledged data: the log then raises an error
  and changes nothing.
"""

from collections.abc import Callable
from functools import partial

from raftcore.errors import CorruptLogError
from raftcore.storage.disk import Disk
from raftcore.storage.wal_format import (
    Damage,
    Recovered,
    encode_record,
    file_name,
    newest_complete_file,
)
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix


class WriteAheadLog:
    """An append-only log of records.

    The cost of an append does not depend on the length of the log.

    If the disk may hold a log, call `recover` first. After a failed sync, this object must not be
    used again.
    """

    __slots__ = ("_end", "_generation", "_name", "_oldest", "_synced_bytes", "disk")

    def __init__(self, disk: Disk) -> None:
        self.disk = disk
        self._generation = 1
        """The generation of the current file, to which records are appended."""
        self._name = file_name(1)
        """The name of the current file."""
        self._end = 0
        """The length of the current file, or 0 if it does not exist yet."""
        self._synced_bytes = 0
        """How much of the current file a sync has confirmed."""
        self._oldest = 1
        """The oldest generation that has not been removed."""

    def append(self, record: HardState | LogSuffix) -> None:
        """Append a record.

        It is safe only after a later `sync`. Raises DiskFullError, and writes nothing, if it does
        not fit.
        """
        data = encode_record(
            record, self._generation, self._end, self._synced_bytes, self.disk.owner
        )
        self.disk.append(self._name, data)
        self._end += len(data)

    def compact(self, checkpoint: Checkpoint) -> None:
        """Start a new file with this checkpoint, which replaces all records so far.

        Older files are removed after the next successful `sync`. Raises DiskFullError if the
        checkpoint does not fit beside them; the log then continues in the current file.
        """
        has_current_file = self._end > 0
        generation = self._generation + 1 if has_current_file else self._generation
        data = encode_record(checkpoint, generation, owner=self.disk.owner)
        self.disk.append(file_name(generation), data)
        self._generation = generation
        self._name = file_name(generation)
        self._end = len(data)
        self._synced_bytes = 0

    def sync(self, done: Callable[[bool], None]) -> None:
        """Call `done(True)` once all records so far would survive a power failure.

        `done` may be called before `sync` returns.

        `done(False)` means that some records may be lost: the server must stop and recover.
        """
        self.disk.sync(partial(self._finish_sync, self._generation, self._end, done))

    def _finish_sync(
        self, generation: int, end: int, done: Callable[[bool], None], succeeded: bool
    ) -> None:
        if succeeded:
            if self._oldest < generation:
                self._remove_before(generation)
            if generation == self._generation and end > self._synced_bytes:
                self._synced_bytes = end
        done(succeeded)

    def _remove_before(self, generation: int) -> None:
        """Remove the files before this generation.

        The newest of them goes first. Recovery falls back only to the file just before the current
        one, so it never uses an older file, even if a crash interrupts this loop.
        """
        for old_generation in range(generation - 1, self._oldest - 1, -1):
            self.disk.remove(file_name(old_generation))
        self._oldest = generation

    def recover(self) -> Recovered:
        """Read the newest file with a complete first record, and continue after its last record.

        An empty disk is left as it is.

        The recovered state must not be acknowledged before a `sync`. Raises CorruptLogError if the
        file is damaged or has another owner, and DiskReadError if it can't be read. The disk is
        then unchanged.
        """
        file_generations = generations(self.disk.names())
        if not file_generations:
            return Recovered(HardState(), None, [])
        generation, contents = newest_complete_file(
            file_generations, self._content, self.disk.owner
        )
        damage = contents.damage
        recovered = contents.recovered
        if damage and not damage.torn:
            raise CorruptLogError(describe_damage(file_name(generation), damage))
        self._oldest = file_generations[0]
        self._generation = generation
        self._name = file_name(generation)
        self._synced_bytes = contents.synced_bytes
        self._end = contents.synced_bytes + len(contents.unproven)
        # Erase the torn (partly written) records. New records will take their places, and an old
        # fragment that was left among those could look valid.
        for torn_generation in range(file_generations[-1], generation, -1):
            self.disk.truncate(file_name(torn_generation), 0)
            self.disk.remove(file_name(torn_generation))
        if damage:
            self.disk.truncate(self._name, self._end)
        self.disk.rewrite(self._name, contents.synced_bytes, contents.unproven)
        return recovered

    def _content(self, generation: int) -> bytes:
        return self.disk.read(file_name(generation))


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
