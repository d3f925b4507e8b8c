"""The part of a run around a moment, whose cost does not depend on the length of the run."""

import pytest

from raftcore import Cluster
from widgets.view_data.series import WINDOW_MS, TimelineSeries
from widgets.view_data.window import Window
from widgets.views.timeline.drawing import Bar, draw


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    """Two minutes with everything that a timeline shows."""
    cluster = Cluster(size=5, seed=4)
    cluster.run_for(20_000)
    cluster.add_server()
    cluster.run_for(10_000)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5", "S6"})
    cluster.set_clock_rate("S5", 0.9)
    cluster.set_disk("S6", capacity_bytes=10**9)
    cluster.crash("S4")
    cluster.run_for(500)
    cluster.pause("S3")
    cluster.submit("SET x 1")
    cluster.run_for(30_000)
    cluster.resume("S3")
    cluster.heal()
    cluster.restart("S4")
    cluster.run_for(60_000)
    return cluster


def window_at(cluster: Cluster, at_ms: float) -> Window:
    window = Window(cluster.trace, at_ms, cluster.now_ms)
    window.follow(cluster.now_ms)
    return window


def whole(cluster: Cluster, until_ms: float) -> TimelineSeries:
    series = TimelineSeries(cluster.trace.server_ids, cluster.config)
    for event in cluster.trace[: cluster.trace.position_at(until_ms)]:
        series.absorb(event)
    return series


@pytest.mark.parametrize("at_ms", [3_000.0, 45_000.0, 61_000.0, 90_000.0])
def test_a_window_in_the_past_shows_what_the_live_timeline_showed(cluster: Cluster, at_ms: float):
    """Except for what had ended before the window begins."""
    window = window_at(cluster, at_ms)
    before = whole(cluster, window.begin_ms + WINDOW_MS)
    for ours, theirs in zip(
        draw(window.series).bars,
        (bar for bar in draw(before).bars if is_in(bar, window)),
        strict=True,
    ):
        assert (ours.look, ours.end_ms, ours.labels, ours.term) == (
            theirs.look,
            theirs.end_ms,
            theirs.labels,
            theirs.term,
        )
        assert ours.begin_ms == max(theirs.begin_ms, window.begin_ms) or ours.look == "operation"


def is_in(bar: Bar, window: Window) -> bool:
    return bar.look != "forgotten" and (bar.end_ms is None or bar.end_ms > window.begin_ms)


def test_a_window_covers_a_minute_of_one_run(cluster: Cluster):
    window = window_at(cluster, 50_000)
    held = [
        at_ms
        for at_ms in (25_000, 27_000, 73_000, 75_000)
        if window.covers(cluster.trace, at_ms, cluster.now_ms)
    ]
    assert held == [27_000, 73_000], "a margin of six seconds at both ends"
    assert not window.covers(Cluster().trace, 50_000, cluster.now_ms)


def test_a_window_at_the_end_follows_the_run():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(70_000)
    window = window_at(cluster, cluster.now_ms)
    cluster.run_for(5_000)
    window.follow(cluster.now_ms)
    assert window.series.latest_ms > 74_900
    assert window.covers(cluster.trace, cluster.now_ms, cluster.now_ms)
    assert not window.covers(cluster.trace, 14_000, cluster.now_ms)


def test_a_window_in_which_no_server_runs_can_be_drawn():
    cluster = Cluster(size=3, seed=1)
    for name in cluster.server_ids:
        cluster.crash(name)
    cluster.run_for(2 * WINDOW_MS)
    assert [bar.look for bar in draw(window_at(cluster, cluster.now_ms).series).bars] == [
        "crashed"
    ] * 3


def test_a_window_reads_only_its_own_events(cluster: Cluster, monkeypatch: pytest.MonkeyPatch):
    read = []
    absorb = TimelineSeries.absorb
    monkeypatch.setattr(
        TimelineSeries,
        "absorb",
        lambda series, *events: (read.extend(events), absorb(series, *events)),
    )
    window_at(cluster, 50_000)
    assert min(event.at_ms for event in read) >= 20_000
    assert max(event.at_ms for event in read) <= 80_000
