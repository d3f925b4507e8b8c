"""The story that "Show it" tells: the question, the moments that decide it, and the answer."""

import re

from raftcore import Cluster
from raftcore.cluster.control.run_switching import separate_cluster
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.answers import Choice, Number
from raftcore.course.predictions.key_moments import KeyMoment
from widgets.play.story_steps import Step, StoryProgress

MAX_PLAYBACK_MS = 15_000.0
"""Longer than in other stories, since a step may contain a whole election."""


def continuation_story(prediction: Prediction) -> tuple[Cluster, StoryProgress]:
    """The run to play, and its story at the first key moment."""
    answer = prediction.answer
    run, start_ms = separate_cluster(prediction.run), prediction.at_ms
    if isinstance(answer, Choice) and answer.example:
        run, start_ms = Cluster.from_scenario(answer.example), 0.0
        run.run_to(prediction.key_moments[-1].at_ms)
    steps = [_step_at(moment, run) for moment in prediction.key_moments]
    question = prediction.question.text
    unit = answer.unit if isinstance(answer, Number) and answer.right != 1 else ""
    solution = f"{answer.solution} {unit}".strip()
    start = Step(start_ms, question, show=steps[0].show)
    last = steps[-1]
    end = Step(
        last.at_ms, f"{question} Answer: {solution}.", show=last.show, hide_fates=last.hide_fates
    )
    return run, StoryProgress(
        "How the run continues", (start, *steps, end), index=1, max_playback_ms=MAX_PLAYBACK_MS
    )


def _step_at(moment: KeyMoment, run: Cluster) -> Step:
    """A step that highlights the servers and the first entry that its caption names."""
    servers = run.trace.view_at(moment.at_ms).servers
    entry = None if moment.shows_stores else re.search(r"\b[Ee]ntry ([1-9]\d*)", moment.caption)
    return Step(
        moment.at_ms,
        f"At {moment.at_ms:,.0f} ms: {moment.caption}",
        show=("ring", "stores" if moment.shows_stores else "logs"),
        servers=[name for name in servers if re.search(rf"\b{name}\b", moment.caption)],
        entry=int(entry[1]) if entry else None,
        hide_fates=moment.hides_fates,
    )
