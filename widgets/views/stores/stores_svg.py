"""The static picture of the key-value stores."""

from collections.abc import Sequence

from raftcore.trace.view import ClusterView
from widgets.view_data.shapes import Space
from widgets.views.shapes_svg import TEXT_PX, shapes_svg
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import StoreKeys

WIDTH = 410
LINES = 14


def stores_svg(view: ClusterView, keys: Sequence[str] | None = None) -> str:
    """These keys in all stores; by default, those that differ or changed last."""
    stores = StoreKeys()
    stores.follow(view)
    return shapes_svg(StoreTable(stores, Space(WIDTH, TEXT_PX, LINES), keys).picture)
