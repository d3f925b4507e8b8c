"""A connection that a server or a client opens to a server."""

import asyncio
import logging
from collections.abc import Callable
from ssl import SSLError
from typing import Any

from msgspec import Struct

from raftcore.live.addresses import ServerAddress
from raftcore.live.wire import FrameError, FrameReader, Hello, Parcel, encode_frame

LOG = logging.getLogger("raftcore.live")

MAX_WAITING_BYTES = 16 << 20
"""How many bytes may wait for a slow receiver. Further messages are lost, as Raft allows."""

MAX_WAITING_MESSAGES = 1_000
"""How many messages may wait while the connection is being opened."""

FIRST_PAUSE_S = 0.02
LONGEST_PAUSE_S = 0.5
"""The longest pause between two attempts to connect.

A connection that lasts this long counts as accepted, because a server refuses at once or never.
"""


class Outgoing(asyncio.Protocol):
    """A connection to one server.

    The connection is opened when there is something to send. After a failure, the next attempt
    waits for a pause (the back-off), which doubles each time. If the server refuses the Hello, that
    counts as a failure too, since it would refuse again.

    Args:
        address: Where the server listens.
        hello: The first message on each new connection.
        receive: Called with the body of each frame that comes back.
        lose: Called with each message that was certainly not sent.
        end: Called when the connection has ended.
    """

    def __init__(
        self,
        address: ServerAddress,
        hello: Hello,
        receive: Callable[[bytes], None],
        lose: Callable[[Struct], None] = lambda _message: None,
        end: Callable[[], None] = lambda: None,
    ) -> None:
        self._address = address
        self._hello = hello
        self._receive = receive
        self._lose = lose
        self._end = end
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.WriteTransport | None = None
        self._connecting: asyncio.Task[None] | None = None
        self._waiting: list[Struct] = []
        self._pause_s = FIRST_PAUSE_S
        self._retry_at_s = 0.0
        self._accepted_at_s = 0.0  # the connection counts as accepted if it lasts until then
        self._logged_reason = ""
        self._reader = FrameReader()

    def send(self, message: Struct) -> None:
        """Send a message, if the server can be reached."""
        if self._transport and not self._transport.is_closing():
            if self._transport.get_write_buffer_size() < MAX_WAITING_BYTES:
                self._transport.write(self._frame(message))
            else:
                self._loop.call_soon(self._lose, message)
            return
        is_backing_off = self._connecting is None and self._loop.time() < self._retry_at_s
        if len(self._waiting) < MAX_WAITING_MESSAGES and not is_backing_off:
            self._waiting.append(message)
            if self._connecting is None:
                self._connecting = self._loop.create_task(self._connect())
        else:
            self._loop.call_soon(self._lose, message)

    def take_back(self) -> list[Parcel[Any]]:
        """Remove and return the parcels that are waiting for the connection."""
        parcels = [message for message in self._waiting if isinstance(message, Parcel)]
        self._waiting = [message for message in self._waiting if not isinstance(message, Parcel)]
        return parcels

    def log_unreachable(self, reason: str) -> None:
        """Log why the server can't be reached, unless the same reason was logged last time."""
        if reason != self._logged_reason:
            LOG.warning("no connection to %s: %s", self._hello.target, reason)
            self._logged_reason = reason

    def retry_now(self) -> None:
        """Skip the back-off, since the server is known to be running."""
        self._pause_s = FIRST_PAUSE_S
        self._retry_at_s = 0.0

    def close(self) -> None:
        """Close the connection.

        A Unix socket is closed normally, and still delivers what was sent. A TLS connection is
        aborted, since closing it would wait for the other side, which may be paused.
        """
        if self._connecting:
            self._connecting.cancel()
        if self._transport and self._transport.get_extra_info("ssl_object"):
            self._transport.abort()
        elif self._transport:
            self._transport.close()

    def _frame(self, message: Struct) -> bytes:
        """Encode a message, or report it as lost and return b"" if it is too long for a frame.

        A message can be that long only if it repeats data that a peer has sent.
        """
        try:
            return encode_frame(message)
        except FrameError as error:
            self.log_unreachable(str(error))
            self._loop.call_soon(self._lose, message)
            return b""

    async def _connect(self) -> None:
        try:
            await self._address.connect(lambda: self)
        except OSError as error:
            if isinstance(error, SSLError):
                self.log_unreachable(str(error))
            self._back_off()
            messages = self._waiting
            self._waiting = []
            for message in messages:
                self._lose(message)
        finally:
            self._connecting = None

    def _back_off(self) -> None:
        self._retry_at_s = self._loop.time() + self._pause_s
        self._pause_s = min(2 * self._pause_s, LONGEST_PAUSE_S)

    # ---- called by asyncio

    # The narrower type is safe: every stream has a WriteTransport.
    def connection_made(self, transport: asyncio.WriteTransport) -> None:  # type: ignore[override]
        """Send the Hello, and then the queued messages."""
        self._transport = transport
        self._reader = FrameReader()
        self._accepted_at_s = self._loop.time() + LONGEST_PAUSE_S
        messages = self._waiting
        self._waiting = []
        transport.write(b"".join(map(self._frame, (self._hello, *messages))))

    def data_received(self, data: bytes) -> None:
        """Pass on each complete frame. An invalid one ends the connection."""
        try:
            for body in self._reader.feed(data):
                self._receive(body)
        except FrameError as error:
            self.log_unreachable(str(error))
            if self._transport:
                self._transport.abort()

    def connection_lost(self, _error: Exception | None) -> None:
        """Back off, and reconnect for the next message."""
        self._transport = None
        if self._loop.time() >= self._accepted_at_s:
            self._pause_s = FIRST_PAUSE_S
            self._logged_reason = ""
        self._back_off()
        self._end()
