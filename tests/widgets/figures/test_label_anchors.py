"""Plotly measures a text in pixels and its place in milliseconds.

So a label stays beside its event, at any width and zoom, only if it is anchored at that event.
"""

from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster
from widgets import figures


def labels_of(figure) -> list[tuple[str, float, str]]:
    """The text, the time and the side of each label in the lanes of a commit plot."""
    (labels,) = figure.select_traces({"name": "labels"})
    return list(zip(map(str.strip, labels.text), labels.x, labels.textposition, strict=False))


def random_run(seed: int) -> tuple[Cluster, set[float], set[float]]:
    """A run with brief and long faults, and when its periods begin and end."""
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    for _ in range(4):
        cluster.run_for(random.choice([30, 400, 3_000]))
        begin, end = random.choice(
            [
                (cluster.crash, cluster.restart),
                (cluster.pause, cluster.resume),
                (cluster.isolate, lambda _: cluster.heal()),
            ]
        )
        server = random.choice(cluster.server_ids)
        begin(server)
        cluster.run_for(random.choice([1, 50, 2_000]))
        end(server)
    tables = cluster.recording.faults, cluster.recording.leaderships
    begins_ms = {at_ms for table in tables for at_ms in table["from_ms"]}
    ends_ms = {at_ms for table in tables for at_ms in table["to_ms"].fillna(cluster.now_ms)}
    return cluster, begins_ms, ends_ms


def test_the_arrow_of_a_late_crash_ends_at_the_crash():
    cluster = Cluster(size=5, seed=4)
    cluster.run_for(14_250)
    cluster.crash(cluster.followers[0])
    cluster.run_for(750)
    assert ("goes down ▸", 14_250, "middle left") in labels_of(figures.commit_index(cluster))


@pytest.mark.parametrize("seed", seeds(6, weekly=40))
def test_labels_and_bars_of_a_commit_plot_are_at_their_events(seed: int):
    cluster, begins_ms, ends_ms = random_run(seed)
    events_ms = begins_ms | ends_ms
    figure = figures.commit_index(cluster)
    labels = labels_of(figure)
    assert labels
    for text, at_ms, side in labels:
        if side == "middle center":
            assert at_ms in {(begin + end) / 2 for begin in events_ms for end in events_ms}
        else:
            assert at_ms in events_ms
            assert side == ("middle left" if text.endswith("▸") else "middle right")
    (bars,) = figure.select_traces({"name": "bars"})
    assert set(bars.base) <= events_ms


@pytest.mark.parametrize("seed", seeds(3, weekly=20))
def test_labels_of_a_timeline_begin_at_their_bars(seed: int):
    cluster, _, _ = random_run(seed)
    figure = figures.timeline(cluster)
    (bars,) = figure.select_traces({"name": "bars"})
    (labels,) = figure.select_traces({"name": "labels"})
    assert labels.insidetextanchor == "start"
    assert set(zip(labels.base, labels.y, strict=True)) <= set(zip(bars.base, bars.y, strict=True))
