"""The commit plot: each server's commit index over time, below the leaders and the faults.

Only the seconds around the moment shown are sent, so the cost does not grow with the run.
"""

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.public import public_class
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.models.window import MARGIN_MS, Window
from widgets.play.frame import Frame
from widgets.views.base import View, json_dict
from widgets.views.commit_plot.commit_lines import SPAN_MS, commit_lines
from widgets.views.commit_plot.commit_svg import commit_svg
from widgets.views.commit_plot.state import CommitLinesState, CommitPlotState

FRAMES_PER_UPDATE = 2
AHEAD_MS = 1_000.0
"""How far the lines extend beyond the plot, so that they need not be sent with every frame."""

RECENT_MS = MARGIN_MS + 2 * AHEAD_MS
"""How much of a run's end the plot reads when it first sees the run, such as after Undo."""


@public_class
class CommitPlot(View):
    """Each server's commit index over time. Click to go to a moment.

    Args:
        run: The cluster or recording to follow. Only a lab omits it, for its own views.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.
    """

    drawing = json_dict()
    _esm = read_assets("js/dist/commit_plot.js")
    _css = read_assets("views/commit_plot/commit_plot.css")

    def __init__(self, run: Run | None = None, *, layout: LayoutLike = None) -> None:
        self._window: Window | None = None
        self._line_inputs: object = None
        """What the lines were computed from. They are sent again only when that changes."""
        self._drawing_count = 0
        """How many times the lines have been sent."""
        self._lines: CommitLinesState = {
            "span_ms": SPAN_MS,
            "lines": [],
            "lanes": [],
            "has_commit_indexes": True,
        }
        super().__init__(run, layout=layout)

    def show(self, frame: Frame) -> None:
        """Send the moment and any changed lines; while the run plays, in every second frame."""
        if self.is_due(frame, FRAMES_PER_UPDATE, turn=1):
            with self._lock, self.hold_sync():  # This sends both traits in one message.
                self._draw(frame)
                super().show(frame)

    def _draw(self, frame: Frame) -> None:
        at_ms = frame.view.at_ms
        if self._window is None or not self._window.covers(frame.trace, at_ms, frame.end_ms):
            self._window = Window(frame.trace, at_ms, frame.end_ms, RECENT_MS)
        self._window.follow(frame.end_ms)
        # Round the moment down, so that the range of the lines moves only once every AHEAD_MS.
        middle_ms = at_ms // AHEAD_MS * AHEAD_MS
        inputs = (self._window, self._window.series.changes, middle_ms)
        if inputs != self._line_inputs:
            self._line_inputs = inputs
            self._drawing_count += 1
            self._lines = commit_lines(
                self._window.series, middle_ms - SPAN_MS, middle_ms + AHEAD_MS + SPAN_MS
            )
            self.drawing = dict(self._lines)

    def view_state(self, frame: Frame) -> CommitPlotState:
        commits = {
            server.id: server.commit_index for server in frame.view.servers.values() if server.alive
        }
        return {
            "at_ms": frame.view.at_ms,
            "end_ms": frame.end_ms,
            "commits": commits,
            "drawing": self._drawing_count,
        }

    def release_trace(self) -> None:
        super().release_trace()
        self._window = None
        self._line_inputs = None

    def static_svg(self, view: ClusterView) -> str:
        return commit_svg(self._lines, view)
