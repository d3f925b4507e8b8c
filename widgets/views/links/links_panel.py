"""The links panel: both directions of every link, network topologies, and the cluster's timing."""

from raftcore.trace.view import ClusterView
from widgets.assets import read_assets
from widgets.play.frame import Frame
from widgets.views.base import View
from widgets.views.links.state import LinksState, TimingState
from widgets.views.links.timing import timing_requirement_text
from widgets.views.ring.ring import links


class LinksPanel(View):
    """Sends SetLink, SetConfig and TakeActions (play/commands.py)."""

    _esm = read_assets("js/dist/links_panel.js")
    _css = read_assets("js/list_panel.css", "views/links/links_panel.css")

    def inputs(self, frame: Frame) -> object:
        view = frame.view
        leader = frame.view.latest_leader
        return tuple(view.servers), leader and leader.id, view.links, view.config, view.has_nodes

    def view_state(self, frame: Frame) -> LinksState:
        leader = frame.view.latest_leader
        return {
            "servers": list(frame.view.servers),
            "leader": leader.id if leader else None,
            "links": links(frame.view),
            "timing": timing_state(frame.view),
            "available_commands": self._available_commands,
            "distances": [
                f"{one} ↔ {other}: +{round_trip_ms / 2:g} ms"
                for (one, other), round_trip_ms in frame.view.config.round_trips_ms
            ],
        }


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
