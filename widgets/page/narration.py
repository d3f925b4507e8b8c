"""The narration of an exported page: a sentence for each notable event, computed in advance."""

from typing import Any

from raftcore.trace.run import Run
from widgets.play.frame import Frame
from widgets.play.notable_events import NotableEvents
from widgets.play.run_checker import CheckReport
from widgets.text.narration import beginning
from widgets.thinning import thinned
from widgets.views.narration.narration import narration_of, narration_span_ms

MAX_SENTENCES = 1_000
"""The sentences of a longer run are thinned out."""


def narrations_of(run: Run, notable: NotableEvents, checked: CheckReport) -> list[dict[str, Any]]:
    """The sentences, each with its times and the servers and log entry that it is about."""
    events = sorted(notable.all(), key=lambda event: event.position)
    kept = thinned(
        events, MAX_SENTENCES, lambda event: event.at_ms, lambda event: {event.kind: event.at_ms}
    )
    chosen = {event.at_ms for event in kept}
    cause = checked.failure.cause if checked.failure else None
    if cause and cause.servers:
        chosen.add(cause.at_ms)
    frames = (frame_at(run, at_ms, checked) for at_ms in sorted(chosen))
    narrated = [(frame.view, narration_of(frame)) for frame in frames]
    start = run.trace.view_at(0)
    sentences = []
    for view, narration in [(start, beginning(start)), *narrated]:
        sentence = {
            "at_ms": view.at_ms,
            "until_ms": view.at_ms + narration_span_ms(view),
            "text": narration.text,
            "servers": list(narration.servers),
            "entry": narration.entry,
        }
        sentences.append(sentence)
    return sentences


def frame_at(run: Run, at_ms: float, checked: CheckReport) -> Frame:
    """The paused run at this time."""
    return Frame(
        view=run.trace.view_at(at_ms),
        trace=run.trace,
        position=run.trace.position_at(at_ms),
        check_report=checked,
    )
