"""Situations of logs, commitment and snapshots.

A situation is something that tests should cover. Each function returns whether its situation occurs
at an event; `run` is the state just before that event. Users see the functions' docstrings.
A "node" here is an entry at its place in a log (checks/entry_tree.py).
"""

from raftcore.checks.coverage.elections import leader_with_uncommitted_entries
from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.checks.entry_tree import EntryNode
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.reasons import Reason


@situation(ev.EntriesAppended)
def entry_appended_by_a_leader(run: CoverageState, event: ev.EntriesAppended) -> bool:
    """A leader appends an entry to its log (§5.3)."""
    return run.servers[event.server].role is LEADER


@situation(ev.EntriesAppended)
def entry_replicated(run: CoverageState, event: ev.EntriesAppended) -> bool:
    """A follower appends an entry from its leader (§5.3)."""
    return run.servers[event.server].role is not LEADER


@situation(ev.Synced)
def log_synced(run: CoverageState, event: ev.Synced) -> bool:
    """A server syncs an entry to its disk (Figure 2)."""
    return event.last_index > 0


@situation(ev.ProgressChanged)
def follower_matched(run: CoverageState, event: ev.ProgressChanged) -> bool:
    """A leader raises the matchIndex of a follower (Figure 2)."""
    return event.match_index > 0


@situation(ev.Committed)
def entry_committed(run: CoverageState, event: ev.Committed) -> bool:
    """A leader commits an entry by counting replicas (§5.3)."""
    return run.servers[event.server].role is LEADER


@situation(ev.Committed, requires=leader_with_uncommitted_entries)
def entry_of_an_earlier_term_committed(run: CoverageState, event: ev.Committed) -> bool:
    """A leader commits entries from earlier terms together with one from its own term (§5.4.2)."""
    server = run.servers[event.server]
    if server.role is not LEADER:
        return False
    # Look at the first entry that this event commits, unless it is the only one.
    index = max(server.commit_index, run.state.committed_index) + 1
    first_entry = server.node_at(index) if index < event.index else None
    return first_entry is not None and first_entry.term < server.term


@situation(ev.Applied)
def entry_applied_again(run: CoverageState, event: ev.Applied) -> bool:
    """An entry is applied by a second server, or again after a restart (§5.4.3)."""
    # `applied` has an item for each index that some server has already applied.
    return event.index < len(run.state.reference_kv.applied)


@situation(ev.AppendRefused)
def log_mismatch(run: CoverageState, event: ev.AppendRefused) -> bool:
    """A follower refuses entries, since its log lacks the entry before them (§5.3)."""
    return event.reason in (Reason.LOG_GAP, Reason.LOG_CONFLICT)


@situation(ev.LogTruncated)
def truncation(run: CoverageState, event: ev.LogTruncated) -> bool:
    """A server deletes entries that conflict with the leader's log (§5.3)."""
    return True


@situation(ev.ProgressChanged, name="Figure 8", requires=leader_with_uncommitted_entries)
def figure_8(run: CoverageState, event: ev.ProgressChanged) -> bool:
    """An entry from an earlier term is on a majority, and the leader must not commit it by counting
    (§5.4.2, Figure 8 c).
    """
    return _uncommitted_on_majority(run, event) is not None


@situation(
    ev.ProgressChanged,
    ev.LogTruncated,
    name="Figure 8, overwritten",
    requires=leader_with_uncommitted_entries,
)
def figure_8_overwritten(run: CoverageState, event: ev.ProgressChanged | ev.LogTruncated) -> bool:
    """An uncommitted entry that was on a majority is deleted (§5.4.2, Figure 8 d)."""
    if isinstance(event, ev.LogTruncated):
        server = run.servers[event.server]
        last_index = max(event.last_index, run.state.committed_index)
        return any(
            index > last_index and server.node_at(index) is entry
            for index, entry in run.on_majority.items()
        )
    # A ProgressChanged only records such an entry, for the test of later truncations above.
    node = _uncommitted_on_majority(run, event)
    if node:
        run.on_majority[node.index] = node
    return False


def _uncommitted_on_majority(run: CoverageState, event: ev.ProgressChanged) -> EntryNode | None:
    """The uncommitted entry of an earlier term at the new matchIndex, if a majority has it."""
    leader = run.servers[event.server]
    index = event.match_index
    if index <= run.state.committed_index or leader.role is not LEADER:
        return None
    node = leader.node_at(index)
    if node is None or node.term >= leader.term:
        return None
    holders = {
        name
        for name in leader.configuration.all_voters
        if run.state.contains(run.servers[name], node)
    }
    return node if is_quorum(leader.configuration, holders) else None


# ---- snapshots


@situation(ev.SnapshotTaken, ev.SnapshotInstalled)
def log_compacted(run: CoverageState, event: ev.SnapshotTaken | ev.SnapshotInstalled) -> bool:
    """A snapshot replaces the beginning of a server's log (§7)."""
    return True


@situation(ev.SnapshotInstalled)
def snapshot_installed(run: CoverageState, event: ev.SnapshotInstalled) -> bool:
    """A follower installs a leader's snapshot (§7)."""
    return True


@situation(InstallSnapshot)
def snapshot_sent(run: CoverageState, event: ev.MessageSent) -> bool:
    """A leader sends a snapshot, since it has compacted entries that the follower lacks (§7)."""
    return True


@situation(InstallSnapshot)
def snapshot_sent_in_chunks(run: CoverageState, event: ev.MessageSent) -> bool:
    """A leader sends a snapshot in several chunks (§7, Figure 13)."""
    message = event.message
    return isinstance(message, InstallSnapshot) and not message.done


@situation(InstallSnapshot)
def snapshot_during_appends(run: CoverageState, event: ev.MessageSent) -> bool:
    """A leader appends entries between two chunks of a snapshot that it sends (§7)."""
    message = event.message
    pair = (event.source, event.target)
    last_index = run.servers[event.source].last.index
    if isinstance(message, InstallSnapshot) and message.offset == 0:
        run.snapshot_started[pair] = last_index
    return last_index > run.snapshot_started.get(pair, last_index)


LOGS = (
    entry_appended_by_a_leader,
    entry_replicated,
    log_synced,
    follower_matched,
    entry_committed,
    entry_of_an_earlier_term_committed,
    entry_applied_again,
    log_mismatch,
    truncation,
    figure_8,
    figure_8_overwritten,
    log_compacted,
    snapshot_sent,
    snapshot_installed,
    snapshot_sent_in_chunks,
    snapshot_during_appends,
)
