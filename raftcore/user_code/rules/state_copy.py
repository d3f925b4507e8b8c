"""Copies a server's state, so that a rule can be tried without changing the run.

The copy shares the entries of a long log until it writes some, so its cost does not grow with the
log. The followers' progress, pending reads and a partly received snapshot are copied in full.
"""

from collections.abc import Iterable
from copy import copy
from typing import Any, cast, overload

from raftcore.consensus.log import Log
from raftcore.consensus.log_store import LogStore
from raftcore.consensus.state import STATE_FIELDS, NodeState
from raftcore.vocabulary.messages import Entry

LONG_LOG = 1_000
"""Logs with more entries are shared.

Others are copied as a list, so a student's function can use them as it does in a lab.
"""


class EntriesView:
    """A log's entries, copy on write: reads go to the shared list, and what is written stays here.

    >>> shared = [Entry(1), Entry(1), Entry(2)]
    >>> view = EntriesView(shared)
    >>> del view[2:]
    >>> view.extend([Entry(3)])
    >>> view.append(Entry(4))
    >>> [entry.term for entry in view[0:9]], len(shared), view[-1].term
    ([1, 1, 3, 4], 3, 4)
    """

    __slots__ = ("_own_entries", "_shared_count", "_shared_entries")

    def __init__(self, shared: list[Entry]) -> None:
        self._shared_entries = shared
        self._shared_count = len(shared)
        """The log is this many entries of `_shared_entries`, followed by `_own_entries`."""
        self._own_entries: list[Entry] = []

    def __len__(self) -> int:
        return self._shared_count + len(self._own_entries)

    @overload
    def __getitem__(self, key: int) -> Entry: ...
    @overload
    def __getitem__(self, key: slice) -> list[Entry]: ...
    def __getitem__(self, key: int | slice) -> Entry | list[Entry]:
        count = self._shared_count
        if isinstance(key, slice):
            start, stop, _ = key.indices(len(self))
            return (
                self._shared_entries[start : min(stop, count)]
                + self._own_entries[max(start - count, 0) : max(stop - count, 0)]
            )
        key = key if key >= 0 else len(self) + key
        return self._shared_entries[key] if key < count else self._own_entries[key - count]

    def __delitem__(self, key: slice) -> None:
        start, stop, _ = key.indices(len(self))
        if stop < len(self):  # a compaction, which copies the remaining entries as a list would
            self._shared_entries = self[:start] + self[stop:]
            self._shared_count = len(self._shared_entries)
            self._own_entries = []
        elif start < self._shared_count:
            self._shared_count = start
            self._own_entries = []
        else:
            del self._own_entries[start - self._shared_count :]

    def extend(self, entries: Iterable[Entry]) -> None:
        self._own_entries.extend(entries)

    def append(self, entry: Entry) -> None:
        self._own_entries.append(entry)


def copy_state(me: NodeState) -> NodeState:
    """A copy of the state with an empty outbox and no events.

    Its election timeouts are not drawn from the run's random stream.
    """
    state = _copy_fields(me, STATE_FIELDS)
    state.log = _copy_log(me.log)
    state.draw = lambda: 0.5  # in place of a random number from 0 to 1
    state.votes = set(me.votes)
    state.pre_votes = set(me.pre_votes)
    state.reads = list(me.reads)
    state.outbox = []
    state.events = []
    state.progress = {peer: copy(progress) for peer, progress in me.progress.items()}
    for progress in state.progress.values():
        progress.in_flight = progress.in_flight.copy()
    if me.leader_state:
        leader_state = copy(me.leader_state)
        leader_state.answered = leader_state.answered.copy()
        leader_state.sent = leader_state.sent.copy()
        leader_state.early_reads = leader_state.early_reads.copy()
        leader_state.reads = leader_state.reads.copy()
        leader_state.latest_requests = leader_state.latest_requests.copy()
        leader_state.change = copy(leader_state.change)
        state.leader_state = leader_state
    if me.incoming_snapshot:
        state.incoming_snapshot = copy(me.incoming_snapshot)
        state.incoming_snapshot.data = bytearray(me.incoming_snapshot.data)
    return state


def _copy_log(log: Log) -> Log:
    log_copy = _copy_fields(log, LogStore.__slots__)
    if len(log.entries) <= LONG_LOG:
        log_copy.entries = log.entries[:]
    else:
        log_copy.entries = cast("list[Entry]", EntriesView(log.entries))
    log_copy.configurations = log.configurations.copy()
    log_copy.changed_from = 0
    return log_copy


def _copy_fields[T](original: T, names: Iterable[str]) -> T:
    duplicate: Any = object.__new__(type(original))
    for name in names:
        setattr(duplicate, name, getattr(original, name))
    return cast("T", duplicate)
