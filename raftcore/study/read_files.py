"""Notices the data files that a run reads, so that a campaign does not resume after one changes."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache, lru_cache
from hashlib import file_digest
from pathlib import Path
from typing import Any

from raftcore._support.source_lines import is_user_code

CODE_SUFFIXES = ".py", ".pyc"
"""Code is compared without its comments (fingerprint.py), and by repeating runs."""

_is_input_by_name: ContextVar[dict[str, bool] | None] = ContextVar("is_input", default=None)
"""The files that the current run has opened, and whether it has opened them only for reading."""


@contextmanager
def noting_read_files() -> Iterator[dict[str, str]]:
    """When the block ends, the dictionary has a hash for each of the user's files that it has read.

    A file that the block has also written is a result of it, and is left out.
    """
    _install_hook()
    hashes: dict[str, str] = {}
    opened_files: dict[str, bool] = {}
    token = _is_input_by_name.set(opened_files)
    try:
        yield hashes
    finally:
        _is_input_by_name.reset(token)
    for name, is_input in opened_files.items():
        is_data = (
            is_input
            and is_user_code(str(Path(name).absolute()))
            and not name.endswith(CODE_SUFFIXES)
        )
        if is_data and (digest := file_hash(Path(name))):
            hashes[name] = digest


def file_hash(file: Path) -> str:
    """A hash of the contents; "" if it is not an ordinary file that can be read."""
    try:
        status = file.stat()
        if not file.is_file() or file.is_relative_to("/proc") or file.is_relative_to("/sys"):
            return ""
        return _hash(file.absolute(), (status.st_size, status.st_mtime_ns, status.st_ctime_ns))
    except OSError:
        return ""


@lru_cache(maxsize=1_024)
def _hash(file: Path, _version: tuple[int, ...]) -> str:
    with file.open("rb") as stream:
        return file_digest(stream, "sha256").hexdigest()


@cache
def _install_hook() -> None:
    """Python can't remove an audit hook, so it is added once, and is idle between runs."""
    sys.addaudithook(_note_open)


def _note_open(event: str, arguments: tuple[Any, ...]) -> None:
    if event != "open" or (opened_files := _is_input_by_name.get()) is None:
        return
    path, _, flags = arguments
    if not isinstance(path, int):
        name = os.path.normpath(os.fsdecode(path))
        is_read_only = not flags & (os.O_WRONLY | os.O_RDWR)
        opened_files[name] = opened_files.get(name, True) and is_read_only
