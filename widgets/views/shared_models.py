"""The widget models that views share in the browser.

There is one for the kernel's heartbeat and the basic styles, and one for each view class's script.

The browser keeps the script of each view that ever was in the page, so a view's own script must be
small.
"""

import time
from collections.abc import Callable

from anywidget import AnyWidget
from traitlets import Int

from widgets.assets import read_assets

LOADER = read_assets("js/dist/view_loader.js")
"""The script of each model that the kernel updates. With it, a model survives a slow start."""


class Heartbeat(AnyWidget):
    """Changes once a second while a view is open, which shows that the kernel is alive.

    Also has the styles that all views share.
    """

    _esm = LOADER
    _css = read_assets("js/runtime.css", "js/layout.css")
    second = Int(0).tag(sync=True)

    def beat(self) -> None:
        """Send one message for each second, however many views call this."""
        self.second = int(time.monotonic())


_models: dict[type[AnyWidget], AnyWidget] = {}


def heartbeat() -> Heartbeat:
    """The shared heartbeat model, which is created on first use."""
    if not _is_open(Heartbeat):
        _models[Heartbeat] = Heartbeat()
    return _models[Heartbeat]


def view_code(kind: type[AnyWidget], script: Callable[[], str]) -> AnyWidget:
    """The model with the script and the styles of a view class, created on first use."""
    if not _is_open(kind):
        assets = {name: getattr(kind, name) for name in ("_css", "__module__")}
        assets["_esm"] = script()
        _models[kind] = type(kind.__name__, (AnyWidget,), assets)()
    return _models[kind]


def _is_open(kind: type[AnyWidget]) -> bool:
    """False before the first use, and after Widget.close_all()."""
    return kind in _models and _models[kind].comm is not None
