"""Computes views from events, with one pure function for each event type: (view, event) -> view.

Such a function is called a fold. server_fold.py has the folds for a single server, and
history_fold.py has those that track which entries are safe.

A view shares everything that did not change with the previous one, so keeping many of them is
cheap.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from math import inf
from operator import itemgetter
from typing import Any

from msgspec.structs import replace

from raftcore._support.persistent_map import Map
from raftcore.trace.commit_fold import record_after_commit, record_after_repair
from raftcore.trace.commit_record import CommitRecord
from raftcore.trace.entry_history import EntryHistory
from raftcore.trace.history_fold import HISTORY_FOLDS, HistoryFold
from raftcore.trace.log_view import LogView
from raftcore.trace.server_fold import SERVER_FOLDS, snapshot_installed, without_answers
from raftcore.trace.view import ClusterView, OperationView, RouteView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import (
    ChangeMembership,
    Heal,
    Partition,
    StartNemesis,
    StartWorkload,
    StopNemesis,
    StopWorkload,
    SwapRules,
)
from raftcore.vocabulary.basic_types import (
    CANDIDATE,
    LEADER,
    Address,
    ClientId,
    Index,
    ServerId,
    Term,
)
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import STALE_TERM, Reason

ClusterFold = Callable[[ClusterView, Any], ClusterView]
VoteReply = RequestVoteReply | PreVoteReply

COMPLETED_KEPT = 8
"""The number of results in `ClusterView.completed`."""

DEFAULTS = Config()


def empty_view(
    server_ids: Iterable[ServerId],
    config: Config = DEFAULTS,
    has_fates: bool = True,
    rules: Iterable[CustomRule] = (),
) -> ClusterView:
    """The view before the first event.

    `has_fates` says whether the lab can tell which entries will survive. That needs Raft's own
    rules and a complete trace.
    """
    return ClusterView(
        at_ms=0.0,
        servers={name: ServerView(id=name) for name in server_ids},
        config=config,
        entry_history=EntryHistory() if has_fates else None,
        replaced_rules=_rule_names(rules),
    )


def _rule_names(rules: Iterable[CustomRule], other_names: Iterable[str] = ()) -> tuple[str, ...]:
    return tuple(sorted({custom.rule for custom in rules}.union(other_names)))


def apply_event(view: ClusterView, event: Event) -> ClusterView:
    """The view after the event."""
    return FOLDS[type(event)](view, event)


def _with_server(view: ClusterView, server: ServerView) -> ClusterView:
    return replace(view, servers={**view.servers, server.id: server})


def _of_server(
    fold: Callable[[ServerView, Any], ServerView],
) -> ClusterFold:
    """Make a fold of the cluster from a fold of the event's server."""

    def fold_cluster(view: ClusterView, event: ev.ServerEvent) -> ClusterView:
        servers = {**view.servers, event.server: fold(view.servers[event.server], event)}
        return replace(view, at_ms=event.at_ms, servers=servers)

    return fold_cluster


_take_snapshot = _of_server(SERVER_FOLDS[ev.SnapshotTaken])


def _snapshot_taken(view: ClusterView, event: ev.SnapshotTaken) -> ClusterView:
    largest_bytes = max(view.largest_snapshot_bytes, event.size_bytes)
    return replace(_take_snapshot(view, event), largest_snapshot_bytes=largest_bytes)


_commit = _of_server(SERVER_FOLDS[ev.Committed])


def _committed(view: ClusterView, event: ev.Committed) -> ClusterView:
    """Also update `commit_record`, and add a new highest commit index to `recent_commits`."""
    view = _commit(view, event)
    server = view.servers[event.server]
    if server.role is LEADER and not view.has_nodes:
        view = _with_commit_record(view, record_after_commit(view, server))
    commits = view.recent_commits
    if commits and event.index <= commits[-1][0]:
        return view
    # Each commit is (index, at_ms). Of those older than an election timeout, keep only the last.
    timeout_ago_ms = event.at_ms - view.config.election_timeout_ms[1]
    old_count = bisect_left(commits, timeout_ago_ms, key=itemgetter(1))
    recent_commits = commits[max(0, old_count - 1) :]
    return replace(view, recent_commits=(*recent_commits, (event.index, event.at_ms)))


