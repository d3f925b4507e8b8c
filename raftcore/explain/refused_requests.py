"""Finds in a trace which request a server refused, and the state in which it did so.

A refusal has its own event only if the reply has a reason, or comes from another Raft. A server
that is paused or syncing handles its requests later, in order, and replies after its next sync.
"""

from collections import deque
from collections.abc import Iterator
from typing import TypeAlias

from msgspec import Struct

from raftcore.trace.trace import Trace
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

Request: TypeAlias = AppendEntries | RequestVote | PreVote
Reply: TypeAlias = AppendEntriesReply | RequestVoteReply | PreVoteReply

MAX_EVENTS = 1_000
"""How many events before a refusal's event are searched for the request that was refused."""

_REPLY_TYPES: dict[type, type] = {
    AppendEntries: AppendEntriesReply,
    RequestVote: RequestVoteReply,
    PreVote: PreVoteReply,
}


class Delivery(Struct, frozen=True):
    """A request, and the position at which it arrived."""

    position: int
    request: Request


class Refusal(Struct, frozen=True):
    """A refused request.

    Attributes:
        position: That of the refusal's event or, if there is none, that of the reply's sending.
        states: The server as it decided or, if that moment is unknown, before and after it.
    """

    position: int
    request: Request
    states: tuple[ServerView, ...]


def request_term(request: Request) -> Term:
    return request.next_term if isinstance(request, PreVote) else request.term


def find_refusal(trace: Trace, position: int) -> Refusal | None:
    """The refusal that this event records, sends or delivers; None if the trace shows none."""
    event = trace[position]
    if isinstance(event, ev.VoteDenied | ev.AppendRefused):
        delivery = refused_request(trace, position, event, limit=position)
        return _refusal(trace, event.server, delivery, position) if delivery else None
    if not isinstance(event, ev.MessageSent | ev.MessageDelivered):
        return None
    reply = event.message
    if not isinstance(reply, Reply):
        return None
    if reply.success if isinstance(reply, AppendEntriesReply) else reply.vote_granted:
        return None
    message_id = event.id
    for place, sent in _backwards(trace, position + 1, limit=position + 1):
        if isinstance(sent, ev.MessageSent) and sent.id == message_id:
            if not sent.copy_of:
                return _refusal_of_reply(trace, place, sent, reply)
            message_id = sent.copy_of
    return None


def refused_request(
    trace: Trace, position: int, event: ev.VoteDenied | ev.AppendRefused, limit: int = MAX_EVENTS
) -> Delivery | None:
    """The latest request that fits this event, among the `limit` events before it."""
    peer = event.candidate if isinstance(event, ev.VoteDenied) else event.leader
    for place, arrival in _backwards(trace, position, limit):
        if type(arrival) is not ev.MessageDelivered:
            continue
        request = arrival.message
        is_on_link = (arrival.source, arrival.target) == (peer, event.server)
        if is_on_link and isinstance(request, Request) and _fits(request, event):
            return Delivery(place, request)
    return None


def _fits(request: Request, event: ev.VoteDenied | ev.AppendRefused) -> bool:
    if request_term(request) != event.term:
        return False
    if isinstance(event, ev.VoteDenied):
        return isinstance(request, PreVote if event.pre_vote else RequestVote)
    return isinstance(request, AppendEntries) and request.prev_log_index == event.prev_log_index


def _backwards(trace: Trace, end: int, limit: int) -> Iterator[tuple[int, ev.Event]]:
    for position in reversed(range(max(end - limit, 0), end)):
        yield position, trace[position]


def _refusal_of_reply(
    trace: Trace, position: int, sent: ev.MessageSent, reply: Reply
) -> Refusal | None:
    if not reply.reason and not trace.view_after(position).servers[sent.source].node:
        delivery = _oldest_unanswered(trace, position, sent)
        return _refusal(trace, sent.source, delivery, position) if delivery else None
    for place, event in _backwards(trace, position, limit=position):
        if _records(event, sent, reply):
            return find_refusal(trace, place)
    return None


def _records(event: ev.Event, sent: ev.MessageSent, reply: Reply) -> bool:
    """Whether this is the event of the refusal that the reply carries."""
    if not isinstance(event, ev.VoteDenied | ev.AppendRefused):
        return False
    if event.server != sent.source or event.reason not in (reply.reason, Reason.UNKNOWN):
        return False
    if isinstance(event, ev.VoteDenied):
        reply_type = PreVoteReply if event.pre_vote else RequestVoteReply
        return event.candidate == sent.target and isinstance(reply, reply_type)
    if event.leader != sent.target or not isinstance(reply, AppendEntriesReply):
        return False
    return reply.prev_log_index in (0, event.prev_log_index)  # a reply may leave it out


def _oldest_unanswered(trace: Trace, position: int, sent: ev.MessageSent) -> Delivery | None:
    """The request that a reply answers, given that each request gets one reply, in order."""
    deliveries: deque[Delivery] = deque()
    server = sent.source
    peer = sent.target
    reply_type = type(sent.message)
    for place, event in enumerate(trace[:position]):
        if isinstance(event, ev.Restarted) and event.server == server:
            deliveries.clear()
        elif isinstance(event, ev.MessageDelivered):
            request = event.message
            is_inbound = (event.source, event.target) == (peer, server)
            is_same_rpc = _REPLY_TYPES.get(type(request)) is reply_type
            if is_inbound and is_same_rpc and isinstance(request, Request):
                deliveries.append(Delivery(place, request))
        elif isinstance(event, ev.MessageSent) and not event.copy_of:
            is_outbound = (event.source, event.target) == (server, peer)
            if deliveries and is_outbound and type(event.message) is reply_type:
                deliveries.popleft()
    return deliveries[0] if deliveries else None


def _refusal(trace: Trace, server: ServerId, delivery: Delivery, position: int) -> Refusal:
    before = trace.view_after(delivery.position).servers[server]
    after = trace.view_after(position).servers[server]
    states: tuple[ServerView, ...] = (before, after)
    if _is_handled_at_once(trace, server, delivery):  # A custom rule may change the state first.
        states = (before,)
    elif not isinstance(trace[position], ev.MessageSent):
        states = (after,)
    return Refusal(position, delivery.request, states)


def _is_handled_at_once(trace: Trace, server: ServerId, delivery: Delivery) -> bool:
    arrival = trace[delivery.position]
    event = trace[delivery.position + 1]
    if event.at_ms != arrival.at_ms or isinstance(event, ev.Synced | ev.Resumed):
        return False
    if isinstance(event, ev.MessageSent):
        return event.source == server
    return isinstance(event, ev.ServerEvent) and event.server == server
