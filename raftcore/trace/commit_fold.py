"""Decides which log the `CommitRecord` follows when two leaders have committed conflicting ones.

The later commit counts, unless a larger majority keeps the earlier log. For example, the first
server of a cluster that has grown leads a cluster of its own after a wipe, and harms nobody else.
"""

from raftcore.trace.commit_record import CommitRecord, has_identical_entry
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.quorum import is_quorum


def record_after_commit(view: ClusterView, leader: ServerView) -> CommitRecord:
    """The record after this leader has raised its commit index."""
    record = view.commit_record
    index = min(leader.commit_index, leader.log.last_index)  # a wrong rule may commit beyond it
    if _is_outnumbered(view, leader, index):
        return record.after_lost_commit(leader.log, index)
    has_guarantees = view.entry_history is not None
    return record.after_commit(leader.id, leader.log, index, has_log_matching=has_guarantees)


def record_after_repair(view: ClusterView) -> CommitRecord:
    """The record after a log has changed, which may have restored lost entries on a majority.

    Their leader has committed them before, so no further commit shows that.
    """
    record = view.commit_record
    for leader in view.leaders:
        if record.is_lost(leader.log, leader.commit_index) and _has_prevailed(view, leader):
            return record.after_commit(leader.id, leader.log, leader.commit_index)
    return record


def _is_outnumbered(view: ClusterView, leader: ServerView, index: Index) -> bool:
    """Whether a larger majority, which does not obey this leader, has other committed entries."""
    rivals = _rivals(view, leader.log, index)
    if not rivals:
        return False
    names = {rival.id for rival in rivals if _is_out_of_reach(rival, leader)}
    is_majority = any(is_quorum(rival.configuration, names) for rival in rivals)
    return is_majority and len(names) > len(_holders(view, leader.log, index))


def _is_out_of_reach(server: ServerView, leader: ServerView) -> bool:
    if server.id not in leader.configuration.members:
        return True
    if server.current_term == leader.current_term:  # wiped servers may use a term again
        return server.leader not in (None, leader.id)
    return server.current_term > leader.current_term


def _has_prevailed(view: ClusterView, leader: ServerView) -> bool:
    """Whether a majority in the leader's term has its commits, and outnumbers its rivals."""
    supporters = _holders(view, leader.log, leader.commit_index)
    names = {server.id for server in supporters if server.current_term == leader.current_term}
    rival_names = {rival.id for rival in _rivals(view, leader.log, leader.commit_index)}
    return is_quorum(leader.configuration, names) and len(names) > len(rival_names - names)


def _rivals(view: ClusterView, log: LogView, index: Index) -> list[ServerView]:
    """The servers with a committed entry that conflicts with this log, up to the index."""
    record = view.commit_record
    conflict_index = record.shared_index(log) + 1
    if conflict_index > min(index, record.log.last_index):
        return []
    return _holders(view, record.log, conflict_index)


def _holders(view: ClusterView, log: LogView, index: Index) -> list[ServerView]:
    return [
        server for server in view.servers.values() if has_identical_entry(server.log, log, index)
    ]
