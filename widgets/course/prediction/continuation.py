"""The story that "Show it" tells: from the moment of a question to what it asks about."""

from raftcore.course.predictions import Prediction
from raftcore.vocabulary.events import Applied, Event, ReadServed
from widgets.play.story_steps import Step, StoryProgress
from widgets.views.narration.sentences import narrate

MAX_PLAYBACK_MS = 15_000.0
"""Longer than in other stories, since a step may contain a whole election."""


def continuation_story(prediction: Prediction) -> StoryProgress:
    """The story, at the first step after the moment of the question."""
    steps = [_step_at(event, prediction) for event in prediction.key_events]
    if not steps:
        end_ms = prediction.run.now_ms
        caption = f"{end_ms - prediction.at_ms:,.0f} ms have passed. {prediction.answer.reason}"
        steps = [Step(end_ms, caption, show=("ring", "logs"))]
    caption = f"The run continues from here, at {prediction.at_ms:,.0f} ms."
    start = Step(prediction.at_ms, caption, show=steps[0].show)
    return StoryProgress(
        "How the run continues", (start, *steps), index=1, max_playback_ms=MAX_PLAYBACK_MS
    )


def _step_at(event: Event, prediction: Prediction) -> Step:
    trace = prediction.run.trace
    narration = narrate(trace, trace.position_at(event.at_ms))
    part = "stores" if isinstance(event, Applied | ReadServed) else "logs"
    caption = f"At {event.at_ms:,.0f} ms: {narration.text}"
    return Step(event.at_ms, caption, show=("ring", part), servers=narration.servers)
