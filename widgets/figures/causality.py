"""The causal past and future of a message within a window of a run: Lamport's happened-before
relation (1978).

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

    past: messages that happened before it. future: messages that it happened before. past_until,
    future_since: for each server or client the simulated milliseconds up to which, and since when,
    its events belong to them.
    """

    past: frozenset[int]
    future: frozenset[int]
    past_until: Mapping[Address, float]
    future_since: Mapping[Address, float]


def cone_of(flights: Iterable[MessageFlight], chosen: MessageFlight) -> CausalCone:
    """The cone of this message, found in two passes over the messages: one back in time and one
    forward.
    """
    known = [flight for flight in flights if flight.id != chosen.id]
    past, until = _past([flight for flight in known if flight.arrived], chosen)
    future, since = (
        _future(known, chosen) if chosen.arrived else (set[int](), dict[Address, float]())
    )
    return CausalCone(frozenset(past), frozenset(future), until, since)


def _past(
    arrived: list[MessageFlight], chosen: MessageFlight
) -> tuple[set[int], dict[Address, float]]:
    reach: dict[Address, int] = {chosen.source: chosen.sent_at}
    until = {chosen.source: chosen.sent_ms}
    past = set()
    # the latest arrival first: its reach is known by then
    for flight in sorted(arrived, key=lambda one: -(one.ended_at or 0)):
        if (flight.ended_at or 0) < reach.get(flight.target, BEFORE):
            past.add(flight.id)
            if flight.sent_at > reach.get(flight.source, BEFORE - 1):
                reach[flight.source], until[flight.source] = flight.sent_at, flight.sent_ms
    return past, until


def _future(
    known: list[MessageFlight], chosen: MessageFlight
) -> tuple[set[int], dict[Address, float]]:
    reach: dict[Address, float] = {chosen.target: chosen.ended_at or 0}
    since = {chosen.target: chosen.end_ms}
    future = set()
    for flight in sorted(known, key=lambda one: one.sent_at):
        if flight.sent_at > reach.get(flight.source, inf):
            future.add(flight.id)
            if flight.arrived and (flight.ended_at or 0) < reach.get(flight.target, inf):
                reach[flight.target], since[flight.target] = flight.ended_at or 0, flight.end_ms
    return future, since
