"""Writes a recording while the run goes on, so that a crash of the process loses at most the last second.

A Parquet file is readable only when it is complete, since its index is at the end. So the events go to `run.parquet.part`, a sequence of
frames: each has a header with a length and a checksum, and a small Parquet file with the new events. The header has a checksum of its own,
because a frame with a damaged length would look like one that was not written completely. That checksum continues the one of the frame
before, so that missing, repeated and foreign frames are found.
"""

import atexit
import logging
import os
import struct
import warnings
from collections.abc import Callable
from contextlib import suppress
from errno import ENOENT
from io import FileIO
from pathlib import Path
from threading import Event as Flag
from threading import Lock, Thread
from typing import NamedTuple, Self
from zlib import crc32

import pyarrow as pa
from msgspec.structs import replace

from raftcore.atomic_files import copy_permissions, file_to_replace
from raftcore.interrupts import Uninterrupted
from raftcore.recording.parquet_file import Header, read_unchecked
from raftcore.recording.validation import check_columns, scenario_of_events
from raftcore.vocabulary.errors import FileError

_LOG = logging.getLogger(__name__)

FLUSH_INTERVAL_S = 0.25
"""Much less than the second that a crash may cost, since writing takes as long as running. A run at full speed waits for each flush."""

BEHIND_WARNING = "The run continues in memory and will be written as soon as possible"
REMOVED_WARNING = "The run continues in memory and will be written only if you close its stream"

MAGIC = b"RAFTLAB>"
PART = ".part"
_HEAD = struct.Struct("<8sQII")
"""The header of a frame: MAGIC, the length and the checksum of the data, and a checksum of these three in all frames so far."""
_CHECKED_BYTES = _HEAD.size - 4
SECTOR_BYTES = 512
"""The smallest unit that a disk writes completely or not at all."""


def part_path(path: str | Path) -> Path:
    """The path of an unfinished recording."""
    return Path(f"{path}{PART}")


class RecordingStream:
    """Writes a recording in a thread of its own, until it is closed.

    `with run.stream_to(path): …` closes it at the end, and so does a normal end of the process. If writing fails, there is one warning, and
    the missing events are written as soon as possible. error: the reason while the file is behind, otherwise None.
    """

    def __init__(self, path: Path, chunk_since: "Callable[[int], Chunk]", save: Callable[[Path], None]) -> None:
        """chunk_since: returns the events from this position on. save: writes the complete recording."""
        self.path = path
        file_to_replace(self.path)  # otherwise only `close` would fail
        self.part = part_path(path)
        self._chunk_since, self._save = chunk_since, save
        self.error: Exception | None = None
        self._position = 0
        self._head_checksum = 0  # of the latest frame
        self._empty_chunk: Chunk | None = None  # that of the latest frame, if it has no events
        self._lock = Lock()
        self._closing = Flag()
        self._thread = Thread(target=self._keep_flushing, name=f"recording to {self.path.name}", daemon=True)
        created = False
        try:
            with Uninterrupted():
                self._file = self._create_part()
                created = True
                copy_permissions(self.path, self.part)
                self.flush()
                self._thread.start()
                atexit.register(self._close_at_exit)
        except BaseException:  # an interrupt, for example: nobody has this object and could close it
            if created:
                self._discard()
            raise

    def _create_part(self) -> FileIO:
        try:
            return self.part.open("xb", buffering=0)
        except FileExistsError:
            raise FileError(f"{self.part} already exists: {_advice_for(self.part)}") from None

    def _discard(self) -> None:
        """End the thread, and remove the file."""
        atexit.unregister(self._close_at_exit)
        self._closing.set()
        if self._thread.is_alive():
            self._thread.join()
        self._file.close()
        self.part.unlink()

    def flush(self) -> None:
        """Write the new events. Raises OSError, also if the `.part` file was removed."""
        with self._lock:
            if self._file.closed:
                return
            if not self._has_part():
                raise FileNotFoundError(ENOENT, "it was removed or replaced", str(self.part))
            chunk = self._chunk_since(self._position)
            if chunk == self._empty_chunk:  # else the file of a paused run would grow by 2 GB a day
                return
            fields = MAGIC, len(chunk.data), crc32(chunk.data)
            head_checksum = crc32(_HEAD.pack(*fields, 0)[:_CHECKED_BYTES], self._head_checksum)
            with Uninterrupted():  # otherwise the chunk could be written twice
                self._append(_HEAD.pack(*fields, head_checksum) + chunk.data)
                self._position += chunk.events
                self._head_checksum, self._empty_chunk = head_checksum, None if chunk.events else chunk

    def _has_part(self) -> bool:
        """Whether the `.part` file is still the one of this stream. Who runs a cell again may remove it, and start another stream."""
        try:
            return os.path.samestat(os.fstat(self._file.fileno()), self.part.stat())
        except OSError:
            return False

    def _append(self, frame: bytes) -> None:
        """Write a frame completely or not at all, since an incomplete frame would hide all later ones."""
        start, left = self._file.tell(), memoryview(frame)
        try:
            while left:
                left = left[self._file.write(left) :]
        except BaseException:  # including KeyboardInterrupt
            self._file.seek(start)
            self._file.truncate()
            raise

    def close(self) -> None:
        """Write the Parquet file and remove the `.part` file.

        Raises OSError; the `.part` file stays then, and `close` can be called again.
        """
        self._closing.set()
        self._thread.join()
        with self._lock:
            if self._file.closed:
                return
            self._save(self.path)
            with Uninterrupted():
                has_part = self._has_part()
                self._file.close()
                if has_part:
                    self.part.unlink(missing_ok=True)
        atexit.unregister(self._close_at_exit)

    def _close_at_exit(self) -> None:
        """Close the stream unless it was given up, since its run would then replace a later one."""
        if not self._file.closed and self._has_part():
            self.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _keep_flushing(self) -> None:
        while not self._closing.wait(FLUSH_INTERVAL_S):
            try:
                self.flush()
            except Exception as error:  # noqa: BLE001  # the thread must not end silently
                self._warn_once(error)
            else:
                self.error = None

    def _warn_once(self, error: Exception) -> None:
        """Warn that the file is behind, unless there was a warning since it was last up to date."""
        first, self.error = self.error is None, error
        if not first:
            return
        if not isinstance(error, OSError):
            _LOG.error("%s can't be written", self.part, exc_info=error)
        reason = error if isinstance(error, OSError) else repr(error)
        outlook = REMOVED_WARNING if isinstance(error, FileNotFoundError) else BEHIND_WARNING
        with suppress(RuntimeWarning):  # if warnings are errors, nothing could catch this one
            warnings.warn(f"{self.part} can't be written: {reason}. {outlook}", RuntimeWarning, stacklevel=1)


