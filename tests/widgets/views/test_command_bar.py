"""The command bar knows which server "to leader" means."""

from raftcore import BASIC, Cluster
from widgets.play.frame import Frame
from widgets.views.commands.command_bar import CommandBar


def test_the_leader_is_the_running_one_of_the_latest_term():
    cluster, bar = Cluster(seed=2, config=BASIC), CommandBar()

    def leader() -> str | None:
        return bar.view_state(Frame(view=cluster.view))["leader"]

    assert leader() is None
    cluster.run_for(500)
    assert leader() == "S2"

    cluster.isolate("S2")
    cluster.run_until(lambda view: len(view.leaders) == 2)
    [winner] = {server.id for server in cluster.view.leaders} - {"S2"}
    assert leader() == winner, "also before a majority follows it"

    cluster.crash(winner)
    assert leader() == "S2"
    cluster.crash("S2")
    assert leader() is None
