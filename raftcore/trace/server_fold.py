"""Computes one server's view, with a pure function per event type: (server, event) -> server.

A node is another Raft implementation that a server runs in place of the built-in one. A server's
`encoded_store` is its key-value store, with each value as text (vocabulary/values.py).
"""

from collections.abc import Callable, Mapping
from math import inf
from typing import Any

import msgspec
from msgspec.structs import replace

from raftcore._support.persistent_map import Map
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ProgressView, ServerView, SessionView, SnapshotView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.persistent_state import Snapshot, SnapshotData

_SNAPSHOT_DECODER = msgspec.msgpack.Decoder(SnapshotData)
MAX_CHANGED_KEYS = 16
"""The maximum length of `ServerView.changed_keys`."""


def _started(server: ServerView, event: ev.Started) -> ServerView:
    return replace(server, current_term=event.current_term, log=server.log.append(event.entries))


def without_answers(server: ServerView, asked_ms: float | None = None) -> ServerView:
    """The server without the answers to its earlier requests for votes or pre-votes."""
    return replace(
        server,
        asked_ms=asked_ms,
        cast=(),
        denied=Map(),
        replies=Map(),
        unreached=(),
        has_withdrawn=False,
    )


def _role_changed(server: ServerView, event: ev.RoleChanged) -> ServerView:
    voted_for = server.voted_for if event.term == server.current_term else None
    in_new_role = replace(
        without_answers(server),
        role=event.role,
        current_term=event.term,
        voted_for=voted_for,
        leader=None,
        votes=(),
        pre_votes=(),
        arrived=(),
    )
    if server.role is not Role.LEADER:
        return in_new_role
    return replace(
        in_new_role,
        progress=Map(),
        confirmed=Map(),
        quorum_heard_ms=None,
        lease_until_ms=None,
        is_lease_void=False,
        reads=Map(),
        answered=Map(),
        transfer=None,
        changes_membership=False,
    )


def _leader_recognized(server: ServerView, event: ev.LeaderRecognized) -> ServerView:
    return replace(without_answers(server), leader=event.leader, pre_votes=())


def _vote_granted(server: ServerView, event: ev.VoteGranted) -> ServerView:
    return replace(server, voted_for=event.candidate)


def _vote_cleared(server: ServerView, event: ev.VoteCleared) -> ServerView:
    return replace(server, voted_for=None)


def _vote_counted(server: ServerView, event: ev.VoteCounted) -> ServerView:
    if event.pre_vote:
        return replace(server, pre_votes=(*server.pre_votes, event.voter))
    return replace(server, votes=(*server.votes, event.voter))


def _pre_vote_changed(
    server: ServerView, event: ev.PreVoteStarted | ev.PreVoteWithdrawn
) -> ServerView:
    has_withdrawn = isinstance(event, ev.PreVoteWithdrawn)
    return replace(without_answers(server), leader=None, pre_votes=(), has_withdrawn=has_withdrawn)


def _entries_appended(server: ServerView, event: ev.EntriesAppended) -> ServerView:
    # A server keeps spare entries that its snapshot covers, and a leader that lacks committed
    # entries may overwrite those. The view shows the snapshot in their place.
    covered_count = max(server.log.base_index + 1 - event.first_index, 0)
    return replace(server, log=server.log.append(event.entries[covered_count:]), refusal=None)


def _log_truncated(server: ServerView, event: ev.LogTruncated) -> ServerView:
    return replace(
        server,
        log=server.log.truncate(event.last_index),
        synced_index=min(server.synced_index, event.last_index),
    )


def _progress_changed(server: ServerView, event: ev.ProgressChanged) -> ServerView:
    # A leader still sends to a removed server for a while, but the view no longer shows that.
    if event.follower not in server.configuration.members:
        return server
    progress = ProgressView(event.next_index, event.match_index, event.state)
    return replace(server, progress=server.progress.set(event.follower, progress))


def _committed(server: ServerView, event: ev.Committed) -> ServerView:
    return replace(server, commit_index=event.index)


def _timer_set(server: ServerView, event: ev.TimerSet) -> ServerView:
    is_set = event.deadline_ms < inf
    return replace(server, timer_ms=(event.at_ms, event.deadline_ms) if is_set else None)


