"""The key-value stores of all servers at one moment."""

from itertools import chain, islice

import pandas as pd
from msgspec import Struct

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Append, Cas, Set
from widgets.figures.canvas import ORANGE, Figure, Span, plain
from widgets.figures.panels import (
    SHADE,
    Box,
    Drawing,
    Panel,
    boxes,
    cell_table,
    pale,
    server_rows,
    static_figure,
)
from widgets.play.frame import Frame
from widgets.text.format import clip

KEYS = 6
RECENT_ENTRIES = 100
CHARACTERS = 42
"""This many fit in a row at half the width of a notebook."""


def kv_store(run: Run, at_ms: float | None = None) -> Figure:
    """Each server's values at `at_ms` (simulated milliseconds), or at the end: of the 6 keys that
    were written last.

    A value is orange if it differs from that of the server that has applied most. Raises
    ConfigError for an invalid time.
    """
    return static_figure(Stores(), run, at_ms)


class StoreCell(Struct, frozen=True):
    """A key in a running server's store. value: None if it is absent there."""

    server: ServerId
    key: str
    value: str | None


class Stores(Panel):
    """A row of values for each server.

    compact: the rows are lower, and there are none while all stores are empty.
    """

    name = "kv_store"

    def __init__(self, *, compact: bool = False) -> None:
        self._is_compact = compact

    def draw(self, frame: Frame, _zoom: Span | None) -> Drawing:
        view = frame.view
        rows, keys, ahead = list(view.servers), shown_keys(view), most_advanced(view)
        if self._is_compact and not keys:
            hidden = {"visible": False}
            return Drawing(
                title="<b>kvStore</b>   empty",
                height_px=0,
                # plotly drops an axis without a trace, and would put the title on another panel
                traces=[boxes("values", [], 0.9, constraintext="none")],
                xaxis=hidden,
                yaxis=hidden,
            )
        width, latest = max(len(keys), 1), ahead.kv_store
        shown = []
        for cell in store_cells(view):
            row, column = rows.index(cell.server), keys.index(cell.key)
            text = "–" if cell.value is None else plain(clip(cell.value, CHARACTERS // width))
            value = "is absent" if cell.value is None else f"= {plain(clip(cell.value, 50))}"
            hover = f"{cell.server}: {plain(clip(cell.key, 50))} {value}"
            fill = SHADE if cell.value == latest.get(cell.key) else pale(ORANGE, 0.22)
            shown.append(Box(row, column - 0.49, column + 0.49, text, hover, fill))
        remarks = [f"{len(keys)} of {len(latest):,} keys"] * (len(latest) > len(keys))
        if any(box.fill != SHADE for box in shown):
            remarks.append(f"orange: differs from {ahead.id}")
        shown += [
            Box(
                row,
                -0.49,
                width - 0.51,
                "empty" if server.alive else "no store while crashed",
                server.id,
            )
            for row, server in enumerate(view.servers.values())
            if not (server.alive and keys)
        ]
        return Drawing(
            title=f"<b>kvStore</b>   {'; '.join(remarks)}",
            height_px=(15 if self._is_compact else 22) * len(rows),
            traces=[boxes("values", shown, 0.9, constraintext="none")],
            xaxis={
                "visible": True,
                "range": [-0.5, width - 0.5],
                "tickvals": list(range(width)),
                "ticktext": [plain(clip(key, CHARACTERS // width)) for key in keys] or [" "],
            },
            yaxis={"visible": True, **server_rows(rows)},
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = dict.fromkeys(("server", "key", "value"), "string")
        return cell_table(view, store_cells(view), types)


def most_advanced(view: ClusterView) -> ServerView:
    """The server that has applied most."""
    return max(view.servers.values(), key=lambda server: server.last_applied)


def shown_keys(view: ClusterView) -> list[str]:
    """The keys of the stores, sorted. Of more than KEYS, those that were written last."""
    ahead = most_advanced(view)
    stores = [server.kv_store for server in (ahead, *view.servers.values()) if server.alive]
    applied = ahead.log.window(ahead.last_applied - RECENT_ENTRIES, ahead.last_applied)
    written = (
        entry.command.key
        for entry in reversed(applied)
        if isinstance(entry.command, Set | Append | Cas)
    )
    candidates = dict.fromkeys(chain(written, *(islice(store, KEYS) for store in stores)))
    return sorted(
        islice((key for key in candidates if any(key in store for store in stores)), KEYS)
    )


def store_cells(view: ClusterView) -> list[StoreCell]:
    """The keys that are shown, for each running server.

    A store is volatile, so a crashed server has none.
    """
    keys = shown_keys(view)
    return [
        StoreCell(server.id, key, server.kv_store.get(key))
        for server in view.servers.values()
        if server.alive
        for key in keys
    ]
