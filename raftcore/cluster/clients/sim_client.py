"""The client of a simulated or a live cluster.

It sends one command at a time, follows redirects, and retries when no answer arrives.

A server recognises a retry by the client's session and the command's number in it, so it applies
the command once (thesis 6.3). With `Config.client_sessions` off, a command whose answer was lost
may be applied twice. If a retried command fails then, its outcome is unknown, since the first
attempt may have taken effect.
"""

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from math import inf, nextafter

from raftcore.cluster.clients.retry_backoff import RetryBackoff, longest_wait_ms
from raftcore.vocabulary.basic_types import Address, ClientId, Index, ServerId
from raftcore.vocabulary.clock import Clock
from raftcore.vocabulary.commands import (
    LARGE_BYTES,
    Command,
    Get,
    OpenSession,
    ReadMode,
    value_bytes,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed, Event, Invoked, Queued
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Envelope, Message
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.regions import distance_ms

Send = Callable[[Address, Iterable[Envelope]], None]

BACKOFF_BYTES = 256 << 10
"""The wait for a large command grows by one normal wait for every this many bytes."""

MAX_DOUBLINGS = 2
"""How often the waits for a large command double."""

AVOIDANCE_WAITS = 10
"""Stale reads from the nearest server avoid a silent one for this many times `client_retry_ms`."""


class SubmittedCommand:
    """A command that was submitted to a client.

    Attributes:
        through: The server to ask first, or None for the server that answered last.
        called_at_ms: When the client began the command, or None while it is queued.
        answer: The outcome, or None until the command ends.
        on_begin: Called with this object when it leaves the queue. It may replace `command`.
        on_answer: Called with the outcome.
        is_held: Whether it must stay in the queue until `SimClient.release` is called.
        is_spread: Whether, as a stale read, it goes to the next of the nearest servers in turn.
    """

    __slots__ = (
        "answer",
        "called_at_ms",
        "command",
        "is_held",
        "is_spread",
        "on_answer",
        "on_begin",
        "sequence_num",
        "submitted_at_ms",
        "through",
    )

    def __init__(
        self, sequence_num: int, command: Command, through: ServerId | None, submitted_at_ms: float
    ) -> None:
        self.sequence_num = sequence_num
        self.command = command
        self.through = through
        self.submitted_at_ms = submitted_at_ms
        self.called_at_ms: float | None = None
        self.answer: Completed | None = None
        self.on_begin: Callable[[SubmittedCommand], None] | None = None
        self.on_answer: Callable[[Completed], None] | None = None
        self.is_held = False
        self.is_spread = False


@dataclass(slots=True)
class LeaderHint:
    """The server that a group of clients asks first, as if they shared one connection."""

    server: ServerId


class SimClient:
    """A client that uses the clock and the network that it is given.

    Commands wait in a queue until the ones before them are answered or given up.

    Args:
        servers: The servers that it may ask. The list may grow.
        submitted: The number of the last command that an earlier client of this name sent.
        backs_off: Whether the client waits longer for the answer to a large command, as a live
            client must.
    """

    __slots__ = (
        "_attempts",
        "_avoided_until_ms",
        "_backs_off",
        "_clock",
        "_current_operation",
        "_deadline_ms",
        "_earlier_in_doubt",
        "_emit",
        "_give_up_ms",
        "_invoked_at_ms",
        "_is_repeat_target",
        "_latest_in_doubt",
        "_leader_target",
        "_queue",
        "_redirects",
        "_request",
        "_request_began_ms",
        "_retry_backoff",
        "_send",
        "_servers",
        "_session_active_ms",
        "_session_id",
        "_session_request_count",
        "_spread_count",
        "_target",
        "_timeouts",
        "_tried_servers",
        "_turn",
        "_wake_ms",
        "answered",
        "config",
        "id",
        "leader_hint",
        "on_idle",
        "submitted",
    )

    def __init__(
        self,
        client_id: ClientId,
        servers: Sequence[ServerId],
        config: Config,
        clock: Clock,
        send: Send,
        emit: Callable[[Event], None] | None,
        submitted: int = 0,
        backs_off: bool = False,
    ) -> None:
        self.id = client_id
        self._servers = servers
        self.config = config
        self._clock = clock
        self._send = send
        self._emit = emit
        self.submitted = submitted
        self.answered = 0
        self._backs_off = backs_off
        self._retry_backoff = RetryBackoff() if config.is_overload_protected else None

        # ---- commands
        self._queue: deque[SubmittedCommand] = deque()
        """The commands that have not begun, oldest first."""
        self._current_operation: SubmittedCommand | None = None
        """The command in progress, which began at `_invoked_at_ms`."""
        self._invoked_at_ms = 0.0
        self._give_up_ms = inf
        """When the current command will have taken `client_limit_ms`. No wait lasts longer."""
        self._attempts = 0
        """How often the current command has been sent."""
        self.on_idle: Callable[[ClientId], None] | None = None
        """This is called once, with the client's name, when it next runs out of commands."""

        # ---- the session
        self._session_id: Index = 0
        """The index of the entry that opened the session; 0 without a session."""
        self._session_request_count = submitted
        """Numbers the OpenSession requests. See `_ask_for_session`."""
        self._session_active_ms = 0.0
        """The servers last received a request of this session at this time or later."""

        # ---- the current request
        self._request = ClientRequest(client_id, 0, OpenSession())
        """The request being sent: the current command, or an OpenSession that must precede it."""
        self._request_began_ms = 0.0
        self._timeouts = 0
        """How often the wait for this request has timed out."""
        self._latest_in_doubt = False
        """Whether a server may have accepted the latest attempt."""
        self._earlier_in_doubt = False
        """Whether a server may have accepted an attempt before the latest one."""
        self._tried_servers: list[ServerId] = []
        """The servers to which this request has been sent, in the order of their last attempts."""
        self._is_repeat_target = False
        """Whether the latest attempt went to a server that had been tried before."""

        # ---- which server to ask
        self._target = servers[0]
        """The server that was asked or that answered last. The next request goes there first."""
        self.leader_hint: LeaderHint | None = None
        """In an open loop, each command goes first to this server, and not to `_target`."""
        self._leader_target: ServerId | None = None
        """During a read from the nearest server, the `_target` to return to; otherwise None."""
        self._avoided_until_ms: dict[ServerId, float] = {}
        """When each server that did not answer such a read gets another chance."""
        self._spread_count = 0
        """How many stale reads have been spread over the servers."""
        self._turn = 0
        """A position in `_servers`, which advances whenever no answer arrives."""
        self._redirects = 0
        """The redirects since the last timeout. Two servers may redirect to each other forever."""

        # ---- the timer
        self._deadline_ms = inf
        """When the client stops waiting, and asks the next server."""
        self._wake_ms = inf
        """When the clock will call `_wake`, which checks whether the deadline has moved since."""

    @property
    def is_idle(self) -> bool:
        return self._current_operation is None and not self._queue

    @property
    def has_session(self) -> bool:
        """Whether there is a session that won't expire before the next command arrives.

        The client gives a session up after half of its timeout. A new session costs only a round
        trip, whereas a command that is refused because its session has expired has an unknown
        outcome.
        """
        silence_ms = self._clock.now_ms - self._session_active_ms
        return bool(self._session_id) and silence_ms <= self.config.session_timeout_ms / 2

    def submit(self, command: Command, through: ServerId | None) -> SubmittedCommand:
        """Submit a command, first to `through`, or to the leader that this client knows."""
        operation = self.prepare(command, through)
        self.enqueue(operation)
        return operation

    def prepare(self, command: Command, through: ServerId | None) -> SubmittedCommand:
        """Give a command its number. It must be passed to `enqueue` before the next is prepared."""
        self.submitted += 1
        return SubmittedCommand(self.submitted, command, through, self._clock.now_ms)

    def enqueue(self, operation: SubmittedCommand) -> None:
        """Begin a prepared command, or queue it if it must wait."""
        can_begin = self.is_idle and not operation.is_held
        self._queue.append(operation)
        if can_begin:
            self._begin()
        elif self._emit:
            self._emit(
                Queued(self._clock.now_ms, self.id, operation.sequence_num, operation.command)
            )

    def release(self, operation: SubmittedCommand) -> None:
        """Let a held command begin, now or when its turn comes."""
        operation.is_held = False
        if self._current_operation is None and self._queue[0] is operation:
            self._begin()

    def unfinished(self, sequence_num: int) -> SubmittedCommand | None:
        """The command with this number, if it is in progress or queued."""
        for operation in (self._current_operation, *self._queue):
            if operation and operation.sequence_num == sequence_num:
                return operation
        return None

    def receive(self, message: Message) -> None:
        """Process a reply. Replies to earlier requests are ignored."""
        operation = self._current_operation
        if (
            type(message) is not ClientReply
            or operation is None
            or message.sequence_num != self._request.sequence_num
        ):
            return
        if message.is_answer:
            if self._retry_backoff:
                self._retry_backoff.note_answer(message.server_id, self._clock.now_ms)
            self._prefer_server(message.server_id)
            self._take_answer(operation, message)
        elif message.is_unknown:
            self._prefer_server(message.server_id)
            # Don't retry: an earlier attempt may have been applied, and its answer is lost.
            if message.reason is Reason.SESSION_EXPIRED:
                self._session_id = 0
            self._finish(operation, None)
        elif message.server_id == self._target:
            self._follow_redirect(message.leader_id)

    def lose_connection(self, server: ServerId) -> None:
        """Ask another server immediately if this one was asked: its answer will not arrive."""
        if self._current_operation is not None and server == self._target:
            self._ask_next(self._current_operation)

    def stop(self) -> None:
        """Stop sending. The current command's outcome is unknown; queued ones are discarded."""
        self._queue.clear()
        if self._current_operation is not None:
            self._finish(self._current_operation, None)

    def _prefer_server(self, server: ServerId) -> None:
        """Send the next request to the server that answered, even if another was asked since."""
        if server in self._tried_servers:  # a user's rule may put any name in its reply
            self._target = server
            self._avoided_until_ms.pop(server, None)
            # Only a search is news: a late answer from the previous leader must not undo it.
            if len(self._tried_servers) > 1:
                self._share_target()

    def _share_target(self) -> None:
        """Send the group's next commands to `_target`, unless it is only the nearest server."""
        if self.leader_hint and not self._leader_target:
            self.leader_hint.server = self._target

    def _take_answer(self, operation: SubmittedCommand, reply: ClientReply) -> None:
        """Finish the command, or send it now if this reply has only opened its session."""
        if type(self._request.command) is OpenSession:
            self._session_id = reply.index
            self._session_active_ms = self._request_began_ms
            self._ask_for_command(operation)
            return
        if self._request.session_id:
            self._session_active_ms = self._request_began_ms
        elif self._earlier_in_doubt and not reply.ok:
            # Without a session, this attempt may have failed only because an earlier one was
            # applied.
            self._finish(operation, None)
            return
        self._finish(operation, reply)

    def _begin(self) -> None:
        operation = self._current_operation = self._queue.popleft()
        if operation.on_begin:
            operation.on_begin(operation)
        self._invoked_at_ms = self._clock.now_ms
        self._give_up_ms = _add_rounding_up(self._invoked_at_ms, self.config.client_limit_ms)
        operation.called_at_ms = self._invoked_at_ms
        self._attempts = 0
        if self.leader_hint:
            self._target = self.leader_hint.server
        if self._emit:
            self._emit(
                Invoked(self._clock.now_ms, self.id, operation.sequence_num, operation.command)
            )
        if not self.has_session and self._needs_session(operation.command):
            self._ask_for_session()
        else:
            self._ask_for_command(operation)

    # ---- sessions

    def _needs_session(self, command: Command) -> bool:
        """Whether the command becomes a log entry: only those can be applied twice."""
        bypasses_log = type(command) is Get and self._mode(command) is not ReadMode.LOG
        return self.config.client_sessions and not bypasses_log

    def _mode(self, read: Get) -> ReadMode:
        return read.mode or self.config.reads

    def _ask_for_session(self) -> None:
        """Request a new session.

        These requests have negative numbers, so their answers are not mistaken for those to
        commands.
        """
        self._session_request_count += 1
        self._start_asking(
            ClientRequest(self.id, -self._session_request_count, OpenSession()), self._target
        )

    # ---- asking

    def _ask_for_command(self, operation: SubmittedCommand) -> None:
        command = operation.command
        session_id = self._session_id if self._needs_session(command) else 0
        if type(command) is Get:
            command = Get(command.key, self._mode(command))
            if command.mode is ReadMode.STALE and (self.config.regions or operation.is_spread):
                self._leader_target = self._target
                self._spread_count += 1
                self._target = self._nearest_server(operation)
        request = ClientRequest(self.id, operation.sequence_num, command, session_id)
        self._start_asking(request, operation.through or self._target)

    def _nearest_server(self, read: SubmittedCommand) -> ServerId:
        """The nearest server that is not avoided, or else the one that was silent longest ago."""

        def rank(server: ServerId) -> tuple[float, float]:
            usable_at_ms = max(self._avoided_until_ms.get(server, 0.0), self._clock.now_ms)
            return usable_at_ms, distance_ms(self.config, self.id, server)

        ranks = {server: rank(server) for server in self._servers}
        best_rank = min(ranks.values())
        candidates = [server for server in ranks if ranks[server] == best_rank]
        if not read.is_spread:
            return candidates[0]
        # The client's number is included so that the clients' first reads are spread too.
        turn = int(self.id.removeprefix("C")) + self._spread_count
        return candidates[turn % len(candidates)]

    def _start_asking(self, request: ClientRequest, server: ServerId) -> None:
        self._request = request
        self._request_began_ms = self._clock.now_ms
        self._redirects = self._timeouts = 0
        self._latest_in_doubt = self._earlier_in_doubt = False
        self._tried_servers.clear()
        if self._retry_backoff:
            self._retry_backoff.attempts_ms.clear()
        self._ask(server)

    def _ask(self, server: ServerId) -> None:
        self._target = server
        self._earlier_in_doubt = self._earlier_in_doubt or self._latest_in_doubt
        self._latest_in_doubt = True
        self._is_repeat_target = server in self._tried_servers
        if self._is_repeat_target:
            self._tried_servers.remove(server)
        self._tried_servers.append(server)
        if not self._is_backing_off(server):
            self._send_request(server)
        self._wait(self.config.client_retry_ms)

    def _is_backing_off(self, server: ServerId) -> bool:
        """Whether a redirect has named a leader that may still be working on an earlier attempt."""
        if self._retry_backoff is None or not self._redirects:
            return False
        max_wait_ms = longest_wait_ms(self._request.command, self.config)
        return self._retry_backoff.should_wait(server, self._clock.now_ms, max_wait_ms)

    def _send_request(self, server: ServerId) -> None:
        if self._retry_backoff:
            self._retry_backoff.note_attempt(server, self._clock.now_ms)
        opens_session = self._request.sequence_num < 0
        if not opens_session:
            self._attempts += 1
        self._send(self.id, ((server, self._request),))

    def _follow_redirect(self, leader: ServerId | None) -> None:
        # A refusal proves that the latest attempt was not accepted, unless this server was asked
        # before: then the refusal may belong to the earlier attempt.
        if not self._is_repeat_target:
            self._latest_in_doubt = False
        self._redirects += 1
        if self._retry_backoff:
            self._retry_backoff.note_refusal(self._target, leader)
        if leader is not None and self._redirects <= len(self._servers):
            self._ask(leader)
        else:  # no leader is known, or the redirects go in circles
            self._wait(self.config.heartbeat_ms)

    # ---- waiting

    def _wait(self, duration_ms: float) -> None:
        """Wait for an answer, or for an election.

        Backing off means waiting longer each time: the leader may only be busy, and each copy of a
        large command adds to its work. For a small command, finding a new leader soon matters more.
        """
        size = value_bytes(self._request.command) if self._backs_off else 0
        if size > LARGE_BYTES:
            doublings = min(self._timeouts, MAX_DOUBLINGS)
            duration_ms *= (1 + size // BACKOFF_BYTES) * 2**doublings
        self._deadline_ms = min(self._clock.now_ms + duration_ms, self._give_up_ms)
        if self._deadline_ms < self._wake_ms:
            self._schedule_wake()

    def _schedule_wake(self) -> None:
        self._wake_ms = self._deadline_ms
        self._clock.call_at(self._deadline_ms, self._wake, self._deadline_ms)

    def _wake(self, at_ms: float) -> None:
        # This call is obsolete if one for an earlier deadline was scheduled after it.
        if at_ms != self._wake_ms:
            return
        self._wake_ms = inf
        operation = self._current_operation
        if operation is None:
            return
        if at_ms < self._deadline_ms:  # the deadline was moved
            self._schedule_wake()
        else:
            self._timeouts += 1
            self._ask_next(operation)

    def _ask_next(self, operation: SubmittedCommand) -> None:
        """Send the request to the next server, or give up once `client_limit_ms` has passed.

        After giving up, the client sends its next command to that server first.
        """
        self._redirects = 0
        if self._leader_target:
            avoidance_ms = AVOIDANCE_WAITS * self.config.client_retry_ms
            self._avoided_until_ms[self._target] = self._clock.now_ms + avoidance_ms
            server = self._nearest_server(operation)
        else:
            self._turn = self._next_turn()
            server = self._servers[self._turn]
        if self._clock.now_ms < self._give_up_ms:
            self._ask(server)
        else:
            self._target = server
            if len(self._tried_servers) == 1:  # No command has the time to search for the leader.
                self._share_target()
            self._finish(operation, None)

    def _next_turn(self) -> int:
        """The position of the next untried server, or else of the one that was tried longest ago.

        So a silent server's turn comes again only after all others, whatever its name.
        """
        for step in range(1, len(self._servers) + 1):
            turn = (self._turn + step) % len(self._servers)
            if self._servers[turn] not in self._tried_servers:
                return turn
        return self._servers.index(min(self._servers, key=self._tried_servers.index))

    def _finish(self, operation: SubmittedCommand, reply: ClientReply | None) -> None:
        """End the operation.

        Without a reply its outcome is unknown: the command may or may not have been applied.
        """
        if self._leader_target:
            self._target = self._leader_target
            self._leader_target = None
        if reply:
            self.answered += 1
        ok = reply.ok if reply else None
        value = reply.value if reply else None
        index = reply.index if reply else 0
        latency_ms = self._clock.now_ms - self._invoked_at_ms
        operation.answer = Completed(
            self._clock.now_ms,
            self.id,
            operation.sequence_num,
            operation.command,
            ok,
            value,
            index,
            self._attempts,
            latency_ms,
            raised=reply is not None and reply.reason is Reason.RAISED,
        )
        if self._emit:
            self._emit(operation.answer)
        if operation.on_answer:
            operation.on_answer(operation.answer)
        self._current_operation = None
        if self._queue and not self._queue[0].is_held:
            self._begin()
        elif not self._queue and self.on_idle:
            self.on_idle(self.id)
            self.on_idle = None


def _add_rounding_up(start_ms: float, duration_ms: float) -> float:
    """Add a duration to a time, so that subtracting the start never gives less than the duration.

    The checks compare a command's latency with the limit after which its client gave up.
    """
    end_ms = start_ms + duration_ms
    if end_ms - start_ms < duration_ms:
        return nextafter(end_ms, inf)
    return end_ms
