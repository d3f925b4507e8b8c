"""Boxes that only style sheets arrange.

A box of ipywidgets also has a model for its layout, with 80 properties. JupyterLab 4.6 keeps closed
models as long as the kernel runs.
"""

from collections.abc import Iterable

import ipywidgets
import traitlets


class Box(ipywidgets.Box):  # type: ignore[misc]  # ipywidgets has no types
    """Widgets beside each other."""

    layout = traitlets.Any().tag(sync=True)

    def __init__(self, children: Iterable[ipywidgets.DOMWidget], *classes: str) -> None:
        super().__init__(tuple(children), _dom_classes=classes)


class VBox(ipywidgets.VBox):  # type: ignore[misc]  # ipywidgets has no types
    """Widgets below each other."""

    layout = traitlets.Any().tag(sync=True)

    def __init__(self, children: Iterable[ipywidgets.DOMWidget], *classes: str) -> None:
        super().__init__(tuple(children), _dom_classes=classes)


def close_widgets(widgets: Iterable[ipywidgets.DOMWidget]) -> None:
    """Remove these widgets and all in them from the kernel and the browser."""
    for widget in widgets:
        if isinstance(widget, ipywidgets.Box):
            close_children(widget)
        if widget.layout is not None:
            widget.layout.close()
        widget.close()


def close_children(box: ipywidgets.Box) -> None:
    """Close all that is in this box.

    In the browser, a closed box would keep its children, and the children before its last change.
    """
    children, box.children = box.children, ()
    box.send_state("children")
    close_widgets(children)
