"""The states of the clients beside the ring."""

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.events import MessageDelivered
from widgets.text.commands import command_text, outcome_text
from widgets.views.ring.state import ClientState

OUTCOME_MARKS = {True: "✓", False: "✗", None: "?"}


def client_states(view: ClusterView) -> list[ClientState]:
    """C1, C2, and one state for all other active clients, which share a corner (geometry.js)."""
    own = ("C1", "C2")
    others = sorted({*view.pending, *(done.client for done in view.completed)}.difference(own))
    states = [client_state(view, client) for client in (*own, *others[:1])]
    if len(others) > 1:
        waiting = sum(client in view.pending for client in others)
        states[-1] = {
            "id": others[0],
            "status": "waiting" if waiting else "done",
            "label": "others",
            "about": f"other clients: {waiting} waiting",
            "server": None,
        }
    return states


def client_state(view: ClusterView, client: ClientId) -> ClientState:
    if operation := view.pending.get(client):
        latest = operation.latest
        receiver = latest.target if isinstance(latest, MessageDelivered) else None
        return {
            "id": client,
            "status": "waiting",
            "label": f"{client} waits",
            "about": f"{client} {command_text(operation.command)} → waiting",
            "server": receiver if receiver in view.servers else None,
        }
    done = next((done for done in reversed(view.completed) if done.client == client), None)
    if done is None:
        return {
            "id": client,
            "status": "idle",
            "label": client,
            "about": f"client {client}",
            "server": None,
        }
    return {
        "id": client,
        "status": "done",
        "label": f"{client} {OUTCOME_MARKS[done.ok]}",
        "about": outcome_text(done),
        "server": None,
    }
