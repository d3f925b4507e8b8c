"""The static pictures of a whole lab, and of a cluster at one moment."""

from raftcore.trace.view import ClusterView
from widgets.views.commit_plot.commit_svg import commit_svg
from widgets.views.commit_plot.state import CommitLinesState
from widgets.views.log.log_svg import log_svg
from widgets.views.ring.ring_svg import ring_svg
from widgets.views.stores.stores_svg import stores_svg
from widgets.views.svg import column, desk, size_of

LOG_PX = 580
SMALL_RING = 0.75
SMALL_LOG_PX = 390


def lab_svg(view: ClusterView, lines: CommitLinesState | None = None) -> str:
    """The ring and the plot of these lines, above the logs and the stores.

    Without lines, the logs and the stores are beside the ring.
    """
    ring = ring_svg(view)
    logs = log_svg(view, LOG_PX)
    stores = stores_svg(view)
    if lines is None:
        return desk([ring, column(logs, stores)])
    ring_width, ring_height = size_of(ring)
    stores_width, _ = size_of(stores)
    plot = commit_svg(lines, view, LOG_PX + stores_width - ring_width, ring_height)
    return desk([ring, plot], [logs, stores])


def moment_svg(view: ClusterView) -> str:
    """A small picture: the ring, and beside it the ends of the logs."""
    return desk([ring_svg(view, SMALL_RING), log_svg(view, SMALL_LOG_PX)])
