"""The tables, the Timeline, the scrubber and the plots show the same leaderships and faults."""

import re
from contextlib import suppress
from itertools import pairwise
from math import inf
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster
from raftcore.errors import ControlError
from raftcore.facts.reach import can_commit
from widgets import Timeline
from widgets.play.branch import Branch
from widgets.view_data.series import series_of
from widgets.view_data.window import series_from
from widgets.views.commit_plot.commit_history import BandReader
from widgets.views.commit_plot.commit_lanes import end_of, server_periods
from widgets.views.playback.overview import Overview
from widgets.views.timeline.drawing import draw

STOPS = {"crash": "down", "halt": "halted", "pause": "paused"}

HAPPENINGS = [
    lambda it, one, _: it.crash(it.leader or one),
    lambda it, one, _: it.pause(one),
    lambda it, *_: [it.restart(name) for name in it.server_ids if is_down(it, name)],
    lambda it, *_: [it.resume(name) for name in it.server_ids if is_paused(it, name)],
    lambda it, one, _: it.isolate(it.leader or one),
    lambda it, one, other: it.partition({one, other}),
    lambda it, *_: it.partition(it.server_ids),
    lambda it, one, other: it.cut(one, other),
    lambda it, one, other: it.mend(one, other),
    lambda it, one, other: it.set_link(one, other, loss=0.2, delay_ms=(30, 40)),
    lambda it, one, other: it.set_link(one, other, duplication=0.2, reordering=0.2),
    lambda it, *_: it.set_config(loss=0.2 - it.config.loss),
    lambda it, *_: it.heal(),
    lambda it, *_: it.heal(),
    lambda it, *_: it.set_clock_rate("S1", 2),
    lambda it, *_: it.set_clock_rate("S1", 1),
    lambda it, *_: it.set_disk("S2", sync_fails=True),
    lambda it, *_: it.set_disk("S2", sync_fails=False),
    lambda it, one, _: it.flip_bit(one),
    lambda it, *_: [it.drop_message(number) for number in list(it.view.messages)[:1]],
]


def is_down(cluster: Cluster, name: str) -> bool:
    return not cluster.view.servers[name].alive


def is_paused(cluster: Cluster, name: str) -> bool:
    return cluster.view.servers[name].paused


@pytest.fixture(scope="module", params=seeds(6, weekly=40))
def cluster(request: pytest.FixtureRequest) -> Cluster:
    """A random run with faults of every kind."""
    random = Random(request.param)
    cluster = Cluster(size=5, seed=request.param)
    for happen in random.sample(HAPPENINGS * 3, 3 * len(HAPPENINGS)):
        cluster.run_for(random.uniform(50, 400))
        with suppress(ControlError):
            happen(cluster, *random.sample(cluster.server_ids, 2))
    cluster.run_for(100)
    return cluster


def rows_of(table) -> list:
    return list(table.fillna({"to_ms": inf}).itertuples())


def merged(spans) -> list[tuple[float, float]]:
    """The times that these spans cover."""
    covered: list[tuple[float, float]] = []
    for begin_ms, end_ms in sorted(span for span in spans if span[0] < span[1]):
        if covered and begin_ms <= covered[-1][1]:
            covered[-1] = covered[-1][0], max(covered[-1][1], end_ms)
        else:
            covered.append((begin_ms, end_ms))
    return covered


def spans_of(bars) -> list[tuple[float, float]]:
    return [(bar.begin_ms, inf if bar.end_ms is None else bar.end_ms) for bar in bars]


