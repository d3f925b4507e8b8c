"""A connection that another server or a client has opened to this server.

Invalid input can at worst close this connection. It never stops the server.

The first frame is a Hello, whose `source` is the name of a server, or "" for a client. `_handle` is
the method that gets the next frame: first `_accept_hello`, then the one for a server or for a
client, and `_ignore` once the connection has been refused.
"""

import asyncio
import logging
from collections.abc import Callable
from typing import Any, Protocol, cast, get_args

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.errors import NO_LIVE_COMMANDS, CommandError
from raftcore.live.addresses import CLIENT, certificate_has_name
from raftcore.live.large_requests import ReadingTurns
from raftcore.live.wire import (
    HELLO,
    MAX_FRAME_BYTES,
    RPC,
    TO_SERVER,
    VERSION,
    FrameError,
    FrameReader,
    Hello,
    LinkRequest,
    Parcel,
    Refused,
    ServerAction,
    Status,
    StatusRequest,
    ToServer,
    WatchRequest,
    decode,
    encode_frame,
)
from raftcore.vocabulary.basic_types import Address, ClientId, ServerId, is_server_name
from raftcore.vocabulary.commands import LARGE_BYTES, MAX_KEY_BYTES, Call, Get, OpenSession
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import ClientRequest, Rpc
from raftcore.vocabulary.validation import check_command

LOG = logging.getLogger("raftcore.live")

MAX_UNREAD_BYTES = 16 * MAX_FRAME_BYTES
"""The limit on all clients' unread replies together.

Beyond it, the connections with the most unread bytes are closed.
"""

WRITE_BYTES = 1 << 16
"""Replies are batched up to this size.

Batches must be limited, since a TLS transport reports bytes as unread only if they were written
after its buffer had filled.
"""

MAX_NAMES = 10_000
"""The maximum number of clients and watched keys on one connection."""

LONGEST_CLIENT_ID = 64

MAX_CONNECTIONS = 500
"""The maximum number of client connections to one server."""

FOR_SERVERS = 20
"""Extra connections for servers, so that clients can't keep them from reaching each other."""

TOO_MANY = f"this server already has {MAX_CONNECTIONS} connections"

HELLO_LIMIT_S = 5.0
"""How long the other side may take to introduce itself."""

# For each type of RPC, the field that names its sender: the first that ends in "_id".
_SENDER_FIELD = {
    kind: next(field for field in kind.__struct_fields__ if field.endswith("_id"))
    for kind in get_args(Rpc)
}


class Host(Protocol):
    """What a connection needs from its server.

    Attributes:
        connections: All incoming connections.
        clients: The connection over which each client gets its replies.
        watches: The connections that watch each key.
        last_refusal: The last refusal that was logged, so that repetitions are not logged.
        unchecked_bytes: The bytes written since the unread replies were last counted.
    """

    connections: set[Incoming]
    clients: dict[ClientId, Incoming]
    watches: dict[str, set[Incoming]]
    last_refusal: str
    unchecked_bytes: int
    reading_turns: ReadingTurns

    def why_refused(self, hello: Hello) -> str: ...
    def heard_from(self, server: ServerId) -> None: ...
    def receive(self, source: Address, parcel: Parcel[Any]) -> None: ...
    def watch(self, key: str, connection: Incoming) -> None: ...
    def set_link(self, target: ServerId, link: Link) -> None: ...
    def act(self, action: ServerAction) -> str: ...
    def status(self, objection: str = "") -> Status: ...


