"""The widgets of the page. worker.js makes one `Page`."""

from typing import Any

import ipywidgets
import traitlets

from raftcore import Cluster
from raftcore.cluster.api.cluster import open_shared_run
from raftcore.cluster.api.shared_run import SharedRun
from raftcore.errors import RaftLabError
from widgets import Lab
from widgets.course import Challenge
from widgets.play.player import Player
from widgets.play.schedule import FRAME_INTERVAL_S


class Root(ipywidgets.Box):
    """link: the answer to the latest OpenLink (link.js)."""

    link = traitlets.Dict({"number": 0}).tag(sync=True)


class Page:
    """Shows one lab in the box "root", which also receives the header's commands.

    It begins with the introduction, of which the browser plays a recording until Python is there.
    So its time passes only by `follow_recording`, until `take_over`.
    """

    def __init__(self) -> None:
        self._root = Root(model_id="root")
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
        self._speed = self.player.speed
        self.player.speed = 0.0

    def show(self, lab: Lab) -> None:
        """Show this lab in place of the one before."""
        before = self.lab
        self.lab = lab
        self._root.children = (lab,)
        before.remove()

    def _open_link(self, fragment: str) -> dict[str, object]:
        """Show the run of a link. Returns a LinkAnswer."""
        try:
            shared = SharedRun.read(fragment)
            cluster, warning = open_shared_run(Cluster, shared)
            lab = (
                Challenge(shared.challenge, shared.scenario.seed, attempt=cluster)
                if shared.challenge
                else Lab(cluster, playing=False, hide_fates=shared.hide_fates)
            )
        except RaftLabError as error:
            return {"problem": str(error)}
        self.show(lab)
        if cluster.now_ms > shared.at_ms:  # a lab lets the first milliseconds of a new cluster pass
            self.lab.show(cluster, shared.at_ms, playing=False)
        return {"caption": shared.caption, "challenge": shared.challenge, "warning": warning}

    def _on_command(self, _root: object, command: dict[str, Any], _buffers: object) -> None:
        match command:
            case {"type": "ChooseChallenge", "name": name}:
                self.show(Challenge(name) if name else introduction())
            case {"type": "OpenLink", "fragment": fragment}:
                answer: dict[str, object] = {"problem": "the lab ran into an error"}
                try:
                    answer = self._open_link(fragment)
                finally:  # the page waits for it
                    number = self._root.link["number"] + 1
                    self._root.link = {"number": number, "fragment": fragment, **answer}


def introduction() -> Lab:
    """The lab with which the tour begins."""
    return Lab(Cluster(seed=2), introduction=True)
