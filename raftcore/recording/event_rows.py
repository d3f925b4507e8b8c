"""The columns of a recording as NumPy arrays.

Tables are made from these, which is much faster than decoding every event.

Most fields of an event have a column. The remaining fields are encoded together in the column
`rest` (see event_columns.py).
"""

from collections.abc import Iterable
from functools import cache
from operator import attrgetter, itemgetter
from typing import Any, TypeAlias

import numpy as np
import pyarrow as pa

from raftcore.recording.event_columns import (
    column_layout,
    column_to_list,
    decode_events,
    dictionary_codes,
    fill_missing,
    is_present,
)
from raftcore.statemachine.entry_fields import Decode, read_only_value
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.events import Acted, Event

Array: TypeAlias = np.ndarray[Any, Any]


class EventRows:
    """The columns of a recording. A row's position is that of its event in the trace.

    Args:
        table: The events as Arrow columns.
        now_ms: The end of the recording, which may be later than its last event.
        trace: The events as objects. This is needed if the table lacks the column `rest`.
    """

    def __init__(self, table: pa.Table, now_ms: float = 0.0, trace: Trace | None = None) -> None:
        self.table = table
        self.decode: Decode = cache(read_only_value)
        """Turns a value of the key-value store, which is kept as text, into a Python value.

        Results are cached, so all rows and tables share one object.
        """
        self._trace = trace
        self._numbers: dict[str, Array] = {}
        self._words: dict[str, tuple[Array, list[str]]] = {}
        self.now_ms = max(now_ms, self.end_ms)

    def __len__(self) -> int:
        return len(self.table)

    @property
    def end_ms(self) -> float:
        """The time of the last event; 0 if there is none."""
        return float(self.numbers("at_ms")[-1]) if len(self) else 0.0

    def numbers(self, column: str) -> Array:
        """A numeric column, with 0 for missing values."""
        if column not in self._numbers:
            self._numbers[column] = fill_missing(self.table.column(column), 0)
        return self._numbers[column]

    def present(self, column: str) -> Array:
        """Which values of a numeric column are not missing."""
        return is_present(self.table.column(column))

    def codes(self, column: str) -> Array:
        """A string column as indexes into `words`; -1 for missing values."""
        return self._coded(column)[0]

    def words(self, column: str) -> list[str]:
        """The distinct strings of a column."""
        return self._coded(column)[1]

    def _coded(self, column: str) -> tuple[Array, list[str]]:
        if column not in self._words:
            codes, words = dictionary_codes(self.table.column(column))
            smallest_signed_type = np.min_scalar_type(-len(words) - 1)
            self._words[column] = codes.astype(smallest_signed_type), words
        return self._words[column]

    def where(self, *kinds: type[Event]) -> Array:
        """The positions of all events of these types, in order."""
        kind_names = {kind.__name__ for kind in kinds}
        is_wanted = np.zeros(len(self), dtype=bool)
        for code, name in enumerate(self.words("kind")):
            if name in kind_names:
                is_wanted |= self.codes("kind") == code
        return np.flatnonzero(is_wanted)

    def events(self, *kinds: type[Event]) -> list[tuple[int, Any]]:
        """The events of these types with their positions, in order.

        This is slower than reading the columns, so don't use it for messages, which are numerous.
        """
        positioned_events: list[tuple[int, Any]] = []
        for kind in kinds:
            positions = self.where(kind)
            positioned_events += zip(
                positions.tolist(), self.events_at(kind, positions), strict=True
            )
        return sorted(positioned_events, key=itemgetter(0))

    def events_at(self, kind: type[Event], positions: Array) -> list[Any]:
        """The events at these positions, which must all be of this type.

        The type can't be one that refers to an earlier MessageSent, such as MessageDelivered.
        """
        if self._trace is not None:
            return list(map(self._trace.__getitem__, positions.tolist()))
        return list(decode_events(kind, self.table, positions, {})) if len(positions) else []

    def rests(self, kind: type[Event]) -> Iterable[tuple[Any, ...]]:
        """For each event of this type, the fields that have no column. Faster than `events`."""
        layout = column_layout(kind)
        positions = self.where(kind)
        if self._trace is not None:
            events = self.events_at(kind, positions)
            return zip(*(map(attrgetter(field), events) for field in layout.rest), strict=True)
        encoded_rests = column_to_list(self.table.column("rest").take(positions))
        # Caching pays off because all servers have the same entries and changes.
        return map(cache(layout.decode), encoded_rests)

    def actions(self) -> tuple[Action, ...]:
        return tuple(event.action for _, event in self.events(Acted))
