"""Computes a view's EntryHistory, with a pure function per event type.

Each takes the history, the view before the event, and the event. It returns the history after the
event, or None if Raft's guarantees no longer hold.

An entry is safe if every later leader will have it, even if no server has committed it yet. The
`end` of a log is the term and index of its last entry; a greater end is more up to date (§5.4.1).
"""

from bisect import bisect_right
from collections.abc import Callable, Mapping
from typing import Any

from msgspec.structs import replace

from raftcore.trace.entry_history import EntryHistory
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView, confirmed_indexes
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.basic_types import ClientId, Index, Term
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.fault_types import SERVER_FAULTS, breaks_assumptions
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.quorum import majority, quorum_index

HistoryFold = Callable[[EntryHistory, ClusterView, Any], EntryHistory | None]


def _started(history: EntryHistory, view: ClusterView, event: ev.Started) -> EntryHistory | None:
    """Find the safe entries of the initial logs, once the last server has its log."""
    history = replace(history, given_term=event.current_term)
    other_servers = [server for server in view.servers.values() if server.id != event.server]
    # All servers start in the same term, so one with an earlier term has not started yet.
    if any(server.current_term < event.current_term for server in other_servers):
        return history
    new_log = view.servers[event.server].log.append(event.entries)
    logs = [new_log, *(server.log for server in other_servers)]
    most_up_to_date = max(logs, key=lambda log: log.end)
    for index in range(most_up_to_date.last_index, history.safe_index, -1):
        if _is_safe_from_the_start(logs, index, most_up_to_date.term_at(index)):
            return _safe_up_to(history, most_up_to_date, index)
    return history


def _is_safe_from_the_start(logs: list[LogView], index: Index, term: Term) -> bool:
    """Whether the logs without this entry are not a majority, and all end before it (§5.4.1).

    Their servers then need the vote of a server that has the entry, and never get it. It is not
    enough that they can't win now: a half-finished repair can make a voter's log less up to date.
    """
    logs_without = [log for log in logs if index > log.last_index or log.term_at(index) != term]
    return len(logs_without) < majority(len(logs)) and all(
        log.end < (term, index) for log in logs_without
    )


def _created(history: EntryHistory, _view: ClusterView, event: ev.Created) -> EntryHistory:
    """Forget what an earlier server of that name saved."""
    return replace(history, saved={**history.saved, event.server: (0, 0)})


def _synced(history: EntryHistory, view: ClusterView, event: ev.Synced) -> EntryHistory | None:
    """An entry is safe once a quorum has saved it while in the entry's own term.

    Each of these servers had the entry before it voted in any later term, so every later leader has
    it too (§5.4.3). The server's log is a prefix of that leader's, so its configuration is one by
    which the leader could have committed the entry (§6).
    """
    server = view.servers[event.server]
    term, last_index = server.log.end
    if term != event.current_term or last_index <= history.safe_index:
        return history
    saved = {**history.saved, server.id: (term, last_index)}
    saved_indexes = {
        name: index for name, (saved_term, index) in saved.items() if saved_term == term
    }
    index = min(quorum_index(server.configuration, saved_indexes), last_index)
    return _safe_up_to(replace(history, saved=saved), server.log, index)


def _confirmed(
    history: EntryHistory, view: ClusterView, event: ev.ProgressChanged
) -> EntryHistory | None:
    """An entry of any term is safe once all servers have confirmed it to one leader (§5.4.2).

    Copies alone would not do: a server in an earlier term can still get a former leader's entries.
    """
    if event.match_index <= history.safe_index:
        return history
    leader = view.servers[event.server]
    confirmed = confirmed_indexes(leader)
    index = min(confirmed.get(name, 0) for name in view.servers)
    return _safe_up_to(history, leader.log, index)


def _committed(
    history: EntryHistory, view: ClusterView, event: ev.Committed
) -> EntryHistory | None:
    if event.index <= history.commit_index:
        return history
    log = view.servers[event.server].log
    return _safe_up_to(replace(history, commit_index=event.index), log, event.index)


