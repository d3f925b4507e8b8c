"""The client of a live cluster, for asyncio.

What it sends, and when it retries, is decided by the same code as in the simulation.
"""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Iterable
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import Self, cast

from msgspec import Struct
from msgspec.structs import replace

from raftcore.cluster.sim_client import SimClient
from raftcore.live.cluster_file import new_client_name, open_cluster, start_clock, trace_file
from raftcore.live.outgoing import Outgoing
from raftcore.live.trace_writer import Post
from raftcore.live.wire import (
    TO_CLIENT,
    VERSION,
    Changed,
    Hello,
    Parcel,
    ServerAction,
    Status,
    StatusRequest,
    ToClient,
    WatchRequest,
    decode,
)
from raftcore.statemachine.command_text import parse_command
from raftcore.vocabulary.actions import ChangeMembership, TakeSnapshot
from raftcore.vocabulary.basic_types import ClientId, Role, ServerId, is_client_name
from raftcore.vocabulary.commands import Append, Cas, Command, Delete, Get, ReadMode, Set
from raftcore.vocabulary.errors import ConfigError, ControlError
from raftcore.vocabulary.events import Completed, Event
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.messages import ClientReply, Envelope
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.validation import (
    check_action,
    check_command,
    names_in_action,
    sorted_names,
)

STATUS_LIMIT_S = 1.0
"""How long a server may take to report its status."""

POLL_S = 0.02
"""The time between two questions whether something has happened."""

WAKE_S = 0.5
"""The longest time in which the event loop sleeps during a watch.

In a notebook, an interrupt has no effect before the loop wakes up.
"""

CLOSED = "this client was closed; make a new one"


class _Watch(Struct, eq=False):
    """A key that is watched: its changes, with None where the connection to their
    reporter ended.
    """

    key: str
    changes: "asyncio.Queue[Changed | None]"
    reporter: ServerId = ""


