"""The key-value stores of all servers at one moment."""

from collections.abc import Iterator
from itertools import accumulate, pairwise
from typing import ClassVar

import pandas as pd
from msgspec import Struct

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.figures.canvas import ORANGE, Figure, Props, Span, plain
from widgets.figures.panels import (
    CELL_FONT,
    HEADINGS,
    SHADE,
    Box,
    Drawing,
    Panel,
    Room,
    boxes,
    cell_table,
    pale,
    row_length,
    server_rows,
    static_figure,
)
from widgets.models.stores import StoreKeys, most_advanced
from widgets.play.frame import Frame
from widgets.text.commands import value_text
from widgets.text.format import fit, shorten

VALUES: Props = {"constraintext": "none", "textfont": CELL_FONT}


def kv_store(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's key-value store at one moment.

    The figure shows as many keys as fit: first those that differ between servers, then the most
    recently written. A value is orange if the server that has applied most has a different one.

    Args:
        run: A cluster or a recording.
        at_ms: The moment, in simulated milliseconds. By default, the end of the run.

    Raises:
        ConfigError: The run or the time is invalid.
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
    xaxis: ClassVar[Props] = HEADINGS

    def __init__(self, *, compact: bool = False) -> None:
        self._is_compact = compact
        self._keys = StoreKeys()
        self._shown: list[str] = []

    def draw(self, frame: Frame, _zoom: Span | None, room: Room) -> Drawing:
        view = frame.view
        self._keys.follow(view)
        widths = self._keys.fit(room.characters)
        wanted = sorted(widths, key=lambda key: (not self._keys.differs(key), key))
        keys = self._shown = _keep_columns(self._shown, wanted)
        if self._is_compact and not keys:
            hidden = {"visible": False}
            return Drawing(
                title="<b>kvStore</b>   empty",
                height_px=0,
                # plotly drops an axis without a trace, and would put the title on another panel
                traces=[boxes("values", [], 0.9, **VALUES)],
                xaxis=hidden,
                yaxis=hidden,
            )
        edges = list(accumulate((widths[key] for key in keys), initial=0))
        spans = dict(zip(keys, pairwise(edges), strict=True))
        remarks = [self._keys.rest_text(keys)]
        if self._keys.differing:
            remarks.insert(0, f"orange: differs from {most_advanced(view).id}")
        end = row_length(edges[-1], room)
        return Drawing(
            title="<b>kvStore</b>",
            notes=["; ".join(filter(None, remarks))],
            height_px=room.scaled(16 if self._is_compact else 22) * len(view.servers),
            traces=[boxes("values", list(_values(view, spans, end)), 0.9, **VALUES)],
            xaxis={
                "visible": True,
                "range": [0, end],
                "tickvals": [sum(span) / 2 for span in spans.values()] or [0],
                "ticktext": [plain(fit(self._keys.heading(key), widths[key] - 1)) for key in keys]
                or [" "],
            },
            yaxis={"visible": True, **server_rows(list(view.servers))},
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = dict.fromkeys(("server", "key", "value"), "str")
        return cell_table(view, store_cells(view, self._shown), types)


def _keep_columns(before: list[str], wanted: list[str]) -> list[str]:
    """The wanted keys. Those that were shown before keep their columns.

    >>> _keep_columns(["b", "c"], ["a", "c", "d"])
    ['a', 'c', 'd']
    """
    kept = before[: len(wanted)]
    added = (key for key in wanted if key not in kept)
    return [*(key if key in wanted else next(added) for key in kept), *added]


def _values(view: ClusterView, spans: dict[str, tuple[int, int]], end: float) -> Iterator[Box]:
    latest = most_advanced(view).kv_store
    for row, server in enumerate(view.servers.values()):
        if not (server.alive and spans):
            text = "empty" if server.alive else "no store while crashed"
            yield Box(row, 0, len(text) + 1, text, server.id)
            continue
        for key, (left, right) in spans.items():
            value = server.kv_store.get(key)
            text = fit(value_text(value), right - left - 1)
            whole = "is absent" if value is None else f"= {shorten(value, 50)}"
            hover = f"{server.id}: {shorten(key, 50)} {whole}"
            fill = SHADE if value == latest.get(key) else pale(ORANGE, 0.22)
            yield Box(row, left + 0.2, right - 0.2, plain(text), plain(hover), fill)


def store_cells(view: ClusterView, keys: list[str]) -> list[StoreCell]:
    """The keys that are shown, for each running server.

    A store is volatile, so a crashed server has none.
    """
    return [
        StoreCell(server.id, key, server.kv_store.get(key))
        for server in view.servers.values()
        if server.alive
        for key in keys
    ]
