"""The time axis of a commit plot, as in time_axis.js. It ends at the moment shown.

A period is quiet if no commit index, leader or fault changes in it. The middle of a long one is
cut out, so that waiting does not push what happened out of the plot.
"""

from collections.abc import Iterable
from itertools import pairwise
from math import ceil, floor, inf, log10

from widgets.models.commit_bars import commit_bars
from widgets.models.series import TimelineSeries

SPAN_MS = 5_000.0
"""The longest axis. On a longer one, a delay of one heartbeat would be less than a pixel wide."""

QUIET_MS = 1_000.0
"""Longer quiet periods are shortened to this, which leaves room for a fault's label."""

AFTER_CUT_MS = 300.0
"""How much of QUIET_MS follows the cut."""


def quiet_periods(
    series: TimelineSeries, begin_ms: float, end_ms: float
) -> list[tuple[float, float | None]]:
    """The long quiet periods between two moments, and the last one, which has no end yet."""
    changes = {begin_ms}
    for server in series.servers.values():
        changes.update(at_ms for at_ms, _ in server.commits.between(begin_ms, end_ms))
    for bars in commit_bars(series, begin_ms, end_ms):
        changes.update(at_ms for bar in bars for at_ms in (bar.begin_ms, bar.end_ms))
    moments = sorted(at_ms for at_ms in changes if begin_ms <= at_ms <= end_ms)
    periods = [(first, last) for first, last in pairwise(moments) if last - first > QUIET_MS]
    return [*periods, (moments[-1], None)]


class TimeAxis:
    """An axis that ends at `end_ms` and shows at most `span_ms`. It skips the periods in `cuts`.

    >>> axis = TimeAxis([(2_000, None)], 60_000)
    >>> axis.begin_ms, axis.cuts, axis.share(1_500)
    (0.0, [(2700.0, 59700.0)], 0.5)
    """

    def __init__(
        self, quiet: Iterable[tuple[float, float | None]], end_ms: float, span_ms: float = SPAN_MS
    ) -> None:
        self.end_ms = end_ms
        self.cuts: list[tuple[float, float]] = []
        begin_ms = end_ms - span_ms
        for first_ms, last_ms in reversed(list(quiet)):
            from_ms = first_ms + QUIET_MS - AFTER_CUT_MS
            to_ms = min(last_ms or inf, end_ms) - AFTER_CUT_MS
            if to_ms > max(from_ms, begin_ms):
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


def round_numbers(low: float, high: float, min_step: float) -> range:
    """The round whole numbers between two numbers, at least `min_step` apart.

    >>> list(round_numbers(1, 7, 1.4))
    [2, 4, 6]
    """
    power = 10 ** floor(log10(max(min_step, 1)))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= min_step)
    return range(ceil(low / step) * step, floor(high) + 1, step)
