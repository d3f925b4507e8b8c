"""Sentences for messages that are sent, lost, or delivered without a more notable effect.

A function's `context` has the other events of the same moment, and the cluster's state. A server's
`node` is set if it runs another Raft, whose reasoning the lab can't know.
"""

from math import inf

from raftcore.explain.refusal import loss_clause, reason_text
from raftcore.facts.bursts import waits_for_disk
from raftcore.facts.logs import has_same_entry
from raftcore.narration.moment import MAX_EVENTS, EventContext, Narration
from raftcore.texts.commands import command_text
from raftcore.texts.messages import message_name
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import Address, Index, Role
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import counted

SECTIONS: dict[type[Message], str] = {
    RequestVote: "§5.2",
    RequestVoteReply: "§5.2",
    PreVote: "Thesis 9.6",
    PreVoteReply: "Thesis 9.6",
    AppendEntries: "§5.3",
    AppendEntriesReply: "§5.3",
    InstallSnapshot: "§7",
    InstallSnapshotReply: "§7",
    TimeoutNow: "Thesis 3.10",
    ClientRequest: "§8",
    ClientReply: "§8",
}
"""The section of the paper or the thesis that describes each type of message."""


def section(message: Message) -> str:
    """The section that describes this message, or "". Heartbeats belong to elections."""
    if isinstance(message, AppendEntries) and not message.entries:
        return "§5.2"
    return SECTIONS.get(type(message), "")


def delivered(event: events.MessageDelivered, context: EventContext) -> Narration:
    target = context.before.servers.get(event.target)
    if target and (obstacle := _obstacle_text(target, context)):
        text = f"{event.source}'s {message_name(event.message)} waits at {target.id}, {obstacle}."
    else:
        text = _arrival(event, context)
    return Narration(
        f"{text} {section(event.message)}".rstrip(), (event.target, event.source), event.id
    )


def _obstacle_text(server: ServerView, context: EventContext) -> str:
    """A clause on why the server does not handle a message as it arrives; "" if it does."""
    if server.paused:
        return "which is paused"
    # Another Raft need not save what it changes.
    is_syncing = not server.node and waits_for_disk(context.moment.trace, context.position)
    return "whose disk is syncing" if is_syncing else ""


def first_piece(event: events.MessageDelivered, context: EventContext) -> Narration | None:
    """The first piece of a snapshot matters more than the leader or the term that it reveals."""
    if isinstance(event.message, InstallSnapshot) and _is_first_of_several(event.message):
        return delivered(event, context)
    return None


def _is_first_of_several(piece: InstallSnapshot) -> bool:
    return bool(piece.data) and piece.offset == 0 and not piece.done


def _arrival(event: events.MessageDelivered, context: EventContext) -> str:
    source = event.source
    target = event.target
    message = event.message
    match message:
        case AppendEntries(entries=()) if _restarts_timer(context, target):
            return f"{source}'s heartbeat reaches {target}, which restarts its election timer."
        case AppendEntries() if _has_all_entries(context, target, message):
            return f"{target} already has the entries that {source} sent, and deletes nothing."
        case AppendEntriesReply() | InstallSnapshotReply():
            return _follower_reply(event, context)
        case RequestVoteReply(vote_granted=granted) | PreVoteReply(vote_granted=granted):
            return _vote_arrival(event, context, granted)
        case PreVote(next_term=term) if _grants_pre_vote(context, target):
            return f"{target} would vote for {source} in term {term}, and says so."
        case TimeoutNow():
            return f"{source}'s TimeoutNow reaches {target}, and changes nothing."
        case InstallSnapshot():
            return _snapshot_arrival(event, context, message)
        case ClientRequest():
            return _request_arrival(event, context)
        case ClientReply():
            return _client_reply(event, context, message)
    return f"{source}'s {message_name(message)} reaches {target}."