def _with_commit_record(view: ClusterView, record: CommitRecord) -> ClusterView:
    """After a loss, the times of earlier commits no longer say how far a server lags."""
    recent_commits = view.recent_commits if record.lost is view.commit_record.lost else ()
    return replace(view, commit_record=record, recent_commits=recent_commits)


def _entries_removed(view: ClusterView, event: ev.ServerEvent) -> ClusterView:
    """Fold an event that may have removed the last copy of a committed entry."""
    return _after_removal(_of_server(SERVER_FOLDS[type(event)])(view, event))


def _snapshot_installed(view: ClusterView, event: ev.SnapshotInstalled) -> ClusterView:
    """The event lacks the snapshot's entries, so take them from the leader that sent it."""
    install = _of_server(partial(snapshot_installed, source=_snapshot_source(view, event)))
    return _after_removal(install(view, event))


def _snapshot_source(view: ClusterView, event: ev.SnapshotInstalled) -> LogView | None:
    """The log from which this snapshot was made, or None if its sender may have another by now."""
    receiver = view.servers[event.server]
    sender = view.servers.get(receiver.leader or "")
    if sender is None:
        return None
    still_leads = sender.role is LEADER and sender.current_term == receiver.current_term
    has_guarantees = view.entry_history is not None
    if not (still_leads or has_guarantees):
        return None
    log = sender.log.uncompacted()
    index = event.last_included_index
    has_index = log.base_index <= index <= log.last_index
    return log if has_index and log.term_at(index) == event.last_included_term else None


def _after_removal(view: ClusterView) -> ClusterView:
    logs = (server.log for server in view.servers.values())
    view = _with_commit_record(view, view.commit_record.after_removal(logs))
    return _with_repairs(view)


_append_entries = _of_server(SERVER_FOLDS[ev.EntriesAppended])


def _entries_appended(view: ClusterView, event: ev.EntriesAppended) -> ClusterView:
    return _with_repairs(_append_entries(view, event))


def _with_repairs(view: ClusterView) -> ClusterView:
    if not view.commit_record.lost:
        return view
    return _with_commit_record(view, record_after_repair(view))


_apply = _of_server(SERVER_FOLDS[ev.Applied])


def _applied(view: ClusterView, event: ev.Applied) -> ClusterView:
    """Only the first server to apply an index decides its effect, as in the checks."""
    view = _apply(view, event)
    if event.index <= view.highest_applied:
        return view
    if event.changed_key is not None:
        view = _with_effect(view, event)
    return replace(view, highest_applied=event.index)


_call = _of_server(SERVER_FOLDS[ev.Called])


def _command_called(view: ClusterView, event: ev.Called) -> ClusterView:
    view = _call(view, event)
    is_first_write = event.changes and event.index > view.highest_applied
    return _with_effect(view, event) if is_first_write else view


def _with_effect(view: ClusterView, event: ev.Applied | ev.Called) -> ClusterView:
    """Note that the entry's command has written to the store, if its client still waits."""
    log = view.servers[event.server].log
    if not log.base_index < event.index <= log.last_index:  # a faulty node has deleted it
        return view
    entry = log[event.index]
    operation = view.pending.get(entry.client_id)
    if operation is None or operation.sequence_num != entry.sequence_num:
        return view
    operation = replace(operation, took_effect=True)
    return replace(view, pending=view.pending.set(entry.client_id, operation))


def _created(view: ClusterView, event: ev.Created) -> ClusterView:
    return replace(
        view, at_ms=event.at_ms, servers={**view.servers, event.server: ServerView(id=event.server)}
    )


_change_role = _of_server(SERVER_FOLDS[ev.RoleChanged])


