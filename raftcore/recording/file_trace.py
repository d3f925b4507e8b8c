"""The trace of a loaded recording.

The events of a long recording stay in the columns, since as objects they take twice as much memory.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache, partial
from itertools import chain
from typing import overload

import numpy as np
import pyarrow as pa

from raftcore.recording.event_columns import CHUNK_EVENTS, OF_SENT_MESSAGES, to_events
from raftcore.recording.event_rows import Array, EventRows
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.events import Event, MessageSent

LONG_EVENTS = 1_500_000
"""The most events that are all kept as objects.

Objects are several times faster to read than columns, and this many take less than 1 GB.
"""

KEPT_CHUNKS = 8
"""How many decoded chunks of a longer recording stay in memory."""


class DecodedEvents(Sequence[Event]):
    """The events in these columns, decoded a chunk at a time."""

    def __init__(self, table: pa.Table, chunk_events: int = CHUNK_EVENTS) -> None:
        self._positions = range(len(table))
        self._chunk_events = chunk_events
        sent_positions = EventRows(table).where(MessageSent)
        ids = table.column("id").take(sent_positions).to_numpy()
        order = np.argsort(ids, kind="stable")
        self._chunk = lru_cache(KEPT_CHUNKS)(
            partial(_decode, table, ids[order], sent_positions[order], chunk_events)
        )

    def __len__(self) -> int:
        return len(self._positions)

    def __iter__(self) -> Iterator[Event]:
        return chain.from_iterable(map(self._chunk, self._positions[:: self._chunk_events]))

    @overload
    def __getitem__(self, position: int) -> Event: ...
    @overload
    def __getitem__(self, position: slice) -> Sequence[Event]: ...
    def __getitem__(self, position: int | slice) -> Event | Sequence[Event]:
        if isinstance(position, slice):
            return list(map(self._event, self._positions[position]))
        return self._event(self._positions[position])

    def _event(self, position: int) -> Event:
        offset = position % self._chunk_events
        return self._chunk(position - offset)[offset]


def _decode(
    table: pa.Table, ids: Array, sent_positions: Array, count: int, start: int
) -> list[Event]:
    """Decode `count` events, beginning at the position `start`.

    `ids` has the ids of all messages in ascending order, and `sent_positions` has the position of
    the MessageSent for each of them.
    """
    chunk = EventRows(table.slice(start, count))
    # Find the MessageSent of each message that this chunk delivers, drops or reschedules.
    needed_ids = chunk.numbers("id")[chunk.where(*OF_SENT_MESSAGES)]
    places = np.searchsorted(ids, needed_ids)
    needed_positions = np.unique(sent_positions[places[places < len(ids)]])
    # A message is stored only with its MessageSent, which may be in an earlier chunk.
    earlier_positions = needed_positions[needed_positions < start]
    positions = np.concatenate([earlier_positions, np.arange(start, start + len(chunk))])
    events = to_events(table.take(positions))
    return events[len(earlier_positions) :]


class FileTrace(Trace):
    """The trace in these columns, to which nothing can be added.

    `has_fates` says whether the run starts with Raft's own rules, and the trace has all its events.
    """

    def __init__(
        self,
        server_ids: Iterable[ServerId],
        table: pa.Table,
        config: Config,
        has_fates: bool = True,
        rules: tuple[CustomRule, ...] = (),
    ) -> None:
        super().__init__(server_ids, (), config, has_fates, rules)
        del self.emit  # Trace sets this attribute, which appends an event
        self._events = DecodedEvents(table)
        self._times_ms = table.column("at_ms").to_numpy()
        if len(table) <= LONG_EVENTS:
            self._events = list(self._events)
        else:  # views take most of the memory then, and decoding a chunk takes most of the time
            self._keyframe_every = CHUNK_EVENTS // 2

    def position_before(self, at_ms: float) -> int:
        """The number of events before this time. No chunk is decoded to find it."""
        return int(self._times_ms.searchsorted(at_ms))
