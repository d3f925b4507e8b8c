"""The static picture that a notebook shows without a kernel.

It is a separate output after the widget, and the widget's style hides it.

Without a kernel, a reopened notebook shows only "model not found" for a widget. The widget comes
first because JupyterLab shows the first line of a collapsed output, which for an SVG is markup.
"""

from collections.abc import Callable

from raftcore.trace.view import ClusterView
from widgets.jupyter import cell_outputs
from widgets.jupyter.updatable_output import UpdatableOutput
from widgets.play.frame import Frame
from widgets.play.frame_source import FrameObserver
from widgets.play.player import paused_players
from widgets.views.svg import output_data

UPDATE_INTERVAL_S = 10
"""Seconds between two pictures while the run plays.

Each picture is written into the notebook, and that of a whole lab takes about 100 kB.
"""

NO_KERNEL_TEXT = (
    "A live view of a Raft run. It needs a kernel; the picture below, if there is one, "
    "shows the moment that was on display."
)
"""Shown in place of a widget if its output is collapsed, or if there is no kernel."""

RESTART_ADVICE = (
    '<p class="rl-static" hidden>This is a still picture. If running the cell again gives no live '
    "view, restart the kernel, and run the cells again.</p>"
    "<style>.output_container p.rl-static {display: block}</style>"
)
"""Visible only in VS Code, which can keep a reopened notebook's kernel but lose its widgets."""


class StaticOutput(FrameObserver):
    """An SVG that is updated from the latest frame, wherever it was displayed.

    Args:
        draw: Makes the SVG for a moment of the run.
        name: The view's name, for the output's plain text.
    """

    def __init__(self, draw: Callable[[ClusterView], str], name: str) -> None:
        self._draw = draw
        self._name = name
        self._output = UpdatableOutput()
        self._latest_frame: Frame | None = None
        self._drawn_frame: Frame | None = None
        self._drawn_at_beat = 0
        """The number of the heartbeat that last updated the picture."""
        self._svg = ""
        """The picture that the notebook has now."""
        self._advice = RESTART_ADVICE if cell_outputs.is_in_vs_code() else ""

    def display(self, view: ClusterView) -> None:
        """Display the picture in the running cell."""
        self._svg = self._draw(view)
        self._output.display(self._bundle(view))
        cell_outputs.call_after_cells(_flush_paused_players)

    def _bundle(self, view: ClusterView) -> dict[str, str]:
        bundle = output_data(self._svg, f"{self._name} at {view.at_ms:,.0f} ms")
        bundle["text/html"] = self._advice + bundle["text/html"]
        return bundle

    def show(self, frame: Frame) -> None:
        """Draw this frame with the next heartbeat."""
        self._latest_frame = frame

    def beat(self, count: int) -> None:
        """Draw the latest frame: at once if paused, otherwise every UPDATE_INTERVAL_S.

        This is called once a second, and `count` counts the calls.
        """
        frame = self._latest_frame
        is_due = count - self._drawn_at_beat >= UPDATE_INTERVAL_S
        if frame and (is_due or not frame.lab.playing):
            self.flush()
            self._drawn_at_beat = count

    def end(self, _reason: str) -> None:
        """Draw the last frame, and release it."""
        self.flush()
        self._latest_frame = None
        self._drawn_frame = None

    def flush(self) -> None:
        """Draw the latest frame, unless it has already been drawn."""
        frame = self._latest_frame
        if not self._output.is_displayed or frame is None or frame is self._drawn_frame:
            return
        self._drawn_frame = frame
        svg = self._draw(frame.view)
        # A new frame may give the same picture. That of a story, for example, shows all its steps.
        if svg != self._svg:
            self._svg = svg
            self._output.update(self._bundle(frame.view))


def _flush_paused_players(_result: object) -> None:
    """Let the views show what a cell has done.

    nbconvert ends the kernel after the last cell, before another frame is due.
    """
    for player in paused_players():
        player.guard(player.flush)
