"""The widgets of the page. worker.js makes one `Page`."""

from typing import Any

import ipywidgets

from raftcore import BASIC, Cluster
from widgets import Challenge, Lab
from widgets.play.player import Player
from widgets.play.schedule import FRAME_INTERVAL_S


class Page:
    """Shows one lab at a time, in the box "root", which also receives the header's commands.

    It begins with the introduction, of which the browser plays a recording until Python is there.
    So its time passes only by `follow_recording`, until `take_over`.
    """

    def __init__(self) -> None:
        self._root = ipywidgets.Box(model_id="root")
        self._root.on_msg(self._on_command)
        self.lab = introduction()
        self._root.children = (self.lab,)
        self.player = Player.of(self.lab.run)
        self._hold_time()

    def follow_recording(self) -> None:
        """Let the time of one recorded frame pass."""
        self.player.speed = self._speed
        self.player.advance(1000 * FRAME_INTERVAL_S * self._speed)
        self._hold_time()

    def take_over(self) -> None:
        """Show the moment that the recording has reached, and let time pass by itself."""
        self.player.speed = self._speed
        self.player.publish()

    def _hold_time(self) -> None:
        # not a pause, which the views would show
        self._speed, self.player.speed = self.player.speed, 0.0

    def show(self, lab: Lab) -> None:
        """Show this lab in place of the one before."""
        before, self.lab = self.lab, lab
        self._root.children = (lab,)
        before.remove()

    def _on_command(self, _root: object, command: dict[str, Any], _buffers: object) -> None:
        match command:
            case {"type": "ChooseChallenge", "name": name}:
                self.show(Challenge(name) if name else introduction())


def introduction() -> Lab:
    """The lab with which the tour begins."""
    return Lab(Cluster(seed=2, config=BASIC), introduction=True)
