"""The static pictures of a whole lab, and of a cluster at one moment."""

from raftcore.trace.view import ClusterView
from widgets.views.log.log_svg import log_svg
from widgets.views.ring.ring_svg import RING_HEIGHT, ring_svg
from widgets.views.stores.stores_svg import stores_svg
from widgets.views.svg import column, picture, side_by_side, size_of

LEFT_PX = 560
SMALL_RING = 0.75
SMALL_LOG_PX = 390


def lab_svg(view: ClusterView, plot: str = "") -> str:
    """The ring and `plot`, the commit plot's SVG if any, above the logs and the stores."""
    ring = ring_svg(view)
    logs = log_svg(view, LEFT_PX)
    ring_width, ring_height = size_of(ring)
    centred_ring = f'<g transform="translate({(LEFT_PX - ring_width) / 2:g},0)">{ring}</g>'
    return column(
        side_by_side(picture(LEFT_PX, ring_height, centred_ring), plot),
        side_by_side(picture(LEFT_PX, size_of(logs)[1], logs), stores_svg(view)),
    )


def moment_svg(view: ClusterView) -> str:
    """A small picture: the ring, and beside it the ends of the logs."""
    ring = f'<g transform="scale({SMALL_RING:g})">{ring_svg(view)}</g>'
    logs = log_svg(view, SMALL_LOG_PX)
    _, logs_height = size_of(logs)
    return picture(
        400 * SMALL_RING + SMALL_LOG_PX,
        max(RING_HEIGHT * SMALL_RING, 16 + logs_height),
        ring,
        f'<g transform="translate({400 * SMALL_RING:g},10)">{logs}</g>',
    )
