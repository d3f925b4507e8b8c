"""Clients in sentences: their commands, reads and answers.

Each function narrates one type of event. Its `context` has the other events of the same moment, and
the cluster's state. `uses(rule)` is false if the user has replaced that rule.
"""

from raftcore.narration.moment import EventContext, Narration
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.texts.commands import command_text
from raftcore.texts.format import clip
from raftcore.vocabulary import events
from raftcore.vocabulary.commands import Append, Call, Get, OpenSession, ReadMode
from raftcore.vocabulary.messages import ClientRequest

READS = {
    ReadMode.LEASE: "at once, since its lease has not ended by its own clock. Thesis 6.4.1",
    ReadMode.STALE: "from its own store, which may be out of date. Thesis 6.4",
}
"""How a server answers a read of this mode."""


def completed(event: events.Completed, context: EventContext) -> Narration:
    """A client knows the outcome of its command, or has given up."""
    return Narration(f"{_outcome_text(event, context)} §8", (event.client,))


def _outcome_text(event: events.Completed, context: EventContext) -> str:
    if event.ok is None:
        command = command_text(event.command, 18)
        if event.attempts == 0:
            reason = f"it could not open a session, and never sent “{command}”"
        else:
            reason = f"nobody told it whether “{command}” was carried out"
        return f"{event.client} gives up after {event.latency_ms:,.0f} ms: {reason}."
    warning = _stale_text(event, event.command.key, context) if type(event.command) is Get else ""
    return f"{event.client} is told that {answer_clause(event)}.{warning}"


def answer_clause(event: events.Completed) -> str:
    """What a client is told, such as "x is 1" or "“SET x 1” was carried out"."""
    if isinstance(event.command, Get):
        value = "has no value" if event.value is None else f"is {value_text(event.value, 30)}"
        return f"{key_text(event.command.key)} {value}"
    outcome = "was carried out" if event.ok else "failed and changed nothing"
    if isinstance(event.command, Call) and event.value is not None:
        if event.ok:
            outcome = f"returned {value_text(event.value, 40)}"
        elif event.value:
            outcome += f": {clip(event.value, 40)}"
    elif isinstance(event.command, Append) and event.ok and event.value is not None:
        outcome += f", with the result {value_text(event.value, 30)}"
    return f"“{command_text(event.command, 18)}” {outcome}"


def _stale_text(event: events.Completed, key: str, context: EventContext) -> str:
    """A sentence on a write that was applied before this read began, and that it misses; or ""."""
    # Another Raft, or a custom rule, need not report the index of a read.
    if not event.ok or not event.index or context.after.has_nodes:
        return ""
    start_ms = event.at_ms - event.latency_ms
    known_indexes = [index for index, at_ms in context.after.recent_commits if at_ms < start_ms]
    if known_indexes and known_indexes[-1] <= event.index:  # saves going back to an earlier view
        return ""
    trace = context.moment.trace
    start = trace.view_after(trace.position_before(start_ms))
    newest = max(start.servers.values(), key=lambda server: server.last_applied)
    value = newest.encoded_store.get(key)
    if newest.last_applied <= event.index or value == event.value:
        return ""
    change = "removed it" if value is None else f"set it to {value_text(value, 30)}"
    return f" That is stale: {newest.id} had {change} before {event.client} asked."


def invoked(event: events.Invoked, context: EventContext) -> Narration:
    """A client begins a command, often at the time at which its previous one is answered."""
    answer = context.moment.answer_before(context.position, event.client)
    opening = f"{_outcome_text(answer, context)} Then " if answer else ""
    request = next(iter(context.later(events.MessageSent, event.client)), None)
    command = command_text(event.command, 18)
    if request is None:
        text = f"{opening}{event.client} wants to {command}. §8"
        return Narration(text, (event.client,), aside=opening)
    if isinstance(request.message, ClientRequest) and request.message.command == OpenSession():
        text = f"{event.client} wants to {command}, and first asks {request.target} for a session."
    else:
        text = f"{event.client} asks {request.target} to {command}."
    return Narration(
        f"{opening}{text} §8", (event.client, request.target), request.id, aside=opening
    )


def retried(event: events.MessageSent, context: EventContext) -> Narration | None:
    """A client has waited in vain for a reply, and sends its request again."""
    client = event.source
    if not isinstance(event.message, ClientRequest) or event.copy_of:
        return None
    previous = context.moment.trace[context.position - 1]
    if isinstance(previous, events.MessageDelivered) and previous.target == client:
        return None  # A reply makes it try again.
    operation = context.before.pending.get(client)
    if not operation or operation.request_num != event.message.sequence_num:
        return None
    if not operation.awaited:
        return None
    target = "again" if event.target == operation.awaited else event.target
    text = f"{client} gets no answer from {operation.awaited} in time, so it tries {target}. §8"
    return Narration(text, (client, event.target), event.id)


def read_started(event: events.ReadStarted, context: EventContext) -> Narration | None:
    """A leader has to confirm its leadership before it answers a read."""
    if not context.after.uses("answer_read", "is_quorum"):
        return None
    text = (
        f"Before {event.server} answers {event.client}'s read, "
        "a majority must confirm that it still leads. Thesis 6.4"
    )
    return Narration(text, (event.server, event.client))


def read_served(event: events.ReadServed, context: EventContext) -> Narration:
    # Without a lease, a lease read waits for a majority too.
    has_waited = (event.client, event.sequence_num) in context.server(event.server).reads
    mode = ReadMode.READ_INDEX if has_waited else event.mode
    explanation = READS.get(mode, "after a majority has confirmed that it still leads. Thesis 6.4")
    if not context.after.uses("answer_read", "is_quorum"):
        explanation = f"as of entry {event.index}. §8"
    return Narration(
        f"{event.server} answers {event.client}'s read {explanation}", (event.server, event.client)
    )


def session_expired(event: events.SessionExpired, context: EventContext) -> Narration:
    text = (
        f"{event.server} forgets the session of {event.client}, which was inactive for too long. "
        "Thesis 6.3"
    )
    return Narration(text, (event.server, event.client))