def _role_changed(view: ClusterView, event: ev.RoleChanged) -> ClusterView:
    was_leading = view.servers[event.server].role is LEADER and event.server == view.last_elected
    transfer = view.servers[event.server].transfer
    view = _change_role(view, event)
    if event.role is LEADER and event.term >= view.last_elected_term:
        return replace(
            view,
            last_elected=event.server,
            last_elected_term=event.term,
            deposed_by=(),
            successor=None,
        )
    if was_leading and event.term > view.last_elected_term:
        candidates = tuple(
            name
            for name, server in view.servers.items()
            if (server.role, server.current_term) == (CANDIDATE, event.term)
            and (name, event.server) not in view.cut_ms
        )
        return replace(view, deposed_by=candidates, successor=transfer.target if transfer else None)
    return view


def _vote_denied(view: ClusterView, event: ev.VoteDenied) -> ClusterView:
    """Record the refusal at the candidate, if it is still asking for that vote.

    A refused pre-vote is recorded when the reply is sent, since only that names its round.
    """
    view = replace(view, at_ms=event.at_ms)
    candidate = view.servers.get(event.candidate)  # a custom rule may have invented it
    if candidate is None or event.pre_vote or not _asks_for_votes(candidate, event.term):
        return view
    denied = candidate.denied.set(event.server, event.reason)
    return _with_server(view, replace(candidate, denied=denied))


def _asks_for_votes(server: ServerView, term: Term) -> bool:
    return server.role is CANDIDATE and server.current_term == term and not server.pre_votes


def is_for_present_request(candidate: ServerView, voter: Address, reply: VoteReply) -> bool:
    """Whether the candidate is still asking for the vote or pre-vote that this reply is about."""
    if isinstance(reply, PreVoteReply):
        is_same_round = reply.asked_ms == candidate.asked_ms
        return is_same_round and reply.next_term == candidate.current_term + 1
    if reply.vote_granted:
        return _asks_for_votes(candidate, reply.term)
    # A refusal has the voter's term, and not that of the election.
    if candidate.pre_votes:
        return False
    if voter not in candidate.denied:  # A custom rule that gives no reason leaves only the term.
        return not reply.reason and not candidate.node and _asks_for_votes(candidate, reply.term)
    return reply.reason in (None, candidate.denied[voter])


def _with_pre_vote_round(view: ClusterView, name: Address, request: PreVote) -> ClusterView:
    candidate = view.servers[name]
    if not candidate.pre_votes or candidate.asked_ms == request.asked_ms:
        return view
    return _with_server(view, without_answers(candidate, request.asked_ms))


def _with_sent_answer(view: ClusterView, event: ev.MessageSent, reply: VoteReply) -> ClusterView:
    """Record at the candidate that a voter has sent its vote, or its answer to a PreVote."""
    candidate = view.servers.get(event.target)
    if candidate is None or not is_for_present_request(candidate, event.source, reply):
        return view
    if reply.vote_granted:
        return _with_server(view, replace(candidate, cast=_including(candidate.cast, event.source)))
    denied = candidate.denied.set(event.source, reply.reason or Reason.UNKNOWN)
    return _with_server(view, replace(candidate, denied=denied))


def _message_sent(view: ClusterView, event: ev.MessageSent) -> ClusterView:
    view = replace(view, at_ms=event.at_ms, messages=view.messages.set(event.id, event))
    message = event.message
    if type(message) is AppendEntries or type(message) is AppendEntriesReply:
        return view  # most messages, so they skip the other tests
    if type(message) is TimeoutNow:
        return _with_void_lease(view, event.source, message.term)
    if type(message) is ClientReply:
        return _with_client_reply(view, event)
    if event.copy_of:
        return view
    if type(message) is ClientRequest:
        return _with_client_request(view, event, message)
    if type(message) is PreVote:
        return _with_pre_vote_round(view, event.source, message)
    if type(message) is RequestVoteReply or type(message) is PreVoteReply:
        return _with_sent_answer(view, event, message)
    return view


def _with_client_request(
    view: ClusterView, event: ev.MessageSent, request: ClientRequest
) -> ClusterView:
    operation = view.pending.get(request.client_id)
    if operation is None:
        return view
    operation = replace(
        operation,
        request=event,
        request_event=None,
        awaited=event.target,
        retry_at_ms=event.at_ms + view.config.client_retry_ms,
    )
    return replace(view, pending=view.pending.set(request.client_id, operation))


