"""Runs one `raftcore.server.Server` as a process, with a real clock, files and connections.

An empty marker file shows that a server is new, which means that it has never saved a term. Without
the marker, a missing or empty log means that data was lost, and the server refuses to start.
"""

import asyncio
import logging
import os
import resource
import signal
import sys
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from itertools import chain
from random import SystemRandom
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore.consensus.extensions.membership import CHANGE_IN_PROGRESS, why_no_change
from raftcore.consensus.extensions.reads import has_committed_in_its_term
from raftcore.consensus.extensions.transfer import why_no_transfer
from raftcore.consensus.node_io import ProposeConfChange, ProposeTransfer
from raftcore.errors import ControlError, DiskFullError, RaftLabError, RuleError
from raftcore.live.addresses import ServerAddress
from raftcore.live.cluster_file import NEW, DataDirectory, start_clock, trace_file
from raftcore.live.guarded_server import GuardedServer
from raftcore.live.incoming import MAX_CONNECTIONS, Incoming
from raftcore.live.large_requests import LargeRequests, ReadingTurns, is_large, room_bytes
from raftcore.live.link_faults import LinkFaults
from raftcore.live.os_disk import OsDisk
from raftcore.live.outgoing import Outgoing
from raftcore.live.trace_writer import Post, TraceWriter
from raftcore.live.wire import (
    REFUSED,
    VERSION,
    Changed,
    FrameError,
    Hello,
    Parcel,
    ServerAction,
    Status,
    decode,
)
from raftcore.storage.wal import generations
from raftcore.user_code.common.printing import PrintRecorder, called_through
from raftcore.user_code.rulebook import CORRECT, Rulebook
from raftcore.vocabulary.actions import ChangeMembership, TakeSnapshot, TransferLeadership
from raftcore.vocabulary.basic_types import Address, ClientId, Role, ServerId
from raftcore.vocabulary.events import (
    Applied,
    ConfigurationChanged,
    Crashed,
    Created,
    Event,
    Halted,
    LinkChanged,
    MembershipChangeEnded,
    Restarted,
    RoleChanged,
    SnapshotInstalled,
    SnapshotTaken,
    Synced,
)
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Envelope
from raftcore.vocabulary.reasons import Reason
from raftcore.workers import unpack

LOG = logging.getLogger("raftcore.live")

MAX_OPEN_FILES = MAX_CONNECTIONS + 400
"""How many descriptors a server needs: for connections, even refused ones, and for its log."""

LONGEST_BUFFERED_VALUE = 4_096
"""An Applied event with a longer value is written to the trace file at once.

One step may apply thousands of APPENDs, and buffering each new value would take too much memory.
"""

READY = "ready"
"""The line on standard output when a server accepts connections."""


