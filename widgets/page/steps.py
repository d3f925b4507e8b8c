"""The subjects of an exported page's steps, computed in advance as the lab would (subject.py)."""

from typing import Any

from msgspec.structs import replace

from raftcore.narration import Narration
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from widgets.play.frame import Frame
from widgets.play.frame_source import without_fates
from widgets.views.caption.state import StepState
from widgets.views.log.log_grid import log_step
from widgets.views.ring.ring import ring_step
from widgets.views.subject import Subject, caption_subject


def step_states(view: ClusterView, subject: Subject | None) -> dict[str, Any]:
    """What the ring and the logs add to their states while the page is paused at the step."""
    return {"ring": ring_step(view, subject), "log": log_step(view, subject)}


def story_step_states(run: Run, step: StepState) -> dict[str, Any]:
    trace = run.trace
    at_ms = step["at_ms"]
    frame = Frame(view=trace.view_at(at_ms), trace=trace, position=trace.position_at(at_ms))
    if step["hide_fates"]:
        frame = replace(frame, view=without_fates(frame.view))
    caption = Narration(step["caption"], tuple(step["servers"]), entry=step["entry"])
    return step_states(frame.view, caption_subject(frame, caption))
