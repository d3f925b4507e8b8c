"""The status line says which run it describes, and what a cell did out of sight."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from widgets import Lab
from widgets.play.player import Player
from widgets.views.status.status_line import StatusLine


def test_it_names_its_run_while_two_are_shown() -> None:
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        line = StatusLine(cluster)
        assert line.state["text"].startswith(f"{cluster.leader} leads")
        lab.compare(cluster.fork())
        Player.of(cluster).publish()
        assert line.state["text"].startswith(f"run 1: {cluster.leader} leads")


@pytest.mark.parametrize(
    "act, facts",
    [
        (lambda cluster: cluster.crash("S2"), "crash S2"),
        (lambda cluster: cluster.heal(), "heal"),
        (lambda cluster: cluster.submit("SET city Oslo"), "Oslo"),
        (lambda cluster: cluster.client().set("city", "Rome"), "Rome"),
    ],
)
def test_an_action_from_a_cell_is_announced_only_while_the_past_is_shown(act, facts) -> None:
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        line = StatusLine(cluster)
        cluster.crash("S1")
        lab.shown_ms = 500
        Player.of(cluster).flush()
        assert line.state["confirmation"] == ""
        act(cluster)
        Player.of(cluster).flush()
        assert line.state["confirmation"] == Mentions(f"1,000 … {facts}")


def test_a_confirmation_goes_when_another_run_is_shown() -> None:
    cluster = Cluster(size=3)
    with Lab(cluster, playing=False) as lab:
        line = StatusLine(cluster)
        cluster.crash("S2")
        lab.undo()
        lab._player.flush()
        assert line.state["confirmation"].startswith("Taken back: crash S2")
        lab.show(Cluster(size=5), 0, playing=False)
        lab._player.flush()
        assert line.state["confirmation"] == ""
