"""Each kind of fault has its own name, which is the same in the timelines and the commit plot."""

from itertools import combinations
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster
from widgets import figures
from widgets.view_data.series import series_of
from widgets.views.commit_plot.commit_lanes import server_periods
from widgets.views.timeline.drawing import draw

SHARED_FAULTS = {
    "cut link": lambda cluster: cluster.cut("S1", "S2"),
    "slow link": lambda cluster: cluster.set_link("S1", "S2", delay_ms=(80, 90)),
    "fast link": lambda cluster: cluster.set_link("S2", "S3", delay_ms=1),
    "lossy link": lambda cluster: cluster.set_link("S1", "S2", loss=0.3),
    "duplicating link": lambda cluster: cluster.set_link("S1", "S2", duplication=0.3),
    "reordering link": lambda cluster: cluster.set_link("S1", "S2", reordering=0.3),
    "fast clock": lambda cluster: cluster.set_clock_rate("S1", 2),
    "slow clock": lambda cluster: cluster.set_clock_rate("S2", 0.5),
    "disk fault": lambda cluster: cluster.set_disk("S3", sync_ms=40),
    "partition": lambda cluster: cluster.partition({"S1", "S2", "S3"}, {"S4", "S5"}),
}
"""The faults that share one lane of a timeline."""
FAULTS = SHARED_FAULTS | {
    "paused": lambda cluster: cluster.pause("S1"),
    "down": lambda cluster: cluster.crash("S1"),
    "halted": lambda cluster: (cluster.set_disk("S1", sync_fails=True), cluster.submit("SET x 1")),
}


def run_with(*names: str, duration_ms: float = 200) -> Cluster:
    cluster = Cluster(size=5, seed=4)
    cluster.run_for(1_000)
    for name in reversed(names):  # A partition comes first, since it restores cut links.
        FAULTS[name](cluster)
    cluster.run_for(duration_ms)
    return cluster


def figure_labels(cluster: Cluster) -> list[str]:
    bars = figures.timeline(cluster).select_traces({"type": "bar"})
    return [text.strip() for trace in bars for text in trace.text or ()]


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_has_the_same_name_everywhere(name: str):
    cluster = run_with(name)
    series = series_of(cluster)
    periods = server_periods(series, 0, cluster.now_ms).values()
    servers_state = "cut off" if name == "partition" else name
    assert servers_state in [period["labels"][-1] for lane in periods for period in lane]
    assert name in [bar.labels[-1] for bar in draw(series).bars if bar.labels]
    assert any(label.startswith(name) for label in figure_labels(cluster))


def test_an_isolated_server_is_cut_off():
    cluster = run_with()
    cluster.isolate("S5")
    cluster.run_for(1_000)
    assert "S5 cut off" in figure_labels(cluster)


def test_simultaneous_faults_are_all_named():
    for names in combinations(SHARED_FAULTS, 2):
        (bar,) = (
            bar for bar in draw(series_of(run_with(*names))).bars if bar.look == "fault label"
        )
        assert " · ".join(sorted(names)) in bar.labels


@pytest.mark.parametrize("seed", seeds(10, weekly=50))
def test_the_shortest_label_counts_faults_and_not_their_kinds(seed: int):
    random = Random(seed)
    cluster = run_with()
    clocks = random.sample(cluster.server_ids, random.randint(1, 5))
    disks = random.sample(cluster.server_ids, random.randint(1, 5))
    for name in clocks:
        cluster.set_clock_rate(name, random.choice([0.5, 2]))
    for name in disks:
        cluster.set_disk(name, sync_ms=40)
    cluster.run_for(200)
    (bar,) = (bar for bar in draw(series_of(cluster)).bars if bar.look == "fault label")
    assert bar.labels[-1] == f"{len(clocks) + len(disks)} faults"


@pytest.mark.parametrize("seed", seeds(3, weekly=20))
@pytest.mark.parametrize("name", ["paused", "down"])
def test_a_stop_that_is_too_short_for_a_label_has_a_mark_that_the_legend_names(name, seed: int):
    cluster = run_with(name, duration_ms=Random(seed).uniform(0.1, 20))
    (cluster.resume if name == "paused" else cluster.restart)("S1")
    cluster.run_for(500)
    figure = figures.timeline(cluster)
    (points,) = figure.select_traces({"name": "points"})
    (entry,) = figure.select_traces({"name": name, "showlegend": True})
    assert (list(points.x), points.marker.symbol) == ([1_000], (entry.marker.symbol,))
    assert points.hovertext[0].startswith(f"S1 {name}")
