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
    """A notebook's display of a hunt: the curve of abstract states, and the latest message."""

    def __init__(self, statistics: RunStatistics) -> None:
        self._statistics = statistics
        self._watch = Stopwatch()
        self.message = "the first run has not finished yet"

    def __repr__(self) -> str:
        return self.message

    def _repr_html_(self) -> str:
        runs = self._statistics.runs
        states = len(self._statistics.states)
        text = f'<div {NO_MATH} style="white-space:pre-wrap">{escape(self.message)}</div>'
        if not states:
            return text
        # `growth` has a pair (run, number of states) for each run that reached new states. Each
        # pair becomes a horizontal line, which ends one run before the next pair. An extra pair
        # ends the last line.
        points = []
        growth = (*self._statistics.growth, (runs + 1, states))
        for (first_run, state_count), (next_run, _) in pairwise(growth):
            y = TOP + HEIGHT * (1 - state_count / states)
            for run in (first_run, next_run - 1):
                x = LEFT + WIDTH * run / runs
                points.append(f"{x:.1f},{y:.1f}")
        polyline = " ".join(points)
        right = LEFT + WIDTH
        bottom = TOP + HEIGHT
        effort = f"{counted(runs, 'run')} in {self._watch.seconds:.0f} s"
        title = f"abstract states reached: {states:,} in {counted(runs, 'run')}"
        return (
            f'<svg viewBox="0 0 {right + 4} {bottom + 20}" role="img" aria-label="{title}" '
            f'style="width:100%;max-width:{right + 4}px" fill="currentColor" font-size="12">'
            f'<path d="M{LEFT} {TOP}V{bottom}H{right}" fill="none" stroke="currentColor" '
            'opacity="0.4"/>'
            f'<polyline points="{polyline}" fill="none" stroke="currentColor" stroke-width="2"/>'
            f'<text x="{LEFT - 6}" y="{TOP + 6}" text-anchor="end">{states:,}</text>'
            f'<text x="{LEFT - 6}" y="{bottom}" text-anchor="end">0</text>'
            f'<text x="{LEFT}" y="12">{CAPTION}</text>'
            f'<text x="{right}" y="{bottom + 15}" text-anchor="end">{effort}</text>'
            f"</svg>{text}"
        )


@contextmanager
def hunt_progress(
    statistics: RunStatistics, on_progress: Callable[[str], object] | None
) -> Iterator[Callable[[str], object]]:
    """Yield the function that shows progress messages.

    That is `on_progress` if it is given. Otherwise it updates the curve in a notebook, and a
    progress line elsewhere.
    """
    # IPython adds get_ipython and display to the built-ins, so raftcore need not import it.
    names: dict[str, Any] = vars(builtins)
    is_notebook = "get_ipython" in names and hasattr(names["get_ipython"](), "kernel")
    if on_progress or not is_notebook:
        with progress_callback(on_progress) as show_line:
            yield show_line
        return
    progress = HuntProgress(statistics)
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
