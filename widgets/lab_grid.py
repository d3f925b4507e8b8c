"""What the grid of a lab holds: the views of one run or two, and the panels.

The browser arranges them (js/grid.js), by the classes that the grid gets here.
"""

from collections.abc import Iterable
from functools import partial

from raftcore._support.reprs import short_repr
from raftcore.checks.invariants.commands import DeterministicCommands
from raftcore.checks.invariants.state_machine import StateMachineSafety
from raftcore.errors import ConfigError
from widgets.jupyter.boxes import Box, VBox, close_widgets
from widgets.play.frame import Frame
from widgets.play.frame_source import FrameObserver
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.run_checker import CheckReport
from widgets.views.base import View
from widgets.views.commit_plot.commit_plot import CommitPlot
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring
from widgets.views.run_title.run_title import RunTitle
from widgets.views.stores.kv_table import KvTable

VIEW_NAMES = ("ring", "plot", "logs", "stores")

OTHER_NAMES = {
    "cluster": "ring",
    "commit": "plot",
    "log": "logs",
    "kv": "stores",
    "store": "stores",
}
"""Words in what a user may write instead, such as a card's title, with the view that is meant."""

STORE_PROPERTIES = (StateMachineSafety.name, DeterministicCommands.name)
STORE_RULE = "answer_repeated_command"
"""What breaks these properties, or this rule, shows in kvStore. So Checks must not cover it."""

FEW_SERVERS = 6
"""The logs of this many servers leave most of a high grid to the ring and the plot."""


def check_views(views: object) -> tuple[str, ...]:
    """Return the names in a lab's argument `views`, in the lab's order. Raises ConfigError.

    >>> check_views(["logs", "ring"])
    ('ring', 'logs')
    """
    if views is None:
        return VIEW_NAMES
    choices = '"ring", "plot", "logs" and "stores"'
    if isinstance(views, str) or not isinstance(views, Iterable):
        example = _intended_view(views) or "ring"
        raise ConfigError(
            f'views={short_repr(views)} must be a list, such as views=["{example}"]; '
            f"the views are {choices}"
        )
    names = list(views)
    if not names:
        raise ConfigError(f"views is empty; name one or more of {choices}, or leave it out for all")
    for name in names:
        if not isinstance(name, str) or name not in VIEW_NAMES:
            intended_view = _intended_view(name)
            advice = f'did you mean "{intended_view}"? The' if intended_view else "the"
            raise ConfigError(f"{short_repr(name)} is not a view; {advice} views are {choices}")
    return tuple(name for name in VIEW_NAMES if name in names)


def _intended_view(name: object) -> str | None:
    text = str(name).lower()
    words = {view: view for view in VIEW_NAMES} | OTHER_NAMES
    return next((view for word, view in words.items() if word in text), None)


class RunViews:
    """The views of one run."""

    def __init__(self, available_commands: tuple[str, ...] | None) -> None:
        self.ring = Ring(available_commands=available_commands)
        self.plot = CommitPlot()
        view_by_class = {
            "rl-lab-ring": self.ring,
            "rl-lab-title": RunTitle(),
            "rl-lab-plot": self.plot,
            "rl-lab-logs": LogGrid(),
            "rl-lab-stores": KvTable(),
        }
        for css_class, view in view_by_class.items():
            view.add_class("rl-place").add_class(css_class)
        self.all = tuple(view_by_class.values())
        self.box = VBox(self.all, "rl-lab-run")


class LabGrid(FrameObserver):
    """Keeps the views of the selected run in `box`, and those of the compared run if there is one.

    The views of the compared run are created when they are first needed. `panels` share the grid.
    The browser starts with the views in `view_names`, and the user can then choose others.
    """

    def __init__(
        self,
        player: Player,
        selected_box: Box,
        view_names: tuple[str, ...],
        panels: Iterable[View],
        available_commands: tuple[str, ...] | None,
    ) -> None:
        self._player = player
        self._selected_box = selected_box
        self._panels = tuple(panels)
        self._available_commands = available_commands
        self._compared_box: Box | None = None
        classes = [f"rl-without-{name}" for name in VIEW_NAMES if name not in view_names]
        self.box = Box([selected_box, *self._panels], "rl-lab-runs", *classes)

    def show(self, frame: Frame) -> None:
        """Show the selected run, and the compared one to the right of it."""
        is_comparing = frame.lab.compared_run is not None
        self._toggle_class("rl-lab-few-logs", len(frame.view.servers) <= FEW_SERVERS)
        self._toggle_class("rl-about-stores", _is_about_stores(frame.check_report))
        shows_comparison = self._compared_box in self.box.children
        if is_comparing == shows_comparison:
            return
        if is_comparing:
            self.box.add_class("rl-lab-comparing")
            self.box.children = (self._selected_box, *self._panels, self._compared_views())
        else:
            self.box.children = (self._selected_box, *self._panels)
            self.box.remove_class("rl-lab-comparing")

    def end(self, _reason: str) -> None:
        """Close the views of a finished comparison, which no box contains any more."""
        if self._compared_box is not None and self._compared_box not in self.box.children:
            close_widgets([self._compared_box])

    def _toggle_class(self, name: str, is_on: bool) -> None:
        if is_on:
            self.box.add_class(name)
        else:
            self.box.remove_class(name)

    def _compared_views(self) -> Box:
        if self._compared_box is None:
            views = RunViews(self._available_commands)
            for view in views.all:
                view.on_command(partial(handle_command, self._player, compared=True))
                self._player.playhead.compared.attach(view)
            self._compared_box = views.box.add_class("rl-lab-compared")
        return self._compared_box


def _is_about_stores(report: CheckReport) -> bool:
    difference = report.rule_difference
    if difference is not None and difference.rule == STORE_RULE:
        return True
    return any(found.violation.property in STORE_PROPERTIES for found in report.first_violations)
