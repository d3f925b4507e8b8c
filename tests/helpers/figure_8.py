"""Figure 8 of the paper, played from (a)."""

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.course.challenges.safety import ONE_BY_ONE
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.initial_logs import FIGURE_8_A


def play_figure_8_to_c() -> Cluster:
    """S1 leads, and a majority has saved its entry 2 of term 2. S5 has another one, of term 3."""
    cluster = Cluster(5, 1, ONE_BY_ONE, logs=FIGURE_8_A)
    cluster.time_out("S5")
    run_until_view(cluster, lambda view: view.servers["S5"].role is LEADER)
    cluster.isolate("S5")
    cluster.run_for(20)
    cluster.time_out("S1")
    run_until_view(cluster, lambda view: view.servers["S3"].synced_index == 2)
    return cluster


def play_from_c_to_d(cluster: Cluster) -> None:
    """S1 crashes, and S5 is elected."""
    cluster.crash("S1")
    cluster.heal()
    cluster.run_for(100)  # S5 learns that its term is over
    cluster.time_out("S5")
    cluster.run_for(200)
