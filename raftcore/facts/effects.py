"""What an event reveals about the step that it belongs to.

These conditions only rule causes out, so they must hold under a wrong rule too. Those that hold
only for Raft's own rules say so.
"""

from raftcore.facts.bursts import Cause, Timeout
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index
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
    ClientRequest,
    Message,
    Opaque,
    RequestVote,
    RequestVoteReply,
)

_OUTPUTS = ev.MessageSent, ev.MessageRescheduled, ev.Applied, ev.ReadServed


def can_cause(cause: Cause, event: ev.Event, view: ClusterView, server: ServerView) -> bool:
    """Whether this cause can have led to the event. The views are from just before the event."""
    message = cause.message if isinstance(cause, ev.MessageDelivered) else None
    source = cause.source if isinstance(cause, ev.MessageDelivered) else None
    term = getattr(message, "next_term" if type(message) is PreVote else "term", None)
    is_timeout = isinstance(cause, Timeout)
    is_from_leader = isinstance(message, AppendEntries | InstallSnapshot)
    is_raft = not server.node and not view.replaced_rules
    is_leader = server.role is LEADER
    if cause is None or isinstance(message, Opaque):
        return True
    match event:
        case ev.MessageDelivered() | ev.Synced():
            return cause is event
        case ev.PreVoteStarted():
            return is_timeout
        case ev.RoleChanged(role=role) if role is CANDIDATE:
            return is_timeout or isinstance(message, PreVoteReply | TimeoutNow)
        case ev.RoleChanged() if event.term > server.current_term:
            is_hidden_election = is_timeout and not server.reports_role
            return is_hidden_election or (term == event.term and type(message) is not PreVote)
        case ev.RoleChanged(role=role) if role is FOLLOWER and is_raft:
            return is_timeout if is_leader else is_from_leader and term == event.term
        case ev.VoteGranted(candidate=peer) | ev.VoteDenied(candidate=peer) if peer != server.id:
            request_type = PreVote if getattr(event, "pre_vote", False) else RequestVote
            return (type(message), source, term) == (request_type, peer, event.term)
        case ev.VoteCounted() if event.voter != server.id:
            reply_type = PreVoteReply if event.pre_vote else RequestVoteReply
            return (type(message), source) == (reply_type, event.voter)
        case ev.LeaderRecognized() if event.leader != server.id:
            return is_from_leader and source == event.leader
        case ev.AppendRefused():
            index = message.prev_log_index if type(message) is AppendEntries else None
            return (source, term, index) == (event.leader, event.term, event.prev_log_index)
        case ev.SnapshotInstalled():
            return type(message) is InstallSnapshot
        case ev.EntriesAppended(entries=[first, *_]) if type(message) is ClientRequest:
            return (first.client_id, first.sequence_num) == (source, message.sequence_num)
        case ev.EntriesAppended(entries=[first, *_]) if first.client_id or not is_leader:
            return type(message) is AppendEntries and first in message.entries
        case ev.ProgressChanged() if _is_new_match(event, server):
            is_reply = source == event.follower and term == server.current_term
            return not is_raft or (is_reply and _confirmed_index(message) == event.match_index)
        case ev.ProgressChanged() if _is_retreat(event, server) and is_raft:
            return source == event.follower and not getattr(message, "success", False)
        case ev.Committed() if is_raft and is_leader:
            return isinstance(cause, ev.Synced)  # A reply would first have changed matchIndex.
        case ev.Committed() if is_raft:
            return term == server.current_term and _commit_index(message) == event.index
        case ev.TimerSet() if is_raft and is_leader:
            return is_timeout or isinstance(message, RequestVoteReply | PreVoteReply | TimeoutNow)
        case ev.TimerSet() if is_raft:
            return is_timeout or (type(message) is not PreVote and term == server.current_term)
    return True


