"""Lets one process at a time read, change and write a file."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from raftcore._support.held_files import patiently
from raftcore._support.stopwatch import Stopwatch, pause

ABANDONED_S = 10.0
"""A lock that is held for this long belongs to a process that was killed."""

RETRY_S = 0.01


@contextmanager
def locked(path: Path) -> Iterator[None]:
    """Wait until no other process or thread is in such a block for this file.

    The lock is a hidden file, since that also works on Windows, on a hub's network drive and in
    JupyterLite.
    """
    lock = path.with_name(f".{path.name[:50]}.lock")
    watch = Stopwatch()
    while not _try_lock(lock) and watch.seconds < ABANDONED_S:
        pause(RETRY_S)
    try:
        yield
    finally:
        with suppress(OSError):  # it was never created, or another process has taken it over
            patiently(lock.unlink)


def _try_lock(lock: Path) -> bool:
    try:
        patiently(lock.touch, exist_ok=False)  # Windows refuses while the last lock is deleted
    except FileExistsError:
        return False
    except OSError:  # Nobody can save in this folder, which the attempt to save will report.
        return True
    return True
