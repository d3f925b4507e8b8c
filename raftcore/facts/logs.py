"""Which entries a log has, and where two logs differ.

A server still has an entry that its snapshot covers. The lab usually knows the entries from which
a snapshot was made, and compares those. If it does not, the snapshot counts as having any entry
before its end, since it is made of committed entries (§7).
"""

from bisect import bisect_left
from operator import attrgetter

from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId, Term

identity = attrgetter("term", "command", "client_id", "sequence_num")


def holds(log: LogView, index: Index) -> bool:
    """Whether the log has an entry at this index, and has not compacted it."""
    return log.base_index < index <= log.last_index


def has_entry(log: LogView, index: Index, term: Term) -> bool:
    """Whether the log, or its snapshot, has an entry of this term at the index."""
    log = log.uncompacted()
    return index < log.base_index or (index <= log.last_index and log.term_at(index) == term)


def has_same_entry(log: LogView, other: LogView, index: Index) -> bool:
    """Whether both logs, or their snapshots, have the same term and client's command there.

    Under a wrong rule, entries with the same index and term may have different commands.
    """
    log = log.uncompacted()
    other = other.uncompacted()
    if index > min(log.last_index, other.last_index):
        return False
    if holds(log, index) and holds(other, index):
        return identity(log[index]) == identity(other[index])
    is_compacted = index < max(log.base_index, other.base_index)
    return is_compacted or log.term_at(index) == other.term_at(index)


def holders(view: ClusterView, log: LogView, index: Index) -> list[ServerId]:
    """The servers that have the entry that this log has at the index, even if they are down."""
    return [name for name, server in view.servers.items() if has_same_entry(server.log, log, index)]


def storers(view: ClusterView, log: LogView, index: Index) -> list[ServerId]:
    """Those of the entry's holders that have synced it."""
    return [name for name in holders(view, log, index) if view.servers[name].synced_index >= index]


def first_conflict(log: LogView, other: LogView) -> Index | None:
    """The first index at which both logs hold an entry, but not the same one.

    This relies on Log Matching (§5.3): logs that agree at an index agree before it. A wrong rule
    may break that, so None does not prove that the logs are equal.
    """

    def differs(index: Index) -> bool:
        return not has_same_entry(log, other, index)

    base = max(log.base_index, other.base_index)
    last = min(log.last_index, other.last_index)
    shared_indexes = range(base + 1, last + 1)
    if not shared_indexes or not differs(last):
        return None
    return shared_indexes[bisect_left(shared_indexes, True, key=differs)]