def test_all_show_the_same_leaderships(cluster: Cluster):
    table = rows_of(cluster.recording.leaderships)
    expected = [(row.leader, row.term, row.from_ms, row.to_ms) for row in table]
    for series in (series_of(cluster), BandReader().up_to(cluster.trace, cluster.now_ms)):
        leaderships = [
            (name, period["term"], period["begin_ms"], end_of(period))
            for name, periods in server_periods(series, 0, cluster.now_ms).items()
            for period in periods
            if period["kind"] == "leads"
        ]
        assert sorted(leaderships) == sorted(expected)

    bars = draw(series_of(cluster)).bars
    for server in cluster.server_ids:
        drawn = [bar for bar in bars if re.match(f"{server} (paused · )?leader", bar.title)]
        spans = [(row.from_ms, row.to_ms) for row in table if row.leader == server]
        assert merged(spans_of(drawn)) == merged(spans)


def test_the_scrubber_and_the_status_agree_on_who_can_commit(cluster: Cluster):
    overview = Overview()
    for at_ms in range(0, int(cluster.now_ms), 20):
        overview.follow(cluster.trace, at_ms)
        view = cluster.trace.view_at(at_ms)
        leaders = [server for server in view.leaders if can_commit(view, server)]
        periods = [period for period in overview.periods if period.to_ms > at_ms]
        assert [(period.leader, period.term) for period in periods] == [
            (leader.id, leader.current_term) for leader in leaders
        ]


def test_the_scrubber_has_one_mark_where_faults_of_the_table_begin(cluster: Cluster):
    marks = Branch(1, cluster).notable_events.between(0, inf, "fault", 1_000)
    faults = cluster.recording.faults
    is_halt = faults["kind"] == "halt"  # several may follow from one action
    expected = [*faults["from_ms"][is_halt], *faults["from_ms"][~is_halt].unique()]
    assert [mark.at_ms for mark in marks] == sorted(expected)


def test_the_plots_show_each_stop_of_a_server_as_the_table_does(cluster: Cluster):
    expected = {
        (row.servers, STOPS[row.kind], row.from_ms, row.to_ms)
        for row in rows_of(cluster.recording.faults)
        if row.kind in STOPS
    }
    series = BandReader().up_to(cluster.trace, cluster.now_ms)
    shown = {
        (name, period["labels"][0], period["begin_ms"], end_of(period))
        for name, periods in server_periods(series, 0, cluster.now_ms).items()
        for period in periods
        if period["kind"] in ("down", "paused")
    }
    assert shown == expected


@pytest.mark.parametrize("recent_ms", [60_000, 8_000])
@pytest.mark.parametrize("look", ["fault", "fault label"])
def test_the_timeline_shows_faults_only_while_they_last(cluster: Cluster, look, recent_ms):
    begin_ms = max(0.0, cluster.now_ms - recent_ms)
    position = cluster.trace.position_before(begin_ms)
    series = series_from(cluster.trace, begin_ms, position)
    series.absorb(*cluster.trace[position:])
    bars = draw(series).bars
    table = rows_of(cluster.recording.faults)

    def lasting(rows) -> list[tuple[float, float]]:
        return merged((max(row.from_ms, begin_ms), row.to_ms) for row in rows)

    bands = spans_of(bar for bar in bars if bar.look == look)
    assert merged(bands) == lasting(row for row in table if row.kind not in STOPS)
    assert all(one[1] <= other[0] for one, other in pairwise(bands))
    for server in cluster.server_ids:
        stops = [bar for bar in bars if bar.look in ("crashed", "paused")]
        drawn = spans_of(bar for bar in stops if bar.title.startswith(server))
        rows = [row for row in table if row.kind in STOPS and row.servers == server]
        assert merged(drawn) == lasting(rows)


def test_the_timeline_does_not_name_a_fault_that_ended_before_its_window():
    cluster = Cluster(size=3, seed=7)
    cluster.isolate("S3")
    cluster.run_for(1_000)
    cluster.heal()
    cluster.run_for(25_000)
    timeline = Timeline(cluster)
    ends_ms = [bar[2] for bar in timeline.drawing["bars"] if bar[0] == "fault label"]
    left_edge_ms = cluster.now_ms - timeline.state["span_ms"]
    timeline.close()
    assert all(end_ms is not None and end_ms < left_edge_ms for end_ms in ends_ms)
