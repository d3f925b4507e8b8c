"""Rations large requests, so that a server handles few at a time, and other messages go first.

A server sends no heartbeat while it reads or writes. If it took all large requests at once, its
followers would elect another leader.
"""

import asyncio
from collections import deque

from raftcore.consensus.state import NodeState
from raftcore.live.wire import Parcel
from raftcore.vocabulary.basic_types import LEADER, ClientId
from raftcore.vocabulary.commands import LARGE_BYTES, value_bytes
from raftcore.vocabulary.messages import ClientRequest

MAX_UNCOMMITTED_BYTES = 512 << 10
"""A leader takes no large request while its uncommitted values add up to this size."""

MAX_WAITING_BYTES = 128 << 20
"""The limit on the size of queued values. Further requests are dropped, and clients retry them."""


class ReadingTurns:
    """Makes clients that send a lot take turns: one is read in each iteration of the event loop.

    In each iteration, a server can send only a part of a large AppendEntries, and its heartbeats
    wait behind the rest. So iterations must stay short.
    """

    def __init__(self) -> None:
        self._paused: deque[asyncio.ReadTransport] = deque()

    def wait(self, transport: asyncio.ReadTransport) -> None:
        """Read no more from this connection until those before it have had their turn."""
        transport.pause_reading()
        if not self._paused:
            asyncio.get_running_loop().call_soon(self._resume_next)
        self._paused.append(transport)

    def _resume_next(self) -> None:
        transport = self._paused.popleft()
        if self._paused:
            asyncio.get_running_loop().call_soon(self._resume_next)
        if not transport.is_closing():
            transport.resume_reading()


class LargeRequests:
    """The large requests that wait at one server, oldest first."""

    def __init__(self) -> None:
        self._waiting: dict[tuple[ClientId, int], Parcel[ClientRequest]] = {}
        self._waiting_bytes = 0

    def __bool__(self) -> bool:
        return bool(self._waiting)

    def add(self, parcel: Parcel[ClientRequest]) -> None:
        """Queue the request, unless it is already queued or the queue is full."""
        request = parcel.message
        key = (request.client_id, request.sequence_num)
        size = value_bytes(request.command)
        if key not in self._waiting and self._waiting_bytes + size <= MAX_WAITING_BYTES:
            self._waiting[key] = parcel
            self._waiting_bytes += size

    def take(self, room_bytes: int) -> list[Parcel[ClientRequest]]:
        """Remove and return the oldest requests, until they fill or exceed `room_bytes`."""
        parcels = []
        while self._waiting and room_bytes > 0:
            oldest_key = next(iter(self._waiting))
            parcel = self._waiting.pop(oldest_key)
            size = value_bytes(parcel.message.command)
            self._waiting_bytes -= size
            room_bytes -= size
            parcels.append(parcel)
        return parcels


def is_large(message: object) -> bool:
    return type(message) is ClientRequest and value_bytes(message.command) > LARGE_BYTES


def room_bytes(me: NodeState) -> int:
    """The bytes of large requests that the server may take in its next step."""
    if me.role is not LEADER:  # it will refuse them, unless it is elected in this very step
        return MAX_UNCOMMITTED_BYTES
    uncommitted = me.log.after(me.commit_index, me.log.last_index)
    return MAX_UNCOMMITTED_BYTES - sum(value_bytes(entry.command) for entry in uncommitted)
