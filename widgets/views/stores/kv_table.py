"""The key-value stores: a row for each key, and a column of dots for each server.

The browser asks for a window of the sorted keys with a ShowKeys command (KeysRequest in state.py).
Unless the user has scrolled, the window follows the key that changed last.
"""

from time import monotonic

import msgspec

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.public import public_class
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.models.store_rows import key_row, remark
from widgets.models.stores import StoreKeys, place_of
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.views.base import View
from widgets.views.log.log_grid import FRAMES_PER_UPDATE
from widgets.views.stores.state import KeysRequest, StoresState, StoresSummary
from widgets.views.stores.stores_svg import stores_svg

MAX_REACH = 200
"""The maximum number of keys that are sent on each side of the window's middle."""
READING_S = 1.0
"""While a lab plays, the table stays this long at a key before it follows a newer one."""
FIRST_REQUEST: KeysRequest = {
    "number": 0,
    "text": "",
    "only_differing": False,
    "around": None,
    "reach": 10,
    "opened": None,
}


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
        self._request = FIRST_REQUEST
        self._followed_key: str | None = None
        self._held_until_s = 0.0
        """Until this real time, the window stays at `_followed_key`, so that it can be read."""
        super().__init__(run, layout=layout)

    def handle_locally(self, command: UiCommand) -> bool:
        if command["type"] != "ShowKeys":
            return False
        try:
            request = msgspec.convert(command, KeysRequest)
        except msgspec.ValidationError:  # our script never sends such a command
            return True
        with self._lock:
            self._request = request
        return True

    def return_to_newest(self) -> None:
        self._request = {**self._request, "around": None}
        self._held_until_s = 0.0

    def show(self, frame: Frame) -> None:
        """Show the same frames as the logs, but answer a request at once."""
        follows_request = frame is self._latest_frame  # A request shows the same frame again.
        if self.is_due(frame, FRAMES_PER_UPDATE) or follows_request:
            super().show(frame)

    def view_state(self, frame: Frame) -> StoresState:
        if self._keys.text != self._request["text"]:
            self._keys = StoreKeys(self._request["text"])
        is_held = frame.lab.playing and monotonic() < self._held_until_s
        held_key = self._followed_key if is_held else None
        state = stores_state(frame.view, self._keys, self._request, held_key)
        if state["latest"] != self._followed_key:
            self._followed_key = state["latest"]
            self._held_until_s = monotonic() + READING_S
        return state

    def static_svg(self, view: ClusterView) -> str:
        return stores_svg(view)


def stores_state(
    view: ClusterView, keys: StoreKeys, request: KeysRequest, held_key: str | None = None
) -> StoresState:
    """Bring `keys` up to date, and describe those that were requested.

    If `held_key` exists, the window follows it instead of the key that changed last. For an
    exported page, page/store_history.js does the same job.
    """
    keys.follow(view)
    followed_key = held_key if held_key is not None and keys.has(held_key) else keys.latest
    listed_keys = keys.differing if request["only_differing"] else keys.all
    around = request["around"]
    if around is None:
        around = place_of(listed_keys, followed_key or "")
    reach = min(request["reach"], MAX_REACH)
    count = 2 * reach + 1
    first = max(0, min(around - reach, len(listed_keys) - count))
    window = listed_keys[first : first + count]
    return {
        **stores_summary(view, keys),
        "latest": followed_key,
        "request": request,
        "keys": [key_row(key, keys, is_opened=key == request["opened"]) for key in window],
        "first": first,
        "total": len(keys.all),
        "differing": len(keys.differing),
        "left_out": 0,
    }


def stores_summary(view: ClusterView, keys: StoreKeys) -> StoresSummary:
    return {
        "servers": [
            {
                "id": name,
                "applied": view.servers[name].last_applied,
                "condition": standing.condition,
            }
            for name, standing in keys.standings.items()
        ],
        "latest": keys.latest,
        "remark": remark(keys),
    }