def _safe_up_to(history: EntryHistory, log: LogView, index: Index) -> EntryHistory | None:
    """The history in which this log is safe up to `index`. Each term takes one binary search."""
    end = history.safe_index
    if index <= end:
        return history
    if end < log.base_index or index > log.last_index:  # the trace lacks events
        return None
    last_term = log.term_at(index)
    ends = history.safe_ends
    term = log.term_at(end + 1)
    while term < last_term:
        # Find the last index of this term.
        end = bisect_right(range(index), term, lo=end + 1, key=log.term_at) - 1
        ends = ends.set(term, end)
        term = log.term_at(end + 1)
    return replace(history, safe_term=last_term, safe_ends=ends.set(last_term, index))


def _applied(history: EntryHistory, view: ClusterView, event: ev.Applied) -> EntryHistory | None:
    """Record what the entry did. All servers do the same, so only the first one counts."""
    if event.index <= history.last_applied:
        return history
    server = view.servers[event.server]
    if not server.log.base_index < event.index <= server.log.last_index:  # the trace lacks events
        return None
    entry = server.log[event.index]
    if event.repeated:
        skipped = history.skipped.set(event.index, None)
        history = _with_retry(history, entry.client_id, entry.sequence_num)
        return replace(history, last_applied=event.index, skipped=skipped)
    commands = history.latest_commands
    latest_command = commands.get(entry.client_id)
    # `latest_command` is the sequence number and the index of the client's latest command.
    is_new = latest_command is None or latest_command[0] < entry.sequence_num
    if is_new and _is_carried_out(view, server, entry):
        commands = commands.set(entry.client_id, (entry.sequence_num, event.index))
    return replace(history, last_applied=event.index, latest_commands=commands)


def _is_carried_out(view: ClusterView, server: ServerView, entry: Entry) -> bool:
    """Whether the entry is a client's command, and its session, if any, has not expired."""
    if not entry.client_id or type(entry.command) is OpenSession:
        return False
    if not entry.session_id:
        return True
    session = server.sessions.get(entry.session_id)
    if session is None:
        return False
    return entry.at_ms <= session.active_at_ms + view.config.session_timeout_ms


def _completed(history: EntryHistory, _view: ClusterView, event: ev.Completed) -> EntryHistory:
    """Remember where a command took effect if its client sent it more than once."""
    if event.attempts <= 1:
        return history
    return _with_retry(history, event.client, event.sequence_num)


def _with_retry(history: EntryHistory, client: ClientId, sequence_num: int) -> EntryHistory:
    """Keep where this command took effect, since a log may hold another copy of it."""
    index = history.index_of(client, sequence_num)
    if index is None:
        return history
    return replace(history, retried=history.retried.set((client, sequence_num), index))


def _acted(history: EntryHistory, _view: ClusterView, event: ev.Acted) -> EntryHistory | None:
    """Drop the history when custom rules are swapped in, since they may break Raft's guarantees."""
    is_custom = type(event.action) is SwapRules and event.action.rules
    return None if is_custom else history


def _fault_began(
    history: EntryHistory, _view: ClusterView, event: ev.ServerEvent
) -> EntryHistory | None:
    return None if breaks_assumptions(event) else history


def _guarantees_lost(_history: EntryHistory, _view: ClusterView, _event: ev.Event) -> None:
    """Drop the history: another Raft may lose entries that were safe."""
    return


HISTORY_FOLDS: Mapping[type[ev.Event], HistoryFold] = {
    ev.Started: _started,
    ev.Created: _created,
    ev.Synced: _synced,
    ev.ProgressChanged: _confirmed,
    ev.Committed: _committed,
    ev.Applied: _applied,
    ev.Completed: _completed,
    ev.Acted: _acted,
    **dict.fromkeys(SERVER_FAULTS, _fault_began),
    ev.NodeStarted: _guarantees_lost,
}