def can_answer(sent: ev.MessageSent, cause: Cause, view: ClusterView) -> bool:
    """Whether the reply can be to this delivery. A field that a reply leaves out is 0."""
    if not isinstance(cause, ev.MessageDelivered) or cause.source != sent.target:
        return False
    match sent.message, cause.message:
        case AppendEntriesReply() as reply, AppendEntries() as request:
            is_raft = not view.servers[sent.source].node and view.uses("answer_append_entries")
            last_index = request.prev_log_index + len(request.entries)
            if is_raft and reply.success and reply.match_index != last_index:
                return False
            is_same_index = reply.prev_log_index in (0, request.prev_log_index)
            return not is_raft or (is_same_index and reply.round in (0, request.round))
        case PreVoteReply() as pre_vote_reply, PreVote() as pre_vote:
            return pre_vote_reply.asked_ms in (0, pre_vote.asked_ms)
        case (RequestVoteReply(), RequestVote()) | (InstallSnapshotReply(), InstallSnapshot()):
            return True
    return False


def continues_step(previous: ev.Event, event: ev.Event, server: ServerView) -> bool:
    """Whether the event only follows from the one before it, and so has the same cause."""
    if isinstance(previous, (ev.MessageDelivered, ev.Synced, ev.Resumed, ev.TimerSet, *_OUTPUTS)):
        return False
    match event:
        case ev.EntriesAppended() if isinstance(previous, ev.LogTruncated):
            return True
        case ev.RoleChanged(role=role):
            return role is LEADER
        case ev.VoteGranted(candidate=peer) | ev.VoteCounted(voter=peer):
            return peer == server.id
        case ev.LeaderRecognized():
            return event.leader == server.id
        case ev.ProgressChanged():
            return event.follower not in server.progress
        case ev.EntriesAppended() if server.role is LEADER:
            return not any(entry.client_id for entry in event.entries)
        case ev.Committed():
            return server.role is LEADER
    return isinstance(event, ev.ConfigurationChanged)


def begins_step(previous: ev.Event, event: ev.Event, server: ServerView) -> bool:
    """Whether the event can't belong to the same step as the one before it."""
    if server.node or not isinstance(event, ev.ServerEvent) or isinstance(event, _OUTPUTS):
        return False
    # A step emits its changes of state, then its timer, and then what it sends and applies.
    match previous:
        case ev.VoteDenied():
            return not isinstance(event, ev.TimerSet)
        case ev.AppendRefused():
            return isinstance(event, ev.AppendRefused)
    is_after_end = isinstance(previous, ev.TimerSet | ev.MessageSent | ev.MessageRescheduled)
    return is_after_end and not isinstance(event, ev.Called | ev.Printed)


def is_immediate(event: ev.Event, view: ClusterView, server: ServerView) -> bool:
    """Whether the first message that can have caused the event is sure to have done so."""
    if server.node:
        return False
    if isinstance(event, ev.RoleChanged) and event.role is FOLLOWER:
        return event.term > server.current_term  # A server adopts a term before any rule runs.
    if view.replaced_rules:
        return False
    is_new_match = isinstance(event, ev.ProgressChanged) and _is_new_match(event, server)
    return is_new_match or isinstance(event, ev.Committed)


def _confirmed_index(message: Message | None) -> Index | None:
    """The matchIndex that Raft's leader takes from this message."""
    if isinstance(message, InstallSnapshotReply) and message.installed:
        return message.last_included_index
    return message.match_index if isinstance(message, AppendEntriesReply) else None


def _commit_index(message: Message | None) -> Index | None:
    """The commitIndex that Raft's follower takes from this message."""
    if not isinstance(message, AppendEntries):
        return None
    return min(message.leader_commit, message.prev_log_index + len(message.entries))


def _is_new_match(event: ev.ProgressChanged, leader: ServerView) -> bool:
    progress = leader.progress.get(event.follower)
    return progress is not None and event.match_index > progress.match_index


def _is_retreat(event: ev.ProgressChanged, leader: ServerView) -> bool:
    progress = leader.progress.get(event.follower)
    return progress is not None and event.next_index < progress.next_index
