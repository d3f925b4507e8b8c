"""What › says when it finds no notable event."""

from math import inf

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role


def quiet_text(view: ClusterView, slow_ms: float) -> str:
    """A sentence on the end of a run, and one on a timer beyond `slow_ms` that it waits for."""
    text = f"Nothing else of note happens up to {view.at_ms:,.0f} ms."
    waits = (_wait_text(server, view, slow_ms) for server in view.servers.values())
    return f"{text} {next(filter(None, waits), '')}".rstrip()


def _wait_text(server: ServerView, view: ClusterView, slow_ms: float) -> str:
    if view.messages or server.node or server.paused or server.timer_ms is None:
        return ""
    start_ms, due_ms = server.timer_ms
    if due_ms - start_ms < slow_ms or due_ms == inf:
        return ""
    if server.role is Role.CANDIDATE:
        return f"{server.id} does not ask again before its timer runs out, at {due_ms:,.0f} ms."
    followers = (view.servers[name] for name in view.followers_of(server))
    if server.role is Role.LEADER and any(
        follower.commit_index < server.commit_index for follower in followers
    ):
        return (
            "Followers learn of a commit from the next AppendEntries, "
            f"and {server.id}'s heartbeat is not due until {due_ms:,.0f} ms."
        )
    return ""
