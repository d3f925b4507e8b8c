"""Writes the events of one process to a file. trace_merger.py merges those files into one trace.

The first line has the cluster and the version of the format. Each further one is an event as
MessagePack, in which line breaks and escape characters are escaped. `kill -9` can end a process in
the middle of a line, even one of a few hundred bytes. Every writer begins with a new line, so only
that event is lost.
"""

import asyncio
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path

import msgspec

from raftcore._support.reprs import shortened
from raftcore.errors import UNREADABLE, FileError
from raftcore.live.os_disk import write_all
from raftcore.live.wire import ENCODER, Parcel
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.clock import Clock
from raftcore.vocabulary.events import (
    AnyEvent,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
)
from raftcore.vocabulary.messages import Envelope, Message
from raftcore.vocabulary.reasons import Reason

VERSION = 1
"""The version of the format. It changes with the fields of any event."""


END_BYTES = 1 << 16
"""How many bytes at the end of a trace are searched for its last event.

That is usually enough to hold a whole event, since heartbeats are small and frequent.
"""

_DECODER: msgspec.msgpack.Decoder[AnyEvent] = msgspec.msgpack.Decoder(AnyEvent)


def encode_event(event: Event) -> bytes:
    """Encode an event as one line: the byte ESC becomes ESC 0, and a line break becomes ESC 1."""
    return ENCODER.encode(event).replace(b"\x1b", b"\x1b0").replace(b"\n", b"\x1b1") + b"\n"


def _decode_event(line: bytes) -> Event:
    """Decode a line, which may have been cut off, even just after an ESC.

    Raises ValidationError if the line is not an event, and another of the UNREADABLE errors if it
    is empty or cut short.
    """
    return _DECODER.decode(
        line.removesuffix(b"\x1b").replace(b"\x1b1", b"\n").replace(b"\x1b0", b"\x1b")
    )


def decode_events(lines: Iterable[bytes], file: Path) -> Iterator[Event]:
    """Decode these lines of a file, which have no line breaks.

    Incomplete and empty lines are skipped. Raises FileError for any other invalid line.
    """
    for line in lines:
        try:
            yield _decode_event(line)
        except UNREADABLE as error:
            if isinstance(error, msgspec.ValidationError):
                raise FileError(
                    f"{file} is damaged, so this run can't be recorded: {shortened(error)}"
                ) from None


def latest_event(file: Path) -> Event | None:
    """The last event in this trace; None if there is none within its last END_BYTES."""
    with file.open("rb") as trace:
        size = trace.seek(0, os.SEEK_END)
        trace.seek(max(size - END_BYTES, 0))
        for line in reversed(trace.read(END_BYTES).split(b"\n")):
            with suppress(*UNREADABLE):  # the header, for example
                return _decode_event(line)
    return None


class TraceWriter:
    """Appends events to a trace file. Several processes may append to the same file.

    Events are flushed before any later message is sent (see Post), so no effect is recorded without
    its cause, even after `kill -9`.

    Attributes:
        on_error: Called if a background flush fails. If it is None, the event loop gets the error.
    """

    def __init__(self, path: Path) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        self._path = path
        self._is_closed = False
        self._waiting: list[bytes] = []
        self.on_error: Callable[[OSError], None] | None = None

    def emit(self, event: Event) -> None:
        """Append an event, at the latest when the event loop continues."""
        if not self._waiting:
            asyncio.get_running_loop().call_soon(self._flush_emitted)
        self.add(event)

    def add(self, event: Event) -> None:
        """Append an event at the next `flush`."""
        self._waiting.append(encode_event(event))

    def _flush_emitted(self) -> None:
        try:
            self.flush()
        except OSError as error:
            if self.on_error is None:
                raise
            self.on_error(error)

    def flush(self) -> None:
        """Write the buffered events. Raises DiskFullError and OSError.

        After `close` they are dropped, since the descriptor may now belong to another file.
        """
        if self._waiting:
            data = b"".join((b"\n", *self._waiting))
            self._waiting = []
            if not self._is_closed:
                write_all(self._file, data, self._path)

    def close(self) -> None:
        try:
            self.flush()
        finally:
            self._is_closed = True
            os.close(self._file)


class Post:
    """Numbers the messages that one address sends, and records what happens to its messages.

    If `trace` is None, nothing is recorded.
    """

    def __init__(self, address: Address, clock: Clock, trace: TraceWriter | None) -> None:
        self._address = address
        self._clock = clock
        self._trace = trace
        # Counting from the time in microseconds keeps the numbers increasing across restarts.
        self._number = int(clock.now_ms * 1_000)

    def pack(self, envelopes: Iterable[Envelope]) -> list[tuple[Address, Parcel[Message]]]:
        """Wrap the messages in numbered parcels, and record them before the caller sends them."""
        parcels = []
        for target, message in envelopes:
            self._number += 1
            parcels.append((target, Parcel(self._number, message)))
            if self._trace:
                now_ms = self._clock.now_ms
                self._trace.emit(
                    MessageSent(now_ms, self._number, self._address, target, message, now_ms)
                )
        if self._trace:
            self._trace.flush()
        return parcels

    def unpack[M: Message](self, source: Address, parcel: Parcel[M]) -> M:
        """Record that a parcel has arrived, and return its message."""
        if self._trace:
            self._trace.emit(
                MessageDelivered(
                    self._clock.now_ms, parcel.number, source, self._address, parcel.message
                )
            )
        return parcel.message

    def lose(self, target: Address, parcel: Parcel[Message], reason: Reason) -> None:
        """Record that a parcel will not arrive."""
        if self._trace:
            self._trace.emit(
                MessageDropped(
                    self._clock.now_ms, parcel.number, self._address, target, parcel.message, reason
                )
            )
