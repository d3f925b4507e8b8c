"""The key-value stores: a row for each server, and a column for each of the most important keys."""

from collections.abc import Iterable
from itertools import islice

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.commands import MAX_KEY_BYTES
from raftcore.vocabulary.public import public_class
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.models.stores import MAX_KEYS, StoreKeys
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.text.format import LONGEST_DETAIL, shorten
from widgets.views.base import View
from widgets.views.stores.state import KeyState, StoreHeading, StoresState
from widgets.views.stores.stores_svg import stores_svg


@public_class
class KvTable(View):
    """Each server's key-value store and how far it is behind, with the keys that differ first.

    Args:
        run: The cluster or recording to follow. Only a lab omits it, for its own views.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.
    """

    _esm = read_assets("js/dist/kv_table.js")
    _css = read_assets("js/server_rows.css", "views/stores/kv_table.css")

    def __init__(self, run: Run | None = None, *, layout: LayoutLike = None) -> None:
        self._keys = StoreKeys()
        self._skip = 0
        super().__init__(run, layout=layout)

    def handle_locally(self, command: UiCommand) -> bool:
        if command["type"] != "FilterKeys":
            return False
        skip = command.get("skip")
        self._keys = StoreKeys(str(command.get("text", ""))[:MAX_KEY_BYTES])
        self._skip = max(skip, 0) if isinstance(skip, int) else 0
        return True

    def return_to_newest(self) -> None:
        self._skip = 0

    def view_state(self, frame: Frame) -> StoresState:
        state = stores_state(frame.view, self._keys, self._skip)
        return {**state, "discontinuity": frame.discontinuity, "filter": self._keys.text}

    def static_svg(self, view: ClusterView) -> str:
        return stores_svg(view)


def stores_state(
    view: ClusterView, keys: StoreKeys, skip: int = 0, count: int = MAX_KEYS
) -> StoresState:
    """Bring `keys` up to date, and describe `count` of them after the first `skip`."""
    keys.follow(view)
    ranked = list(islice(keys.ranked(), skip, skip + count))
    shown = sorted(ranked)  # this order rarely changes, which keeps an exported page small
    servers = list(view.servers.values())
    return {
        "servers": [store_heading(it, keys) for it in servers],
        "keys": [key_column(key, keys, servers) for key in shown],
        "ranked": [shown.index(key) for key in ranked],
        "skip": skip,
        "total": len(keys.all),
        "differing": len(keys.differing),
        "trouble": keys.trouble_text(),
    }


def store_heading(server: ServerView, keys: StoreKeys) -> StoreHeading:
    standing = keys.standings[server.id]
    return {
        "id": server.id,
        "applied": server.last_applied,
        "condition": standing.condition,
        "standing": standing.text,
    }


def key_column(key: str, keys: StoreKeys, servers: list[ServerView]) -> KeyState:
    """One key. Most servers have the same value, so each distinct value is sent once."""
    numbers = {keys.reference.encoded_store.get(key): 0}
    cells = [0] * len(servers)
    if keys.differs(key):
        for row, server in enumerate(servers):
            if server.alive:
                cells[row] = numbers.setdefault(server.encoded_store.get(key), len(numbers))
    labels = keys.labels(key)
    is_searched = key == keys.text
    values = [
        (labels[value], value if is_searched else detail(value, numbers)) for value in numbers
    ]
    return {"key": key, "cells": cells, "values": values}


def detail(value: str | None, others: Iterable[str | None]) -> str | None:
    """What a click on a value shows."""
    if value is None or len(value) <= LONGEST_DETAIL:
        return value
    note = f"To see all {len(value):,} characters, search for this key in the lab."
    return f"{shorten(value, LONGEST_DETAIL, filter(None, others))}\n{note}"
