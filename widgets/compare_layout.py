"""The layout of the runs in a lab: one, or two side by side."""

from functools import partial

from widgets.jupyter.boxes import Box, VBox, close_widgets
from widgets.play.frame import Frame
from widgets.play.pane import FrameObserver
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.commit_plot.commit_plot import CommitPlot
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring
from widgets.views.run_title.run_title import RunTitle
from widgets.views.stores.kv_table import KvTable


class RunViews:
    """The views of one run.

    `box` has them under the run's title: the servers beside the commit plot, then the logs and
    kvStore.
    """

    def __init__(self, available_commands: tuple[str, ...] | None) -> None:
        self.ring = Ring(available_commands=available_commands)
        title = RunTitle()
        self.plot = CommitPlot()
        logs = LogGrid()
        stores = KvTable()
        self.all = (title, self.ring, self.plot, logs, stores)
        self.box = VBox(
            [
                title,
                Box([self.ring, self.plot], "rl-lab-plots"),
                Box([logs, stores], "rl-lab-servers"),
            ],
            "rl-lab-run",
        )


class CompareLayout(FrameObserver):
    """Keeps the views of the selected run in `box`, and those of the compared run if there is one.

    The views of the compared run are created when they are first needed. `actions` spans both runs,
    between the ring and the logs.
    """

    def __init__(
        self, player: Player, first: Box, actions: Box, available_commands: tuple[str, ...] | None
    ) -> None:
        self._player = player
        self._first = first
        self._actions = actions
        self._available_commands = available_commands
        self._second: Box | None = None
        self._is_swapped = False
        self.box = Box([first, actions], "rl-lab-runs")

    def show(self, frame: Frame) -> None:
        """Show one run or two: the older one, from which the other was forked, on the left."""
        selected = frame.lab.selected_run
        compared = frame.lab.compared_run
        is_comparing = compared is not None
        is_swapped = compared is not None and selected > compared
        if is_swapped != self._is_swapped:
            self._is_swapped = is_swapped
            self._set_class("rl-lab-swapped", is_swapped)
        was_comparing = self._second in self.box.children
        if is_comparing != was_comparing:
            second = [self._compared_views()] if is_comparing else []
            self.box.children = (self._first, *second, self._actions)
            self._set_class("rl-lab-comparing", is_comparing)

    def _set_class(self, name: str, present: bool) -> None:
        if present:
            self.box.add_class(name)
        else:
            self.box.remove_class(name)

    def end(self, _reason: str) -> None:
        """Close the views of a finished comparison, which no box contains any more."""
        if self._second is not None and self._second not in self.box.children:
            close_widgets([self._second])

    def _compared_views(self) -> Box:
        if self._second is None:
            views = RunViews(self._available_commands)
            for part in views.all:
                part.on_command(partial(handle_command, self._player, compared=True))
                self._player.playhead.compared.attach(part)
            self._second = views.box
        return self._second
