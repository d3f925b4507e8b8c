"""The axes of a commit plot, as in time_axis.js and plot_geometry.js.

A period is quiet if no commit index, leader or fault changes in it. The middle of a long one is
cut out, so that waiting does not push what happened out of the plot.
"""

from collections.abc import Iterable
from itertools import chain, pairwise
from math import ceil, floor, inf, log10
from operator import itemgetter

from widgets.thinning import intervals
from widgets.view_data.series import Step, TimelineSeries
from widgets.views.commit_plot.commit_lanes import end_of, server_periods
from widgets.views.commit_plot.constants import (
    CATCH_UP_MS,
    FEWEST_INDEXES,
    QUIET_MS,
    SHORTEST_CUT_MS,
)

SPAN_MS = 12_000.0
"""The longest axis. On a longer one, an election would be only a pixel or two wide."""


def quiet_periods(
    series: TimelineSeries, begin_ms: float, end_ms: float
) -> list[tuple[float, float | None]]:
    """The long quiet periods between two moments, and the last one, which has no end yet."""
    changes = {begin_ms}
    for server in series.servers.values():
        steps = server.commits.between(begin_ms, end_ms)
        # No long period fits inside such an interval, so only its first and last step matter.
        for interval in intervals(steps, itemgetter(0), QUIET_MS):
            changes.update((steps[interval[0]][0], steps[interval[-1]][0]))
    for period in chain(*server_periods(series, begin_ms, end_ms).values()):
        changes.update((period["begin_ms"], end_of(period)))
    moments = sorted(at_ms for at_ms in changes if begin_ms <= at_ms <= end_ms)
    periods = [(first, last) for first, last in pairwise(moments) if last - first > QUIET_MS]
    return [*periods, (moments[-1], None)]


class TimeAxis:
    """An axis that ends at `end_ms` and shows at most `span_ms`. It skips the periods in `cuts`.

    >>> axis = TimeAxis([(2_000, None)], 60_000)
    >>> axis.begin_ms, axis.cuts, axis.share(2_250)
    (0.0, [(3250.0, 58750.0)], 0.5)
    """

    def __init__(
        self, quiet: Iterable[tuple[float, float | None]], end_ms: float, span_ms: float = SPAN_MS
    ) -> None:
        self.end_ms = end_ms
        self.cuts: list[tuple[float, float]] = []
        begin_ms = end_ms - span_ms
        for first_ms, last_ms in reversed(list(quiet)):
            from_ms = first_ms + QUIET_MS / 2
            to_ms = min(last_ms or inf, end_ms) - QUIET_MS / 2
            if to_ms > max(from_ms + SHORTEST_CUT_MS, begin_ms):
                self.cuts.insert(0, (from_ms, to_ms))
                begin_ms -= to_ms - from_ms
        self.begin_ms = max(0.0, begin_ms)
        self.length_ms = max(self._shown_before(end_ms), 1.0)

    def share(self, at_ms: float) -> float:
        """Where a moment is on the axis, from 0 to 1."""
        return max(self._shown_before(min(at_ms, self.end_ms)), 0.0) / self.length_ms

    def _shown_before(self, at_ms: float) -> float:
        cut_ms = sum(min(at_ms, to_ms) - from_ms for from_ms, to_ms in self.cuts if from_ms < at_ms)
        return at_ms - self.begin_ms - cut_ms


def steps_between(steps: list[Step], begin_ms: float, end_ms: float) -> list[Step]:
    """The steps between two moments, and the last one before."""
    earlier_steps = [step for step in steps if step[0] <= begin_ms]
    return earlier_steps[-1:] + [step for step in steps if begin_ms < step[0] <= end_ms]


def index_range(lines: Iterable[list[Step]], begin_ms: float, end_ms: float) -> tuple[int, int]:
    """The lowest and the highest index of the axis.

    It begins where the lines enter it, so a new or restarted server comes from below the axis.

    >>> index_range([[(0, 90), (3_000, None), (3_100, 0), (3_200, 99)]], 2_000, 4_000)
    (90, 99)
    """
    first_indexes = []
    high = 0
    for steps in lines:
        earlier = [index for _, index in steps_between(steps, begin_ms - CATCH_UP_MS, begin_ms)]
        is_new = not earlier or steps[0][0] > max(0, begin_ms - CATCH_UP_MS)
        if not is_new and None not in earlier:
            first_indexes.append(earlier[-1] or 0)
        high = max([high, *(index or 0 for _, index in steps_between(steps, begin_ms, end_ms))])
    low = min(first_indexes, default=0)
    return low, max(high, low + FEWEST_INDEXES)


def round_numbers(low: float, high: float, min_step: float) -> range:
    """The round whole numbers between two numbers, at least `min_step` apart.

    >>> list(round_numbers(1, 7, 1.4))
    [2, 4, 6]
    """
    power = 10 ** floor(log10(max(min_step, 1)))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= min_step)
    return range(ceil(low / step) * step, floor(high) + 1, step)