def _with_client_reply(view: ClusterView, event: ev.MessageSent) -> ClusterView:
    """Note the reply's id, so that `_route` need not search the messages of all clients."""
    operation = view.pending.get(event.target)
    if operation is None:
        return view
    earlier_ids = [number for number in operation.reply_ids if number in view.messages]
    operation = replace(operation, reply_ids=(*earlier_ids, event.id))
    return replace(view, pending=view.pending.set(event.target, operation))


def _with_void_lease(view: ClusterView, name: Address, term: Term) -> ClusterView:
    leader = view.servers.get(name)
    if leader is None or leader.role is not LEADER or leader.current_term != term:
        return view
    return _with_server(view, replace(leader, is_lease_void=True))


def _message_rescheduled(view: ClusterView, event: ev.MessageRescheduled) -> ClusterView:
    if event.deliver_at_ms == inf:  # the message is put on hold
        return replace(view, at_ms=event.at_ms, held_ms=view.held_ms.set(event.id, event.at_ms))
    message = replace(view.messages[event.id], deliver_at_ms=event.deliver_at_ms)
    return replace(
        _without_hold(view, event.id),
        at_ms=event.at_ms,
        messages=view.messages.set(event.id, message),
    )


def _without_hold(view: ClusterView, message_id: int) -> ClusterView:
    if message_id not in view.held_ms:
        return view
    return replace(view, held_ms=view.held_ms.delete(message_id))


def _message_gone(view: ClusterView, event: ev.MessageDelivered | ev.MessageDropped) -> ClusterView:
    view = _without_hold(view, event.id)
    messages = view.messages.delete(event.id)
    if type(event.message) is ClientRequest or type(event.message) is ClientReply:
        return replace(
            view,
            at_ms=event.at_ms,
            messages=messages,
            pending=_pending_after(view, event, event.message),
        )
    if type(event) is ev.MessageDropped and _is_present_request(view, event):
        candidate = view.servers[event.source]
        unreached = _including(candidate.unreached, event.target)
        view = _with_server(view, replace(candidate, unreached=unreached))
    return replace(view, at_ms=event.at_ms, messages=messages)


def _is_present_request(view: ClusterView, drop: ev.MessageDropped) -> bool:
    """Whether the message asked for a vote or a pre-vote that its sender still needs."""
    match drop.message:
        case RequestVote(term=term):
            return _asks_for_votes(view.servers[drop.source], term)
        case PreVote(asked_ms=asked_ms):
            return asked_ms == view.servers[drop.source].asked_ms
    return False


def _pending_after(
    view: ClusterView,
    event: ev.MessageDelivered | ev.MessageDropped,
    message: ClientRequest | ClientReply,
) -> Map[ClientId, OperationView]:
    """Record the message as the latest one for its client's pending command."""
    operation = view.pending.get(message.client_id)
    opens_session = message.sequence_num < 0
    if operation is None or not (opens_session or operation.needs(message.sequence_num)):
        return view.pending
    mode = operation.mode
    if type(message) is ClientRequest and type(message.command) is Get:
        mode = message.command.mode
    unanswered = operation.unanswered
    if type(message) is ClientReply:
        unanswered = tuple(server for server in unanswered if server != event.source)
    elif event.target not in unanswered:
        unanswered = (*unanswered, event.target)
    latest = event if operation.needs(message.sequence_num) else operation.latest
    awaited = operation.awaited
    if latest is event and type(event) is ev.MessageDelivered and event.source == awaited:
        awaited = None
    operation = replace(operation, latest=latest, mode=mode, unanswered=unanswered, awaited=awaited)
    if message.sequence_num == operation.request_num:
        operation = _with_request_event(view, operation, event)
    return view.pending.set(message.client_id, operation)


