"""The key-value stores of all servers at one moment."""

from collections.abc import Iterable
from typing import Any

import pandas as pd
from msgspec import Struct

from raftcore.arguments.public import public_function
from raftcore.recording.value_columns import value_column
from raftcore.statemachine.entry_fields import read_only_value
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.figures.canvas import Figure, Span
from widgets.figures.panels import PanelDrawing, Room, cell_table, static_figure
from widgets.figures.shapes_panel import ShapesPanel
from widgets.play.frame import Frame
from widgets.view_data.choices import chosen_keys
from widgets.view_data.shapes import Picture, Space
from widgets.views.stores.store_columns import WritePace
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import StoreKeys

# The number of lines of text that the panel has room for.
LINES = 20
COMPACT_LINES = 8


@public_function
def kv_store(run: Run, at_ms: float | None = None, *, keys: Iterable[str] | None = None) -> Figure:
    """Plot each server's key-value store at one moment.

    The figure has a row for each key. Servers with equal stores share a column, and values that
    differ from the newest are shaded. Of many keys, the figure shows those that differ or changed
    last, and says how many it leaves out.

    Args:
        run: A cluster or a recording.
        at_ms: The moment, in simulated milliseconds. By default, the end of the run.
        keys: The keys to show, such as `["x", "city"]`. By default, the figure chooses.

    Raises:
        ConfigError: The run, the time or `keys` is invalid.
    """
    return static_figure(Stores(chosen_keys(keys)), run, at_ms)


class StoreCell(Struct, frozen=True):
    """A key in a running server's store.

    Attributes:
        value: The key's value, or None if this server does not have the key.
    """

    server: ServerId
    key: str
    value: Any


class Stores(ShapesPanel):
    """A row for each key, a column for each group of equal stores. `compact` has fewer rows."""

    name = "kv_store"

    def __init__(self, keys: list[str] | None = None, *, compact: bool = False) -> None:
        super().__init__(COMPACT_LINES if compact else LINES)
        self._requested_keys = keys
        self._stores = StoreKeys()
        self._visible_keys: list[str] = []
        self._pace = WritePace()
        self._speed = 0.0

    def draw(self, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        self._speed = frame.lab.speed if frame.lab.playing else 0.0
        return super().draw(frame, zoom, room)

    def picture(self, view: ClusterView, space: Space) -> Picture:
        self._stores.follow(view)
        self._pace.follow(view, self._stores)
        is_busy = self._speed > self._pace.readable_speed
        table = StoreTable(self._stores, space, self._requested_keys, is_busy=is_busy)
        self._visible_keys = table.keys
        return table.picture

    def table(self, view: ClusterView) -> pd.DataFrame:
        cells = store_cells(view, self._visible_keys)
        table = cell_table(view, cells, {"server": "str", "key": "str"})
        return table.assign(value=value_column([cell.value for cell in cells]))


def store_cells(view: ClusterView, keys: list[str]) -> list[StoreCell]:
    """A cell for each of these keys on each running server.

    A store is volatile, so a crashed server has none.
    """
    running_servers = [server for server in view.servers.values() if server.alive]
    return [
        StoreCell(server.id, key, read_only_value(server.encoded_store.get(key)))
        for server in running_servers
        for key in keys
    ]
