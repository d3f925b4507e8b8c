"""The narration of an exported page: a sentence for each notable event, computed in advance."""

from typing import Any

from msgspec.structs import replace

from raftcore.narration import beginning
from raftcore.trace.run import Run
from widgets.page.steps import step_states
from widgets.play.frame import Frame
from widgets.play.frame_source import without_fates
from widgets.play.notable_events import STEP_ONLY_KINDS, NotableEvents
from widgets.play.run_checker import CheckReport
from widgets.thinning import thinned
from widgets.views.narration.narration import narration_of, narration_span_ms, stays_until_next
from widgets.views.subject import subject_of

MAX_SENTENCES = 1_000
"""The sentences of a longer run are thinned out."""


def narrations_of(
    run: Run,
    notable_events: NotableEvents,
    check_report: CheckReport,
    *,
    may_hide_fates: bool = False,
) -> list[dict[str, Any]]:
    """The sentences, each with its times and with what it is about."""
    events = sorted(notable_events.all(), key=lambda event: event.position)
    thinned_events = thinned(
        events, MAX_SENTENCES, lambda event: event.at_ms, lambda event: {event.kind: event.at_ms}
    )
    times_ms = {event.at_ms for event in thinned_events}
    playing_times_ms = {event.at_ms for event in events if event.kind not in STEP_ONLY_KINDS}
    step_only_times_ms = times_ms - playing_times_ms
    cause = check_report.failure.cause if check_report.failure else None
    if cause and cause.servers:
        times_ms.add(cause.at_ms)
        step_only_times_ms.discard(cause.at_ms)
    frames = (frame_at(run, at_ms, check_report) for at_ms in sorted(times_ms))
    narrations = [(frame.view, narration_of(frame), subject_of(frame)) for frame in frames]
    initial_view = run.trace.view_at(0)
    sentences = []
    for view, narration, subject in [(initial_view, beginning(initial_view), None), *narrations]:
        stays = stays_until_next(narration, view)
        sentence = {
            "at_ms": view.at_ms,
            "until_ms": run.view.at_ms if stays else view.at_ms + narration_span_ms(view),
            "text": narration.text,
            "servers": list(narration.servers),
            "entry": narration.entry,
            "step_only": view.at_ms in step_only_times_ms,
            "subject": step_states(view, subject),
        }
        if may_hide_fates:
            frame = frame_at(run, view.at_ms, check_report)
            frame = replace(frame, view=without_fates(frame.view))
            sentence["covered_text"] = narration_of(frame).text
        sentences.append(sentence)
    return sentences


def frame_at(run: Run, at_ms: float, check_report: CheckReport) -> Frame:
    """The frame of the run, paused at this time."""
    return Frame(
        view=run.trace.view_at(at_ms),
        trace=run.trace,
        position=run.trace.position_at(at_ms),
        check_report=check_report,
    )
