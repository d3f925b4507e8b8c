"""The static picture of the logs."""

from raftcore.trace.view import ClusterView
from widgets.view_data.shapes import Space
from widgets.views.log.log_picture import LogPictureLayout
from widgets.views.shapes_svg import TEXT_PX, shapes_svg

LINES = 8


def log_svg(view: ClusterView, width: int = 700, indexes: range | None = None) -> str:
    """As many of these indexes as fit into `width` pixels; by default, the newest."""
    return shapes_svg(LogPictureLayout(view, Space(width, TEXT_PX, LINES), indexes).picture)
