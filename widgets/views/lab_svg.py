"""The static pictures of a whole lab, and of a cluster at one moment."""

from raftcore.trace.view import ClusterView
from widgets.views.log.log_svg import log_svg, rows_height
from widgets.views.ring.ring_svg import RING_HEIGHT, ring_svg
from widgets.views.stores.stores_svg import stores_svg
from widgets.views.svg import picture

SMALL_RING = 0.75
SMALL_LOG_PX = 390


def lab_svg(view: ClusterView, plot: str = "") -> str:
    """The ring and `plot`, the commit plot's SVG if any, above each server's log and store."""
    placed = [
        (0, 0, ring_svg(view)),
        (410, 6, plot),
        (0, RING_HEIGHT, log_svg(view)),
        (710, RING_HEIGHT, stores_svg(view)),
    ]
    return picture(
        1120,
        RING_HEIGHT + rows_height(view),
        *(f'<g transform="translate({x},{y})">{one}</g>' for x, y, one in placed),
    )


def moment_svg(view: ClusterView) -> str:
    """A small picture: the ring, and beside it the ends of the logs."""
    ring = f'<g transform="scale({SMALL_RING:g})">{ring_svg(view)}</g>'
    logs = f'<g transform="translate({400 * SMALL_RING:g},10)">{log_svg(view, SMALL_LOG_PX)}</g>'
    return picture(
        400 * SMALL_RING + SMALL_LOG_PX,
        max(RING_HEIGHT * SMALL_RING, 16 + rows_height(view)),
        ring,
        logs,
    )