def _snapshot_arrival(
    event: events.MessageDelivered, context: EventContext, piece: InstallSnapshot
) -> str:
    source = event.source
    target = event.target
    if not piece.data and not piece.done:
        return f"{source}'s heartbeat asks how much of the snapshot {target} has."
    receiver = context.server(target)
    if not receiver.node and context.before.uses("answer_install_snapshot"):
        index = piece.last_included_index
        if piece.term < receiver.current_term:
            return f"{target} refuses {source}'s snapshot, since term {piece.term} is over."
        if index <= receiver.commit_index:
            return f"{target} ignores {source}'s snapshot: it has already committed entry {index}."
    if _is_first_of_several(piece):
        size = counted(len(piece.data), "byte")
        return f"The first piece of {source}'s snapshot reaches {target}: {size}."
    return f"A piece of {source}'s snapshot reaches {target}."


def _has_all_entries(context: EventContext, server: str, message: AppendEntries) -> bool:
    """Whether the message has entries, and none of them is new to the server (§5.3)."""
    last_index = message.prev_log_index + len(message.entries)
    own_entries = context.server(server).log.window(message.prev_log_index + 1, last_index)
    return bool(own_entries) and own_entries == message.entries


def _restarts_timer(context: EventContext, server: str) -> bool:
    return any(timer.deadline_ms < inf for timer in context.later(events.TimerSet, server))


def _follower_reply(event: events.MessageDelivered, context: EventContext) -> str:
    follower = event.source
    leader = event.target
    reply = event.message
    if context.server(leader).node:  # the lab can't know what another Raft concludes
        refuses = isinstance(reply, AppendEntriesReply) and not reply.success
        return f"{follower}'s {'refusal' if refuses else 'reply'} reaches {leader}."
    changes = context.later(events.ProgressChanged, leader)
    progress = next((change for change in changes if change.follower == follower), None)
    match reply:
        case AppendEntriesReply(success=True, match_index=match) if progress and match:
            return _match_text(context.server(follower), context.server(leader), match, context)
        case AppendEntriesReply(success=False) | InstallSnapshotReply(reason=Reason.STALE_TERM):
            return f"{leader} learns that {follower} refused its message."
        case InstallSnapshotReply(installed=True, last_included_index=index):
            return f"{leader} learns that {follower} has everything up to entry {index}."
        case InstallSnapshotReply(offset=offset):
            return f"{leader} learns that {follower} has {counted(offset, 'byte')} of its snapshot."
    if context.later(events.QuorumHeard, leader) and context.after.uses("is_quorum"):
        return f"{follower}'s reply reaches {leader}: a majority still follows {leader}."
    receiver = context.server(leader)
    if receiver.role is Role.LEADER and receiver.current_term == getattr(reply, "term", 0):
        return f"{follower}'s reply reaches {leader}: {follower} still follows {leader}."
    return f"{follower}'s reply reaches {leader}, and brings nothing new."


def _match_text(
    follower: ServerView, leader: ServerView, index: Index, context: EventContext
) -> str:
    """The sentence for a confirmation, which a wrong rule may give for what the log lacks."""
    if index > leader.log.last_index:
        return f"{follower.id} confirms entry {index} to {leader.id}, whose log ends before it."
    if not has_same_entry(follower.log, leader.log, index):
        return f"{follower.id} confirms entry {index} to {leader.id}, but their logs differ there."
    if context.before.replaced_rules:  # Then logs may share an entry, and differ before it.
        return f"{leader.id} learns that {follower.id} has entry {index}."
    return f"{leader.id} learns that {follower.id}'s log matches its own up to entry {index}."


def _vote_arrival(event: events.MessageDelivered, context: EventContext, granted: bool) -> str:
    source = event.source
    target = event.target
    is_pre_vote = isinstance(event.message, PreVoteReply)
    noun = "yes to the pre-vote" if is_pre_vote else "vote"
    if not granted:
        verb = "would not vote" if is_pre_vote else "refused to vote"
        return f"{target} learns that {source} {verb} for it."
    receiver = context.server(target)
    if receiver.role is Role.LEADER:
        reason = "already leads"
    elif receiver.node:
        return f"{source}'s {noun} reaches {target}."
    elif source in (receiver.pre_votes if is_pre_vote else receiver.votes):
        reason = f"has already counted {source}"
    elif source in context.after.servers[target].replies.keys() - receiver.replies.keys():
        reason = "does not count it"  # although it is for this election
    else:
        reason = "no longer counts it"
    return f"{source}'s {noun} reaches {target}, which {reason}."


