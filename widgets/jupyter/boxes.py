"""Boxes that only style sheets arrange, and the layout of the widgets that users place.

A box of ipywidgets also has a model for its layout, with 80 properties. JupyterLab 4.6 keeps closed
models as long as the kernel runs.
"""

from collections.abc import Iterable
from typing import TypeAlias

import ipywidgets
import traitlets
from ipywidgets.widgets.trait_types import InstanceDict

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr

LayoutLike: TypeAlias = "ipywidgets.Layout | dict[str, str] | None"


def place(widget: ipywidgets.DOMWidget, layout: LayoutLike) -> None:
    """Let users place this widget: it gets this layout or a new one, and takes the width that its
    neighbours leave (layout.css). Raises ConfigError.
    """
    if not isinstance(layout, ipywidgets.Layout | dict | None):
        raise ConfigError(
            f"layout={short_repr(layout)} must be an ipywidgets Layout, or a dict such as "
            '{"width": "50%"}'
        )
    widget.add_class("rl-placed")
    if isinstance(layout, ipywidgets.Layout):
        widget.layout = layout
        return
    widget.layout = own = ipywidgets.Layout(**layout or {})
    # A user's layout may be shared with other widgets, so only this one closes with the widget.
    widget.observe(lambda _: own.close(), "comm")


class OptionalLayout(traitlets.HasTraits):
    """A base class for widgets that have a layout only once `place` gives them one."""

    layout = InstanceDict(ipywidgets.Layout, allow_none=True).tag(
        sync=True, **ipywidgets.widget_serialization
    )

    @traitlets.default("layout")
    def _no_layout(self) -> None:
        return None


class Box(OptionalLayout, ipywidgets.Box):  # type: ignore[misc]  # ipywidgets has no types
    """Widgets side by side."""

    def __init__(self, children: Iterable[ipywidgets.DOMWidget], *classes: str) -> None:
        super().__init__(tuple(children), _dom_classes=classes)


class VBox(OptionalLayout, ipywidgets.VBox):  # type: ignore[misc]  # ipywidgets has no types
    """Widgets in a column."""

    def __init__(self, children: Iterable[ipywidgets.DOMWidget], *classes: str) -> None:
        super().__init__(tuple(children), _dom_classes=classes)


def close_widgets(widgets: Iterable[ipywidgets.DOMWidget]) -> None:
    """Remove these widgets and their contents from the kernel and the browser."""
    for widget in widgets:
        if isinstance(widget, ipywidgets.Box):
            close_children(widget)
        widget.close()


def close_children(box: ipywidgets.Box) -> None:
    """Close everything in this box.

    In the browser, a closed box would keep its children, and the children before its last change.
    """
    children = box.children
    box.children = ()
    box.send_state("children")
    close_widgets(children)
