"""While a run plays, the logs, the stores and the plot keep up with the sentence and the ring."""

from collections.abc import Iterator
from contextlib import closing
from random import Random

import pytest

from raftcore import Cluster
from widgets.play.branch import Branch
from widgets.play.frame import Frame, LabState
from widgets.play.frame_source import FrameObserver, FrameSource
from widgets.views.commit_plot.commit_plot import CommitPlot
from widgets.views.log.log_grid import LogGrid
from widgets.views.narration.narration import NarrationLine
from widgets.views.stores.kv_table import KvTable

FRAME_COUNT = 120


class LatestFrame(FrameObserver):
    def show(self, frame: Frame) -> None:
        self.frame = frame


def played(cluster: Cluster, seed: int, *views: FrameObserver) -> Iterator[Frame]:
    """Play with random writes and faults, and yield each frame once the views have it."""
    random = Random(seed)
    source = FrameSource(Branch(1, cluster))
    latest = LatestFrame()
    source.observers += [latest, *views]
    for number in range(FRAME_COUNT):
        if random.random() < 0.1:
            cluster.submit(f"SET key {number}")
        if random.random() < 0.03 and cluster.leader:
            cluster.isolate(cluster.leader)
        if random.random() < 0.05:
            cluster.heal()
        cluster.run_for(random.choice([5, 20]))
        source.publish(source.moment_at(None), LabState(playing=True), lambda show: show())
        yield latest.frame


def assert_logs_show(logs: LogGrid, frame: Frame) -> None:
    assert [(row["role"], row["last"], row["commit"]) for row in logs.state["servers"]] == [
        (server.role, server.log.last_index, server.commit_index)
        for server in frame.view.servers.values()
    ]


@pytest.mark.parametrize("seed", range(4))
def test_without_a_workload_every_view_has_each_role_entry_and_commit_at_once(seed):
    with closing(LogGrid()) as logs, closing(KvTable()) as stores, closing(CommitPlot()) as plot:
        for frame in played(Cluster(seed=seed), seed, logs, stores, plot):
            servers = frame.view.servers.values()
            assert_logs_show(logs, frame)
            assert [store["applied"] for store in stores.state["servers"]] == [
                server.last_applied for server in servers
            ]
            assert plot.state["commits"] == {server.id: server.commit_index for server in servers}
        assert logs.state["end"] > 1


@pytest.mark.parametrize("seed", range(4))
def test_under_a_workload_the_sentence_waits_for_the_logs_which_skip_half_of_the_frames(seed):
    cluster = Cluster(seed=seed)
    cluster.start_workload(rate=100)
    logs_updates, sentences = [], []
    with closing(LogGrid()) as logs, closing(NarrationLine()) as line:
        logs.observe(logs_updates.append, "state")
        for frame in played(cluster, seed, logs, line):
            if [line.state["text"]] != sentences[-1:]:
                sentences.append(line.state["text"])
                assert_logs_show(logs, frame)
    assert len(sentences) > 5
    assert len(logs_updates) <= 1 + FRAME_COUNT / 2
