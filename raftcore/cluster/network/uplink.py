"""A server's outgoing bandwidth, which its receivers share equally, as TCP connections do.

A queued message is a call in the clock's queue, like any message in flight, so actions can name it.
The call is due when the message would leave if nothing else were sent. Later messages to other
receivers can only slow it down, so the call checks, and waits again if necessary.
"""

from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Iterable
from functools import partial
from itertools import chain, repeat
from math import fsum
from operator import sub
from typing import TypeAlias

from msgspec import Struct
from msgspec.msgpack import encode

from raftcore.cluster.network.loopback_transport import DirectedLink, LoopbackTransport
from raftcore.consensus.extensions.overload import overtakes_data
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import ClientReply, Envelope, Message
from raftcore.vocabulary.reasons import Reason

MAX_QUEUED_MESSAGES = 1_000
"""How many messages can wait in one queue. Further ones are dropped."""

_ROUNDING_BYTES = 0.001
"""A smaller remainder counts as sent. Waiting for it might never end, because of rounding."""


_Stream: TypeAlias = tuple[Address, bool]
"""A receiver, and whether this is its stream of messages that overtake data."""


class _Place(Struct, frozen=True):
    """A message's place in its queue, and the delay that was drawn for it on `link`."""

    end_bytes: float
    delay_ms: float
    link: Link


class _Answer(Struct):
    """An answer to a client. Once it has left, it is not repeated before `repeatable_at_ms`."""

    sequence_num: int
    place: _Place
    repeatable_at_ms: float = 0.0