def _synced(server: ServerView, event: ev.Synced) -> ServerView:
    """Mark the latest snapshot as synced. Of the older ones, keep only the last synced one."""
    snapshots = server.snapshots
    if snapshots and not snapshots[-1].synced:
        last_synced = [snapshot for snapshot in snapshots if snapshot.synced][-1:]
        snapshots = (*last_synced, replace(snapshots[-1], synced=True))
        if not (server.disk and server.disk.loses_writes):  # A snapshot begins a new file.
            server = replace(server, unstored_index=None)
    if server.disk and server.disk.loses_writes and event.last_index > server.synced_index:
        first_index = server.synced_index + 1
        unstored_index = min(first_index, server.unstored_index or first_index)
        server = replace(server, unstored_index=unstored_index)
    return replace(server, synced_index=event.last_index, snapshots=snapshots)


def _applied(server: ServerView, event: ev.Applied) -> ServerView:
    encoded_store = server.encoded_store
    if event.changed_key is not None and event.new_value is not None:
        encoded_store = encoded_store.set(event.changed_key, event.new_value)
    elif event.changed_key is not None and event.changed_key in encoded_store:
        encoded_store = encoded_store.delete(event.changed_key)
    return replace(
        server,
        last_applied=event.index,
        encoded_store=encoded_store,
        changed_keys=_moved_to_front(event.changed_key, server.changed_keys),
        sessions=_sessions_after(server, event),
    )


def _called(server: ServerView, event: ev.Called) -> ServerView:
    """Apply the changes that a user's custom command made to the store."""
    encoded_store = server.encoded_store
    changed_keys = server.changed_keys
    for key, value in event.changes:
        changed_keys = _moved_to_front(key, changed_keys)
        if value is not None:
            encoded_store = encoded_store.set(key, value)
        elif key in encoded_store:
            encoded_store = encoded_store.delete(key)
    # Without last_applied, the store would look diverged until the Applied event that follows.
    return replace(
        server, last_applied=event.index, encoded_store=encoded_store, changed_keys=changed_keys
    )


def _moved_to_front(key: str | None, keys: tuple[str, ...]) -> tuple[str, ...]:
    """The keys with this one first, at most MAX_CHANGED_KEYS of them."""
    if key is None:
        return keys
    # Drop the key from its old position. A new key displaces the last one if the tuple is full.
    drop_position = keys.index(key) if key in keys else MAX_CHANGED_KEYS - 1
    return (key, *keys[:drop_position], *keys[drop_position + 1 :])


def _sessions_after(server: ServerView, event: ev.Applied) -> Map[int, SessionView]:
    """The sessions after an entry was applied. An expired session is not brought back."""
    # A faulty node may delete a committed entry during the sync that precedes applying it.
    if event.index > server.log.last_index:
        return server.sessions
    entry = server.log[event.index]
    sessions = server.sessions
    if type(entry.command) is OpenSession:
        return sessions.set(event.index, SessionView(entry.client_id, 0, entry.at_ms))
    if not entry.session_id or entry.session_id not in sessions:
        return sessions
    sequence_num = max(sessions[entry.session_id].sequence_num, entry.sequence_num)
    return sessions.set(entry.session_id, SessionView(entry.client_id, sequence_num, entry.at_ms))


def _session_expired(server: ServerView, event: ev.SessionExpired) -> ServerView:
    # The session is unknown if a live server was killed before it reported its snapshot.
    if event.session_id not in server.sessions:
        return server
    return replace(server, sessions=server.sessions.delete(event.session_id))


def _snapshot_taken(server: ServerView, event: ev.SnapshotTaken) -> ServerView:
    index = event.last_included_index
    term = event.last_included_term
    snapshot = SnapshotView(
        index,
        term,
        event.size_bytes,
        server.encoded_store,
        server.sessions,
        source=server.log,
    )
    # The snapshot starts a new file on the disk, so any damage is removed with the old file.
    return replace(
        server,
        log=server.log.compact(index, term),
        snapshots=(*server.snapshots, snapshot),
        damage="",
    )


def _snapshot_view(snapshot: ev.SnapshotInstalled | Snapshot) -> SnapshotView:
    data = _SNAPSHOT_DECODER.decode(snapshot.data)
    sessions = Map(
        {
            session_id: SessionView(session.client_id, session.sequence_num, session.active_at_ms)
            for session_id, session in data.sessions.items()
        }
    )
    return SnapshotView(
        snapshot.last_included_index,
        snapshot.last_included_term,
        len(snapshot.data),
        Map(data.kv_store),
        sessions,
    )


