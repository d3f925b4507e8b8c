"""The key-value stores: a row for each server, a column for each key.

A frame names the keys that changed, so the cost does not grow with the stores. All keys are read
again only for a new filter, after a missed frame, and when a server lost or replaced its store.
"""

from bisect import bisect_left
from itertools import islice

from raftcore._support.persistent_map import Map
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.commands import MAX_KEY_BYTES
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.text.format import clip
from widgets.views.base import View
from widgets.views.stores.state import KeyState, StoreHeading, StoresState
from widgets.views.stores.stores_svg import stores_svg

MAX_KEYS = 50
MAX_FILTER_LENGTH = 100
MAX_TEXT_LENGTH = 24


class KvTable(View):
    """Handles {"type": "FilterKeys", "text"}: only keys that contain the text are shown."""

    _esm = read_assets("js/dist/kv_table.js")
    _css = read_assets("views/stores/kv_table.css")

    def __init__(self, run: Run | None = None, *, layout: LayoutLike = None) -> None:
        self._filter = ""
        self._stores = StoresTable()
        super().__init__(run, layout=layout)

    def handle_locally(self, command: UiCommand) -> bool:
        if command["type"] != "FilterKeys":
            return False
        self._filter = str(command.get("text", ""))[:MAX_FILTER_LENGTH]
        return True

    def view_state(self, frame: Frame) -> StoresState:
        return self._stores.view_state(frame, self._filter)

    def static_svg(self, view: ClusterView) -> str:
        return stores_svg(view)


class StoresTable:
    """The state of the table, kept up to date from frame to frame."""

    def __init__(self) -> None:
        self._sources: tuple[object, ...] = ()
        self._columns: list[KeyState] = []
        self._keys = SortedKeys()

    def view_state(self, frame: Frame, text: str = "") -> StoresState:
        """The state for this frame, with the keys that contain `text`."""
        view = frame.view
        leader = view.latest_leader
        self._refresh(
            frame, tuple(server.kv_store for server in view.servers.values()), leader, text
        )
        return {
            "servers": [store_heading(server) for server in view.servers.values()],
            "keys": self._columns,
            "more": len(self._keys) - len(self._columns),
            "filter": text,
            "discontinuity": frame.discontinuity,
            "leader": leader.id if leader else None,
        }

    def _refresh(
        self, frame: Frame, stores: tuple[Map[str, str], ...], leader: ServerView | None, text: str
    ) -> None:
        """Compute the columns again if a key or a store changed.

        Stores are immutable, so `is` compares them.
        """
        moved = self._keys.follow(frame, stores, text)
        wanted = leader.kv_store if leader else None
        sources = (wanted, *stores)
        same = len(sources) == len(self._sources) and all(
            new is old for new, old in zip(sources, self._sources, strict=True)
        )
        if moved or not same:
            self._sources = sources
            self._columns = [key_column(key, stores, wanted) for key in self._keys.first(MAX_KEYS)]


class SortedKeys:
    """The sorted keys of all stores that contain the filter."""

    def __init__(self) -> None:
        self._keys: list[str] = []
        self._filter = ""
        self._number = -1

    def __len__(self) -> int:
        return len(self._keys)

    def first(self, count: int) -> list[str]:
        return list(islice(self._keys, count))

    def follow(self, frame: Frame, stores: tuple[Map[str, str], ...], text: str) -> bool:
        """Update the keys for this frame. True if keys may have been added or removed."""
        changed = (
            frame.changed_keys
            if text == self._filter and frame.number == self._number + 1
            else None
        )
        self._filter, self._number = text, frame.number
        if changed is None:
            self._keys = sorted(key for key in set[str]().union(*stores) if text in key)
            return True
        for key in changed:
            if text in key:
                self._place(key, held=any(key in store for store in stores))
        return bool(changed)

    def _place(self, key: str, *, held: bool) -> None:
        place = bisect_left(self._keys, key)
        stands = place < len(self._keys) and self._keys[place] == key
        if held and not stands:
            self._keys.insert(place, key)
        elif stands and not held:
            del self._keys[place]


def store_heading(server: ServerView) -> StoreHeading:
    """The head of a server's row."""
    return {"id": server.id, "alive": server.alive, "applied": server.last_applied}


def key_column(
    key: str, stores: tuple[Map[str, str], ...], wanted: Map[str, str] | None
) -> KeyState:
    """One key. Most servers have the same value, so each distinct value is sent once."""
    numbers: dict[str, int] = {}
    held = [store.get(key) for store in stores]
    return {
        "key": clip(key, MAX_TEXT_LENGTH),
        "title": clip(key, MAX_KEY_BYTES),
        "cells": [
            None if value is None else numbers.setdefault(value, len(numbers)) for value in held
        ],
        "values": [[clip(value, MAX_TEXT_LENGTH), clip(value)] for value in numbers],
        "differs": [wanted is not None and value != wanted.get(key) for value in held],
    }
