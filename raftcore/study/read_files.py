"""Notices the data files that a run reads, so that a campaign does not resume after one changes.

An audit hook sees the files that Python opens. It sees neither a test whether a file exists, nor a
library such as Arrow that opens a path itself. So the user's calls of those are watched too.
"""

import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache, lru_cache
from hashlib import file_digest, sha256
from pathlib import Path
from time import time
from types import CodeType
from typing import Any

from raftcore._support.source_lines import is_user_code, is_user_function

CODE_SUFFIXES = ".py", ".pyc"
"""Code is compared without its comments (fingerprint.py), and by repeating runs."""

MISSING = "missing"
"""Stands for the hash of a file that a run has looked for in vain."""

FILE_CLOCK_TICK_S = 0.02
"""The time of a file may lag this much behind the clock."""

RESULT = "result"
"""Stands for the hash of a file that a run has written."""

MONITORING_TOOL = 3
"""The free sys.monitoring id that user_code/common/timeout.py does not use."""

_LOOKS_FOR_FILE = re.compile(r"(_path_)?(exists|is_?file)")
_READS_FILE = re.compile(r"(read|scan)_(parquet|table|feather|ipc|orc|csv)|Parquet\w+|dataset")
"""The names of functions that take a path first, as in pandas, Arrow, polars and DuckDB."""


class _Uses:
    """What the current run has done with files, by their names."""

    def __init__(self) -> None:
        self.inputs: set[str] = set()
        self.outputs: set[str] = set()
        self.datasets: set[str] = set()
        """The inputs that a library has read, which may be folders."""


_uses: ContextVar[_Uses | None] = ContextVar("uses", default=None)


@contextmanager
def noting_read_files() -> Iterator[dict[str, str]]:
    """When the block ends, the dictionary has a hash for each of the user's files that it has read.

    A file that the block has also written has RESULT instead, and one that is absent MISSING.
    """
    _install_hooks()
    hashes: dict[str, str] = {}
    uses = _Uses()
    start_s = time() - FILE_CLOCK_TICK_S
    token = _uses.set(uses)
    try:
        yield hashes
    finally:
        _uses.reset(token)
    for name in sorted(uses.inputs | uses.datasets | uses.outputs):
        file = Path(name)
        is_data = is_user_code(str(file.absolute())) and not name.endswith(CODE_SUFFIXES)
        if not is_data or (file.is_dir() and name not in uses.datasets):
            continue
        if digest := RESULT if name in uses.outputs else _input_hash(file, start_s):
            hashes[name] = digest


def _input_hash(file: Path, start_s: float) -> str:
    """A hash, MISSING, or "" if the file is newer than the run, as when Arrow has written it."""
    try:
        is_result = start_s <= file.stat().st_mtime <= time()
    except OSError:
        is_result = False
    return "" if is_result else file_hash(file)


def file_hash(file: Path) -> str:
    """A hash of the contents, MISSING, or "" if it is not a readable file or folder."""
    try:
        if file.is_dir():
            parts = sorted(
                (str(part.relative_to(file)), file_hash(part)) for part in file.iterdir()
            )
            return sha256(repr(parts).encode()).hexdigest()
        status = file.stat()
        if not file.is_file() or file.is_relative_to("/proc") or file.is_relative_to("/sys"):
            return ""
        return _hash(file.absolute(), (status.st_size, status.st_mtime_ns, status.st_ctime_ns))
    except FileNotFoundError:
        return MISSING
    except OSError:
        return ""


@lru_cache(maxsize=1_024)
def _hash(file: Path, _version: tuple[int, ...]) -> str:
    with file.open("rb") as stream:
        return file_digest(stream, "sha256").hexdigest()


@cache
def _install_hooks() -> None:
    """Python can't remove an audit hook, so both are added once, and are idle between runs."""
    sys.addaudithook(_note_open)
    monitoring = sys.monitoring
    monitoring.use_tool_id(MONITORING_TOOL, "raft-lab files")
    monitoring.register_callback(MONITORING_TOOL, monitoring.events.CALL, _note_call)
    monitoring.set_events(MONITORING_TOOL, monitoring.events.CALL)


def _note_open(event: str, arguments: tuple[Any, ...]) -> None:
    if event != "open" or (uses := _uses.get()) is None:
        return
    path, _, flags = arguments
    if not isinstance(path, int):
        names = uses.outputs if flags & (os.O_WRONLY | os.O_RDWR) else uses.inputs
        names.add(os.path.normpath(os.fsdecode(path)))


def _note_call(code: CodeType, _offset: int, function: object, path: object) -> object:
    """Note a call that takes a path first. Any other place in the code is not watched again."""
    if not is_user_code(code.co_filename):
        return sys.monitoring.DISABLE
    function_name = str(getattr(function, "__name__", ""))
    is_read = _READS_FILE.fullmatch(function_name) and not is_user_function(function)
    if not is_read and not _LOOKS_FOR_FILE.fullmatch(function_name):
        return sys.monitoring.DISABLE
    uses = _uses.get()
    if uses is not None and isinstance(path, str | Path):
        names = uses.datasets if is_read else uses.inputs
        names.add(os.path.normpath(path))
    return None
