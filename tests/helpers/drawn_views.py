"""The view state of the ring for a given view."""

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import AnyEvent, MessageSent
from widgets.play.frame import Frame
from widgets.views.ring.ring import Ring


def sent(
    number: int, source: str, target: str, message: object, at_ms: float = 990.0
) -> MessageSent:
    return MessageSent(at_ms, number, source, target, message, at_ms + 20)


def draw_ring(view: ClusterView, *events: AnyEvent) -> dict:
    return Ring().view_state(Frame(view=view, events=events))
