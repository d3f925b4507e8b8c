"""The quiet periods of a commit plot, which are found again for each frame."""

import cProfile
from itertools import accumulate, pairwise
from random import Random

import pytest

from raftcore import Config
from widgets.view_data.series import TimelineSeries
from widgets.views.commit_plot.commit_lines import RETENTION
from widgets.views.commit_plot.constants import QUIET_MS
from widgets.views.commit_plot.time_axis import quiet_periods


def with_commits(moments) -> TimelineSeries:
    series = TimelineSeries(["S1"], Config(), RETENTION)
    for index, at_ms in enumerate(moments, 1):
        series.servers["S1"].commits.add(at_ms, index)
    return series


@pytest.mark.parametrize("begin_ms", [0, 1_234, 20_000])
def test_every_long_gap_between_commits_is_quiet(begin_ms: int):
    gaps = Random(begin_ms).choices([10, 300, QUIET_MS, QUIET_MS + 1, 9_000], k=300)
    moments = list(accumulate(gaps))
    edges = [begin_ms, *(at_ms for at_ms in moments if begin_ms < at_ms <= 500_000)]
    expected = [(first, last) for first, last in pairwise(edges) if last - first > QUIET_MS]
    assert quiet_periods(with_commits(moments), begin_ms, 500_000) == [*expected, (edges[-1], None)]


def test_a_burst_of_commits_takes_no_more_calls_than_a_few():
    counts = []
    for step_ms in (1_000, 10):
        series = with_commits(range(step_ms, 12_000, step_ms))
        profile = cProfile.Profile()
        profile.runcall(quiet_periods, series, 0, 12_000)
        counts.append(sum(entry.callcount for entry in profile.getstats()))
    assert counts[1] < 1.2 * counts[0]