class Client:
    """One client of the cluster in this data directory: `async with Client("raft-data") as client:
    await client.set("x", "1")`.

    It executes one command at a time; further ones wait. Every command returns a Completed, as in a
    simulated cluster: `ok` is False if the command failed, and None if its outcome is unknown,
    because no server answered within `limit_ms`.
    name: C1, C2 …, for recordings; by default one that no other client has. Raises ConfigError,
    FileError and OSError.
    """

    def __init__(
        self, data: str | Path, limit_ms: float | None = None, name: ClientId = ""
    ) -> None:
        if name and not is_client_name(name):
            raise ConfigError(
                f"no client can be called {short_repr(name)}; clients are named C1, C2 …"
            )
        self._loop = asyncio.get_running_loop()
        directory = open_cluster(data)
        cluster = directory.cluster
        config = (
            cluster.config
            if limit_ms is None
            else replace(cluster.config, client_limit_ms=limit_ms)
        )
        self.id = name or new_client_name(directory)
        self._limit_s = config.client_limit_ms / 1_000
        clock = start_clock(directory)
        self._address_of = directory.address
        self._trace = trace_file(directory, "clients")
        self._post = Post(self.id, clock, self._trace)
        # other clients of this name send fewer commands than one in each microsecond
        before = int(clock.now_ms * 1_000)
        self._client = SimClient(
            self.id,
            tuple(cluster.servers),
            config,
            clock,
            self._send,
            self._record,
            before,
            backs_off=True,
        )
        self._links = {
            server: Outgoing(
                self._address_of(server),
                Hello(VERSION, cluster.cluster_id, "", server),
                partial(self._receive, server),
                partial(self._lose, server),
                partial(self._end_connection, server),
            )
            for server in cluster.servers
        }
        self._why_closed: Exception | None = None
        if self._trace:
            self._trace.on_error = self._close
        self._answers: dict[int, asyncio.Future[Completed]] = {}
        self._watches: set[_Watch] = set()
        # oldest first
        self._statuses: dict[ServerId, deque[asyncio.Future[Status | None]]] = {
            server: deque() for server in self._links
        }

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        _type: type[BaseException] | None,
        _error: BaseException | None,
        _trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Close all connections.

        The outcome of a command without an answer is unknown. Whatever waits or follows raises
        ControlError.
        """
        if not self._why_closed:
            self._client.stop()
            self._close(ControlError(CLOSED))

    def _close(self, error: Exception) -> None:
        """Close, and raise this error for whatever waits or follows."""
        if self._why_closed:
            return
        self._why_closed = error
        self._fail_answers(error)
        self._client.stop()
        for link in self._links.values():
            link.close()
        if self._trace:
            # the error says it already
            with suppress(OSError) if isinstance(error, OSError) else nullcontext():
                self._trace.close()

    # ---- commands

    async def run(self, command: Command | str, through: ServerId | None = None) -> Completed:
        """Execute a command, given as a value or as text such as "SET x 1".

        through: the server to ask first.

        Raises CommandError and ServerNotFound, ControlError if a server refuses or this client is
        closed, and OSError if it can't be recorded.
        """
        self._refuse_if_closed()
        if through is not None:
            self._address_of(through)
        checked = parse_command(command) if isinstance(command, str) else check_command(command)
        operation = self._client.submit(checked, through)
        self._refuse_if_closed()  # it can't be recorded
        answer: asyncio.Future[Completed] = self._loop.create_future()
        self._answers[operation.sequence_num] = answer
        return await answer

    async def set(self, key: str, value: str) -> Completed:
        """Set the key to this value."""
        return await self.run(Set(key, value))

    async def get(self, key: str, mode: ReadMode | None = None) -> Completed:
        """Read the key. `value` is None if the key is absent."""
        return await self.run(Get(key, mode))

    async def delete(self, key: str) -> Completed:
        """Remove the key."""
        return await self.run(Delete(key))

    async def append(self, key: str, value: str) -> Completed:
        """Append text to the key's value."""
        return await self.run(Append(key, value))

    async def cas(self, key: str, expected: str, value: str) -> Completed:
        """Set the key to a new value if it has the expected one (compare-and-set)."""
        return await self.run(Cas(key, expected, value))

    async def watch(self, key: str) -> AsyncIterator[str | None]:
        """The value of the key now, and then each new one; None while it is absent.

        Raises CommandError.

        If the server fails that reports the changes, another one continues, and some may be
        skipped. A timeout around `anext` ends the watch, as it ends every asynchronous generator.
        """
        check_command(Get(key))
        watch = _Watch(key, asyncio.Queue())
        self._watches.add(watch)
        latest: object = self  # no value yet
        try:
            while True:
                await self._start_watch(watch)
                now = await self.get(key)
                if now.ok is None:  # there is no leader; later changes would not tell the value now
                    continue
                if now.value != latest:
                    latest = now.value
                    yield now.value
                while change := await self._next_change(watch):
                    if change.index > now.index:
                        latest = change.value
                        yield change.value
        finally:
            self._watches.remove(watch)

    async def _next_change(self, watch: _Watch) -> Changed | None:
        while True:
            with suppress(TimeoutError):
                return await asyncio.wait_for(watch.changes.get(), WAKE_S)

    async def _start_watch(self, watch: _Watch) -> None:
        """Let a server report changes that answers and receives the log."""
        while True:
            answering = [status for status in (await self.status()).values() if status]
            latest = max(answering, key=lambda status: status.commit_index, default=None)
            members = [
                status.server
                for status in answering
                if latest and status.server in latest.configuration.members
            ]
            if members:
                watch.reporter = members[0]
                self._links[members[0]].send(WatchRequest(watch.key))
                if (await self.status())[members[0]]:  # it answers in order, so it has the request
                    return
            await asyncio.sleep(POLL_S)

    async def status(self) -> dict[ServerId, Status | None]:
        """The state of each server; None for those that don't answer."""
        answers = await asyncio.gather(
            *(self._ask(server, StatusRequest()) for server in self._links)
        )
        return dict(zip(self._links, answers, strict=True))

    async def _ask(self, server: ServerId, request: Struct) -> Status | None:
        """Send a request that the server answers with its Status."""
        self._refuse_if_closed()
        answer: asyncio.Future[Status | None] = self._loop.create_future()
        self._statuses[server].append(answer)
        self._links[server].send(request)
        await asyncio.wait([answer], timeout=STATUS_LIMIT_S)
        return answer.result() if answer.done() else None

    # ---- the servers

    async def act(self, action: ServerAction) -> Status:
        """Ask a server for a snapshot, or the leader for a membership change or a transfer of its
        leadership.

        Returns the state of this server. Raises ControlError if it refuses, ServerNotFound and
        ConfigError.
        """
        for _, name in names_in_action(check_action(action)):
            self._address_of(cast("ServerId", name))
        server = (
            action.server if isinstance(action, TakeSnapshot) else (await self._leader()).server
        )
        status = await self._ask(server, action)
        if status is None:
            raise ControlError(f"{server} does not answer")
        if status.objection and status.role is not Role.LEADER:  # it has just lost its leadership
            return await self.act(action)
        if status.objection:
            raise ControlError(status.objection)
        return status

    async def change_membership(
        self, voters: Iterable[ServerId], learners: Iterable[ServerId] = ()
    ) -> None:
        """Make these servers the voters, and these the learners (§6).

        Returns when that is committed.

        If the leader changes before, the next one is asked again. Raises ControlError if one
        refuses, or if a new server does not catch up.
        """
        action = ChangeMembership(0.0, sorted_names(voters), sorted_names(learners))
        while True:
            asked = await self.act(action)
            leader = await self._leader()
            while leader.is_changing and (
                leader.term != asked.term or leader.changes == asked.changes
            ):
                await asyncio.sleep(POLL_S)
                leader = await self._leader()
            if leader.term == asked.term and leader.given_up == asked.changes:
                raise ControlError(
                    "the change was given up; the voters are "
                    f"{', '.join(leader.configuration.voters)}"
                )
            # in the same term, another change may have followed
            if leader.term == asked.term or leader.configuration == action.configuration:
                return

    async def _leader(self) -> Status:
        """The state of the leader, once it has committed an entry: before, it changes nothing else.

        Waits for an election.

        Raises ControlError if that takes longer than the answer to a command may take.
        """
        limit_s = self._loop.time() + self._limit_s
        while self._loop.time() < limit_s:
            leaders = [
                status
                for status in (await self.status()).values()
                if status and status.has_committed
            ]
            if leaders:
                return max(leaders, key=lambda status: status.term)
            await asyncio.sleep(POLL_S)
        raise ControlError("there is no leader now")

    # ---- messages

    def _send(self, _source: ClientId, envelopes: Iterable[Envelope]) -> None:
        try:
            parcels = self._post.pack(envelopes)
        except OSError as error:
            # the disk is full: without a trace, nothing is sent, and no command would ever end
            self._close(error)
            return
        for target, parcel in parcels:
            self._links[target].send(parcel)

    def _receive(self, server: ServerId, body: bytes) -> None:
        message: ToClient = decode(TO_CLIENT, body)
        if isinstance(message, Parcel):
            self._client.receive(self._post.unpack(server, message))
        elif isinstance(message, Changed):
            for watch in self._watches:
                if (watch.key, watch.reporter) == (message.key, server):
                    watch.changes.put_nowait(message)
        elif isinstance(message, Status):
            self._report(server, message)
        else:
            self._refuse(message.reason)

    def _lose(self, server: ServerId, message: Struct) -> None:
        """Handle a message that was not sent: the server has not accepted it, so another one can be
        asked.
        """
        if isinstance(message, Parcel):
            self._post.lose(server, message, Reason.SERVER_DOWN)
            self._client.receive(
                ClientReply(
                    self.id, message.message.sequence_num, server, False, reason=Reason.NOT_LEADER
                )
            )
        else:
            self._report(server, None)

    def _end_connection(self, server: ServerId) -> None:
        self._client.lose_connection(server)
        while self._statuses[server]:
            self._report(server, None)
        for watch in self._watches:
            if watch.reporter == server:
                watch.changes.put_nowait(None)

    def _report(self, server: ServerId, status: Status | None) -> None:
        """Answer the oldest request for this server's status: a connection keeps their order."""
        if self._statuses[server]:
            self._statuses[server].popleft().set_result(status)

    def _refuse(self, reason: str) -> None:
        self._fail_answers(ControlError(f"a server refused the connection: {reason}"))

    def _fail_answers(self, error: Exception) -> None:
        for answer in self._answers.values():
            if not answer.done():  # its caller may have stopped waiting
                answer.set_exception(error)
        self._answers.clear()

    def _refuse_if_closed(self) -> None:
        if self._why_closed:
            raise self._why_closed

    def _record(self, event: Event) -> None:
        if self._trace:
            self._trace.emit(event)
        if isinstance(event, Completed):
            answer = self._answers.pop(event.sequence_num, None)
            if answer and not answer.done():
                answer.set_result(event)
