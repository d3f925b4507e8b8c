"""The status line says which run it describes."""

import pytest

from raftcore import Cluster
from widgets import Lab
from widgets.play.player import Player
from widgets.views.status.status_line import StatusLine


@pytest.mark.slow
def test_it_names_its_run_while_two_are_shown() -> None:
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        line = StatusLine(cluster)
        assert line.state["text"].startswith(f"{cluster.leader} leads")
        lab.compare(cluster.fork())
        Player.of(cluster).publish()
        assert line.state["text"].startswith(f"run 1: {cluster.leader} leads")
