"""The settings panel: the cluster's timing, Raft's extensions, and a new run of another size."""

from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import EXTENSION_NAMES, why_guard_stays
from widgets.play.commands import WAITED_FOR_CELL, UiCommand
from widgets.play.frame import Frame
from widgets.views.base import View
from widgets.views.settings.state import SettingsState, TimingState
from widgets.views.settings.timing import timing_requirement_text


class SettingsPanel(View):
    """Sends SetConfig, WhatIf and NewRun (play/commands.py)."""

    _module = "settings_panel"

    def _handle(self, command: UiCommand) -> None:
        """SetConfig sets every link, so a dial restores those with a setting of their own."""
        player = self._player
        may_set_links = self._available_commands is None or "SetLink" in self._available_commands
        if may_set_links and player and not player.closed:
            view = player.playhead.view
            if command["type"] == "SetConfig":
                command = keeping_link_settings(command, view)
            elif command["type"] == "WhatIf":
                command = {**command, "change": keeping_link_settings(command["change"], view)}
        super()._handle(command)

    def inputs(self, frame: Frame) -> object:
        view = frame.view
        return frame.run, view.config, view.has_nodes, view.workload

    def view_state(self, frame: Frame) -> SettingsState:
        view = frame.view
        config = view.config
        return {
            "timing": timing_state(view),
            "extensions": {name: getattr(config, name) for name in EXTENSION_NAMES},
            "snapshot_every": config.snapshot_every,
            "has_nodes": view.has_nodes,
            "is_live": frame.is_live,
            "is_challenge": frame.lab.is_challenge,
            "guard_refusal": why_guard_stays(config, view.workload),
            "size": len(frame.trace.server_ids),
            "max_size": SMALL_CLUSTER,
            "available_commands": self._available_commands,
        }


def keeping_link_settings(dial: UiCommand, view: ClusterView) -> UiCommand:
    """A dial's command, with actions that restore the delays and losses that links have alone."""
    actions = [
        {"type": "SetLink", "source": source, "target": target, name: getattr(link, name)}
        for (source, target), link in view.links.items()
        for name in ("delay_ms", "loss")
        if name in dial and getattr(link, name) != getattr(view.config, name)
    ]
    if not actions:
        return dial
    change = dict(dial)
    command = {"type": "TakeActions", "actions": [change, *actions], "what": "change the timing"}
    if WAITED_FOR_CELL in change:
        command[WAITED_FOR_CELL] = change.pop(WAITED_FOR_CELL)
    return command


def timing_state(view: ClusterView) -> TimingState:
    config = view.config
    text, alarming = timing_requirement_text(config)
    return {
        "delay_ms": list(config.delay_ms),
        "loss": config.loss,
        "election_timeout_ms": list(config.election_timeout_ms),
        "heartbeat_ms": config.heartbeat_ms,
        "has_fixed_timeouts": view.has_nodes,
        "text": text,
        "alarming": alarming,
    }
