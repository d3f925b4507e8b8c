"""The key-value stores of all servers at one moment."""

from itertools import accumulate
from typing import ClassVar

import pandas as pd
from msgspec import Struct

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import CLEAR, GREY, RED, Figure, Props, Span, plain
from widgets.figures.panels import (
    HEADINGS,
    SHADE,
    STILL,
    Panel,
    PanelDrawing,
    Rectangle,
    Room,
    boxes,
    cell_table,
    static_figure,
)
from widgets.models.store_layout import StoreLayout, StoreText
from widgets.models.store_rows import remarks
from widgets.models.stores import StoreKeys
from widgets.play.frame import Frame

CENTRED: Props = {"constraintext": "none"}
FROM_LEFT: Props = {**CENTRED, "insidetextanchor": "start"}
MAX_LINES = 16
MAX_COMPACT_LINES = 9


@public_function
def kv_store(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's key-value store at one moment.

    The figure has a row for each key, and a column for each server. If the values don't fit into
    the columns, each is written once, and a full dot marks the servers that have it. A store that
    is stale or has diverged then adds a line with its own value. Of many keys, the figure shows
    those that were changed last.

    Args:
        run: A cluster or a recording.
        at_ms: The moment, in simulated milliseconds. By default, the end of the run.

    Raises:
        ConfigError: The run or the time is invalid.
    """
    return static_figure(Stores(), run, at_ms)


class StoreCell(Struct, frozen=True):
    """A key in a running server's store.

    Attributes:
        value: None if it is absent there.
    """

    server: ServerId
    key: str
    value: str | None


class Stores(Panel):
    """A row for each key, and a column for each server.

    If `compact`, the rows are fewer and less tall.
    """

    name = "kv_store"
    xaxis: ClassVar[Props] = HEADINGS
    yaxis: ClassVar[Props] = {**STILL, "showgrid": True, "showticklabels": False}

    def __init__(self, *, compact: bool = False) -> None:
        self._is_compact = compact
        self._keys = StoreKeys()
        self._shown: list[str] = []

    def draw(self, frame: Frame, _zoom: Span | None, room: Room) -> PanelDrawing:
        keys = self._keys
        keys.follow(frame.view)
        height = MAX_COMPACT_LINES if self._is_compact else MAX_LINES
        layout = StoreLayout(keys, room.characters, height)
        self._shown = list(layout.blocks)
        if not self._shown:
            hidden = {"visible": False}
            return PanelDrawing(
                title="<b>kvStore</b>   empty",
                height_px=0,
                # plotly drops an axis without a trace, and would put the title on another panel
                traces=[boxes("values", [], 0.9, **FROM_LEFT)],
                xaxis=hidden,
                yaxis=hidden,
            )
        lines = [line for block in layout.blocks.values() for line in block]
        texts = [(y, text) for y, line in enumerate(lines) for text in line]
        values = [_box(y, text) for y, text in texts if not text.server]
        cells = [_box(y, text) for y, text in texts if text.server]
        starts = accumulate(map(len, layout.blocks.values()), initial=0)
        return PanelDrawing(
            title="<b>kvStore</b>",
            notes=[" ".join([keys.rest_text(self._shown), *remarks(keys)[:1]]).strip()],
            height_px=room.scaled(16 if self._is_compact else 20) * len(lines),
            traces=[
                boxes("values", values, 0.9, **FROM_LEFT),
                boxes("servers", cells, 0.9, **CENTRED),
            ],
            xaxis={
                "visible": True,
                "range": [0, room.characters],
                "tickvals": [(it.left + it.right) / 2 for it in layout.headings],
                "ticktext": [it.text for it in layout.headings],
            },
            yaxis={
                "visible": True,
                "range": [len(lines) - 0.5, -0.5],
                "tickvals": [start - 0.5 for start in starts],  # a rule between two keys
            },
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = dict.fromkeys(("server", "key", "value"), "str")
        return cell_table(view, store_cells(view, self._shown), types)


def _box(y: int, one: StoreText) -> Rectangle:
    text = f"<b>{plain(one.text)}</b>" if one.mark == "strong" else plain(one.text)
    fill = SHADE if one.mark == "stale" and one.server else CLEAR
    ink = RED if one.mark == "diverged" else GREY
    return Rectangle(y, one.left, one.right, text, plain(one.hover), fill, ink)


def store_cells(view: ClusterView, keys: list[str]) -> list[StoreCell]:
    """The keys that are shown, for each running server.

    A store is volatile, so a crashed server has none.
    """
    running = [server for server in view.servers.values() if server.alive]
    return [
        StoreCell(server.id, key, server.encoded_store.get(key))
        for server in running
        for key in keys
    ]
