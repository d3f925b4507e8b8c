"""Shows the progress of a hunt in a notebook.

Above the latest message is a curve of how many abstract states the runs have reached
(abstract_states.py). While the curve rises, a longer hunt may find more.
"""

import builtins
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from html import escape
from itertools import pairwise
from typing import Any

from raftcore._support.progress_line import progress_callback
from raftcore._support.small_tables import NO_MATH
from raftcore._support.stopwatch import Stopwatch
from raftcore.fuzz.run_statistics import RunStatistics
from raftcore.vocabulary.wording import counted

INTERVAL_S = 0.25
"""The minimum time between two updates of the display."""

CAPTION = "abstract states reached (ways in which two servers compare)"

# the size of the curve, and the margins for its labels, in pixels
WIDTH = 420
HEIGHT = 80
LEFT = 44
TOP = 24


class HuntProgress:
    """What a notebook displays of a hunt."""

    def __init__(self, counts: RunStatistics) -> None:
        self._counts = counts
        self._watch = Stopwatch()
        self.message = "the first run has not finished yet"

    def __repr__(self) -> str:
        return self.message

    def _repr_html_(self) -> str:
        runs = self._counts.runs
        states = len(self._counts.states)
        text = f'<div {NO_MATH} style="white-space:pre-wrap">{escape(self.message)}</div>'
        if not states:
            return text
        # the curve is flat until the run before the one that reaches new states
        points = " ".join(
            f"{LEFT + WIDTH * run / runs:.1f},{TOP + HEIGHT * (1 - reached / states):.1f}"
            for (first, reached), (end, _) in pairwise((*self._counts.growth, (runs + 1, states)))
            for run in (first, end - 1)
        )
        right = LEFT + WIDTH
        bottom = TOP + HEIGHT
        effort = f"{counted(runs, 'run')} in {self._watch.seconds:.0f} s"
        title = f"abstract states reached: {states:,} in {counted(runs, 'run')}"
        return (
            f'<svg viewBox="0 0 {right + 4} {bottom + 20}" role="img" aria-label="{title}" '
            f'style="width:100%;max-width:{right + 4}px" fill="currentColor" font-size="12">'
            f'<path d="M{LEFT} {TOP}V{bottom}H{right}" fill="none" stroke="currentColor" '
            'opacity="0.4"/>'
            f'<polyline points="{points}" fill="none" stroke="currentColor" stroke-width="2"/>'
            f'<text x="{LEFT - 6}" y="{TOP + 6}" text-anchor="end">{states:,}</text>'
            f'<text x="{LEFT - 6}" y="{bottom}" text-anchor="end">0</text>'
            f'<text x="{LEFT}" y="12">{CAPTION}</text>'
            f'<text x="{right}" y="{bottom + 15}" text-anchor="end">{effort}</text>'
            f"</svg>{text}"
        )


@contextmanager
def hunt_progress(
    counts: RunStatistics, on_progress: Callable[[str], object] | None
) -> Iterator[Callable[[str], object]]:
    """The given callback. By default, the curve in a notebook, and a progress line elsewhere."""
    # IPython puts these among the built-in names, so raftcore need not import it
    names: dict[str, Any] = vars(builtins)
    is_notebook = "get_ipython" in names and hasattr(names["get_ipython"](), "kernel")
    if on_progress or not is_notebook:
        with progress_callback(on_progress) as show_line:
            yield show_line
        return
    progress = HuntProgress(counts)
    watch = Stopwatch()
    output = names["display"](progress, display_id=True)

    def show(message: str) -> None:
        nonlocal watch
        progress.message = message
        if watch.seconds >= INTERVAL_S:
            watch = Stopwatch()
            output.update(progress)

    try:
        yield show
    finally:
        output.update(progress)
