"""The command bar: clients' commands and their outcomes."""

from raftcore.trace.view import ClusterView, OperationView
from raftcore.vocabulary.commands import ReadMode
from widgets.assets import read_assets
from widgets.play.frame import Frame
from widgets.text.commands import command_text, outcome_text
from widgets.text.tooltips import READ_MODES, READS_OF_NODES
from widgets.views.base import View
from widgets.views.commands.state import CommandBarState, ReadModeState

CLIENTS = ("C1", "C2", "C3")
OUTCOMES = 4


class CommandBar(View):
    """Sends Submit and SubmitText, and AskAboutClient for a client that waits
    (play/commands.py).
    """

    _esm = read_assets("js/dist/command_bar.js")
    _css = read_assets("views/commands/command_bar.css")

    def view_state(self, frame: Frame) -> CommandBarState:
        view = frame.view
        latest = view.completed[-OUTCOMES:]
        # Not view.leader: the screen marks a winner as leader before a majority follows it.
        leader = max(view.leaders, key=lambda server: server.current_term, default=None)
        return {
            "servers": list(view.servers),
            "leader": leader.id if leader else None,
            "clients": sorted({*CLIENTS, *view.pending}),
            "reads": read_mode_options(view.config.reads, view.has_nodes),
            "pending": [
                {"client": operation.client, "text": pending_text(operation, view.at_ms)}
                for operation in view.waiting
            ],
            "outcomes": [{"text": outcome_text(done), "ok": done.ok} for done in reversed(latest)],
        }

    def static_svg(self, view: ClusterView) -> str:
        return ""  # useless without a kernel


def read_mode_options(usual: ReadMode, has_nodes: bool) -> list[ReadModeState]:
    """The read modes; first the configured one, whose mode is ""."""
    texts = dict(READ_MODES)
    if has_nodes:
        for mode in (ReadMode.READ_INDEX, ReadMode.LEASE):
            texts[mode] = f"{READS_OF_NODES} The built-in Raft: {texts[mode]}"
    chosen: list[ReadModeState] = [
        {"mode": mode.value, "label": mode.value, "about": about} for mode, about in texts.items()
    ]
    return [
        {"mode": "", "label": f"as configured: {usual.value}", "about": texts[usual]},
        *chosen,
    ]


def pending_text(operation: OperationView, now_ms: float) -> str:
    """A pending command: "C2 SET y 7 → waiting, 2.1 s"."""
    seconds = (now_ms - operation.invoked_at_ms) / 1000
    return f"{operation.client} {command_text(operation.command)} → waiting, {seconds:.1f} s"
