"""The pane of JupyterLab beside the notebook. A kernel has one, which shows one widget at a time.

The package sidecar opens it. Other front ends have no such pane (dock_output.py).
"""

from threading import RLock

from IPython.core.getipython import get_ipython
from ipywidgets import DOMWidget
from sidecar import Sidecar

from widgets.jupyter.browser_messages import handle_beside_cells

PANE_TITLE = "Raft lab"
"""Other widgets may have panes too, so the browser recognises a lab's pane by this title."""


class DockPane:
    """Opens when a widget is shown in it, and closes after a cell has closed that widget."""

    def __init__(self) -> None:
        self._sidecar: Sidecar | None = None
        self._widget: DOMWidget | None = None
        self._cell: str | None = None
        self._is_open = False
        self._lock = RLock()  # the browser's messages may arrive on another thread

    def show(self, widget: DOMWidget, cell: str | None) -> dict[str, str]:
        """Show this widget in place of the one before.

        Args:
            widget: What to show.
            cell: The id of the cell that docks it. The browser adds the notebook's name and the
                heading above that cell to the pane's title (js/one_pane.js).

        Returns:
            The "id" and the "version" of the pane's model, by which a browser finds it.
        """
        with self._lock:
            # If the user has closed the pane, its old model is of no use.
            if not self._is_open:
                self.close()
            if self._sidecar is None:
                self._open()
            assert self._sidecar is not None
            self._widget = widget
            self._cell = cell
            self._is_open = True
            bundle = widget._repr_mimebundle_()
            self._sidecar.outputs = (
                {"output_type": "display_data", "data": bundle, "metadata": {"cell": cell}},
            )
            version = self._sidecar._model_module_version  # noqa: SLF001  a widget protocol field
            return {"id": self._sidecar.model_id, "version": version}

    def reopen(self, widget: DOMWidget) -> None:
        """Show this widget in a new pane, unless another one has taken its place."""
        with self._lock:
            if widget is self._widget:
                self.close()
                self.show(widget, self._cell)

    @property
    def shown(self) -> DOMWidget | None:
        """The widget in the pane; None while the pane is closed."""
        return self._widget if self._is_open else None

    def watch(self, widget: DOMWidget, is_open: bool) -> None:
        """Record whether a browser shows the widget. If none does, the pane left the page."""
        if widget is self._widget:
            self._is_open = is_open

    def close(self) -> None:
        with self._lock:
            if self._sidecar is None:
                return
            shell = get_ipython()
            if shell is not None:
                shell.events.unregister("post_run_cell", self._close_if_unused)
            self._sidecar.layout.close()
            self._sidecar.close()
            self._sidecar = None
            self._widget = None

    def _open(self) -> None:
        self._sidecar = Sidecar(title=PANE_TITLE, anchor="split-right")
        handle_beside_cells(self._sidecar)  # The browser reports the id of the pane.
        shell = get_ipython()
        if shell is not None:
            shell.events.register("post_run_cell", self._close_if_unused)

    def _close_if_unused(self, _result: object) -> None:
        """Close the pane if its widget is closed. This runs after a cell, which may reuse it."""
        if self._widget is not None and self._widget.comm is None:
            self.close()


dock_pane = DockPane()
