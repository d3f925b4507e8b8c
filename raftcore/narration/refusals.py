"""Refusals in sentences, and the refusal that a sentence is about, so that Why? can explain it."""

from msgspec.structs import replace

from raftcore.explain.refusal import refusal_sentence
from raftcore.facts.refusals import is_refusal, refusal_at
from raftcore.narration.moment import EventContext, Narration
from raftcore.texts.message_meaning import is_refusal_without_reason
from raftcore.vocabulary import events
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import ClientRequest


def refused(event: events.Event, context: EventContext) -> Narration:
    refusal = refusal_at(context.moment.trace, context.position)
    assert refusal
    cause = context.step.delivery
    names = refusal.server.id, refusal.peer
    return Narration(refusal_sentence(refusal), names, cause.id if cause else 0)


def refused_by_rule(event: events.MessageSent, context: EventContext) -> Narration | None:
    """A user's rule need not give a reason, and then only its reply is in the trace."""
    if not is_refusal_without_reason(event.message) or event.copy_of:
        return None
    if context.server(event.source).node:  # Its refusals have events of their own.
        return None
    return replace(refused(event, context), message=event.id)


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
