"""The layout of the runs in a lab: one, or two side by side."""

from functools import partial

from widgets.boxes import Box, VBox, close_widgets
from widgets.play.frame import Frame
from widgets.play.pane import FrameObserver
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring
from widgets.views.run_title.run_title import RunTitle
from widgets.views.stores.kv_table import KvTable


class CompareLayout(FrameObserver):
    """`box` holds the views of the selected run, and those of the compared run while there is one; they are created when first needed."""

    def __init__(self, player: Player, first: Box) -> None:
        self._player = player
        self._first = first
        self._second: Box | None = None
        self._is_swapped = False
        self.box = Box([first], "rl-lab-runs")

    def show(self, frame: Frame) -> None:
        """Show one run or two: the older one, from which the other was forked, on the left."""
        selected, compared = frame.lab.selected_run, frame.lab.compared_run
        two = compared is not None
        if (compared is not None and selected > compared) != self._is_swapped:
            self._is_swapped = not self._is_swapped
            (self.box.add_class if self._is_swapped else self.box.remove_class)("rl-lab-swapped")
        if two != (len(self.box.children) == 2):
            self.box.children = (self._first, self._compared_views()) if two else (self._first,)
            (self.box.add_class if two else self.box.remove_class)("rl-lab-comparing")

    def end(self, _reason: str) -> None:
        """Close the views of a comparison that is over: they are in no box, so nothing else would."""
        if self._second is not None and self._second not in self.box.children:
            close_widgets([self._second])

    def _compared_views(self) -> Box:
        if self._second is None:
            title, ring, logs, stores = RunTitle(), Ring(), LogGrid(), KvTable()
            for part in (title, ring, logs, stores):
                part.on_command(partial(handle_command, self._player, compared=True))
                self._player.playhead.compared.attach(part)
            self._second = run_layout(title, ring, VBox([logs, stores]))
        return self._second


def run_layout(title: RunTitle, *columns: Box) -> Box:
    """The views of a run under its title: in two columns, or in one if there is little room."""
    two = Box(columns, "rl-lab-columns")
    return VBox([title, two], "rl-lab-run")