def _with_request_event(
    view: ClusterView, operation: OperationView, event: ev.MessageDelivered | ev.MessageDropped
) -> OperationView:
    """Follow the latest request and the client's timer. Earlier attempts have the same number."""
    request = operation.request
    assert request
    reply = event.message
    has_arrived = type(event) is ev.MessageDelivered
    if type(reply) is not ClientReply:
        is_latest = event.id == request.id or (has_arrived and event.target == request.target)
        return replace(operation, request_event=event) if is_latest else operation
    if has_arrived and (reply.is_answer or reply.is_unknown):
        return replace(operation, request_event=event, retry_at_ms=None)
    if event.source != request.target:
        return operation
    if not has_arrived:
        return replace(operation, request_event=event)
    # If a client does not follow a redirect at once, the trace does not show how long it waits.
    is_wait_known = reply.leader_id is None and operation.retry_at_ms is not None
    retry_at_ms = event.at_ms + view.config.heartbeat_ms if is_wait_known else None
    return replace(operation, request_event=event, retry_at_ms=retry_at_ms)


def _message_delivered(view: ClusterView, event: ev.MessageDelivered) -> ClusterView:
    """Remove the message from the network, and record at its receiver what it has brought."""
    view = _message_gone(view, event)
    message = event.message
    if type(message) is AppendEntries and message.entries:
        return _with_offer(view, event.target, message)
    if type(message) is InstallSnapshot and (message.data or message.done):
        return _with_offer(view, event.target, message)
    if type(message) is AppendEntriesReply:
        return _with_follower_reply(
            view, event, message, message.match_index if message.success else 0
        )
    if type(message) is InstallSnapshotReply:
        index = message.last_included_index if message.installed else 0
        return _with_follower_reply(view, event, message, index)
    if type(message) is RequestVoteReply or type(message) is PreVoteReply:
        return _with_vote_reply(view, event, message)
    return view


def _with_follower_reply(
    view: ClusterView,
    event: ev.MessageDelivered,
    reply: AppendEntriesReply | InstallSnapshotReply,
    confirmed_index: Index,
) -> ClusterView:
    """Record what the follower confirms and, while reads wait, its round (thesis 6.4)."""
    leader = view.servers.get(event.target)
    if leader is None or leader.role is not LEADER or reply.term != leader.current_term:
        return view
    if confirmed_index > leader.confirmed.get(event.source, 0):
        leader = replace(leader, confirmed=leader.confirmed.set(event.source, confirmed_index))
        view = _with_server(view, leader)
    if not leader.reads or reply.reason is STALE_TERM:
        return view
    latest_round = max(reply.round, leader.answered.get(reply.follower_id, 0))
    answered = leader.answered.set(reply.follower_id, latest_round)
    return _with_server(view, replace(leader, answered=answered))


def _with_vote_reply(
    view: ClusterView, event: ev.MessageDelivered, reply: VoteReply
) -> ClusterView:
    """Record the reply at the candidate. A later refusal does not take back a vote."""
    candidate = view.servers.get(event.target)
    if candidate is None:
        return view
    is_vote = type(reply) is RequestVoteReply and reply.vote_granted
    if is_vote and candidate.role is CANDIDATE and reply.term == candidate.current_term:
        candidate = replace(candidate, arrived=_including(candidate.arrived, event.source))
    if is_for_present_request(candidate, event.source, reply):
        is_granted = reply.vote_granted or candidate.replies.get(event.source, False)
        candidate = replace(candidate, replies=candidate.replies.set(event.source, is_granted))
    return _with_server(view, candidate)


def _including(names: tuple[ServerId, ...], name: ServerId) -> tuple[ServerId, ...]:
    return names if name in names else (*names, name)


_change_progress = _of_server(SERVER_FOLDS[ev.ProgressChanged])


def _progress_changed(view: ClusterView, event: ev.ProgressChanged) -> ClusterView:
    """A follower takes its confirmations back if it reports that it has lost those entries.

    Raft's own leader resets a matchIndex only then. Under any other rule, that proves nothing.
    """
    leader = view.servers[event.server]
    progress = None if event.match_index else leader.progress.get(event.follower)
    is_reset = progress is not None and progress.match_index > 0
    if is_reset and not leader.node and view.uses("handle_append_entries_reply"):
        confirmed = leader.confirmed.set(event.follower, 0)
        view = _with_server(view, replace(leader, confirmed=confirmed))
    return _change_progress(view, event)


