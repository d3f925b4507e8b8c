"""The table of the servers' key-value stores over time."""

from collections.abc import Iterator, Mapping
from math import nan
from typing import Any

import msgspec
import numpy as np
import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import STORES, interval_columns, to_frame
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.persistent_state import SnapshotData

# These events are rare enough to be decoded into objects. Applied is read from the columns.
_DECODED_KINDS = (
    ev.Called,
    ev.SnapshotTaken,
    ev.SnapshotInstalled,
    ev.Restarted,
    ev.Crashed,
    ev.Halted,
    ev.Created,
)
_SNAPSHOT_DECODER = msgspec.msgpack.Decoder(SnapshotData)


def stores_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each period in which a key had one value on one server."""
    columns: dict[str, Any] = {
        name: [] for name in ("server", "key", "value", "index", "from_ms", "to_ms")
    }
    stores = [_Store(server, columns) for server in rows.words("server")]
    decoded_events = dict(rows.events(*_DECODED_KINDS))
    for position, server, at_ms, index, change in _changes(rows):
        if change is None:
            stores[server].absorb(decoded_events[position])
            continue
        key, value = change[:2]
        if key is not None:  # None means that the entry changed no key
            stores[server].set(at_ms, key, value, index)
    columns["value"] = list(map(rows.decode, columns["value"]))
    table = to_frame(
        STORES, columns | interval_columns(columns["from_ms"], columns["to_ms"], rows.now_ms)
    )
    return table[table["from_ms"] != table["to_ms"]].reset_index(drop=True)


def _changes(rows: EventRows) -> Iterator[tuple[int, int, float, Index, Any]]:
    """The position, server code, time, index and change of each event that can affect a store.

    The change of an Applied begins with its key and new value. For other events it is None.
    """
    rests = iter(rows.rests(ev.Applied))
    positions = rows.where(ev.Applied, *_DECODED_KINDS)
    columns = (
        positions,
        rows.codes("server")[positions],
        rows.numbers("at_ms")[positions],
        rows.numbers("index")[positions],
    )
    changes = (
        None if is_decoded else next(rests)
        for is_decoded in np.isin(positions, rows.where(*_DECODED_KINDS))
    )
    return zip(*(column.tolist() for column in columns), changes, strict=True)


class _Store:
    """One server's store, which adds its changes to the table's columns."""

    def __init__(self, server: ServerId, columns: dict[str, Any]) -> None:
        self.server = server
        self.columns = columns
        self.values: dict[str, str] = {}
        self.open_rows: dict[str, int] = {}
        """The row of each key's current value, which has no `to_ms` yet."""
        self.snapshots: dict[Index, Mapping[str, str]] = {}

    def absorb(self, event: Any) -> None:
        match event:
            case ev.Called():
                for key, value in event.changes:
                    self.set(event.at_ms, key, value, event.index)
            case ev.SnapshotTaken():
                self.snapshots[event.last_included_index] = dict(self.values)
            case ev.SnapshotInstalled():
                self._restore(event.at_ms, event.last_included_index, event.data)
            case ev.Restarted():
                data = event.snapshot.data if event.snapshot else None
                self._restore(event.at_ms, event.snapshot_index, data)
            case _:  # a server that is down or new has an empty store
                self._restore(event.at_ms, 0, None)

    def _restore(self, at_ms: float, snapshot_index: Index, data: bytes | None) -> None:
        if data:
            self.snapshots[snapshot_index] = _SNAPSHOT_DECODER.decode(data).kv_store
        snapshot_store = self.snapshots.get(snapshot_index, {})
        for key in {**self.values, **snapshot_store}:
            self.set(at_ms, key, snapshot_store.get(key), None)

    def set(self, at_ms: float, key: str, value: str | None, index: Index | None) -> None:
        """End the row of the key's old value, and begin a new row unless `value` is None."""
        if self.values.get(key) == value:
            return
        columns = self.columns
        if key in self.values:
            del self.values[key]
            columns["to_ms"][self.open_rows.pop(key)] = at_ms
        if value is not None:
            self.values[key] = value
            self.open_rows[key] = len(columns["key"])
            columns["server"].append(self.server)
            columns["key"].append(key)
            columns["value"].append(value)
            columns["index"].append(index)
            columns["from_ms"].append(at_ms)
            columns["to_ms"].append(nan)
