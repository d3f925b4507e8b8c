"""Views in a form that can be compared."""

from msgspec.structs import replace

from raftcore.trace.fold import apply_event, empty_view
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView


def folded(trace: Trace, count: int, servers: tuple[str, ...]) -> ClusterView:
    view = empty_view(servers, trace.view_after(0).config)
    for event in trace[:count]:
        view = apply_event(view, event)
    return view


def written_out(view: ClusterView) -> object:
    """A view as plain values that share nothing with it."""
    servers = {
        name: (
            replace(server, log=None, encoded_store=None, progress=None),
            list(server.log),
            dict(server.encoded_store),
            dict(server.progress),
        )
        for name, server in view.servers.items()
    }
    return (
        servers,
        dict(view.links),
        dict(view.messages),
        dict(view.pending),
        view.completed,
        view.at_ms,
    )
