"""The causal past and future of a message, by Lamport's happened-before relation (1978).

Events of one server are ordered by the trace, and sending comes before receiving. Nothing else
orders events of different servers.
"""

from collections.abc import Iterable, Mapping
from math import inf

from msgspec import Struct

from raftcore.vocabulary.basic_types import Address
from widgets.views.space_time.scene import BEFORE, MessageFlight


class CausalCone(Struct, frozen=True):
    """The causal past and future of a message.

    Attributes:
        past: The ids of the messages that happened before it.
        future: The ids of the messages that it happened before.
        past_until: For each server or client, the time up to which its events are in that past.
        future_since: For each server or client, the time from which its events are in that future.
    """

    past: frozenset[int]
    future: frozenset[int]
    past_until: Mapping[Address, float]
    future_since: Mapping[Address, float]


def cone_of(flights: Iterable[MessageFlight], chosen: MessageFlight) -> CausalCone:
    """The cone of `chosen`, found in one pass backwards over `flights` and one forwards."""
    known = [flight for flight in flights if flight.id != chosen.id]
    past, until = _past([flight for flight in known if flight.arrived], chosen)
    if not chosen.arrived:
        return CausalCone(frozenset(past), frozenset(), until, {})
    future, since = _future(known, chosen)
    return CausalCone(frozenset(past), frozenset(future), until, since)


def _past(
    arrived: list[MessageFlight], chosen: MessageFlight
) -> tuple[set[int], dict[Address, float]]:
    """The cone's `past` and `past_until`."""
    # For each server or client, the last position in the trace that is in the causal past.
    reach: dict[Address, int] = {chosen.source: chosen.sent_at}
    until = {chosen.source: chosen.sent_ms}
    past = set()
    # Latest arrival first, since only later messages can extend the reach of its receiver.
    for flight in sorted(arrived, key=lambda one: -(one.ended_at or 0)):
        if (flight.ended_at or 0) < reach.get(flight.target, BEFORE):
            past.add(flight.id)
            if flight.sent_at > reach.get(flight.source, BEFORE - 1):
                reach[flight.source] = flight.sent_at
                until[flight.source] = flight.sent_ms
    return past, until


def _future(
    known: list[MessageFlight], chosen: MessageFlight
) -> tuple[set[int], dict[Address, float]]:
    """The cone's `future` and `future_since`."""
    # For each server or client, the first position in the trace that is in the causal future.
    reach: dict[Address, float] = {chosen.target: chosen.ended_at or 0}
    since = {chosen.target: chosen.end_ms}
    future = set()
    for flight in sorted(known, key=lambda one: one.sent_at):
        if flight.sent_at > reach.get(flight.source, inf):
            future.add(flight.id)
            if flight.arrived and (flight.ended_at or 0) < reach.get(flight.target, inf):
                reach[flight.target] = flight.ended_at or 0
                since[flight.target] = flight.end_ms
    return future, since
