"""The loopback transport: a simulated network that passes messages within one process.

Each direction of each link has its own state and its own random streams. Delays and each kind of
fault have separate streams, so removing a fault does not change the random numbers of the rest of
the run.

A message in flight is a call in the clock's queue, whose argument is its MessageSent event (a
`flight` below). If messages need no ids and the link has no faults, the argument is just the
message, which is faster.
"""

from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from heapq import heappush
from math import inf
from random import Random
from typing import Any

from msgspec.structs import replace

from raftcore.cluster.network.clock import ScheduledCall, VirtualClock
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.events import (
    Event,
    MessageDelivered,
    MessageDropped,
    MessageRescheduled,
    MessageSent,
)
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import (
    Envelope,
    Message,
    is_reply,
)
from raftcore.vocabulary.reasons import Reason

Receive = Callable[[Message], None]

NO_INBOX: deque[Any] = deque()
"""The inbox of a receiver that never queues messages, such as a client. It stays empty."""

ROUNDING_MS = 1e-6
"""Times of arrival that are this close differ only by rounding."""


def quantile_at(quantiles: Sequence[float], share: float) -> float:
    """The value below which this share of all values lies, from evenly spaced quantiles.

    The share must be at least 0 and less than 1.

    >>> quantile_at((0, 0.1, 1), 0.75)
    0.55
    """
    step, fraction = divmod(share * (len(quantiles) - 1), 1.0)
    below, above = quantiles[int(step) : int(step) + 2]
    return below + fraction * (above - below)


class DirectedLink:
    """One direction of a link: its state, its random streams, and its receiver."""

    __slots__ = (
        "deliver_untraced",
        "distance_ms",
        "draw_delay",
        "inbox",
        "is_faulty",
        "is_untraced",
        "last_arrival_ms",
        "link",
        "name",
        "network",
        "receive",
        "sent_count",
        "shortest_ms",
        "spread_ms",
        "streams",
    )  # fmt: skip

    def __init__(self, network: LoopbackTransport, source: Address, target: Address) -> None:
        self.network = network
        self.receive: Receive | None
        """Passes a message to the target; None while the target is down."""
        if target not in network.receivers:
            raise LookupError(f"a message is addressed to {target}, which does not exist")
        self.receive, self.inbox = network.receivers[target]
        self.name = f"{network.seed} {source}->{target}"
        self.draw_delay = network.with_delay_distribution(Random(f"{self.name} delay").random)
        self.streams: dict[str, Random] = {}
        self.last_arrival_ms = 0.0
        """No new message arrives before this time, so that the link delivers in order."""
        self.sent_count = 0
        self.distance_ms = network.distance_ms(source, target)
        self.link = network.healthy
        self.deliver_untraced: Receive = self._deliver_untraced  # bound once, not for each message
        self.set_state(network.healthy)

    def set_state(self, link: Link) -> None:
        """Change the state, including for messages in flight.

        After a change of the delay, new messages may overtake those in flight.
        """
        if link.delay_ms != self.link.delay_ms:
            self.last_arrival_ms = 0.0
        self.link = link
        has_faults = not link.up or link.loss > 0 or link.duplication > 0 or link.reordering > 0
        # Late replies also need the slower path that faulty links take in `send`.
        self.is_faulty = has_faults or bool(self.network.late_replies_ms)
        # On an untraced link, messages travel without a MessageSent event.
        self.is_untraced = not self.is_faulty and not self.network.has_ids
        self.shortest_ms = self.distance_ms + link.delay_ms[0]
        self.spread_ms = link.delay_ms[1] - link.delay_ms[0]

    def draw_delay_ms(self, message: Message) -> float:
        """Draw a message's usual delay. `LoopbackTransport.send` has this inlined."""
        network = self.network
        has_usual_delay = self.link.delay_ms == network.healthy.delay_ms
        if network.reply_delays_ms and is_reply(message) and has_usual_delay:
            share = self.stream("reply delays").random()
            return self.distance_ms + quantile_at(network.reply_delays_ms, share)
        return self.shortest_ms + self.spread_ms * self.draw_delay()

    def draw_extra_delay_ms(self, fault: str) -> float:
        """Draw the extra delay of a message that this fault affects."""
        draw = self.network.with_delay_distribution(self.stream(fault).random)
        return self.shortest_ms + self.spread_ms * draw()

    def draw_lateness_ms(self, message: Message) -> float:
        """Draw the extra delay of a reordered message or a late reply."""
        late_ms = 0.0
        if self.draw_fault("reordering", self.link.reordering):
            late_ms = self.draw_extra_delay_ms("reordering")
        if self.network.late_replies_ms and is_reply(message):
            late_ms += quantile_at(
                self.network.late_replies_ms, self.stream("late replies").random()
            )
        return late_ms

    def draw_fault(self, fault: str, probability: float) -> bool:
        """Decide at random whether this fault affects the next message."""
        return probability > 0.0 and self.stream(fault).random() < probability

    def stream(self, fault: str) -> Random:
        """The random stream of one fault."""
        if fault not in self.streams:
            self.streams[fault] = Random(f"{self.name} {fault}")
        return self.streams[fault]

    def arrive(self, flight: MessageSent) -> None:
        """Deliver a message, or drop it if it can't be received now."""
        network = self.network
        receive = self.receive
        if not self.link.up:
            network.drop(flight, Reason.LINK_CUT)
        elif receive is None:
            network.drop(flight, Reason.SERVER_DOWN)
        elif self.inbox and len(self.inbox) == self.inbox.maxlen:
            network.drop(flight, Reason.SERVER_FULL)
        else:
            if emit := network.emit:
                emit(
                    MessageDelivered(
                        network.clock.now_ms,
                        flight.id,
                        flight.source,
                        flight.target,
                        flight.message,
                    )
                )
            receive(flight.message)

    def _deliver_untraced(self, message: Message) -> None:
        receive = self.receive
        if receive is not None and self.link.up:
            receive(message)

    def lose(self, flight: MessageSent) -> None:
        self.network.drop(flight, Reason.LOST)

    def cut_off(self, flight: MessageSent) -> None:
        """Drop a message that was sent into a cut link, even if that has since healed."""
        self.network.drop(flight, Reason.LINK_CUT)


