"""What is known about a refusal that a server gave."""

from msgspec import Struct

from raftcore.facts.steps import Step, step_at, step_behind
from raftcore.facts.verdicts import Request, Verdict, verdict
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.step_rules import ProgressRule

_REQUEST_TYPES: dict[type, type[Request]] = {
    AppendEntriesReply: AppendEntries,
    RequestVoteReply: RequestVote,
    PreVoteReply: PreVote,
}
# For each reason of a refusal, the names of the rules that can give it.
_DECIDING_RULES = {
    Reason.ALREADY_VOTED: ("answer_request_vote", "answer_pre_vote"),
    Reason.LOG_BEHIND: ("answer_request_vote", "answer_pre_vote"),
    Reason.LEADER_HEARD: ("hears_leader",),
    Reason.LOG_GAP: ("answer_append_entries",),
    Reason.LOG_CONFLICT: ("answer_append_entries",),
}
_VOTE_REASONS = Reason.ALREADY_VOTED, Reason.LOG_BEHIND, Reason.LEADER_HEARD
_APPEND_REASONS = Reason.LOG_GAP, Reason.LOG_CONFLICT


class Refusal(Struct, frozen=True):
    """A server has refused a vote, a pre-vote or an AppendEntries.

    Attributes:
        event: The event that records the refusal or, if there is none, the reply.
        server: The server as it refused or, if that moment is unknown, at the event.
        peer: The sender of the request.
        reason: The reason that the server gave, or UNKNOWN if that may be untrue.
        verdict: Figure 2's answer; None if the request or the server's state is unknown.
        departure: The rule that a node broke with this refusal, if the lab has recorded that.
    """

    event: ev.VoteDenied | ev.AppendRefused | ev.MessageSent | ev.MessageDelivered
    server: ServerView
    peer: ServerId
    request_type: type[Request]
    reason: Reason
    verdict: Verdict | None
    departure: ev.Departed | None


def refusal_at(trace: Trace, position: int) -> Refusal | None:
    """The refusal that this event records, sends or delivers; None if it is about none."""
    event = trace[position]
    match event:
        case ev.VoteDenied(server=name, candidate=peer, reason=reason):
            request_type: type[Request] = PreVote if event.pre_vote else RequestVote
            step: Step | None = step_at(trace, position)
        case ev.AppendRefused(server=name, leader=peer, reason=reason):
            request_type = AppendEntries
            step = step_at(trace, position)
        case ev.MessageSent() | ev.MessageDelivered() if is_refusal(event.message):
            if type(event.message) not in _REQUEST_TYPES:  # Figure 2 has no verdict on the others.
                return None
            name, peer = event.source, event.target
            reason = getattr(event.message, "reason", None) or Reason.UNKNOWN
            request_type = _REQUEST_TYPES[type(event.message)]
            step = step_behind(trace, position)
        case _:
            return None
    view = trace.view_after(position)
    server = view.servers[name]
    answer = None
    if step and step.delivery and step.delivery.source == peer:
        records = (
            record for record in step.events if isinstance(record, ev.VoteDenied | ev.AppendRefused)
        )
        event = next(records, event)
        server = step.before
        if isinstance(step.message, request_type) and server.reports_log:
            answer = verdict(server, step.message)
    reason = known_reason(view, reason, request_type)
    if reason is Reason.STALE_TERM and answer and answer.reason is not reason:
        reason = Reason.UNKNOWN  # A custom rule has called a current request stale.
    rule = ProgressRule.ACCEPT_ENTRIES if request_type is AppendEntries else ProgressRule.GRANT_VOTE
    recorded = (step.after if step else server).departures
    departures = {(record.rule, record.peer, record.at_ms): record for record in recorded}
    departure = departures.get((rule, peer, event.at_ms))
    return Refusal(event, server, peer, request_type, reason, answer, departure)


def known_reason(view: ClusterView, reason: Reason, request_type: type[Request]) -> Reason:
    """The reason of a refusal, or UNKNOWN if a custom rule may have given it wrongly."""
    if reason in (_VOTE_REASONS if request_type is AppendEntries else _APPEND_REASONS):
        return Reason.UNKNOWN
    if reason is Reason.LEADER_HEARD and not view.config.leader_guard:
        return Reason.UNKNOWN
    return reason if view.uses(*_DECIDING_RULES.get(reason, ())) else Reason.UNKNOWN


def is_refusal(message: Message) -> bool:
    """Whether the message is a reply that refuses a vote, entries, a snapshot or a request."""
    match message:
        case RequestVoteReply() | PreVoteReply():
            return not message.vote_granted
        case AppendEntriesReply():
            return not message.success
        case InstallSnapshotReply():
            return message.reason is Reason.STALE_TERM
        case ClientReply():
            return message.reason is not None and not message.is_answer
    return False