def _advice_for(part: Path) -> str:
    """What to do with a `.part` file that is in the way."""
    try:
        frames, _ = _complete_frames(part.read_bytes(), part.name)
    except FileError:
        return "a damaged recording, or another kind of file. Remove it, or choose another path"
    if not frames:
        return "an unfinished recording without any events. Remove it, unless it has just been started"
    save = f"Recording.load({str(part)!r}).save(…)"
    return f"an unfinished recording. Save its events with {save} and remove it, unless it is still being written"


class Chunk(NamedTuple):
    """A part of a recording as the bytes of a Parquet file, with its number of events."""

    data: bytes
    events: int


def is_part_file(data: bytes, name: str) -> bool:
    """Whether a file consists of frames. If its name ends with .part, its beginning may be missing or zeros."""
    return data.startswith(MAGIC) or (name.endswith(PART) and MAGIC.startswith(data[: len(MAGIC)].rstrip(b"\0")))


def _complete_frames(data: bytes, name: str) -> tuple[list[bytes], bool]:
    """The data of each frame before the first incomplete one, and whether that one has a hole. Raises FileError."""
    data = data.rstrip(b"\0")  # a power failure can leave these instead of the last frame, whose own end is no zero
    frames: list[bytes] = []
    start, checksum_before = 0, 0
    while (body := start + _HEAD.size) <= len(data):
        mark, length, checksum, head_checksum = _HEAD.unpack_from(data, start)
        if mark != MAGIC or crc32(data[start : start + _CHECKED_BYTES], checksum_before) != head_checksum:
            if _has_hole(data, start, body):
                return frames, True
            raise FileError(f"{name} is damaged: there is no frame at byte {start:,}, or not the one that was written there")
        frame = data[body : body + length]
        if len(frame) < length:
            break  # the process ended while it wrote this frame
        if crc32(frame) != checksum:
            if _has_hole(data, start, body + length):
                return frames, True
            raise FileError(f"{name} is damaged: the frame at byte {body:,} has a wrong checksum")
        frames.append(frame)
        start, checksum_before = body + length, head_checksum
    return frames, False


def _has_hole(data: bytes, start: int, end: int) -> bool:
    """Whether a sector of this frame did not reach the disk before a power loss. The first may have the end of the frame before."""
    sectors = range(start - start % SECTOR_BYTES, end, SECTOR_BYTES)
    return any(not data[max(sector, start) : sector + SECTOR_BYTES].strip(b"\0") for sector in sectors)


def from_part_file(data: bytes, name: str) -> tuple[pa.Table, Header]:
    """The columns of all complete frames, and the latest header. Raises FileError. Warns if the frames end at a hole."""
    frames, has_hole = _complete_frames(data, name)
    tables, header = [], None
    for frame in frames:
        table, header = read_unchecked(frame, name, is_part=True)
        tables.append(table)
    if header is None:
        raise FileError(f"{name} is an unfinished recording without any events; it can be removed")
    if has_hole:
        warnings.warn(f"{name} has a hole of zeros, as after a power loss; it is loaded only up to {header.now_ms:,.0f} ms", stacklevel=4)
    table = pa.concat_tables(tables).unify_dictionaries().combine_chunks()
    check_columns(table, header.now_ms, name)
    return table, replace(header, scenario=scenario_of_events(table, header.scenario, name), events=len(table))
