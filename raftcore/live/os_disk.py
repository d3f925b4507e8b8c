"""A server's disk as a directory of the operating system (`Disk` in raftcore/storage/disk.py)."""

import fcntl
import os
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from errno import EDQUOT, EFBIG, ENOSPC
from pathlib import Path

from raftcore._support.atomic_files import sync_directory
from raftcore.errors import ControlError, DiskFullError, DiskReadError

_DISK_FULL_ERRORS = {ENOSPC, EDQUOT, EFBIG}

LOCK_LIMIT_S = 5.0
"""How long to wait for the directory's lock.

A server whose parent process was killed hands over its leadership before it ends, and its
successor may already be starting.
"""


class OsDisk:
    """The files of one directory, which is created if necessary and locked until `close`.

    A sync blocks until it is done. Messages that arrive meanwhile would have to wait for the sync
    anyway, and syncing in a thread would make each command twice as slow. The constructor raises
    ControlError if another process keeps the lock for LOCK_LIMIT_S.
    """

    def __init__(self, folder: Path, owner: str) -> None:
        self.owner = owner
        self._folder = folder
        folder.mkdir(mode=0o700, exist_ok=True)
        # otherwise a power failure could remove the folder with everything in it
        sync_directory(folder.parent)
        self._directory = os.open(folder, os.O_RDONLY)
        if not self._lock():
            os.close(self._directory)
            advice = f"raft-lab live status --data {folder.parent} shows its process id"
            raise ControlError(
                f"another process is using {folder}; stop it first, or close its LiveCluster "
                f"({advice})"
            )
        # Any other files in the folder do not belong to the server.
        self._names = {entry.name for entry in os.scandir(folder) if entry.name.startswith("wal.")}
        self._files: dict[str, int] = {}  # the descriptors of the files that are open for writing
        self._unsynced: set[str] = set()
        self._names_changed = False
        self._has_failed = False
        self._spare_descriptor: int | None = None
        self._reserve_descriptor()
        self.syncs = 0
        """How often the disk was synced."""

    def _lock(self) -> bool:
        """Lock the directory. Returns whether that was possible."""
        deadline_s = time.monotonic() + LOCK_LIMIT_S
        while True:
            with suppress(BlockingIOError):
                fcntl.flock(self._directory, fcntl.LOCK_EX | fcntl.LOCK_NB)
                return True
            if time.monotonic() >= deadline_s:
                return False
            time.sleep(0.02)

    def names(self) -> list[str]:
        return list(self._names)

    def read(self, name: str) -> bytes:
        """The whole file, whether synced or not. Raises DiskReadError."""
        if name not in self._names:
            return b""
        try:
            return (self._folder / name).read_bytes()
        except OSError as error:
            raise DiskReadError(
                f"the disk can't read {self._folder / name} ({error.strerror})"
            ) from None

    def append(self, name: str, data: bytes) -> None:
        """Append the bytes to the file.

        Raises DiskFullError, and writes nothing, if they don't fit.
        """
        if not data:
            return
        file = self._file(name)
        old_size = os.lseek(file, 0, os.SEEK_END)
        try:
            write_all(file, data, self._folder / name)
        except OSError:
            os.ftruncate(file, old_size)
            raise
        self._unsynced.add(name)

    def rewrite(self, name: str, offset: int, data: bytes) -> None:
        """Write the bytes again, so that the next sync covers them and the file's name.

        Raises DiskFullError only on a file system that never writes in place.
        """
        self._overwrite(name, offset, data)
        self._unsynced.add(name)
        self._names_changed = True

    def truncate(self, name: str, length: int) -> None:
        """Shorten the file, permanently. Raises OSError if the disk fails."""
        file = self._file(name)
        # Zeros first: a power failure may undo the truncation, or show freed sectors in a file.
        self._overwrite(name, length, bytes(os.fstat(file).st_size - length))
        sync_file(file)
        os.ftruncate(file, length)

    def _overwrite(self, name: str, offset: int, data: bytes) -> None:
        file = self._file(name)
        os.lseek(file, offset, os.SEEK_SET)
        write_all(file, data, self._folder / name)

    def _file(self, name: str) -> int:
        if name not in self._files:
            self._files[name] = self._open(name)
        return self._files[name]

    def _open(self, name: str) -> int:
        if self._spare_descriptor is not None:  # free it, so that os.open can use it
            os.close(self._spare_descriptor)
            self._spare_descriptor = None
        try:
            file = os.open(self._folder / name, os.O_WRONLY | os.O_CREAT, 0o600)
        except OSError as error:
            if error.errno not in _DISK_FULL_ERRORS:
                raise
            raise DiskFullError(
                f"the disk is full: {self._folder / name} can't be created"
            ) from None
        if name not in self._names:
            self._names.add(name)
            self._names_changed = True
        self._reserve_descriptor()
        return file

    def _reserve_descriptor(self) -> None:
        """Reserve a file descriptor for the next log file, since connections may use all others."""
        with suppress(OSError):  # too many files are open; the next call tries again
            if not self._spare_descriptor:
                self._spare_descriptor = os.dup(self._directory)

    def remove(self, name: str) -> None:
        """Remove the file, if it exists. Until a sync, a power failure may bring it back."""
        if name not in self._names:
            return
        (self._folder / name).unlink()
        self._names.discard(name)
        self._names_changed = True
        self._unsynced.discard(name)
        if name in self._files:
            os.close(self._files.pop(name))
            self._reserve_descriptor()

    def sync(self, done: Callable[[bool], None]) -> None:
        """Call `done(True)` once all files and names so far are on the disk.

        After a failure, no later sync succeeds.
        """
        descriptors = [self._files[name] for name in self._unsynced]
        if self._names_changed:
            descriptors.append(self._directory)
        self._unsynced.clear()
        self._names_changed = False
        self.syncs += 1
        done(self._sync_all(descriptors))

    def _sync_all(self, files: Sequence[int]) -> bool:
        try:
            for file in files:
                sync_file(file)
        except OSError:
            # The operating system reports a lost page only once, so a later sync would hide it.
            self._has_failed = True
        return not self._has_failed

    def close(self) -> None:
        """Close all files and release the lock."""
        for file in (*self._files.values(), self._directory, self._spare_descriptor):
            if file is not None:
                os.close(file)
        self._files.clear()


def sync_file(file: int) -> None:
    """Make the file, or the names in a directory, survive a power failure."""
    # macOS: fsync leaves the data in the drive's cache
    full_sync = getattr(fcntl, "F_FULLFSYNC", None)
    if full_sync is None:
        os.fsync(file)
    else:
        fcntl.fcntl(file, full_sync)


def write_all(file: int, data: bytes, path: Path) -> None:
    """Write all bytes to an open file. `path` is used only in error messages.

    Raises DiskFullError and OSError, possibly after some of the bytes were written.
    """
    rest = memoryview(data)
    try:
        while rest:
            rest = rest[os.write(file, rest) :]
    except OSError as error:
        if error.errno not in _DISK_FULL_ERRORS:
            raise OSError(error.errno, error.strerror, str(path)) from None
        raise DiskFullError(
            f"the disk is full: {len(data):,} more bytes for {path} do not fit"
        ) from None
