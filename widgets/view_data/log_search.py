"""Finds entries in logs, and the index at which two logs diverge."""

from bisect import bisect_left

from raftcore.trace.log_view import LogView
from raftcore.vocabulary.basic_types import Index


def holds(log: LogView, index: Index) -> bool:
    """Whether the log has an entry at this index, and has not compacted it."""
    return log.base_index < index <= log.last_index


def first_conflict(log: LogView, other: LogView) -> Index | None:
    """The first index at which both logs hold an entry, but not the same one.

    This relies on Log Matching (§5.3): logs that agree at an index agree before it.
    """

    def differs(index: Index) -> bool:
        return (log[index].term, log[index].command) != (other[index].term, other[index].command)

    base = max(log.base_index, other.base_index)
    last = min(log.last_index, other.last_index)
    shared_indexes = range(base + 1, last + 1)
    if not shared_indexes or not differs(last):
        return None
    return shared_indexes[bisect_left(shared_indexes, True, key=differs)]
