"""A lab starts load and faults separately, as actions that Undo takes back."""

from raftcore import Cluster
from widgets import Lab
from widgets.play.player_commands import handle_command


def test_undo_takes_back_the_faults_and_leaves_the_load():
    with Lab(Cluster(5, seed=7), playing=False) as lab:
        player = lab._player
        handle_command(player, {"type": "StartWorkload", "rate": 5})
        handle_command(player, {"type": "StartNemesis", "every_ms": 1_000})
        player.playhead.advance(2_000)
        assert lab.cluster.view.completed
        assert lab.cluster.view.nemesis.every_ms == 1_000
        lab.undo()
        assert lab.cluster.view.nemesis is None
        assert lab.cluster.view.workload.rate == 5
