"""The figure of commit indexes says who led and what was wrong, and names its lines."""

import re
from contextlib import closing

import numpy as np
import pytest

from raftcore import Cluster
from widgets import LivePlot
from widgets.figures import commit_index, kv_store, log_grid
from widgets.figures.commit_lanes import MAX_PERIODS
from widgets.views.commit_plot.time_axis import SPAN_MS


def trace(figure, name: str):
    (found,) = figure.select_traces({"name": name})
    return found


def words(texts) -> list[str]:
    return [" ".join(re.sub(r"<[^>]*>", " ", text).split()) for text in texts]


def test_leaders_and_faults_have_bars_and_a_crash_leaves_a_gap():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    first = cluster.leader
    cluster.crash(first)
    cluster.run_for(1_000)
    cluster.restart(first)
    cluster.isolate(first)
    cluster.run_for(500)
    figure = commit_index(cluster)
    hovers = words(trace(figure, "leaders and faults").hovertext)
    led, crash, cut, leads = sorted(hovers, key=lambda text: not text.startswith(first))
    assert re.match(f"{first} .* term 1 .* 1,000 ms", led)
    assert re.match(f"{cluster.leader} .* term {cluster.totals.term} ", leads)
    assert re.search(f"{first} down .*1,000 .*2,000", crash)
    assert re.search(f"{first} cut off .*2,000", cut)
    line = trace(figure, first)
    assert list(line.x[np.isnan(line.y)]) == [1_000]
    assert (trace(figure, "restarts").x, trace(figure, "restarts").y) == ((2_000,), (0,))
    assert len({trace(figure, name).line.width for name in cluster.server_ids}) == 1
    others = " ".join(name for name in cluster.server_ids if name != first)
    assert words(trace(figure, "names at the ends").text) == [f"2 {others}", f"0 {first}"]
    assert len(trace(commit_index(cluster, 900), "leaders and faults").x) == 1


def test_it_says_when_earlier_faults_are_left_out():
    cluster = Cluster(size=3, seed=1)
    for _ in range(2 * MAX_PERIODS):
        cluster.crash("S1")
        cluster.run_for(10)
        cluster.restart("S1")
        cluster.run_for(10)
    figure = commit_index(cluster)
    hovers = trace(figure, "leaders and faults").hovertext
    assert 0 < sum("down" in text for text in hovers) <= MAX_PERIODS + 1
    assert any("not shown" in text for text in trace(figure, "notes of lanes").text)


def test_a_restart_does_not_stretch_the_axis_of_a_long_run():
    cluster = Cluster(size=3, seed=4)
    cluster.start_workload(rate=20, keys=8)
    cluster.run_for(45_000)
    name = cluster.followers[0]
    cluster.crash(name)
    cluster.run_for(300)
    cluster.restart(name)
    cluster.run_for(1_700)
    first_index = cluster.trace.view_at(cluster.now_ms - SPAN_MS).servers[name].commit_index
    with closing(LivePlot(cluster, "commit_index")) as plot:
        low, _ = plot.figure.layout.yaxis.range
        rings = trace(plot.figure, "restarts")
        assert first_index / 2 < low < rings.y[0] < first_index
        assert "index 0" in rings.hovertext[0]


def test_ranges_that_the_user_sets_keep_lines_true_and_lanes_named():
    cluster = Cluster(size=3, seed=4)
    cluster.start_workload(rate=10)
    cluster.run_for(15_000)
    name = cluster.followers[0]
    cluster.crash(name)
    cluster.isolate(name)
    cluster.restart(name)
    with closing(LivePlot(cluster, "commit_index")) as plot:
        plot.figure.update_xaxes(range=[14_000, 19_000])
        assert set(trace(plot.figure, "names of lanes").x) == {14_000}
        plot.figure.update_yaxes(range=[0, 300])
        cluster.run_for(1_000)
        assert plot.figure.layout.yaxis.range == (0, 300)
        assert trace(plot.figure, name).y[-1] == 0
        plot.figure.update_xaxes(range=[30_000, 40_000])
        assert max(trace(plot.figure, "leaders and faults").base) <= cluster.now_ms


@pytest.mark.parametrize("direction", ["out", "in"])
def test_a_lane_gives_the_direction_of_one_way_cuts(direction: str):
    cluster = Cluster(size=5, seed=4)
    for peer in cluster.server_ids[1:]:
        source, target = ("S1", peer) if direction == "out" else (peer, "S1")
        cluster.set_link(source, target, up=False)
    cluster.run_for(100)
    (hover,) = trace(commit_index(cluster), "leaders and faults").hovertext
    assert {"S1", "4", "cut", direction} <= set(hover.split())


def test_no_range_of_names_includes_a_server_with_another_store():
    cluster = Cluster(seed=2)
    cluster.client().set("city", "Oslo")
    cluster.add_server("S9")
    cluster.run_for(900)
    cluster.create_server("S7")
    texts = " ".join(words(trace(kv_store(cluster), "texts").text))
    assert "S9" in texts
    assert "S1–S9" not in texts


@pytest.mark.parametrize("draw", [commit_index, kv_store, log_grid])
def test_no_label_is_empty(draw):
    """Plotly removes an empty label, and a live plot would never show that label again."""
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("note", "")
    cluster.run_for(2_000)
    cluster.crash(cluster.leader)
    cluster.run_until_elected()

    for at_ms in (0, 1_000, None):
        for labels in draw(cluster, at_ms=at_ms).select_traces({"mode": "text"}):
            assert "" not in labels.text