class Incoming(asyncio.Protocol):
    """An incoming connection. The first invalid frame closes it, and is logged once."""

    def __init__(self, host: Host) -> None:
        self._host = host
        self._reader = FrameReader()
        self._handle: Callable[[bytes], None] = self._accept_hello
        self._transport: asyncio.WriteTransport | None = None
        self._unsent = bytearray()
        self._source = "a new connection"
        self._clients: set[ClientId] = set()
        self._watched_keys: set[str] = set()

    def send(self, message: Struct) -> None:
        """Queue a reply. Replies are batched, since a system call takes longer than a command."""
        if not self._transport or self._transport.is_closing():
            return
        if not self._unsent:
            asyncio.get_running_loop().call_soon(self._flush)
        try:
            self._unsent += encode_frame(message)
        except FrameError as error:  # a reply can be too long only if it echoes a peer's data
            self._refuse(str(error))
        if len(self._unsent) >= WRITE_BYTES:
            self._flush()

    def close(self) -> None:
        """End the connection after what was sent, but don't wait for a side that does not read."""
        self._flush()
        if self._transport and self._unread_bytes() > WRITE_BYTES:
            self._transport.abort()
        elif self._transport:
            self._transport.close()

    def _flush(self) -> None:
        unsent = self._unsent
        self._unsent = bytearray()
        if unsent and self._transport and not self._transport.is_closing():
            self._transport.write(unsent)
            self._host.unchecked_bytes += len(unsent)
            if self._host.unchecked_bytes >= MAX_FRAME_BYTES:
                self._host.unchecked_bytes = 0
                self._limit_unread()

    def _unread_bytes(self) -> int:
        if not self._transport or self._transport.is_closing():
            return 0
        return self._transport.get_write_buffer_size()

    def _limit_unread(self) -> None:
        """Close connections until unread replies are within the limit. Replies can be large."""
        total_bytes = 0
        # The connections with the fewest unread bytes come first, so those are the ones that stay.
        for connection in sorted(self._host.connections, key=Incoming._unread_bytes):
            total_bytes += Incoming._unread_bytes(connection)
            if total_bytes > MAX_UNREAD_BYTES:
                LOG.warning("a client is not reading its replies; closing its connection")
                connection.close()

    # ---- called by asyncio

    # The narrower type is safe: every stream has a WriteTransport.
    def connection_made(self, transport: asyncio.WriteTransport) -> None:  # type: ignore[override]
        self._transport = transport
        self._host.connections.add(self)
        if len(self._host.connections) > MAX_CONNECTIONS + FOR_SERVERS:
            self._refuse(TOO_MANY)
        self._hello_limit = asyncio.get_running_loop().call_later(HELLO_LIMIT_S, self._check_hello)

    def data_received(self, data: bytes) -> None:
        try:
            for body in self._reader.feed(data):
                self._handle(body)
        except (FrameError, CommandError) as error:
            self._refuse(str(error))
        if len(data) > LARGE_BYTES and self._handle == self._receive_from_client:
            self._host.reading_turns.wait(cast("asyncio.Transport", self._transport))

    def eof_received(self) -> None:
        """Close the connection. Otherwise asyncio would keep its replies until they are read."""
        self.close()

    def connection_lost(self, _error: Exception | None) -> None:
        self._transport = None
        self._hello_limit.cancel()
        self._host.connections.discard(self)
        if self._reader.is_within_frame and self._handle != self._ignore:
            LOG.warning("%s ended in the middle of a frame", self._source)
        for client in self._clients:
            if self._host.clients.get(client) is self:
                del self._host.clients[client]
        for key in self._watched_keys:
            self._host.watches[key].discard(self)
            if not self._host.watches[key]:
                del self._host.watches[key]

    # ---- frames

    def _refuse(self, reason: str) -> None:
        refusal = f"refused {self._source}: {reason}"
        if refusal != self._host.last_refusal:
            LOG.warning("%s", refusal)
            self._host.last_refusal = refusal
        self._handle = self._ignore
        self._host.connections.discard(self)  # makes room for another connection at once
        self.send(Refused(reason))
        self.close()

    def _check_hello(self) -> None:
        if self._handle == self._accept_hello:
            self._refuse(f"nothing valid arrived within {HELLO_LIMIT_S:g} s")

    def _ignore(self, _body: bytes) -> None:
        """Ignore what follows an invalid frame."""

    def _accept_hello(self, body: bytes) -> None:
        hello: Hello = decode(HELLO, body)
        if hello.version != VERSION:
            raise FrameError(
                f"this server speaks version {VERSION} of the protocol, but the other side speaks "
                f"version {hello.version}"
            )
        _check_server_names(hello.target)
        if hello.source:
            _check_server_names(hello.source)
        assert self._transport
        if not certificate_has_name(
            self._transport.get_extra_info("peercert"), hello.source or CLIENT
        ):
            raise FrameError(f"its certificate does not belong to {hello.source or 'a client'}")
        why_refused = self._host.why_refused(hello)
        if why_refused:
            raise FrameError(why_refused)
        if not hello.source and len(self._host.connections) > MAX_CONNECTIONS:
            raise FrameError(TOO_MANY)
        self._source = hello.source or "a client"
        if hello.source:
            self._handle = self._receive_rpc
            self._host.heard_from(hello.source)
        else:
            self._handle = self._receive_from_client

    def _receive_rpc(self, body: bytes) -> None:
        parcel: Parcel[Rpc] = decode(RPC, body)
        sender = getattr(parcel.message, _SENDER_FIELD[type(parcel.message)])
        if sender != self._source:
            raise FrameError(f"its message claims to be from {short_repr(sender)}")
        self._host.receive(self._source, parcel)

    def _receive_from_client(self, body: bytes) -> None:
        message: ToServer = decode(TO_SERVER, body)
        match message:
            case Parcel():
                self._receive_command(message, len(body))
            case WatchRequest():
                check_command(Get(message.key))
                self._remember(self._watched_keys, message.key)
                self._host.watch(message.key, self)
                self.send(self._host.status())
            case LinkRequest():
                self._host.set_link(message.target, message.link)
                self.send(self._host.status())
            case StatusRequest():
                self.send(self._host.status())
            case _:  # a ServerAction
                _check_server_names(*(name for _, name in message.names()))
                objection = self._host.act(message)
                self.send(self._host.status(objection))

    def _receive_command(self, parcel: Parcel[ClientRequest], size_bytes: int) -> None:
        message = parcel.message
        command = message.command
        if isinstance(command, Call):
            raise CommandError(NO_LIVE_COMMANDS)
        # Checking takes time, and a short frame can't contain an overlong key or value. So check
        # only long frames, and commands with an empty key.
        if not isinstance(command, OpenSession) and (size_bytes > MAX_KEY_BYTES or not command.key):
            check_command(command)
        if self._host.clients.get(message.client_id) is not self:
            self._add_client(message.client_id)
        self._host.receive(message.client_id, parcel)

    def _add_client(self, name: ClientId) -> None:
        """Send the replies to this client over this connection from now on."""
        if not (name.startswith("C") and len(name) <= LONGEST_CLIENT_ID):
            raise FrameError(
                f"{short_repr(name)} is not a valid client name; client names begin with C"
            )
        self._remember(self._clients, name)
        self._host.clients[name] = self

    def _remember(self, names: set[str], name: str) -> None:
        if name not in names and len(self._clients) + len(self._watched_keys) >= MAX_NAMES:
            raise FrameError(
                f"a connection may have at most {MAX_NAMES:,} clients and watched keys"
            )
        names.add(name)


def _check_server_names(*names: object) -> None:
    """Raise FrameError for invalid server names, which would end up in replies and the log."""
    for name in names:
        if not is_server_name(name):
            raise FrameError(
                f"{short_repr(name)} is not a valid server name; servers are named S1, S2 …"
            )
