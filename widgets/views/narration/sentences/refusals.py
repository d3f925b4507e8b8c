"""Finds the refusal that a sentence is about, so that Why? can explain it."""

from raftcore.explain.refusal import refusal_sentence
from raftcore.facts.steps import step_at
from raftcore.facts.verdicts import refusal_at
from raftcore.vocabulary import events
from raftcore.vocabulary.extension_messages import InstallSnapshot, PreVoteReply
from raftcore.vocabulary.messages import AppendEntriesReply, ClientRequest, RequestVoteReply
from widgets.play.message_meaning import is_refusal, is_refusal_without_reason
from widgets.views.narration.sentences.deliveries import section
from widgets.views.narration.sentences.moment import EventContext, Narration

REFUSED_REQUESTS: dict[type, str] = {
    RequestVoteReply: "to vote for {}",
    PreVoteReply: "to pre-vote for {}",
    AppendEntriesReply: "{}'s AppendEntries",
}


def refused(event: events.VoteDenied | events.AppendRefused, context: EventContext) -> Narration:
    trace = context.moment.trace
    refusal = refusal_at(trace, context.position)
    assert refusal
    cause = step_at(trace, context.position).delivery
    names = event.server, refusal.peer
    return Narration(refusal_sentence(refusal), names, cause.id if cause else 0)


def refused_by_rule(event: events.MessageSent, context: EventContext) -> Narration | None:
    """A user's rule need not give a reason, and then only its reply is in the trace."""
    reply = event.message
    if not is_refusal_without_reason(reply) or event.copy_of or context.server(event.source).node:
        return None
    request = REFUSED_REQUESTS[type(reply)].format(event.target)
    text = f"{event.source} refuses {request}, and its rule gives no reason. {section(reply)}"
    return Narration(text, (event.source, event.target), event.id)


def position_of(event: events.Event, context: EventContext) -> int | None:
    """The position of the refusal that this event is, carries or causes; None if there is none."""
    match event:
        case events.VoteDenied() | events.AppendRefused():
            return context.position
        case events.MessageSent() | events.MessageDelivered() if is_refusal(event.message):
            return context.position
        case events.MessageDelivered(message=ClientRequest() | InstallSnapshot()):
            for sent in context.later(events.MessageSent, event.target):
                if sent.target == event.source and is_refusal(sent.message):
                    return context.moment.first + context.moment.events.index(sent)
    return None