def _grants_pre_vote(context: EventContext, voter: str) -> bool:
    replies = (event.message for event in context.later(events.MessageSent, voter))
    return any(isinstance(reply, PreVoteReply) and reply.vote_granted for reply in replies)


def _request_arrival(event: events.MessageDelivered, context: EventContext) -> str:
    """A client's request arrives. A server that does not lead redirects the client (§8)."""
    client = event.source
    server = event.target
    for send_event in context.later(events.MessageSent, server):
        reply = send_event.message
        if (
            send_event.target == client
            and isinstance(reply, ClientReply)
            and reply.reason is Reason.NOT_LEADER
        ):
            advice = f"ask {reply.leader_id}" if reply.leader_id else "try again"
            if context.server(server).role is Role.LEADER:
                return f"{server} leads, but tells {client} that it does not."
            return f"{server} does not lead, and tells {client} to {advice}."
    return f"{client}'s request reaches {server}."


def _client_reply(event: events.MessageDelivered, context: EventContext, reply: ClientReply) -> str:
    """The sentence for a reply that does not complete the client's command."""
    server = event.source
    client = event.target
    if reply.is_answer:
        operation = context.before.pending.get(client)
        if operation and operation.request_num == reply.sequence_num < 0:  # It asked for a session.
            return f"{client} has a session now."
        return f"{server}'s reply reaches {client}, which no longer waits for it."
    # The server may be wrong about the leader, or out of date by now.
    if reply.leader_id:
        return f"{client} hears from {server} that {reply.leader_id} leads."
    if reply.reason is Reason.NOT_LEADER:
        return f"{client} hears that {server} does not lead."
    reason = reason_text(reply.reason) if reply.reason else "no reason"
    return f"{server} gives {client} no result: {reason}."


def dropped(event: events.MessageDropped, context: EventContext) -> Narration:
    cause = loss_clause(event, context.before)
    reason_suffix = f": {cause}" if cause else ""
    name = message_name(event.message)
    text = f"{event.source}'s {name} to {event.target} is lost{reason_suffix}. §5.5"
    return Narration(text, (event.source, event.target), event.id)


def sent(event: events.MessageSent, context: EventContext) -> Narration:
    """A server or client sends a message unprompted, such as a leader's heartbeat."""
    if isinstance(event.message, AppendEntries) and not event.message.entries:
        return Narration(
            f"{event.source} sends heartbeats, so that no other server starts an election. §5.2",
            (event.source,),
        )
    if isinstance(event.message, ClientRequest):
        command = event.message.command
        request = "for a session" if command == OpenSession() else f"to {command_text(command, 18)}"
        return Narration(
            f"{event.source} asks {event.target} {request}. §8",
            (event.source, event.target),
            event.id,
        )
    text = f"{event.source} sends {event.target} its {message_name(event.message)}"
    if isinstance(event.message, TimeoutNow) and _was_sent_before(event, context):
        text += " again"
    text += f"{futility_clause(event.source, event.target, context)}. {section(event.message)}"
    return Narration(text.rstrip(), (event.source, event.target), event.id)


def _was_sent_before(event: events.MessageSent, context: EventContext) -> bool:
    """Whether such a message was sent recently, at an earlier time."""
    first = context.moment.trace.position_before(event.at_ms)
    return any(
        isinstance(earlier, events.MessageSent)
        and type(earlier.message) is type(event.message)
        and (earlier.source, earlier.target) == (event.source, event.target)
        for earlier in context.moment.trace[max(first - MAX_EVENTS, 0) : first]
    )


def futility_clause(source: Address, target: Address, context: EventContext) -> str:
    """A clause on why a message that is sent now finds no receiver; "" if it may arrive."""
    view = context.after
    if target in view.servers and not view.servers[target].alive:
        return f", but {target} is down"
    link = view.links.get((source, target))
    return f", but the link to {target} is cut" if link and not link.up else ""
