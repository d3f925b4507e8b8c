"""A short log keeps every number, and a long run of one term becomes a band."""

import pytest

from raftcore import Cluster
from widgets import figures
from widgets.models.log_layout import LogLayout
from widgets.models.shapes import Space


@pytest.mark.parametrize("write_count, band_count", [(7, 0), (30, 1)])
def test_only_a_long_log_has_a_band(write_count: int, band_count: int):
    cluster = Cluster(size=3)
    for _ in range(write_count):
        cluster.client().set("warehouse/oslo/bolt", "discontinued")
    layout = LogLayout(cluster.view, Space(400, 11, 4))
    assert not layout.has_commands
    assert len(layout.bands_of(cluster.view.servers[cluster.leader])) == band_count


def test_the_list_names_each_term_once():
    cluster = Cluster(size=3)
    for number in range(20):
        cluster.client().set("seats", number)
    cluster.crash(cluster.leader)
    cluster.client().set("seats", 0)
    cluster.run_for(200)
    texts = [text for trace in figures.log_grid(cluster).data for text in trace.text or ()]
    terms = [text.split()[1] for text in texts if text.startswith("term")]
    assert terms == ["1", str(cluster.servers[cluster.leader].term)]
