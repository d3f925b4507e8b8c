"""The key-value stores of all servers at one moment."""

from collections.abc import Iterator
from itertools import accumulate, pairwise
from typing import ClassVar

import pandas as pd
from msgspec import Struct

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import GREY, ORANGE, RED, Figure, Props, Span, plain
from widgets.figures.panels import (
    CELL_FONT,
    HEADINGS,
    SHADE,
    Panel,
    PanelDrawing,
    Rectangle,
    Room,
    boxes,
    cell_table,
    pale,
    row_length,
    server_rows,
    static_figure,
)
from widgets.models.stores import Condition, StoreKeys
from widgets.play.frame import Frame
from widgets.text.format import fit, shorten

VALUES: Props = {"constraintext": "none", "textfont": CELL_FONT}
STANDINGS: Props = {**VALUES, "insidetextanchor": "start"}
STANDING_CHARACTERS = 10
"""The room that is always kept for "99 behind", so that the columns don't move with the lag."""

FILLS: dict[Condition, str] = {
    "current": SHADE,
    "behind": pale(GREY, 0.06),
    "stale": pale(ORANGE, 0.3),
    "diverged": pale(RED, 0.4),
}


@public_function
def kv_store(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's key-value store at one moment.

    The figure shows as many keys as fit: first those that differ between servers, then the most
    recently written. Each row says how many committed entries its store has not applied. A value
    that differs is pale during the usual lag of replication, orange if its server is cut off or has
    been behind for long, and red if its store has diverged, which is a violation.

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
    """A row of values for each server.

    If `compact`, the rows are less tall, and are left out while all stores are empty.
    """

    name = "kv_store"
    xaxis: ClassVar[Props] = HEADINGS

    def __init__(self, *, compact: bool = False) -> None:
        self._is_compact = compact
        self._keys = StoreKeys()
        self._shown: list[str] = []

    def draw(self, frame: Frame, _zoom: Span | None, room: Room) -> PanelDrawing:
        view = frame.view
        self._keys.follow(view)
        standings = self._keys.standings.values()
        standing_width = max(STANDING_CHARACTERS, *(len(it.text) + 1 for it in standings))
        widths = self._keys.fit(room.characters - standing_width)
        wanted = sorted(widths, key=lambda key: (not self._keys.differs(key), key))
        keys = _keep_columns(self._shown, wanted)
        self._shown = keys
        if self._is_compact and not keys:
            hidden = {"visible": False}
            return PanelDrawing(
                title="<b>kvStore</b>   empty",
                height_px=0,
                # plotly drops an axis without a trace, and would put the title on another panel
                traces=[boxes("values", [], 0.9, **VALUES)],
                xaxis=hidden,
                yaxis=hidden,
            )
        edges = list(accumulate((widths[key] for key in keys), initial=0))
        spans = dict(zip(keys, pairwise(edges), strict=True))
        remarks = [self._keys.trouble_text(), self._keys.rest_text(keys)]
        headings = [self._keys.short_heading(key, widths[key] - 1, keys) for key in keys]
        return PanelDrawing(
            title="<b>kvStore</b>",
            notes=["; ".join(filter(None, remarks))],
            height_px=room.scaled(16 if self._is_compact else 22) * len(view.servers),
            traces=[
                boxes("values", list(_values(view, self._keys, spans)), 0.9, **VALUES),
                boxes("standings", list(_standings(self._keys, edges[-1])), 0.9, **STANDINGS),
            ],
            xaxis={
                "visible": True,
                "range": [0, row_length(edges[-1] + standing_width, room)],
                "tickvals": [sum(span) / 2 for span in spans.values()] or [0],
                "ticktext": [plain(heading) for heading in headings] or [" "],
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
    added = [key for key in wanted if key not in kept]
    for column, key in enumerate(kept):
        if key not in wanted:
            kept[column] = added.pop(0)
    return kept + added


def _values(
    view: ClusterView, keys: StoreKeys, spans: dict[str, tuple[int, int]]
) -> Iterator[Rectangle]:
    for key, (left, right) in spans.items():
        labels = keys.labels(key)
        for row, server in enumerate(view.servers.values()):
            if not server.alive:
                continue
            value = server.encoded_store.get(key)
            text = fit(labels[value], right - left - 1, labels.values())
            whole = (
                "is absent" if value is None else f"= {shorten(labels[value], 50, labels.values())}"
            )
            hover = f"{server.id}: {shorten(key, 50, spans)} {whole}"
            fill = FILLS[keys.condition_of(server, key)]
            yield Rectangle(row, left + 0.2, right - 0.2, plain(text), plain(hover), fill)


def _standings(keys: StoreKeys, values_end: int) -> Iterator[Rectangle]:
    """The note at the end of each row, such as "4 behind"."""
    for row, (name, standing) in enumerate(keys.standings.items()):
        text = standing.text
        left = values_end
        if standing.condition == "crashed":
            text = "no store while crashed"
            left = 0
        elif not keys.all:
            text = ", ".join(filter(None, ("empty", text)))
        right = left + len(text) + 1
        if standing.condition in ("stale", "diverged"):
            text = f"<b>{text}</b>"
        if text:
            ink = RED if standing.condition == "diverged" else GREY
            yield Rectangle(row, left, right, text, f"{name}: {standing.condition}", ink=ink)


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