class LoopbackTransport:
    """Carries messages between the addresses that have joined.

    Args:
        emit: Receives the events; None if the run keeps no trace.
        healthy: The state of a link without faults, in which every link starts.
        quantiles: The distribution of delays, as evenly spaced quantiles from a link's shortest
            delay (0) to its longest (1). If empty, delays are uniform.
        late_replies_ms: Quantiles of an extra delay for replies, which others may overtake.
        reply_delays_ms: Quantiles of the delay of replies. If given, they replace the usual delay
            on links whose delay has not been changed.
        distance_ms: Gives the time that is added to every delay from a source to a target.

    Attributes:
        has_ids: Whether messages have ids, by which actions can name them. A run without a trace is
            faster without ids. Set this before the first message is sent.
        held: The messages that wait until they are released, by id.
    """

    __slots__ = (
        "_directions",
        "_quantiles",
        "clock",
        "distance_ms",
        "emit",
        "has_ids",
        "healthy",
        "held",
        "last_id",
        "late_replies_ms",
        "receivers",
        "reply_delays_ms",
        "seed",
    )

    def __init__(
        self,
        clock: VirtualClock,
        seed: int,
        healthy: Link,
        emit: Callable[[Event], None] | None,
        quantiles: Sequence[float] = (),
        late_replies_ms: Sequence[float] = (),
        reply_delays_ms: Sequence[float] = (),
        distance_ms: Callable[[Address, Address], float] = lambda _source, _target: 0.0,
    ) -> None:
        self.distance_ms = distance_ms
        self.healthy = healthy
        self._quantiles = quantiles
        self.late_replies_ms = late_replies_ms
        self.reply_delays_ms = reply_delays_ms
        self.clock = clock
        self.emit = emit
        self.has_ids = emit is not None
        self.held: dict[int, MessageSent] = {}
        self.receivers: dict[Address, tuple[Receive | None, deque[Any]]] = {}
        self.seed = seed
        self._directions: dict[Address, dict[Address, DirectedLink]] = {}  # by source, by target
        self.last_id = 0

    def with_delay_distribution(self, draw: Callable[[], float]) -> Callable[[], float]:
        """Turn a source of uniform random numbers into one that follows `delay_quantiles`."""
        return partial(self._draw_quantile, draw) if self._quantiles else draw

    def _draw_quantile(self, draw: Callable[[], float]) -> float:
        return quantile_at(self._quantiles, draw())

    def join(self, address: Address, receive: Receive | None, inbox: deque[Any] = NO_INBOX) -> None:
        """Register an address's receiver. Messages are dropped if it is None or `inbox` is full."""
        is_new = address not in self.receivers
        self.receivers[address] = receive, inbox
        # No link leads to a new address yet, and the search below is slow with many clients.
        if is_new:
            return
        for directions in self._directions.values():
            if address in directions:
                directions[address].receive = receive
                directions[address].inbox = inbox

    def direction(self, source: Address, target: Address) -> DirectedLink:
        """One direction, created on first use."""
        directions = self._directions.setdefault(source, {})
        if target not in directions:
            directions[target] = DirectedLink(self, source, target)
        return directions[target]

    def link(self, source: Address, target: Address) -> Link:
        """The state of one direction of a link. A direction that was never used is healthy."""
        direction = self._directions.get(source, {}).get(target)
        return direction.link if direction else self.healthy

    def sent_between(self, addresses: Collection[Address]) -> int:
        """Count the messages between these addresses, excluding duplicates."""
        total = 0
        for source in addresses:
            for target, direction in self._directions.get(source, {}).items():
                if target in addresses:
                    total += direction.sent_count
        return total

    def set_link(self, source: Address, target: Address, link: Link) -> bool:
        """Change one direction. Returns whether that made a difference."""
        direction = self.direction(source, target)
        has_changed = direction.link != link
        direction.set_state(link)
        return has_changed

    def changed_links(self) -> list[tuple[Address, Address]]:
        """The unhealthy directions, sorted so that the order of first use can't affect a run."""
        directions_with_changes = []
        for source, directions in self._directions.items():
            for target, direction in directions.items():
                if direction.link != self.healthy:
                    directions_with_changes.append((source, target))
        return sorted(directions_with_changes)

    def set_healthy(self, healthy: Link, **changes: Any) -> list[tuple[Address, Address]]:
        """Redefine the healthy state, and apply `changes` to all links.

        Returns the directions that were unhealthy before this call.
        """
        unhealthy_links = self.changed_links()
        self.healthy = healthy
        for directions in self._directions.values():
            for direction in directions.values():
                direction.set_state(replace(direction.link, **changes))
        return unhealthy_links

    def send(self, source: Address, envelopes: Iterable[Envelope]) -> None:
        """Draw each message's delay and schedule its arrival. This is one function for speed."""
        clock = self.clock
        emit = self.emit
        for target, message in envelopes:
            try:
                direction = self._directions[source][target]
            except KeyError:
                direction = self.direction(source, target)
            direction.sent_count += 1
            if (
                self.reply_delays_ms
                and is_reply(message)
                and direction.link.delay_ms == self.healthy.delay_ms
            ):
                arrival_ms = clock.now_ms + direction.draw_delay_ms(message)
            else:
                draw_delay = direction.draw_delay
                arrival_ms = (
                    clock.now_ms + direction.shortest_ms + direction.spread_ms * draw_delay()
                )
            if arrival_ms > direction.last_arrival_ms:
                direction.last_arrival_ms = arrival_ms
            else:  # a link delivers in order
                arrival_ms = direction.last_arrival_ms
            if direction.is_untraced:
                clock.call_count += 1  # inlined from clock.call_at
                heappush(
                    clock.queue, (arrival_ms, clock.call_count, direction.deliver_untraced, message)
                )
                continue
            if direction.is_faulty:
                arrival_ms += direction.draw_lateness_ms(message)
            self.last_id += 1
            flight = MessageSent(clock.now_ms, self.last_id, source, target, message, arrival_ms)
            if emit:
                emit(flight)
            if direction.is_faulty:
                self._send_through_faults(direction, flight)
                continue
            clock.call_count += 1  # inlined from clock.call_at
            heappush(clock.queue, (arrival_ms, clock.call_count, direction.arrive, flight))

    def _send_through_faults(self, direction: DirectedLink, flight: MessageSent) -> None:
        """Send a message over a link that may have faults.

        A duplicate arrives after its original, and later messages may overtake it.
        """
        link = direction.link
        self._schedule_flight(direction, flight, direction.draw_fault("loss", link.loss))
        if direction.draw_fault("duplication", link.duplication):
            arrival_ms = flight.deliver_at_ms + direction.draw_extra_delay_ms("duplication")
            copy = self._announce_copy(flight, arrival_ms)
            self._schedule_flight(
                direction, copy, direction.draw_fault("loss of copies", link.loss)
            )

    def _announce_copy(self, flight: MessageSent, arrival_ms: float) -> MessageSent:
        self.last_id += 1
        now_ms = self.clock.now_ms
        copy = replace(
            flight, at_ms=now_ms, id=self.last_id, deliver_at_ms=arrival_ms, copy_of=flight.id
        )
        if self.emit:
            self.emit(copy)
        return copy

    def _schedule_flight(self, direction: DirectedLink, flight: MessageSent, is_lost: bool) -> None:
        """Schedule the delivery of one message, or its loss halfway to its receiver."""
        if is_lost or not direction.link.up:
            drop_flight = direction.lose if direction.link.up else direction.cut_off
            self.clock.call_at((self.clock.now_ms + flight.deliver_at_ms) / 2, drop_flight, flight)
        else:
            self.clock.call_at(flight.deliver_at_ms, direction.arrive, flight)

    def drop(self, flight: MessageSent, reason: Reason) -> None:
        """Emit the event that a message was dropped."""
        if self.emit:
            self.emit(
                MessageDropped(
                    self.clock.now_ms,
                    flight.id,
                    flight.source,
                    flight.target,
                    flight.message,
                    reason,
                )
            )

    def has_message_from(self, source: Address) -> bool:
        """Whether a message of this sender is held or in flight."""
        flights = [flight for _, _, _, flight in self.clock.queue if type(flight) is MessageSent]
        if any(flight.source == source for flight in (*flights, *self.held.values())):
            return True
        # A message without an id does not name its sender, but the function that will deliver it is
        # a method of one of the sender's links.
        links = self._directions.get(source, {}).values()
        return any(
            getattr(function, "__self__", None) in links for _, _, function, _ in self.clock.queue
        )

    # ---- sending in steps, for messages that wait in an uplink

    def announce(
        self, source: Address, target: Address, message: Message, arrival_ms: float
    ) -> MessageSent:
        """Count a message and emit its event, but don't put it on its link yet."""
        self.direction(source, target).sent_count += 1
        self.last_id += 1
        flight = MessageSent(self.clock.now_ms, self.last_id, source, target, message, arrival_ms)
        if self.emit:
            self.emit(flight)
        return flight

    def reschedule(self, flight: MessageSent, arrival_ms: float) -> MessageSent:
        """Emit a new time of arrival, and return the message with that time."""
        if self.emit:
            self.emit(
                MessageRescheduled(
                    self.clock.now_ms,
                    flight.id,
                    flight.source,
                    flight.target,
                    flight.message,
                    arrival_ms,
                )
            )
        return replace(flight, deliver_at_ms=arrival_ms)

    def depart(self, flight: MessageSent, delay_ms: float) -> None:
        """Put an announced message on its link, with the faults that the link has now."""
        direction = self.direction(flight.source, flight.target)
        arrival_ms = self.clock.now_ms + delay_ms
        if abs(arrival_ms - flight.deliver_at_ms) < ROUNDING_MS:
            arrival_ms = flight.deliver_at_ms
        direction.last_arrival_ms = max(direction.last_arrival_ms, arrival_ms)
        arrival_ms = direction.last_arrival_ms + direction.draw_lateness_ms(flight.message)
        if arrival_ms != flight.deliver_at_ms:
            flight = self.reschedule(flight, arrival_ms)
        self._send_through_faults(direction, flight)

    # ---- actions on one message

    def find(self, message_id: int) -> MessageSent | None:
        """The message with this id, if it is held or in flight."""
        call = self._scheduled_call(message_id)
        if call is None:
            return self.held.get(message_id)
        *_, argument = call
        flight: MessageSent = argument
        return flight

    def _scheduled_call(self, message_id: int) -> ScheduledCall | None:
        """The call in the clock's queue that will deliver or lose this message, or None.

        The queue is short, so a linear search is fast enough.
        """
        for call in self.clock.queue:
            _, _, _, argument = call
            if type(argument) is MessageSent and argument.id == message_id:
                return call
        return None

    def take(self, flight: MessageSent) -> None:
        """Take a message off the network."""
        call = self._scheduled_call(flight.id)
        if call:
            self.clock.cancel(call)
        else:
            del self.held[flight.id]

    def hold(self, flight: MessageSent) -> None:
        self.take(flight)
        self.held[flight.id] = flight
        self.reschedule(flight, inf)

    def release(self, flight: MessageSent) -> None:
        self.take(flight)
        self.reschedule(flight, self.clock.now_ms)
        self.direction(flight.source, flight.target).arrive(flight)

    def delay(self, flight: MessageSent, by_ms: float) -> None:
        """Delay the arrival or the loss of a message in flight."""
        call = self._scheduled_call(flight.id)
        assert call is not None  # a held message has no time of arrival
        self.clock.cancel(call)
        delayed_flight = self.reschedule(flight, flight.deliver_at_ms + by_ms)
        due_ms, _, function, _ = call
        self.clock.call_at(due_ms + by_ms, function, delayed_flight)

    def duplicate(self, flight: MessageSent) -> None:
        """Send a copy of a message now. It has the same delay as the original."""
        copy = self._announce_copy(flight, self.clock.now_ms + flight.deliver_at_ms - flight.at_ms)
        self._schedule_flight(self.direction(flight.source, flight.target), copy, is_lost=False)
