"""Describes the queue in which messages wait for their sender's bandwidth.

A trace does not say when a message left its sender. So the wait is worked out from the messages in
flight, and a queue that has already drained is not seen.
"""

from collections.abc import Collection

from msgspec.msgpack import encode

from raftcore.explain.timing import round_trip_ms
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.events import MessageSent


def queue_note(
    view: ClusterView, sources: Collection[Address], targets: Collection[Address]
) -> str:
    """Sentences to append if a queue delays these messages more than a link does; otherwise ""."""
    return _describe_longest(view, sources, targets, max(round_trip_ms(view.config) / 2, 1.0))


def overload_note(view: ClusterView) -> str:
    """Sentences to append if a queue is too long for the election timeout (§5.6); otherwise ""."""
    voters = view.configuration.all_voters
    return _describe_longest(view, voters, voters, view.config.election_timeout_ms[0] / 2)


def _describe_longest(
    view: ClusterView, sources: Collection[Address], targets: Collection[Address], least_ms: float
) -> str:
    config = view.config
    if not config.bandwidth_mbps:
        return ""
    waits = [(_wait_ms(view, name, targets), name) for name in sources if view.servers[name].alive]
    wait_ms, source = max(waits, default=(0.0, ""))
    if wait_ms < least_ms:
        return ""
    text = (
        f" Messages spend {wait_ms:,.0f} ms or more in {source}'s send queue, since it can send "
        f"only {config.bandwidth_mbps:g} Mbit/s. Send fewer or smaller commands, or start a new "
        "cluster with a higher bandwidth_mbps."
    )
    if 2 * wait_ms >= min(config.election_timeout_ms[0], config.client_retry_ms):
        # Raising only one of the two can lower the throughput.
        text += (
            " Heartbeats and votes wait there too, which can cause elections, and clients' retries "
            "add to the load: keep both election_timeout_ms and client_retry_ms far above the wait."
        )
    return text


def _wait_ms(view: ClusterView, source: ServerId, targets: Collection[Address]) -> float:
    """A lower estimate of the longest wait among a server's messages to these targets."""
    flights = [
        flight
        for flight in view.messages.values()
        if flight.source == source and not flight.copy_of and _can_arrive(view, flight)
    ]
    size_bytes = sum(len(encode(flight.message)) for flight in flights)
    sending_ms = size_bytes * 8 / (view.config.bandwidth_mbps * 1_000)
    wait_ms = 0.0
    for flight in flights:
        departure_ms = flight.deliver_at_ms - _longest_delay_ms(view, flight)
        # A message that is far later than these bytes explain was delayed by a fault or by hand.
        if flight.target in targets and departure_ms <= view.at_ms + 2 * sending_ms:
            wait_ms = max(wait_ms, departure_ms - flight.at_ms)
    return min(wait_ms, sending_ms)


def _can_arrive(view: ClusterView, flight: MessageSent) -> bool:
    if flight.id in view.held_ms or (flight.source, flight.target) in view.cut_ms:
        return False
    return flight.target not in view.servers or view.servers[flight.target].alive


def _longest_delay_ms(view: ClusterView, flight: MessageSent) -> float:
    config = view.config
    link = view.links.get((flight.source, flight.target), config.healthy_link)
    delay_ms = max((link.delay_ms[1], *config.reply_delays_ms))
    return delay_ms * (2 if link.reordering else 1) + max(config.late_replies_ms, default=0.0)
