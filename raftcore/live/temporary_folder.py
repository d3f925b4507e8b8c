"""The folder of a live cluster whose data does not need to be kept."""

import fcntl
import os
import shutil
import tempfile
import time
from contextlib import suppress
from pathlib import Path

from raftcore._support.atomic_files import LEFT_AFTER_S

PREFIX = "raft-live-"


class TemporaryFolder:
    """A new folder, which is locked until it is removed.

    Creating one also removes the folders that killed processes have left behind.
    """

    def __init__(self) -> None:
        for folder in Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
            with suppress(OSError):  # the folder is in use, or belongs to another user
                _remove_if_abandoned(folder)
        self.path = Path(tempfile.mkdtemp(prefix=PREFIX))
        self._lock = os.open(self.path, os.O_RDONLY)
        fcntl.flock(self._lock, fcntl.LOCK_EX)

    def remove(self) -> None:
        shutil.rmtree(self.path, ignore_errors=True)
        os.close(self._lock)


def _remove_if_abandoned(folder: Path) -> None:
    """Remove a folder unless it is locked, or so new that it may not be yet. Raises OSError."""
    lock = os.open(folder, os.O_RDONLY)
    try:
        if time.time() - os.fstat(lock).st_mtime > LEFT_AFTER_S:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            shutil.rmtree(folder)
    finally:
        os.close(lock)
