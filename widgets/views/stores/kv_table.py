"""The key-value stores: a row for each of the most important keys, and a column for each server."""

from itertools import islice

from raftcore._support.natural_order import natural_sort_key
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.commands import MAX_KEY_BYTES
from raftcore.vocabulary.public import public_class
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.models.store_rows import key_row, remarks, server_labels
from widgets.models.stores import StoreKeys
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.views.base import View
from widgets.views.stores.state import StoreHeading, StoresState
from widgets.views.stores.stores_svg import stores_svg

MAX_KEYS = 12


@public_class
class KvTable(View):
    """The key-value stores: each key's value, and which servers have it.

    Args:
        run: The cluster or recording to follow. Only a lab omits it, for its own views.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.
    """

    _esm = read_assets("js/dist/kv_table.js")
    _css = read_assets("views/stores/kv_table.css")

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
    shown = sorted(ranked, key=natural_sort_key)
    return {
        "servers": [store_heading(it, keys) for it in view.servers.values()],
        "keys": [key_row(key, keys) for key in shown],
        "ranked": [shown.index(key) for key in ranked],
        "skip": skip,
        "total": len(keys.all),
        "differing": len(keys.differing),
        "remarks": remarks(keys),
    }


def store_heading(server: ServerView, keys: StoreKeys) -> StoreHeading:
    standing = keys.standings[server.id]
    return {
        "id": server.id,
        "applied": server.last_applied,
        "condition": standing.condition,
        "labels": server_labels(server.id, keys),
    }
