"""The states of the clients beside the ring."""

from raftcore.trace.view import ClusterView, RouteView
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.events import Completed, MessageDelivered
from widgets.text.commands import command_text, outcome_text
from widgets.views.ring.state import ClientState

OUTCOME_MARKS = {True: "✓", False: "✗", None: "?"}


def client_states(view: ClusterView) -> list[ClientState]:
    """C1, C2, and one state for all other active clients, which share a box (geometry.js)."""
    own = ("C1", "C2")
    others = sorted({*view.pending, *(done.client for done in view.completed)}.difference(own))
    states = [client_state(view, client) for client in (*own, *others[:1])]
    if len(others) > 1:
        waiting = sum(client in view.pending for client in others)
        reached = {server for client in others for server in reached_by(view, client)}
        states[-1] = {
            "id": others[0],
            "status": "waiting" if waiting else "done",
            "labels": ["clients"],
            "about": f"other clients: {waiting} waiting",
            "server": None,
            "reaches": [server for server in view.servers if server in reached],
        }
    return states


def reached_by(view: ClusterView, client: ClientId) -> list[ServerId]:
    def is_up(source: str, target: str) -> bool:
        link = view.links.get((source, target))
        return link is None or link.up

    return [server for server in view.servers if is_up(client, server) or is_up(server, client)]


def client_state(view: ClusterView, client: ClientId) -> ClientState:
    state: ClientState = {
        "id": client,
        "status": "idle",
        "labels": [client],
        "about": f"client {client}",
        "server": None,
        "reaches": reached_by(view, client),
    }
    if operation := view.pending.get(client):
        state["status"] = "waiting"
        state["labels"].insert(0, f"{client} waits")
        state["about"] = f"{client} {command_text(operation.command)} → waiting"
        latest = operation.latest
        if isinstance(latest, MessageDelivered) and latest.target in view.servers:
            state["server"] = latest.target
    elif done := next((done for done in reversed(view.completed) if done.client == client), None):
        state["status"] = "done"
        state["about"] = outcome_text(done)
        # An answer from before a partition would seem to come from one of its sides.
        if all(cut_ms < done.at_ms for cut_ms in view.cut_ms.values()):
            show_answer(state, done, view.routes.get(client))
    if cut_off := [server for server in view.servers if server not in state["reaches"]]:
        state["about"] += f"; cut off from {', '.join(cut_off)}"
    return state


def show_answer(state: ClientState, done: Completed, route: RouteView | None) -> None:
    outcome = f"{done.client} {OUTCOME_MARKS[done.ok]}"
    state["labels"].insert(0, outcome)
    if route:
        state["server"] = route.answered_by
        state["labels"].insert(0, f"{outcome} {route.answered_by}")
        state["about"] += f", answered by {route.answered_by}"