def _with_offer(
    view: ClusterView, target: Address, message: AppendEntries | InstallSnapshot
) -> ClusterView:
    """Store the message in the receiver's `offered`, if it goes further than the one there.

    That field is needed only to tell who can win an election.
    """
    server = view.servers.get(target)
    if server is None or view.entry_history is None:
        return view
    if server.offered and _coverage(message) <= _coverage(server.offered):
        return view
    return _with_server(view, replace(server, offered=message))


def _coverage(message: AppendEntries | InstallSnapshot) -> tuple[Term, Index]:
    """The sender's term, and the last index that the message covers."""
    if isinstance(message, InstallSnapshot):
        return message.term, message.last_included_index
    return message.term, message.prev_log_index + len(message.entries)


def _link_changed(view: ClusterView, event: ev.LinkChanged) -> ClusterView:
    ends = event.source, event.target
    cut_ms = view.cut_ms.delete(ends) if ends in view.cut_ms else view.cut_ms
    if not event.link.carries:
        since_ms = view.cut_ms.get(ends, event.at_ms)  # a link that was already cut keeps its time
        cut_ms = cut_ms.set(ends, since_ms)
    return replace(view, at_ms=event.at_ms, links=view.links.set(ends, event.link), cut_ms=cut_ms)


def _config_changed(view: ClusterView, event: ev.ConfigChanged) -> ClusterView:
    """Apply a new Config to the healthy links and to a transfer's deadline."""
    # A link that is not in `links` follows the current Config, so remove the healthy ones.
    links: Map[tuple[Address, Address], Link] = Map(
        {ends: link for ends, link in view.links.items() if link != view.config.healthy_link}
    )
    servers = view.servers
    if event.config.election_timeout_ms != view.config.election_timeout_ms:
        servers = {
            name: _with_new_transfer_deadline(server, event) for name, server in servers.items()
        }
    return replace(view, at_ms=event.at_ms, servers=servers, config=event.config, links=links)


def _with_new_transfer_deadline(server: ServerView, event: ev.ConfigChanged) -> ServerView:
    if server.transfer is None:
        return server
    deadline_ms = event.at_ms + event.config.election_timeout_ms[1] / server.clock_rate
    return replace(server, transfer=replace(server.transfer, deadline_ms=deadline_ms))


def _acted(view: ClusterView, event: ev.Acted) -> ClusterView:
    view = replace(view, at_ms=event.at_ms)
    match event.action:
        case ChangeMembership():
            return _with_membership_request(view)
        case Partition():
            return replace(view, partition=event.action)
        case Heal():
            return replace(view, partition=None)
        case StartWorkload():
            return replace(view, workload=event.action)
        case StopWorkload():
            return replace(view, workload=None)
        case StartNemesis():
            return replace(view, nemesis=event.action)
        case StopNemesis():
            return replace(view, nemesis=None)
        case SwapRules(rules=rules, server=server):
            # After a swap on one server, the other servers may still have their custom rules.
            other_servers_rules = view.replaced_rules if server else ()
            return replace(view, replaced_rules=_rule_names(rules, other_servers_rules))
    return view


def _with_membership_request(view: ClusterView) -> ClusterView:
    """Mark the unpaused leader of the highest term as changing the membership."""
    leaders = [server for server in view.leaders if not server.paused]
    if not leaders:
        return view
    leader = max(leaders, key=lambda server: server.current_term)
    return _with_server(view, replace(leader, changes_membership=True))


def _not_shown(view: ClusterView, event: ev.ProgramFailed | ev.ClientPrinted) -> ClusterView:
    """Ignore the event: views do not show the state of programs."""
    return replace(view, at_ms=event.at_ms)


def _queued(view: ClusterView, event: ev.Queued) -> ClusterView:
    pending = view.pending
    if operation := pending.get(event.client):
        pending = pending.set(event.client, replace(operation, last_queued=event))
    return replace(view, at_ms=event.at_ms, pending=pending)


