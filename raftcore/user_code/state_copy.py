"""Copies a server's state, so that a rule can be tried without changing the run.

The copy shares the entries of a long log until it writes some, so its cost does not grow with the
log. It copies what a leader knows of each follower, pending reads, and a snapshot as far as it has
been received.
"""

from collections.abc import Iterable
from copy import copy
from typing import Any, TypeVar, cast, overload

from raftcore.consensus.log import Log
from raftcore.consensus.log_store import LogStore
from raftcore.consensus.state import STATE_FIELDS, NodeState
from raftcore.vocabulary.messages import Entry

T = TypeVar("T")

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

    __slots__ = ("_own", "_shared", "_shared_count")

    def __init__(self, shared: list[Entry]) -> None:
        self._shared = shared
        self._shared_count = len(shared)
        """The log is this many entries of `_shared`, followed by `_own`."""
        self._own: list[Entry] = []

    def __len__(self) -> int:
        return self._shared_count + len(self._own)

    @overload
    def __getitem__(self, at: int) -> Entry: ...
    @overload
    def __getitem__(self, at: slice) -> list[Entry]: ...
    def __getitem__(self, at: int | slice) -> Entry | list[Entry]:
        count = self._shared_count
        if isinstance(at, slice):
            start, stop, _ = at.indices(len(self))
            return (
                self._shared[start : min(stop, count)]
                + self._own[max(start - count, 0) : max(stop - count, 0)]
            )
        at = at if at >= 0 else len(self) + at
        return self._shared[at] if at < count else self._own[at - count]

    def __delitem__(self, at: slice) -> None:
        start, stop, _ = at.indices(len(self))
        if stop < len(self):  # a compaction, which takes as long as the rest of the log in any case
            self._shared = self[:start] + self[stop:]
            self._shared_count = len(self._shared)
            self._own = []
        elif start < self._shared_count:
            self._shared_count = start
            self._own = []
        else:
            del self._own[start - self._shared_count :]

    def extend(self, entries: Iterable[Entry]) -> None:
        self._own.extend(entries)

    def append(self, entry: Entry) -> None:
        self._own.append(entry)


def copy_state(me: NodeState) -> NodeState:
    """A copy of the state with an empty outbox and no events.

    Its election timeouts are not drawn from the run's random stream.
    """
    state = _copy_fields(me, STATE_FIELDS)
    state.log = _copy_log(me.log)
    state.draw = lambda: 0.5
    state.votes = set(me.votes)
    state.pre_votes = set(me.pre_votes)
    state.reads = list(me.reads)
    state.outbox = []
    state.events = []
    state.progress = {peer: copy(progress) for peer, progress in me.progress.items()}
    for progress in state.progress.values():
        progress.in_flight = progress.in_flight.copy()
    if me.leader_state:
        leading = copy(me.leader_state)
        leading.answered = leading.answered.copy()
        leading.sent = leading.sent.copy()
        leading.early_reads = leading.early_reads.copy()
        leading.reads = leading.reads.copy()
        leading.change = copy(leading.change)
        state.leader_state = leading
    if me.incoming_snapshot:
        state.incoming_snapshot = copy(me.incoming_snapshot)
        state.incoming_snapshot.data = bytearray(me.incoming_snapshot.data)
    return state


def _copy_log(log: Log) -> Log:
    copied = _copy_fields(log, LogStore.__slots__)
    if len(log.entries) <= LONG_LOG:
        copied.entries = log.entries[:]
    else:
        copied.entries = cast("list[Entry]", EntriesView(log.entries))
    copied.configurations = log.configurations.copy()
    copied.changed_from = 0
    return copied


def _copy_fields(thing: T, names: Iterable[str]) -> T:
    copied: Any = object.__new__(type(thing))
    for name in names:
        setattr(copied, name, getattr(thing, name))
    return cast("T", copied)
