"""The interface between a server and its disk: files that grow at their end, and a sync.

A process crash loses nothing that was written, since the operating system still has it. A power
failure is guaranteed to keep only what a sync has confirmed. Of the rest it may keep all, nothing,
or any sectors of any file. Only directory changes survive in order, as with the journals of ext4,
XFS and APFS: if the creation or removal of a file survives, so do all earlier ones.
"""

from collections.abc import Callable
from typing import Protocol


class Disk(Protocol):
    """Files by name. Only recovery does more than append to them and remove them.

    A file that was never appended to does not exist, and reads as empty.

    owner: which server of which cluster uses the disk. It is written into each log file, so that a
        file copied from another server is recognised. It is "" in a simulation.
    """

    owner: str

    def names(self) -> list[str]:
        """All existing files, in no particular order."""

    def read(self, name: str) -> bytes:
        """The whole file, whether synced or not. Raises DiskReadError."""

    def append(self, name: str, data: bytes) -> None:
        """Append the bytes to the file, and create it if necessary.

        Until a sync, a power failure may lose the bytes, some of their sectors or the file itself.
        Raises DiskFullError if they do not fit; then none of them is written.
        """

    def rewrite(self, name: str, offset: int, data: bytes) -> None:
        """Write again the bytes that were read from `offset` to the end of the file.

        The next sync then covers them and the file's name. Since the bytes are the same, a power
        failure loses nothing that it would have kept otherwise.
        """

    def truncate(self, name: str, length: int) -> None:
        """Shorten the file. No power failure brings the removed bytes back, even without a sync."""

    def remove(self, name: str) -> None:
        """Remove the file, if it exists. Until a sync, a power failure may bring it back."""

    def sync(self, done: Callable[[bool], None]) -> None:
        """Call `done(True)` once all changes so far are on the disk, possibly before returning.

        On a file system this means fsync for each written file and for the directory. `done(False)`
        means that some data is lost, even if it can still be read: the operating system considers
        the pages clean, so a later sync reports success without writing them (Rebello et al., "Can
        Applications Recover from fsync Failures?", ATC 2020). It must be written again. Syncs may
        overlap, and a failed one fails all others in progress. After a crash `done` is never
        called.
        """
