"""The columns of a run that is still in progress.

For tables, each chunk of events is converted only once. The fields without a column are not
copied, since the trace has them.
"""

from collections.abc import Iterable, Iterator
from threading import RLock

import pyarrow as pa

from raftcore.recording.event_columns import CHUNK_EVENTS, SCHEMA, SCHEMA_WITHOUT_REST, EventEncoder
from raftcore.recording.sources import Source
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Event

EMPTY = pa.Table.from_batches([], SCHEMA)

MAX_PARTS = 32
"""How many converted chunks ("parts") are kept before they are joined into one table.

The process never gives back the memory of the parts, so there should be few at a time.
"""

PART_BYTES = 1 << 22
"""The size that a part of a file should not exceed. Only large values reach it."""

FIRST_PART_EVENTS = 256
"""The length of a file's first part. It is small, since the size of the events is still unknown."""


class IncrementalColumns:
    """The columns of the events so far.

    Args:
        run: The run whose trace is converted.
        table: For a loaded file, its complete columns. Nothing is converted then.
    """

    def __init__(self, run: Source, table: pa.Table | None = None) -> None:
        self._run = run
        self._is_from_file = table is not None
        self._lock = RLock()  # a widget and a cell may ask at the same time
        self._parts: list[pa.Table] = [table] if table is not None else []
        self._count = sum(map(len, self._parts))

    @property
    def trace(self) -> Trace | None:
        """The run's events, for the fields that have no column. None for a file, which has all."""
        return None if self._is_from_file else self._run.trace

    def table(self) -> pa.Table:
        """The columns of all events up to now."""
        with self._lock:
            self._convert_new_events()
            if len(self._parts) > 1:
                self._combine_parts()
            return self._parts[0] if self._parts else EMPTY

    def _combine_parts(self) -> None:
        """Join the parts column by column, so that they are never all in memory twice."""
        self._parts = [pa.concat_tables(self._parts)]
        for number, field in enumerate(SCHEMA_WITHOUT_REST):
            chunks = self._parts[0].column(number).unify_dictionaries().chunks
            self._parts = [self._parts[0].set_column(number, field, pa.concat_arrays(chunks))]
            pa.default_memory_pool().release_unused()

    def parts(self) -> Iterable[pa.Table]:
        """The columns of all events up to now, in parts, for a file. They are not kept."""
        return list(self._parts) if self._is_from_file else _small_parts(self._run.trace)

    def _convert_new_events(self) -> None:
        if self._is_from_file:
            return
        for events in event_chunks(self._run.trace, self._count):
            self._convert(events)
            if len(self._parts) > MAX_PARTS:
                self._combine_parts()

    def _convert(self, events: list[Event]) -> None:
        """Convert the next chunk."""
        try:
            self._parts.append(EventEncoder(with_rest=False).table(events))
            self._count += len(events)
        except BaseException:  # the count may not match the parts, so start again
            self._parts = []
            self._count = 0
            raise


def _small_parts(trace: Trace) -> Iterator[pa.Table]:
    """The columns of all events. Each part's bytes decide how many events the next gets.

    Events share a large value, but the columns have a copy for each of them.
    """
    encoder = EventEncoder()
    end = len(trace)
    position = 0
    count = FIRST_PART_EVENTS
    while position < end:
        part = encoder.table(trace[position : min(position + count, end)])
        position += len(part)
        events_that_fit = max(1, len(part) * PART_BYTES // part.nbytes)
        count = min(events_that_fit, 2 * count, CHUNK_EVENTS)
        yield part


def event_chunks(trace: Trace, position: int) -> Iterator[list[Event]]:
    """The events from this position to the current end of the trace."""
    end = len(trace)
    for start in range(position, end, CHUNK_EVENTS):
        yield list(trace[start : min(start + CHUNK_EVENTS, end)])