def snapshot_installed(
    server: ServerView, event: ev.SnapshotInstalled, source: LogView | None = None
) -> ServerView:
    """The server with a leader's snapshot, which was made from `source` if that is known."""
    index = event.last_included_index
    snapshot = _snapshot_view(event)
    if source is not None:
        snapshot = replace(snapshot, source=source)
    kept_entries = server.log.window(index + 1, server.log.last_index) if event.kept else ()
    return replace(
        server,
        log=snapshot.log.append(kept_entries),
        snapshots=(*server.snapshots, snapshot),
        encoded_store=snapshot.encoded_store,
        changed_keys=(),
        sessions=snapshot.sessions,
        commit_index=index,
        last_applied=index,
        synced_index=server.synced_index if event.kept else 0,
        refusal=None,
        damage="",
    )


def _configuration_changed(server: ServerView, event: ev.ConfigurationChanged) -> ServerView:
    progress = server.progress
    for follower in progress:
        if follower not in event.configuration.members:
            progress = progress.delete(follower)
    return replace(
        server,
        configuration=event.configuration,
        configuration_index=event.index,
        progress=progress,
    )


def _quorum_heard(server: ServerView, event: ev.QuorumHeard) -> ServerView:
    return replace(server, quorum_heard_ms=event.sent_ms, lease_until_ms=event.lease_until_ms)


def _membership_change_ended(server: ServerView, _event: ev.MembershipChangeEnded) -> ServerView:
    return replace(server, changes_membership=False)


def _transfer_started(server: ServerView, event: ev.TransferStarted) -> ServerView:
    return replace(server, transfer=event)


def _transfer_ended(server: ServerView, event: ev.TransferEnded) -> ServerView:
    is_other_transfer = server.transfer is not None and server.transfer.target != event.target
    return server if is_other_transfer else replace(server, transfer=None)


def _read_started(server: ServerView, event: ev.ReadStarted) -> ServerView:
    return replace(server, reads=server.reads.set((event.client, event.sequence_num), event))


def _read_served(server: ServerView, event: ev.ReadServed) -> ServerView:
    read_id = event.client, event.sequence_num
    if read_id not in server.reads:
        return server
    reads = server.reads.delete(read_id)
    return replace(server, reads=reads, answered=server.answered if reads else Map())


def _node_started(server: ServerView, event: ev.NodeStarted) -> ServerView:
    return replace(server, node=event.node, known=event.known)


def _log_saved(server: ServerView, event: ev.LogSaved) -> ServerView:
    """Update the log that the lab reads from the disk of a node that does not report its log."""
    log = server.saved_log
    base = event.base_index
    has_all_entries = event.first_index == base + 1
    if log is None or has_all_entries:
        log = LogView(base, base_index=base, base_term=event.base_term)
    return replace(server, saved_log=log.truncate(event.first_index - 1).append(event.entries))


def _recognition_ended(server: ServerView, event: ev.RecognitionEnded) -> ServerView:
    return replace(server, saved_log=None) if event.hides_log else server


def _crashed(server: ServerView, event: ev.Crashed) -> ServerView:
    """Keep what survives a crash. All other fields get their initial values."""
    return ServerView(
        id=server.id,
        alive=False,
        killed=not event.power_loss,
        wiped=server.wiped,
        role=None,
        current_term=server.current_term,
        voted_for=server.voted_for,
        log=server.log,
        saved_log=server.saved_log,
        synced_index=server.synced_index,
        unstored_index=server.unstored_index,
        snapshots=server.snapshots,
        configuration=server.configuration,
        configuration_index=server.configuration_index,
        clock_rate=server.clock_rate,
        disk=server.disk,
        damage=server.damage,
        node=server.node,
        known=server.known,
        lost_commit_index=server.known_committed,
    )


def _halted(server: ServerView, event: ev.Halted) -> ServerView:
    return replace(_crashed(server, ev.Crashed(event.at_ms, event.server)), halted=event.reason)


def _restarted(server: ServerView, event: ev.Restarted) -> ServerView:
    """The server with what it has read from its disk, and with fresh volatile state."""
    base_index = event.snapshot_index
    # earlier snapshots stay too, since the restored one may not be synced yet
    snapshots = tuple(
        candidate for candidate in server.snapshots if candidate.last_included_index <= base_index
    )
    is_snapshot_known = snapshots and snapshots[-1].last_included_index == base_index
    if event.snapshot and not is_snapshot_known:
        snapshots = (*snapshots, _snapshot_view(event.snapshot))
    snapshot = next(
        (candidate for candidate in snapshots if candidate.last_included_index == base_index), None
    )
    if event.kept_index > base_index:
        log = server.log.truncate(event.kept_index).append(event.entries)
    else:
        log = snapshot.log if snapshot else LogView(base_index, base_index=base_index)
        log = log.append(event.entries)
    restarted_server = ServerView(
        id=server.id,
        restarted_ms=event.at_ms,
        current_term=event.current_term,
        voted_for=event.voted_for,
        log=log,
        # unsynced entries that survived the crash are still unsynced
        synced_index=min(server.synced_index, log.last_index),
        unstored_index=server.unstored_index if server.killed else None,
        commit_index=base_index,
        last_applied=base_index,
        clock_rate=server.clock_rate,
        disk=server.disk,
        node=server.node,
        known=server.known,
    )
    if snapshot is None:
        return restarted_server
    return replace(
        restarted_server,
        encoded_store=snapshot.encoded_store,
        sessions=snapshot.sessions,
        snapshots=snapshots,
    )


