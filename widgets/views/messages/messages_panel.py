"""The messages panel: those in flight and those held, each with what a person can do to it."""

from raftcore.vocabulary.events import MessageSent
from widgets.assets import read_assets
from widgets.play.frame import Frame
from widgets.text.messages import message_details, message_summary
from widgets.views.base import View
from widgets.views.messages.folding import fold_reasons
from widgets.views.messages.state import MessagesState, MessageState

MAX_ROWS = 60


class MessagesPanel(View):
    """Sends actions on messages, alone or several in a TakeActions (play/commands.py)."""

    _esm = read_assets("js/dist/messages_panel.js")
    _css = read_assets("js/list_panel.css", "views/messages/messages_panel.css")

    def view_state(self, frame: Frame) -> MessagesState:
        view = frame.view
        held = [view.messages[number] for number in sorted(view.held_ms)]
        flying = (sent for number, sent in view.messages.items() if number not in view.held_ms)
        in_order = [*held, *sorted(flying, key=lambda sent: (sent.deliver_at_ms, sent.id))]
        folded = fold_reasons(view, in_order)
        shown = sorted(in_order, key=lambda sent: folded[sent.id] != "")[:MAX_ROWS]
        return {
            "now_ms": view.at_ms,
            "playing": frame.lab.playing,
            "messages": [
                message_state(sent, folded[sent.id], held=sent.id in view.held_ms) for sent in shown
            ],
            "more": max(0, len(view.messages) - MAX_ROWS),
            "servers": list(view.servers),
            "delay_ms": max((link.delay_ms[0] for link in view.links.values()), default=0.0),
            "healthy_delay_ms": list(view.config.delay_ms),
        }


def message_state(sent: MessageSent, folded: str, *, held: bool) -> MessageState:
    return {
        "id": sent.id,
        "source": sent.source,
        "target": sent.target,
        "text": message_summary(sent.message),
        "details": message_details(sent.message),
        "deliver_ms": None if held else sent.deliver_at_ms,
        "folded": folded,
    }
