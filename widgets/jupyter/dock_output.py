"""The output of a cell that docks a widget.

Only the browser knows whether the pane is there: a front end may have none, and a reload can lose
it without a message to the kernel. So each such output asks the browser once.
"""

import sys

import anywidget
import traitlets
from IPython.display import display
from ipywidgets import HTML, DOMWidget

from widgets.assets import read_assets
from widgets.jupyter.boxes import OptionalLayout, VBox, close_widgets
from widgets.jupyter.dock_pane import dock_pane

DOCKED_TEXT = "When this cell runs in JupyterLab, the lab opens beside the notebook."


class PaneProbe(OptionalLayout, anywidget.AnyWidget):
    """Sends the pane's status when a browser renders it: "open", "closed" or "unsupported"."""

    _esm = read_assets("js/dist/pane_probe.js")
    pane = traitlets.Dict().tag(sync=True)


class DockOutput:
    """Shows the docked widget below the cell where there is no pane, and reopens a lost pane.

    Until the browser answers, it has advice on what to install. The lab's style sheet hides that,
    and loads only where anywidget works.
    """

    def __init__(self, widget: DOMWidget, pane: dict[str, str]) -> None:
        self._widget = widget
        advice = HTML(_advice()).add_class("rl-docked")
        probe = PaneProbe(pane=pane)
        probe.on_msg(self._on_status)
        probe.comm.handle_msg = probe._handle_msg  # noqa: SLF001  skips IPython's hooks, as views do
        self._parts = (probe, advice, advice.layout, advice.style)
        self._box = VBox([advice, probe])
        widget.observe(self._close, "comm")
        data = self._box._repr_mimebundle_() | {"text/plain": advice.value}
        self._output = display(data, raw=True, display_id=True)

    def _on_status(self, _probe: object, content: dict[str, str], _buffers: object) -> None:
        if content["status"] == "unsupported":
            dock_pane.close()
            self._box.children = (self._widget,)
            close_widgets(self._parts)
            return
        if content["status"] == "closed":
            dock_pane.reopen(self._widget)
        # In a saved notebook, a widget would become "model not found". JupyterLab shows the first
        # line of a collapsed output, so that must not be markup.
        html = f'{DOCKED_TEXT}\n<span class="rl-docked"></span>'
        self._output.update({"text/html": html, "text/plain": DOCKED_TEXT}, raw=True)
        self._close()

    def _close(self, _change: object = None) -> None:
        self._box.close()
        close_widgets(self._parts)


def _advice() -> str:
    if sys.platform == "emscripten":  # JupyterLite has no server
        return "If the lab does not appear, reload the page and run this cell again."
    return (
        "If the lab does not appear when this cell runs, install "
        f"anywidget=={anywidget.__version__} and sidecar in the Jupyter server's environment too, "
        "and reload the page. On a hub, ask its administrator."
    )