def _clock_rate_changed(server: ServerView, event: ev.ClockRateChanged) -> ServerView:
    transfer = server.transfer
    # Only a transfer's deadline is rescaled here. Timers and leases have events of their own.
    if transfer:
        remaining_ms = (transfer.deadline_ms - event.at_ms) * (server.clock_rate / event.rate)
        transfer = replace(transfer, deadline_ms=event.at_ms + remaining_ms)
    return replace(server, clock_rate=event.rate, transfer=transfer)


def _disk_changed(server: ServerView, event: ev.DiskChanged) -> ServerView:
    return replace(server, disk=event.disk)


def _disk_damaged(server: ServerView, event: ev.DiskDamaged) -> ServerView:
    return replace(server, damage=event.what)


def _wiped(server: ServerView, event: ev.Wiped) -> ServerView:
    """Forget what was on the disk. The configuration stays, since it may say who is a member."""
    return replace(
        server,
        wiped=True,
        current_term=0,
        voted_for=None,
        log=LogView(),
        synced_index=0,
        unstored_index=None,
        snapshots=(),
        damage="",
        lost_commit_index=0,
    )


def _append_refused(server: ServerView, event: ev.AppendRefused) -> ServerView:
    return replace(server, refusal=event)


def _departed(server: ServerView, event: ev.Departed) -> ServerView:
    """Record that a node deviated from a rule. This replaces the record for that rule and peer."""
    other_departures = (
        departure
        for departure in server.departures
        if (departure.rule, departure.peer) != (event.rule, event.peer)
    )
    return replace(server, departures=(*other_departures, event))


def _paused(server: ServerView, event: ev.Paused) -> ServerView:
    return replace(server, paused=True)


def _resumed(server: ServerView, event: ev.Resumed) -> ServerView:
    return replace(server, paused=False)


def _unchanged(server: ServerView, event: ev.ServerEvent) -> ServerView:
    return server


SERVER_FOLDS: Mapping[type[ev.ServerEvent], Callable[[ServerView, Any], ServerView]] = {
    ev.Started: _started,
    ev.RoleChanged: _role_changed,
    ev.LeaderRecognized: _leader_recognized,
    ev.VoteGranted: _vote_granted,
    ev.VoteCleared: _vote_cleared,
    ev.VoteCounted: _vote_counted,
    ev.PreVoteStarted: _pre_vote_changed,
    ev.PreVoteWithdrawn: _pre_vote_changed,
    ev.EntriesAppended: _entries_appended,
    ev.LogTruncated: _log_truncated,
    ev.AppendRefused: _append_refused,
    ev.ProgressChanged: _progress_changed,
    ev.Committed: _committed,
    ev.TimerSet: _timer_set,
    ev.QuorumHeard: _quorum_heard,
    ev.ConfigurationChanged: _configuration_changed,
    ev.MembershipChangeEnded: _membership_change_ended,
    ev.TransferStarted: _transfer_started,
    ev.TransferEnded: _transfer_ended,
    ev.ReadStarted: _read_started,
    ev.ReadServed: _read_served,
    ev.SnapshotTaken: _snapshot_taken,
    ev.SnapshotInstalled: snapshot_installed,
    ev.SessionExpired: _session_expired,
    ev.Synced: _synced,
    ev.Applied: _applied,
    ev.Called: _called,
    ev.InvariantChecked: _unchanged,
    ev.NodeStarted: _node_started,
    ev.LogSaved: _log_saved,
    ev.RecognitionStarted: _unchanged,
    ev.RecognitionEnded: _recognition_ended,
    ev.Printed: _unchanged,
    ev.UnsafeStep: _unchanged,
    ev.Departed: _departed,
    ev.Crashed: _crashed,
    ev.Halted: _halted,
    ev.Restarted: _restarted,
    ev.Paused: _paused,
    ev.Resumed: _resumed,
    ev.ClockRateChanged: _clock_rate_changed,
    ev.DiskChanged: _disk_changed,
    ev.DiskDamaged: _disk_damaged,
    ev.Wiped: _wiped,
}
