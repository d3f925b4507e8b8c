"""Atomic file writes: readers see the old or the new contents, even after a power loss."""

import os
import stat
from collections.abc import Callable
from contextlib import suppress
from errno import EACCES, EBADF, EEXIST, EINVAL, EISDIR
from glob import escape
from pathlib import Path

_SUFFIX = ".saving"
_RANDOM_BYTES = 8
_ANY_WRITE = stat.S_IWUSR | stat.S_IWGRP | stat.S_IWOTH
LEFT_AFTER_S = 3_600
"""Age after which a temporary file is considered left over by a killed process."""


def save_atomically(path: str | Path, write: Callable[[Path], object]) -> None:
    """Call `write` with the path of a temporary file, sync that file and rename it to `path`.

    A symbolic link is kept, and its target is replaced. The new file has the permissions of the old
    one. Also removes temporary files that killed processes left behind for the same `path`. Raises
    an OSError that names `path`; the old file is then unchanged.
    """
    target = _file_to_replace(Path(path))
    token = os.urandom(_RANDOM_BYTES).hex()  # `secrets` would load OpenSSL, 3 MB
    temporary = target.parent / f"{_prefix(target)}{token}{_SUFFIX}"
    try:
        try:
            _save(target, temporary, write)
        except OSError as error:
            if error.errno is None or error.filename not in (None, str(temporary)):
                raise
            # otherwise a full disk would name no file, or the temporary one
            raise OSError(error.errno, error.strerror, str(target)) from None
        finally:
            _remove(temporary)
    finally:
        _remove(temporary)  # again, in case an interrupt prevented the first attempt


def _save(target: Path, temporary: Path, write: Callable[[Path], object]) -> None:
    temporary.touch(exist_ok=False)
    _copy_permissions(target, temporary)
    _remove_leftovers(target, temporary)
    write(temporary)
    with temporary.open("rb+") as file:
        os.fsync(file.fileno())
    temporary.replace(target)
    sync_directory(target.parent)


def _copy_permissions(target: Path, temporary: Path) -> None:
    """Copy the target's permissions to its replacement, before others could read any data."""
    # there is no old file, or the file system has no permissions, as on a memory stick
    with suppress(OSError):
        temporary.chmod(stat.S_IMODE(target.stat().st_mode))


def _file_to_replace(path: Path) -> Path:
    """The path, or its target if it is a symbolic link.

    Raises OSError if that is a directory, a device, a pipe, or write-protected.
    """
    try:
        mode = path.stat().st_mode
    except (FileNotFoundError, NotADirectoryError):
        pass  # a new file, or an error that its creation raises
    else:
        if stat.S_ISDIR(mode):
            raise IsADirectoryError(EISDIR, os.strerror(EISDIR), str(path))
        if not stat.S_ISREG(mode):
            raise FileExistsError(
                EEXIST,
                "this path is a device or a pipe, which cannot be replaced by a file; choose "
                "another path",
                str(path),
            )
        if not mode & _ANY_WRITE:  # a rename would ignore the protection
            raise PermissionError(
                EACCES, "this file is write-protected; choose another path", str(path)
            )
    return Path(os.path.realpath(path)) if path.is_symlink() else path


def _prefix(target: Path) -> str:
    """The name prefix for this target's temporary files, within the limit of 255 bytes."""
    return f".{target.name[:50]}."


def _remove(temporary: Path) -> None:
    with suppress(OSError):  # it is not there, or a later save removes it
        temporary.unlink()


def _remove_leftovers(target: Path, temporary: Path) -> None:
    """Remove left-over temporary files of this target.

    `temporary` provides the current time of that file system.
    """
    now_s = temporary.stat().st_mtime
    any_token = "[0-9a-f]" * (2 * _RANDOM_BYTES)
    pattern = f"{escape(_prefix(target))}{any_token}{_SUFFIX}"
    for leftover in target.parent.glob(pattern):
        with suppress(OSError):  # another process has removed it, or owns it
            if now_s - leftover.stat().st_mtime > LEFT_AFTER_S:
                leftover.unlink()


def sync_directory(folder: Path) -> None:
    """Make the names in a folder survive a power loss, where that is possible.

    Windows and some network file systems have no call for it, and a folder that can't be listed,
    such as one for submissions, can't be opened. PostgreSQL's fsync_fname ignores the same errors.
    """
    if os.name != "posix":
        return
    try:
        handle = os.open(folder, os.O_RDONLY)
    except PermissionError:
        return
    try:
        os.fsync(handle)
    except OSError as error:
        if error.errno not in (EBADF, EINVAL):
            raise
    finally:
        os.close(handle)