class ServerProcess:
    """A server that runs in this process and its event loop.

    Raises what `Server` raises, and ControlError if its data is in use.
    """

    def __init__(self, data: DataDirectory, server_id: ServerId, book: Rulebook = CORRECT) -> None:
        self._loop = asyncio.get_running_loop()
        self._address = data.address(server_id, server_id)
        self._address_text = data.cluster.servers[server_id]
        self._cluster_id = data.cluster.cluster_id
        self._lease_settings = data.cluster.lease_settings
        self._exit_code: asyncio.Future[int] = self._loop.create_future()
        self.id = server_id
        self.clients: dict[ClientId, Incoming] = {}
        self.watches: dict[str, set[Incoming]] = {}  # the connections that watch each key
        self.connections: set[Incoming] = set()
        self.last_refusal = ""
        self.unchecked_bytes = 0
        self.reading_turns = ReadingTurns()
        self._faults = LinkFaults(
            self._loop, lambda target, parcel: self._links[target].send(parcel), self._lose
        )
        self._links = {
            peer: self._link_to(peer, data.address(peer, server_id))
            for peer in data.cluster.servers
            if peer != server_id
        }
        self._disk = OsDisk(data.path / server_id, f"{server_id} of cluster {self._cluster_id}")
        self._new_marker = data.path / f"{server_id}{NEW}"
        self._is_new = self._new_marker.exists()
        self._has_log = bool(generations(self._disk.names()))
        if not self._has_log and not self._is_new:
            raise self._lost_log_error(f"{self.id} has lost its log")
        self._clock = start_clock(data)
        self._trace = trace_file(data, server_id)
        self._has_events = self._trace is not None and data.has_events(server_id)
        self._post = Post(server_id, self._clock, self._trace)
        self._large_requests = LargeRequests()
        self._role_changed = asyncio.Event()
        self._is_changing_membership = False  # a membership change was accepted and has not ended
        self._change_count = 0  # the membership changes that this process has accepted
        self._abandoned_change = 0  # the number of the last abandoned change, or 0
        self._runs_other_raft = bool(book.nodes)
        self._first_voters = data.cluster.first_voters
        recorder = PrintRecorder(server_id, self._clock, self._emit)
        self._server = GuardedServer(
            server_id,
            Configuration(self._first_voters),
            # Only simulations have a limit.
            book.server_config(data.cluster.config.replace(bandwidth_mbps=0)),
            SystemRandom().random,
            called_through(recorder.call, book.of_server(server_id)),
            self._disk,
            self._clock,
            self._send,
            self._emit,
            self._halt,
            book.adapter_factory(server_id, self._emit),
        )
        self._server.reports_applied = self._trace is not None
        # A server that is no longer new has saved a term, so a log without one has lost data.
        if self._has_log and not self._is_new and not self._server.node.state.current_term:
            raise self._lost_log_error(f"{self.id} found its log empty")

    def _lost_log_error(self, fault: str) -> ControlError:
        """The error for a log that differs from what this server had synced."""
        advice = "take it out of the cluster, and add one with a different name"
        return ControlError(
            f"{fault}, and a server that forgot its vote must not vote again (thesis 3.8); {advice}"
        )

    def _link_to(self, peer: ServerId, address: ServerAddress) -> Outgoing:
        hello = Hello(VERSION, self._cluster_id, self.id, peer, self._lease_settings)
        return Outgoing(
            address,
            hello,
            partial(self._log_refusal, peer),
            partial(self._lose, peer, reason=Reason.SERVER_DOWN),
        )

    async def start(self) -> None:
        """Start the server, and accept connections. Raises OSError."""
        self._loop.set_exception_handler(self._fail)
        for number in (signal.SIGTERM, signal.SIGINT):
            self._loop.add_signal_handler(number, self.stop)
        if self._trace and not self._has_events and self.id not in self._first_voters:
            self._trace.emit(Created(self._clock.now_ms, self.id))
        if self._trace and (self._has_log or self._has_events):
            self._trace.emit(self._restart_event())
        self._server.start()
        self._listener = await self._address.listen(lambda: Incoming(self))
        if self._trace:
            self._trace.flush()  # whoever waits for this server then finds its start in the run
        LOG.info("%s listens on %s", self.id, self._address_text)

    async def run(self) -> int:
        """Serve until a signal arrives or the disk fails. Returns the exit code."""
        sys.stdout.write(f"{READY}\n")
        sys.stdout.flush()
        exit_code = await self._exit_code
        if exit_code == 0:
            await self._hand_over()
        self._listener.close()
        self._server.stop()
        for link in self._links.values():
            link.close()
        for connection in self.connections:
            connection.close()
        self._disk.close()
        if self._trace:
            self._end_trace(self._trace)
        return exit_code

    def _end_trace(self, trace: TraceWriter) -> None:
        trace.emit(Crashed(self._clock.now_ms, self.id, power_loss=False))
        try:
            trace.close()
        except OSError as error:
            LOG.warning("%s could not record its end: %s", self.id, error)

    def stop(self) -> None:
        self._end(0)

    async def _hand_over(self) -> None:
        """As a leader, hand over to the follower with the longest log, to avoid a timeout."""
        state = self._server.node.state
        followers = [peer for peer in state.configuration.all_voters if peer in state.progress]
        if state.role is not Role.LEADER or not followers or self._runs_other_raft:
            return
        target = max(followers, key=lambda peer: state.progress[peer].match_index)
        LOG.info("%s transfers its leadership to %s", self.id, target)
        self._role_changed.clear()
        self._process_soon()
        self._server.receive(ProposeTransfer(target))
        with suppress(TimeoutError):
            await asyncio.wait_for(self._role_changed.wait(), state.max_timeout_ms / 1_000)

    def _end(self, exit_code: int) -> None:
        if not self._exit_code.done():
            self._exit_code.set_result(exit_code)

    def _halt(self, _server: ServerId, reason: str) -> None:
        LOG.error("%s stops: %s", self.id, reason)
        self._emit(Halted(self._clock.now_ms, self.id, reason))
        self._end(1)

    def _fail(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """Stop after an unexpected error: memory may be inconsistent, though the disk is not."""
        error = context.get("exception")
        if isinstance(error, DiskFullError):  # only a write to the trace raises this here
            if not self._exit_code.done():
                LOG.error("%s stops: %s", self.id, error)
        elif isinstance(error, RuleError):
            self._halt(self.id, str(error))
        else:
            loop.default_exception_handler(context)
        # Failing to accept a connection (too many open files) is harmless: asyncio tries again.
        if "socket" in context:
            return
        self._server.stop()
        self._end(1)

    # ---- events

    def _emit(self, event: Event) -> None:
        if self._trace:
            self._trace.emit(event)
            if type(event) is SnapshotTaken or type(event) is SnapshotInstalled:
                # Flush before the sync, after which a restart would begin with this snapshot.
                self._trace.flush()
            elif type(event) is Applied and len(event.new_value or "") > LONGEST_BUFFERED_VALUE:
                self._trace.flush()
        if type(event) is RoleChanged:
            LOG.info("%s is %s in term %s", self.id, event.role.value, event.term)
            self._role_changed.set()
            self._is_changing_membership = False
        elif type(event) is MembershipChangeEnded:
            self._is_changing_membership = False
            if event.why:  # only an abandoned change has a reason
                self._abandoned_change = self._change_count
        elif type(event) is Synced and self._is_new and event.current_term:
            # The first term is on disk, and no message that depends on it has been sent yet.
            self._is_new = False
            self._new_marker.unlink(missing_ok=True)
        elif type(event) is Applied and event.changed_key in self.watches:
            for connection in self.watches[event.changed_key]:
                connection.send(Changed(event.changed_key, event.new_value, event.index))
        elif type(event) is SnapshotInstalled or (
            type(event) is ConfigurationChanged and self.id not in event.configuration.members
        ):
            self._end_watches()

    def _end_watches(self) -> None:
        """Close the connections of clients that watch keys, once their requests are answered.

        This is needed after a snapshot, which may have changed the keys, and when this server is no
        longer a member. The clients then read the keys again, and watch them at a member.
        """
        for connection in {*chain.from_iterable(self.watches.values())}:
            self._loop.call_soon(connection.close)

    def _restart_event(self) -> Restarted:
        """The state with which this server starts, as an event."""
        state = self._server.node.state
        log = state.log
        base_index = log.base_index
        entries = log.after(base_index, log.last_index)
        return Restarted(
            self._clock.now_ms,
            self.id,
            state.current_term,
            state.voted_for,
            base_index,
            entries,
            base_index,
            state.snapshot,
        )

    # ---- messages

    def _send(self, _source: Address, envelopes: Iterable[Envelope]) -> None:
        for target, parcel in self._post.pack(envelopes):
            if target in self._links:
                self._faults.send(target, parcel)
            elif target in self.clients:
                self.clients[target].send(parcel)
            else:
                self._lose(target, parcel, Reason.LOST)

    def _lose(self, target: Address, parcel: Any, reason: Reason) -> None:
        self._post.lose(target, parcel, reason)

    def _log_refusal(self, peer: ServerId, body: bytes) -> None:
        """Log why a peer has refused this server's connection."""
        self._links[peer].log_unreachable(decode(REFUSED, body).reason)

    def why_refused(self, hello: Hello) -> str:
        """Why the connection that sent this Hello must be refused, or ""."""
        if hello.cluster_id != self._cluster_id:
            return f"{self.id} belongs to another cluster"
        if hello.target != self.id:
            return f"this is {self.id}, not {hello.target}"
        is_from_server = bool(hello.source)  # a client sends no name
        if is_from_server and hello.source not in self._links:
            return f"this cluster has no other server {hello.source}"
        if is_from_server and hello.lease_settings != self._lease_settings:
            return (  # the text omits the other server's name, so that it is logged only once
                f"{self.id} runs with {self._lease_settings}, but another server has different "
                "values; stop all servers before you change cluster.json, and give them all the "
                "same file"
            )
        return ""

    def heard_from(self, server: ServerId) -> None:
        """Note that a peer is running, so that the next message to it skips the back-off."""
        self._links[server].retry_now()

    def receive(self, source: Address, parcel: Parcel[Any]) -> None:
        """Queue a message. Messages that arrive together are processed with one sync."""
        if self._server.alive:
            self._process_soon()
            if is_large(parcel.message):
                self._large_requests.add(parcel)
            else:
                self._server.receive(self._post.unpack(source, parcel))

    def _process_soon(self) -> None:
        """Pause the server, so that it queues its input until the event loop calls `_process`.

        If it ran within a connection's callback, asyncio would swallow a disk error.
        """
        if not self._server.paused:
            self._server.pause()
            self._loop.call_soon(self._process)

    def _process(self) -> None:
        """Process what has arrived, and as many large requests as one step may have."""
        server = self._server
        large_requests = self._large_requests
        if large_requests and server.alive:
            for parcel in large_requests.take(room_bytes(server.node.state)):
                server.receive(self._post.unpack(parcel.message.client_id, parcel))
        server.resume()
        if large_requests and server.alive and room_bytes(server.node.state) > 0:
            self._process_soon()

    def watch(self, key: str, connection: Incoming) -> None:
        """Report each change of this key over the connection, until that ends."""
        self.watches.setdefault(key, set()).add(connection)
        self._server.reports_applied = True

    def set_link(self, target: ServerId, link: Link) -> None:
        """Apply the link's faults, such as delay and loss, to the messages sent to `target`.

        Raises FrameError if there is no such link.
        """
        if target not in self._links:
            raise FrameError(f"{self.id} has no link to {short_repr(target)}")
        self._faults.set_link(target, link)
        self._emit(LinkChanged(self._clock.now_ms, self.id, target, link))

    def act(self, action: ServerAction) -> str:
        """Start this action. Returns why that is not possible, as a sentence, or ""."""
        state = self._server.node.state
        if self._server.is_full():  # the server would drop the proposal
            return f"{self.id} has too many requests; try again"
        if self._runs_other_raft and not isinstance(action, TakeSnapshot):
            return "only the built-in Raft can change its membership or transfer its leadership"
        self._process_soon()
        match action:
            case TakeSnapshot():
                self._server.compact()
                return ""
            case TransferLeadership():
                objection = why_no_transfer(state, action.target)
                if not objection:
                    self._server.receive(ProposeTransfer(action.target))
                return objection
            case ChangeMembership():
                configuration = action.configuration
                unknown_servers = [
                    name
                    for name in configuration.members
                    if name != self.id and name not in self._links
                ]
                if unknown_servers:
                    return f"this cluster has no server {unknown_servers[0]}"
                objection = why_no_change(state, configuration)
                # `why_no_change` can't see a previous change that is not in the log yet.
                if self._is_changing_membership and not objection:
                    objection = CHANGE_IN_PROGRESS
                if not objection:
                    self._is_changing_membership = True
                    self._change_count += 1
                    self._server.receive(ProposeConfChange(configuration))
                return objection

    def status(self, objection: str = "") -> Status:
        state = self._server.node.state
        configuration = state.configuration
        is_committed = state.log.configuration_index <= state.commit_index
        return Status(
            server=self.id,
            role=state.role,
            term=state.current_term,
            leader=state.leader_id,
            commit_index=state.commit_index,
            applied_index=self._server.applied_index,
            last_index=state.log.last_index,
            snapshot_index=state.snapshot_index,
            configuration=configuration,
            has_committed=state.role is Role.LEADER and has_committed_in_its_term(state),
            is_changing=self._is_changing_membership or configuration.is_joint or not is_committed,
            changes=self._change_count,
            given_up=self._abandoned_change,
            answered=state.leader_state.answered if state.leader_state else {},
            syncs=self._disk.syncs,
            process_id=os.getpid(),
            objection=objection,
        )


def allow_connections() -> None:
    """Let this process open a file for each connection.

    macOS allows 256 until a process asks for more.
    """
    soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if 0 <= soft_limit < MAX_OPEN_FILES:  # -1 means that there is no limit
        new_limit = min(MAX_OPEN_FILES, hard_limit) if hard_limit >= 0 else MAX_OPEN_FILES
        resource.setrlimit(resource.RLIMIT_NOFILE, (new_limit, hard_limit))


async def serve(
    data: DataDirectory, server_id: ServerId, until_eof: bool, rules_from: int | None = None
) -> int:
    """Run a server, and return its exit code: 1 if it can't start or can't trust its disk.

    With `until_eof`, the server also stops when its standard input ends. `rules_from` is the
    descriptor of a file with a pickled Rulebook.
    """
    allow_connections()
    try:
        book = CORRECT
        if rules_from is not None:
            with os.fdopen(rules_from, "rb") as file:
                book = unpack(file.read())
        process = ServerProcess(data, server_id, book)
        if until_eof:
            asyncio.get_running_loop().add_reader(sys.stdin.fileno(), process.stop)
        await process.start()
    except (RaftLabError, OSError) as error:
        LOG.error("%s does not start: %s", server_id, error)  # noqa: TRY400  the message says all
        return 1
    return await process.run()
