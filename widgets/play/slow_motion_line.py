"""The line below a cell that says why the cell is slow or held, and how to continue."""

from html import escape
from threading import RLock

from raftcore.trace.view import ClusterView
from widgets.jupyter import cell_outputs
from widgets.jupyter.updatable_output import UpdatableOutput
from widgets.play.code_speed import CodeSpeed

MIN_STALL_MS = 200.0
"""A command that has waited for this long is mentioned. Usually, it takes a few round trips."""

STYLE = "border-left: 3px solid var(--jp-brand-color1, #1976d2); padding-left: 8px"

OTHER_CELLS_WAIT = "Other cells wait until this one ends."
SENTENCES = {
    CodeSpeed.OFF: "",
    CodeSpeed.SLOW: (
        "Slow motion: this code runs at the lab's speed{cause}.{stall} "
        f"To skip ahead, click Full speed in the lab. {OTHER_CELLS_WAIT}"
    ),
    CodeSpeed.PAUSED: (
        "The lab is paused, so this code can't run the cluster. "
        f"Click Play in the lab, or interrupt the kernel. {OTHER_CELLS_WAIT}"
    ),
    CodeSpeed.PAST: (
        "The lab is showing the past, so this code can't run the cluster. "
        f"Click Back to now in the lab, or interrupt the kernel. {OTHER_CELLS_WAIT}"
    ),
    CodeSpeed.FULL: "This code now runs at full speed. Pause still holds it.",
    CodeSpeed.UNWATCHED: "No slow motion, because no browser showed the lab's controls.",
    CodeSpeed.NO_CLICKS: "No slow motion, because clicks could not reach the running code.",
}
LASTING_SENTENCES = (SENTENCES[CodeSpeed.UNWATCHED], SENTENCES[CodeSpeed.NO_CLICKS])
"""These stay after the cell, since they explain why it ended sooner than expected."""


def slow_motion_text(code_speed: CodeSpeed, *, is_block: bool, view: ClusterView | None) -> str:
    """The line's text. With the present `view`, it also names a command that is stalled."""
    cause = "" if is_block else ", because you clicked in the lab"
    return SENTENCES[code_speed].format(cause=cause, stall=_stall_text(view) if view else "")


def _stall_text(view: ClusterView) -> str:
    for operation in view.waiting:
        is_stalled = view.at_ms - operation.invoked_at_ms >= MIN_STALL_MS
        if is_stalled and not view.is_in_workload(operation.client):
            limit_s = view.config.client_limit_ms / 1_000
            return (
                f" {operation.client} is waiting for an answer, "
                f"for at most {limit_s:g} simulated seconds."
            )
    return ""


class SlowMotionLine:
    """One output for each cell in slow motion. It is emptied when slow motion ends."""

    def __init__(self) -> None:
        self._lock = RLock()
        self._output = UpdatableOutput()
        self._cell: int | None = None
        self._text = ""

    def is_below(self, cell: int) -> bool:
        return self._cell == cell

    def display(self, cell: int, text: str) -> None:
        """Begin a new line below the running cell, and end the previous one."""
        with self._lock:
            if self.is_below(cell):
                return
            self.update("")
            self._cell = cell
            self._text = text
            self._output = UpdatableOutput()
            if cell_outputs.has_kernel():
                self._output.display(_bundle(text))

    def update(self, text: str) -> None:
        """Replace the text, if a line was displayed."""
        with self._lock:
            stays = not text and self._text in LASTING_SENTENCES
            if text != self._text and not stays:
                self._text = text
                self._output.update(_bundle(text))


def _bundle(text: str) -> dict[str, str]:
    markup = f'<div role="status" style="{STYLE}">{escape(text)}</div>' if text else ""
    return {"text/plain": text, "text/html": markup}