class Uplink:
    """A queue for each receiver. A message's size is the `size_bytes` of `run.messages`.

    If it `is_protected` from overload, each receiver has a second queue, for messages that overtake
    data, and the answer to a retry is not sent while the first answer still waits.
    """

    __slots__ = (
        "_bytes_per_ms",
        "_drained_at_ms",
        "_end_bytes",
        "_is_protected",
        "_latest_answers",
        "_network",
        "_queues",
        "_served_bytes",
        "_streams",
    )

    def __init__(
        self, network: LoopbackTransport, bandwidth_mbps: float, *, is_protected: bool = False
    ) -> None:
        self._is_protected = is_protected
        self._network = network
        self._bytes_per_ms = bandwidth_mbps * 1_000 / 8
        self._served_bytes = 0.0
        """How much a queue that was never empty would have sent by `_drained_at_ms`."""
        self._drained_at_ms = 0.0
        self._queues: dict[_Stream, deque[float]] = {}
        """For a stream's latest messages, the `_served_bytes` at which each leaves.

        Some may have left already. A queue is removed once its last message has left.
        """
        self._end_bytes: list[float] = []
        """The last value of each queue, sorted. An open loop may have thousands of queues."""
        self._streams: list[_Stream] = []
        """The stream of each value in `_end_bytes`."""
        self._latest_answers: dict[Address, _Answer] = {}

    def send(self, source: Address, envelopes: Iterable[Envelope]) -> None:
        """Queue messages, or drop those that can't be queued."""
        network = self._network
        self._drain()
        queued_messages = []
        for target, message in envelopes:
            if self._repeats_waiting_answer(target, message):
                continue
            direction = network.direction(source, target)
            delay_ms = direction.draw_delay_ms(message)
            stream = target, self._is_protected and overtakes_data(message)
            if reason := self._reason_to_drop(direction, stream):
                arrival_ms = network.clock.now_ms + delay_ms
                network.drop(network.announce(source, target, message, arrival_ms), reason)
            else:
                place = _Place(self._enqueue(stream, message), delay_ms, direction.link)
                queued_messages.append((target, message, place))
                if self._is_protected and type(message) is ClientReply and message.is_answer:
                    self._latest_answers[target] = _Answer(message.sequence_num, place)
        # Messages that are sent together slow each other, so their times are known only now.
        for target, message, place in queued_messages:
            departure_ms = self._departure_ms(place)
            flight = network.announce(source, target, message, departure_ms + place.delay_ms)
            network.clock.call_at(departure_ms, partial(self._try_to_depart, place), flight)

    def lose_power(self) -> None:
        """Drop the messages that have not left completely."""
        clock = self._network.clock
        self._queues.clear()
        self._end_bytes.clear()
        self._streams.clear()
        self._latest_answers.clear()
        calls = []
        for call in sorted(clock.queue):
            _, _, function, flight = call
            if isinstance(function, partial) and function.func == self._try_to_depart:
                calls.append(call)
                self._network.drop(flight, Reason.SENDER_DOWN)
        clock.cancel(*calls)

    def _repeats_waiting_answer(self, target: Address, message: Message) -> bool:
        if type(message) is not ClientReply or target not in self._latest_answers:
            return False
        answer = self._latest_answers[target]
        is_repeat = message.is_answer and message.sequence_num == answer.sequence_num
        is_queued = answer.place.end_bytes > self._served_bytes
        return is_repeat and (is_queued or self._network.clock.now_ms < answer.repeatable_at_ms)

    def _reason_to_drop(self, direction: DirectedLink, stream: _Stream) -> Reason | None:
        """As with TCP, a receiver that can't be reached uses no bandwidth."""
        if not direction.link.up:
            return Reason.LINK_CUT
        # At 0 ms, the receiver may be about to start.
        if direction.receive is None and self._network.clock.now_ms > 0:
            return Reason.SERVER_DOWN
        queue = self._queues.get(stream)
        if queue and len(queue) == MAX_QUEUED_MESSAGES and queue[0] > self._served_bytes:
            return Reason.QUEUE_FULL
        return None

    def _enqueue(self, stream: _Stream, message: Message) -> float:
        """Queue a message, and return the `_served_bytes` at which it leaves."""
        queue = self._queues.setdefault(stream, deque(maxlen=MAX_QUEUED_MESSAGES))
        start_bytes = self._served_bytes
        if queue:
            start_bytes = queue[-1]
            rank = self._streams.index(stream, bisect_left(self._end_bytes, start_bytes))
            del self._end_bytes[rank], self._streams[rank]
        end_bytes = start_bytes + len(encode(message))
        queue.append(end_bytes)
        rank = bisect_right(self._end_bytes, end_bytes)
        self._end_bytes.insert(rank, end_bytes)
        self._streams.insert(rank, stream)
        return end_bytes

    def _departure_ms(self, place: _Place) -> float:
        """When a message's last byte leaves, if nothing else is sent until then."""
        shorter_count = bisect_left(self._end_bytes, place.end_bytes)
        longer_count = len(self._end_bytes) - shorter_count
        # Each queue sends all that it has, or as much as this message's queue. A running total
        # would be faster, but it would round differently, and stored runs must repeat.
        shorter = map(sub, self._end_bytes[:shorter_count], repeat(self._served_bytes))
        longer = repeat(place.end_bytes - self._served_bytes, longer_count)
        bytes_ahead = fsum(chain(shorter, longer))
        return self._drained_at_ms + bytes_ahead / self._bytes_per_ms

    def _try_to_depart(self, place: _Place, flight: MessageSent) -> None:
        network = self._network
        self._drain()
        has_bytes_left = place.end_bytes - self._served_bytes > _ROUNDING_BYTES
        if has_bytes_left and (departure_ms := self._departure_ms(place)) > network.clock.now_ms:
            if departure_ms > flight.deliver_at_ms:  # a view must never show an overdue message
                flight = network.reschedule(flight, departure_ms + place.delay_ms)
            network.clock.call_at(departure_ms, partial(self._try_to_depart, place), flight)
            return
        answer = self._latest_answers.get(flight.target)
        if answer and answer.place == place:
            # After a long wait, a retry is probably under way, and does not show a loss.
            waited_ms = network.clock.now_ms - flight.at_ms
            answer.repeatable_at_ms = network.clock.now_ms + waited_ms
        direction = network.direction(flight.source, flight.target)
        if direction.link.delay_ms == place.link.delay_ms:
            network.depart(flight, place.delay_ms)
        else:
            network.depart(flight, direction.draw_delay_ms(flight.message))

    def _drain(self) -> None:
        """Count what was sent since the last call. An emptied queue's share goes to the others."""
        now_ms = self._network.clock.now_ms
        if now_ms == self._drained_at_ms:
            return
        budget_bytes = (now_ms - self._drained_at_ms) * self._bytes_per_ms
        self._drained_at_ms = now_ms
        queues = self._queues
        for empty_count, end_bytes in enumerate(self._end_bytes):
            busy_count = len(queues) - empty_count
            needed_bytes = (end_bytes - self._served_bytes) * busy_count
            if needed_bytes > budget_bytes:
                self._served_bytes += budget_bytes / busy_count
                break
            budget_bytes -= needed_bytes
            self._served_bytes = end_bytes
        empty_count = bisect_right(self._end_bytes, self._served_bytes)
        for stream in self._streams[:empty_count]:
            del queues[stream]
        del self._end_bytes[:empty_count], self._streams[:empty_count]
