"""Finds what a server did in one go, and everything that can have caused it.

A server handles a message as it arrives. While it is paused or its disk syncs, messages wait
instead, and it then handles them all in order, and last of all a timer that has run out. The trace
does not mark where one of those steps ends and the next begins.
"""

from collections import deque
from typing import TypeAlias

from msgspec import Struct

from raftcore.trace.trace import Trace
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import ChangeMembership, TimeOut, TransferLeadership
from raftcore.vocabulary.basic_types import Address, ServerId

MAX_EVENTS = 20_000
"""How far a search goes back. What has waited for longer than this has an unknown effect."""


class Timeout(Struct, frozen=True):
    """The server's timer ran out, or a TimeOut action ended it."""


Cause: TypeAlias = ev.MessageDelivered | ev.Synced | Timeout | None

_OPENERS = ev.MessageDelivered, ev.Synced, ev.Resumed, ev.SnapshotTaken
# A server takes no step with these events, so messages may be waiting both before and after them.
_PASSIVE = (
    ev.TimerSet,
    ev.Paused,
    ev.Resumed,
    ev.Synced,
    ev.ClockRateChanged,
    ev.DiskChanged,
    ev.DiskDamaged,
)
_WRITES = ev.VoteGranted, ev.EntriesAppended, ev.SnapshotTaken, ev.SnapshotInstalled


class Burst(Struct, frozen=True):
    """Consecutive events of one server at one time.

    Attributes:
        positions: Those of the events. The first may be the delivery, or the end of the wait.
        causes: What the server handled, in order. None stands for anything that is not known.
        held_from: If the burst sends replies that have waited for a sync, a position in the burst
            that began the sync.
    """

    server: Address
    positions: range
    causes: list[Cause]
    held_from: int | None = None


def burst_at(trace: Trace, position: int) -> Burst:
    """The burst with this event, which is a server's own, or a message to or from a server."""
    event = trace[position]
    server = _subject(event)
    assert server
    start = position
    while goes_on(trace, start):
        start -= 1
    end = position + 1
    while goes_on(trace, end):
        end += 1
    causes, held_from = _causes(trace, start, server)
    timer_ms = server_at(trace, start, server).timer_ms
    if timer_ms and timer_ms[1] <= event.at_ms:
        causes.append(Timeout())
    return Burst(server, range(start, end), causes or [None], held_from)


def waits_for_disk(trace: Trace, position: int) -> bool:
    """Whether the server to which this event delivers a message is syncing what it has written."""
    delivery = trace[position]
    assert isinstance(delivery, ev.MessageDelivered)
    for place in range(position - 1, max(position - MAX_EVENTS, -1), -1):
        event = trace[place]
        if _subject(event) != delivery.target:
            continue
        # A server sends nothing while it syncs, though the network may duplicate its messages.
        if isinstance(event, ev.Synced) or (type(event) is ev.MessageSent and not event.copy_of):
            return False
        if isinstance(event, ev.Restarted | ev.Created):  # It writes again what it has read.
            return isinstance(event, ev.Restarted) and event.current_term > 0
        if isinstance(event, ev.RoleChanged):
            if event.term != trace.view_after(place).servers[event.server].current_term:
                return True
        elif isinstance(event, _WRITES):
            return True
    return False


def server_at(trace: Trace, position: int, name: ServerId) -> ServerView:
    """The server before this event. One that is yet to be created has the initial state."""
    return trace.view_after(position).servers.get(name) or ServerView(id=name)


def goes_on(trace: Trace, position: int) -> bool:
    """Whether there is an event at this position, in the same burst as the one before it."""
    if not 0 < position < len(trace):
        return False
    previous = trace[position - 1]
    event = trace[position]
    if isinstance(event, _OPENERS) or previous.at_ms != event.at_ms:
        return False
    return _subject(event) == _subject(previous)


def _subject(event: ev.Event) -> Address | None:
    if isinstance(event, ev.ServerEvent):
        return event.server
    if isinstance(event, ev.MessageDelivered):
        return event.target
    return event.source if isinstance(event, ev.MessageSent | ev.MessageRescheduled) else None


def _causes(trace: Trace, start: int, server: Address) -> tuple[list[Cause], int | None]:
    event = trace[start]
    if isinstance(event, ev.MessageDelivered):
        return [event], None
    if isinstance(event, ev.Synced | ev.Resumed):
        return _waiting_causes(trace, start, server)
    previous = trace[max(start - 1, 0)]
    if not isinstance(previous, ev.Acted) or previous.at_ms != event.at_ms:
        return [], None
    is_forced = isinstance(previous.action, TimeOut) and previous.action.server == server
    return [Timeout() if is_forced else None], None


def _waiting_causes(trace: Trace, end: int, server: Address) -> tuple[list[Cause], int | None]:
    """What has waited for the end of a pause or a sync at this position."""
    deliveries: deque[Cause] = deque()
    timeouts: list[Cause] = []
    sync: ev.Synced | None = None
    for position in range(end, max(end - MAX_EVENTS, -1), -1):
        event = trace[position]
        if isinstance(event, ev.MessageDelivered):
            if event.target == server:
                deliveries.appendleft(event)
        elif isinstance(event, ev.Acted):
            if isinstance(event.action, TimeOut) and event.action.server == server:
                timeouts.append(Timeout())  # It goes ahead of the messages.
            elif isinstance(event.action, ChangeMembership | TransferLeadership):
                deliveries.appendleft(None)
        elif not isinstance(event, ev.ServerEvent) or event.server != server:
            continue
        elif isinstance(event, ev.Synced) and not sync:
            sync = event
        elif isinstance(event, ev.Paused) and not sync:
            return [*timeouts, *deliveries], None
        elif not isinstance(event, _PASSIVE):
            return [sync, *timeouts, *deliveries], position
    return [None], None