def _invoked(view: ClusterView, event: ev.Invoked) -> ClusterView:
    if event.client not in view.first_command_ms:
        view = replace(view, first_command_ms=view.first_command_ms.set(event.client, event.at_ms))
    give_up_at_ms = event.at_ms + view.config.client_limit_ms
    operation = OperationView(
        event.client, event.sequence_num, event.command, event.at_ms, give_up_at_ms=give_up_at_ms
    )
    return replace(view, at_ms=event.at_ms, pending=view.pending.set(event.client, operation))


def _completed(view: ClusterView, event: ev.Completed) -> ClusterView:
    pending = view.pending.delete(event.client) if event.client in view.pending else view.pending
    completed = _latest_results(view, event)
    other_clients = {completion.client for completion in completed} - {event.client}
    routes = {client: route for client, route in view.routes.items() if client in other_clients}
    route = _route(view, event)
    if route:
        routes[event.client] = route
    return replace(view, at_ms=event.at_ms, pending=pending, completed=completed, routes=routes)


def _route(view: ClusterView, event: ev.Completed) -> RouteView | None:
    """The servers that the completed command went through; None if it got no answer."""
    operation = view.pending.get(event.client)
    is_outcome_unknown = event.ok is None
    if is_outcome_unknown or operation is None:
        return None
    last_event = operation.latest
    if type(last_event) is not ev.MessageDelivered or type(last_event.message) is not ClientReply:
        return None
    replying_servers = {
        view.messages[number].source for number in operation.reply_ids if number in view.messages
    }
    silent_servers = [name for name in operation.unanswered if name not in replying_servers]
    return RouteView(last_event.source, tuple(silent_servers))


def _latest_results(view: ClusterView, event: ev.Completed) -> tuple[ev.Completed, ...]:
    """Add a result to the latest ones, and drop the oldest if there are too many.

    If the oldest is the only result that does not come from the workload, the second oldest is
    dropped instead, so that users can still see the result of their own command.
    """
    results = (*view.completed, event)
    if len(results) <= COMPLETED_KEPT:
        return results
    oldest = results[0]
    newer_results = results[1:]
    is_from_user = not view.is_in_workload(oldest.client)
    if is_from_user and all(view.is_in_workload(completion.client) for completion in newer_results):
        return (oldest, *newer_results[1:])
    return newer_results


def _with_history(fold: ClusterFold, fold_history: HistoryFold) -> ClusterFold:
    """Extend a fold so that it also updates `entry_history`, if the view has one."""

    def fold_both(view: ClusterView, event: Event) -> ClusterView:
        old_history = view.entry_history
        new_history = None if old_history is None else fold_history(old_history, view, event)
        if new_history is not old_history:
            view = replace(view, entry_history=new_history)
        return fold(view, event)

    return fold_both


_STATE_FOLDS: Mapping[type[Event], ClusterFold] = {
    **{kind: _of_server(fold) for kind, fold in SERVER_FOLDS.items()},
    ev.SnapshotTaken: _snapshot_taken,
    ev.Committed: _committed,
    ev.Applied: _applied,
    ev.Called: _command_called,
    ev.EntriesAppended: _entries_appended,
    ev.SnapshotInstalled: _snapshot_installed,
    ev.LogTruncated: _entries_removed,
    ev.Restarted: _entries_removed,
    ev.Wiped: _entries_removed,
    ev.RoleChanged: _role_changed,
    ev.VoteDenied: _vote_denied,
    ev.ProgressChanged: _progress_changed,
    ev.Created: _created,
    ev.MessageSent: _message_sent,
    ev.MessageRescheduled: _message_rescheduled,
    ev.MessageDelivered: _message_delivered,
    ev.MessageDropped: _message_gone,
    ev.LinkChanged: _link_changed,
    ev.ConfigChanged: _config_changed,
    ev.Acted: _acted,
    ev.Queued: _queued,
    ev.ProgramFailed: _not_shown,
    ev.ClientPrinted: _not_shown,
    ev.Invoked: _invoked,
    ev.Completed: _completed,
}

FOLDS: Mapping[type[Event], ClusterFold] = {
    **_STATE_FOLDS,
    **{kind: _with_history(_STATE_FOLDS[kind], fold) for kind, fold in HISTORY_FOLDS.items()},
}
